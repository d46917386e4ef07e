/**
 * Holds the confirmed positions that this node knows for the databases of one service
 * (replica/position.ts). engine/replication/confirmed-positions.ts collects them.
 */

import {isLaterPosition, type ConfirmedPosition, type KnownPositions} from '../replica/position.ts';
import {hashName} from '../base/common/hash.ts';
import type {ResourceId} from '../base/common/ids.ts';
import type {ServiceConfig} from '../config/types.ts';
import {positionsMax} from '../heartbeat/layout.ts';
import type {PositionReport} from '../heartbeat/types.ts';

/** The positions by the id of each promotable instance. */
export type PositionsByInstance = Readonly<Record<string, KnownPositions>>;

/** Returns the instances whose positions are tracked. A heartbeat has room for all of them. */
export function trackedInstances({resources}: ServiceConfig): readonly ResourceId[] {
  const instances = resources.filter(({part}) => part === 'instance');
  return instances.slice(0, positionsMax).map(({rid}) => rid);
}

/** The positions of one service. An object never changes, so it can be compared by identity. */
export class Positions {
  /** Undefined if no position is known. */
  readonly known: PositionsByInstance | undefined;
  /** The confirmed positions as a heartbeat carries them. */
  readonly sent: readonly PositionReport[] | undefined;

  /** Keeps only the positions of instances that the service still has. */
  constructor(config: ServiceConfig, all: PositionsByInstance = {}) {
    const kept = trackedInstances(config).flatMap((rid) => (all[rid] ? [{rid, ...all[rid]}] : []));
    if (kept.length === 0) return;
    this.known = Object.fromEntries(kept.map(({rid, ...positions}) => [rid, positions]));
    this.sent = kept.map(({rid, confirmed}) => ({instance: hashName(rid), position: confirmed}));
  }

  /**
   * Returns the positions with a reported one added, or this object if that is no news. `isHeld` is
   * true if the record of the position's epoch names this node.
   */
  with(
    config: ServiceConfig,
    report: {readonly rid: string; readonly position: ConfirmedPosition; readonly isHeld: boolean},
  ): Positions {
    const {rid, position, isHeld} = report;
    const old = this.known?.[rid];
    const confirmed = old && !isLaterPosition(position, old.confirmed) ? old.confirmed : position;
    const held = isHeld && isLaterPosition(position, old?.held) ? position : old?.held;
    if (confirmed === old?.confirmed && held === old.held) return this;
    return new Positions(config, {...this.known, [rid]: {confirmed, ...(held && {held})}});
  }
}
