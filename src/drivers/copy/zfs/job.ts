/**
 * The context (`CopyJob`) of one transfer to a node, or of a step before or after the transfers.
 */

import type {ZfsCopyResource} from './type.ts';
import {isOwnSnapshot, type CopyName} from './rules/copy-names.ts';
import type {Dataset, Point} from './rules/types.ts';
import type {PlaceJob} from '../place.ts';

export interface CopyJob extends PlaceJob {
  readonly resource: ZfsCopyResource;
}

export function copyNameOf({resource, context}: CopyJob): CopyName {
  return {service: context.service.name, rid: resource.rid};
}

/** Returns the snapshots that this resource has taken, oldest first. */
export function ownOf(job: CopyJob, {points}: Dataset): readonly Point[] {
  const copy = copyNameOf(job);
  return points.filter(({kind, name}) => kind === 'snapshot' && isOwnSnapshot(copy, name));
}

/**
 * The option with which a ZFS command includes all child datasets. Empty if the child datasets are
 * not copied.
 */
export const below = ({recursive}: ZfsCopyResource): readonly string[] => (recursive ? ['-r'] : []);
