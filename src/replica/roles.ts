/**
 * Primary and standby. A promotable section becomes two resources: its `instance`, which is up on
 * every node, and its `primary`, whose start promotes that instance and whose stop demotes it.
 */

import type {ConfirmedPosition, KnownPositions} from './position.ts';
import type {ReplicationRecord} from './record.ts';
import {resourceId, type NodeName, type ResourceId} from '../base/common/ids.ts';
import type {Naming} from './named-standby.ts';

export type Part = 'instance' | 'primary';

/** What this node knows about the nodes of a service, itself included. */
export interface Roles {
  /** The living node that runs the service. */
  readonly primary: NodeName | null;
  readonly promoting: NodeName | null;
  readonly demoting: NodeName | null;
  readonly living: readonly NodeName[];
  /** Proved off, or shut down. A node that is only silent is in neither list. */
  readonly out: readonly NodeName[];
  /**
   * The newest record that this node knows. The other nodes may not have it yet, so a primary must
   * not stop waiting for a standby because of it. Only `Grounds.record` permits that.
   */
  readonly record?: ReplicationRecord;
  /**
   * The newest position in the write log that a primary has reported to this node. Data that ends
   * before it lacks confirmed writes.
   */
  readonly confirmed?: ConfirmedPosition;
  /**
   * The value that `confirmed` had when this node was last the primary or an up-to-date replica.
   * For example, a standby that was dropped at position 100 has 100 here, although the primary has
   * since reported 150. Its data is not overwritten from a source that ends before 100.
   */
  readonly held?: ConfirmedPosition;
  /**
   * The engine's form of `confirmed` and `held`, by the id of each instance, because a service can
   * have several databases. `rolesFor` selects those of one resource before its driver is called.
   */
  readonly positions?: Readonly<Record<string, KnownPositions>>;

  /** Set on the primary's node if it must choose one of several standbys. */
  readonly naming?: Naming;

  // The next two fields are set only in the roles that a driver gets with an action or a probe.
  /** The node to which this one hands the service over. */
  readonly heir?: NodeName;
  /** Set if clients do not reach this node. */
  readonly isCutOff?: true;
}

/** What a node reports about its instances, so that the nodes can choose which one is promoted. */
export interface Bid {
  /** The replication position, or the score of a resource agent. The highest one wins. */
  readonly score: number;
  /** True if the instance must not be promoted. */
  readonly isBarred: boolean;
  /** True if the score was measured while there was no primary, so that it cannot grow. */
  readonly isFinal: boolean;
  /**
   * Set if the instances are standbys that have caught up. It is reported only if another service
   * has an affinity to these standbys (engine/placement/standbys.ts).
   */
  readonly isStandby?: true;
}

export function isSameBid(one: Bid | undefined, other: Bid | undefined): boolean {
  return (
    one?.score === other?.score &&
    one?.isBarred === other?.isBarred &&
    one?.isFinal === other?.isFinal &&
    one?.isStandby === other?.isStandby
  );
}

export function isVacant({primary, promoting, demoting}: Roles): boolean {
  return (primary ?? promoting ?? demoting) === null;
}

interface Parted {
  readonly rid: ResourceId;
  readonly part?: Part;
  readonly disabled: boolean;
}

export function primaryRid(instance: ResourceId): ResourceId {
  return resourceId(`${instance}.primary`);
}

/** The instance that a resource such as `app#1.primary` promotes. Null for other resources. */
export function promotedBy(rid: string): string | null {
  return /^(.+)\.primary$/.exec(rid)?.[1] ?? null;
}

/** Returns the roles with the `confirmed` and `held` positions of the resource's own database. */
export function rolesFor({positions, ...roles}: Roles, rid: string): Roles {
  return {...roles, ...positions?.[promotedBy(rid) ?? rid]};
}

/** A step as people say it: `promote app#1` for the start of `app#1.primary`. */
export function stepWords(action: string, rid: string): string {
  const instance = promotedBy(rid);
  const verb = action === 'start' ? 'promote' : action === 'stop' ? 'demote' : null;
  return instance === null || verb === null ? `${action} ${rid}` : `${verb} ${instance}`;
}

export function hasRoles({resources}: {readonly resources: readonly Parted[]}): boolean {
  return resources.some(({part, disabled}) => part !== undefined && !disabled);
}

/** The instance that the resource promotes. Undefined unless the resource is a primary. */
export function instanceOf<One extends Parted>(
  {resources}: {readonly resources: readonly One[]},
  primary: Pick<Parted, 'rid'>,
): One | undefined {
  return resources.find(({rid, part}) => part === 'instance' && primaryRid(rid) === primary.rid);
}
