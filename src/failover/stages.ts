/**
 * Divides the resources of a service into stages: groups that start in parallel. Resources share a
 * stage if they are adjacent in the start order, and are in the same subset with `parallel = yes`.
 * A resource that depends on another one goes into a later stage. For example, a file system starts
 * after the file system that contains its mount point, and a disk starts after its reservation.
 */

import type {ResourceConfig} from '../config/types.ts';
import type {ResourceId} from '../base/common/ids.ts';
import type {PlanStep} from './types.ts';
import {startRank, traitsOf} from '../drivers/traits.ts';

/** Assigns each resource to a stage, numbered from 0. `ordered` must be in start order. */
export function stagesOf(ordered: readonly ResourceConfig[]): ReadonlyMap<ResourceId, number> {
  const stages = new Map<ResourceId, number>();
  let stage: ResourceConfig[] = [];
  let number = -1;
  for (const resource of ordered) {
    if (stage.length === 0 || !joins(resource, stage)) {
      stage = [];
      number += 1;
    }
    stage.push(resource);
    stages.set(resource.rid, number);
  }
  return stages;
}

function joins(resource: ResourceConfig, stage: readonly ResourceConfig[]): boolean {
  const [first] = stage;
  if (first === undefined || !resource.parallel || !first.parallel) return false;
  if (resource.subset === null || resource.subset !== first.subset) return false;
  if (startRank(resource) !== startRank(first)) return false;
  return stage.every((other) => !needs(resource, other));
}

function needs(resource: ResourceConfig, other: ResourceConfig): boolean {
  const demands = ({requires}: ResourceConfig, {rid}: ResourceConfig): boolean =>
    requires.some((one) => one.rid === rid);
  if (demands(resource, other) || demands(other, resource)) return true;
  if (other.rid === `${resource.rid}pr`) return true;
  const [upper, lower] = [resource, other].map((one) => traitsOf(one).mount?.(one));
  if (upper === undefined || lower === undefined) return false;
  return [upper.path, upper.device].some((path) => isBelow(path, lower.path));
}

function isBelow(path: string, parent: string): boolean {
  return path === parent || path.startsWith(parent.endsWith('/') ? parent : `${parent}/`);
}

export interface Placed {
  readonly step: PlanStep;
  /** The position of the step in the start or stop, from 0. */
  readonly index: number;
}

/** Splits the steps of a plan into stages. The steps of one stage run in parallel. */
export function byStage(steps: readonly PlanStep[]): readonly (readonly Placed[])[] {
  const stages: Placed[][] = [];
  for (const [index, step] of steps.entries()) {
    const last = stages.at(-1);
    if (last?.[0]?.step.stage === step.stage) last.push({step, index});
    else stages.push([{step, index}]);
  }
  return stages;
}
