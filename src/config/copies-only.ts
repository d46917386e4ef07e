/**
 * Adds a `flag` resource to services that have only `[sync#N]` resources, such as a service that
 * clones disks for other servers. Sync resources are neither up nor down, so without the flag
 * nothing would show where such a service runs. The flag is a file that exists only on the active
 * node.
 */

import {flagKind} from './resources/fs-flag.ts';
import type {SortedSections} from './service-sections.ts';

/** The name of the added resource, in the form of a section name. */
export const ownFlag = 'fs#i0';

/** Adds the flag if all resources are `[sync#N]` sections. */
export function withOwnFlag(sorted: SortedSections): SortedSections {
  const {resources, file, unsupported} = sorted;
  const isCopies = resources.every(({kind}) =>
    kind.sections.some(({section}) => section === 'sync'),
  );
  if (resources.length === 0 || unsupported > 0 || !isCopies) return sorted;
  const entry = {file, line: 0, key: 'type', scope: null, raw: 'flag'};
  const section = {file, line: 0, name: ownFlag, entries: [entry]};
  return {...sorted, resources: [...resources, {section, kind: flagKind}]};
}
