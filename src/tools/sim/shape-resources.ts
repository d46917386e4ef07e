/** The resources of a simulated service: which are optional, parallel, or require others. */

import {baseDefaults, type Trigger} from '../../config/declare/base.ts';
import type {Place} from '../../config/findings/place.ts';
import type {ScriptResource} from '../../drivers/script/type.ts';
import {Chance} from '../../base/common/chance.ts';
import {resourceId} from '../../base/common/ids.ts';
import {primaryRid} from '../../replica/roles.ts';
import type {CopyKind} from './copies/kinds.ts';
import type {Nature} from './resource.ts';

/** Resources are named by their numbers, counted from 1. A list is absent if it would be empty. */
export interface ResourcesShape {
  readonly resources: number;
  readonly optional?: readonly number[];
  /** The resources of one subset with `parallel = yes`. */
  readonly parallel?: readonly number[];
  /** The resources that must be up before the last one starts. */
  readonly requires?: readonly number[];
  /** The resources with `restart_after`, `timeout_fails`, `check_failures = 2`, and 1 s checks. */
  readonly follows?: readonly number[];
  readonly late?: readonly number[];
  readonly twice?: readonly number[];
  readonly often?: readonly number[];
  /** The resources that run on every node. */
  readonly standby?: readonly number[];
  /** The resources that the faults of the service hit. If absent, they hit all. */
  readonly weak?: readonly number[];
  /** The resources that are no plain programs for the guard (see `Nature`). */
  readonly addresses?: readonly number[];
  readonly loose?: readonly number[];
  readonly unkillable?: readonly number[];
  /** True if the service has blocking triggers before and after its start and its stop. */
  readonly triggers?: true;
  /** True if the first resource is an instance on each node, and the second one its promotion. */
  readonly promotable?: true;
  /** Set if the service has data on each node, and the resources of that kind instead. */
  readonly copies?: CopyKind;
}

/** The fields of `ResourcesShape` that are lists. */
export const resourceLists = [
  'optional',
  'parallel',
  'requires',
  'follows',
  'late',
  'twice',
  'often',
  'standby',
  'weak',
  'addresses',
  'loose',
  'unkillable',
] as const;

export function natureOf({addresses, loose, unkillable}: ResourcesShape, number: number): Nature {
  if (addresses?.includes(number) === true) return 'address';
  if (loose?.includes(number) === true) return 'loose';
  return unkillable?.includes(number) === true ? 'unkillable' : 'program';
}

export const everyTrigger: readonly Trigger[] = (['start', 'stop'] as const).flatMap((action) =>
  (['blocking_pre', 'blocking_post'] as const).map((moment) => ({
    action,
    moment,
    command: ['/scripts/trigger'],
  })),
);

type Arranged = Pick<
  ScriptResource,
  'rid' | 'optional' | 'parallel' | 'subset' | 'requires' | 'standby' | 'part' | 'repair'
>;

/** The part of a resource's configuration that follows from its number. */
export function arrange(shape: ResourcesShape, number: number, place: Place): Arranged {
  const parallel = shape.parallel?.includes(number) === true;
  const required = number === shape.resources ? (shape.requires ?? []) : [];
  const part = shape.promotable && (['instance', 'primary'] as const)[number - 1];
  const rid = resourceId(shape.resources === 1 ? 'script' : `script#${number}`);
  const repair = {
    ...(shape.follows?.includes(number) && {restartAfter: true}),
    ...(shape.late?.includes(number) && {timeoutFails: true}),
    ...(shape.twice?.includes(number) && {checkFailures: 2}),
    ...(shape.often?.includes(number) && {checkIntervalMs: 1_000}),
  };
  return {
    ...(Object.keys(repair).length > 0 && {repair}),
    rid: part === 'primary' ? primaryRid(resourceId('script#1')) : rid,
    ...(part !== undefined && {part}),
    standby: part === 'instance' || shape.standby?.includes(number) === true,
    optional: shape.optional?.includes(number) === true,
    parallel,
    subset: parallel ? 'together' : baseDefaults.subset,
    requires: required.map((other) => ({rid: `script#${other}`, states: ['up'], place})),
  };
}

/**
 * Arranges the resources of some services at random. This has its own random generator, so that the
 * other properties of a seed do not depend on it.
 */
export function drawResources<Shape extends ResourcesShape & {readonly probe: boolean}>(
  seed: number,
  services: readonly Shape[],
): readonly Shape[] {
  const chance = new Chance(seed ^ 0x57a9e);
  const policies = new Chance(seed ^ 0x9e9a1);
  return services.map((plain) => {
    const service = {...plain, ...(plain.probe && drawPolicies(policies, plain.resources))};
    const triggers = chance.percent(20) ? {triggers: true} : {};
    const {resources} = service;
    if (resources === 1) return {...service, ...triggers};
    const one = (last: number): readonly number[] => [chance.between(1, last)];
    const neighbours =
      resources === 2
        ? [1, 2]
        : chance.pick([
            [1, 2],
            [2, 3],
            [1, 2, 3],
          ]);
    return {
      ...service,
      ...triggers,
      ...(chance.percent(40) ? {optional: one(resources)} : {}),
      ...(chance.percent(50) ? {parallel: neighbours} : {}),
      // What can not be probed fulfils no requirement, so the service would never start.
      ...(chance.percent(25) && service.probe ? {requires: one(resources - 1)} : {}),
      ...(chance.percent(60) ? {weak: one(resources)} : {}),
    };
  });
}

function drawPolicies(chance: Chance, resources: number): Partial<ResourcesShape> {
  if (!chance.percent(resources === 1 ? 10 : 60)) return {};
  const numbers = Array.from({length: resources}, (_, index) => index + 1);
  const lists = (['follows', 'late', 'twice', 'often'] as const).map(
    (name) => [name, numbers.filter(() => chance.percent(50))] as const,
  );
  return Object.fromEntries(lists.filter(([, list]) => list.length > 0));
}
