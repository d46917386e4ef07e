/** When do two claims of one thing exclude each other? `claims.ts` finds the candidates. */

import type {NodeName, ServiceName} from '../../base/common/ids.ts';
import type {Thing} from '../../drivers/things.ts';
import type {ResourceConfig, ServiceConfig} from '../types.ts';

/** A resource names a thing. */
export interface Claim {
  readonly service: ServiceConfig;
  readonly resource: ResourceConfig;
  readonly thing: Thing;
  /** The nodes on which it may meet other services. */
  readonly nodes: readonly NodeName[];
  /** True if it is known to be this very thing, on whichever node. */
  readonly isUnique: boolean;
  /** True if it only wants a part, as a volume does of its group. */
  readonly isPart: boolean;
}

/** For each service its claims of things that others name too, each with all claims of that. */
export type Contests = ReadonlyMap<
  ServiceName,
  readonly {readonly own: Claim; readonly all: readonly Claim[]}[]
>;

export interface Rivalry {
  readonly own: Claim;
  readonly theirs: Claim;
}

/** There may be one for each other service, so they are not kept, and not made before needed. */
export function* rivalriesOf(contests: Contests, name: ServiceName): Generator<Rivalry> {
  for (const {own, all} of contests.get(name) ?? []) {
    for (const theirs of all) {
      if (theirs.service !== own.service && excludes(own, theirs)) yield {own, theirs};
    }
  }
}

export function excludes(one: Claim, other: Claim): boolean {
  const [left, right] = [one.thing.sharedAs, other.thing.sharedAs];
  if (one.isPart && other.isPart) return false;
  const isShared = left !== undefined && right !== undefined;
  if (isShared && (left === right || one.isPart || other.isPart)) return false;
  const pair = {own: one, theirs: other};
  if (one.isUnique && other.isUnique && isClusterWide(pair) && !mayPart(pair)) return true;
  if (!one.nodes.some((node) => other.nodes.includes(node))) return false;
  return !(mayPart(pair) && (avoids(one, other) || avoids(other, one)));
}

/** False if each may have the thing on a node of its own, as the instances of a clone do. */
export function isClusterWide({own, theirs}: Rivalry): boolean {
  return [own, theirs].every(({thing, service}) => thing.scope === 'cluster' && !service.flex);
}

/** True if it is enough that the two services never run on one node. */
export function mayPart({own, theirs}: Rivalry): boolean {
  if (own.resource.standby || theirs.resource.standby) return false;
  return own.thing.isOfNode === true || !isClusterWide({own, theirs});
}

function avoids({service}: Claim, other: Claim): boolean {
  return service.placement.hardAntiAffinity.includes(other.service.name);
}
