/**
 * Decides from the simulated replicas whether a node has the data that it needs for a start, and
 * can know that it has. A service without replicas has its data on every node.
 */

import type {NodeName} from '../../../base/common/ids.ts';
import type {ServiceConfig} from '../../../config/types.ts';
import type {Copy} from '../copies/copy.ts';
import type {World} from '../world.ts';
import type {Ground} from './entitlement.ts';
import type {History} from './history.ts';
import {schemeOf} from '../../../state/service.ts';

/** After this time, the primary has published a record that lists a streaming standby. */
const listedMs = 12_000;

type Grounds = ReadonlyMap<NodeName, Ground>;

export class CurrentData {
  readonly #world: World;
  readonly #history: History;
  /** The replica that was promoted last. */
  #primary: Copy | null = null;
  /** Since when that primary has replicated to all other nodes. Infinity if it has lost one. */
  #completeSinceMs = Infinity;
  /** When it was last seen as a running primary. */
  #lastSeenMs = -Infinity;

  constructor(world: World, history: History) {
    this.#world = world;
    this.#history = history;
  }

  /** Call this once per second, and before each fault. */
  inspect(): void {
    const world = this.#world;
    const copies = world.replication?.copies ?? [];
    const primary = copies.find(({isPromoted, answers}) => isPromoted && answers);
    if (primary === undefined) return;
    const nowMs = world.clock.nowMs();
    const isComplete = copies.every(
      ({node}) =>
        node === primary.node ||
        (primary.isNear(node) &&
          primary.awaited.copies.includes(node) &&
          this.#history.known(node, primary.node).steadySinceMs < nowMs),
    );
    if (primary !== this.#primary || !isComplete) this.#completeSinceMs = Infinity;
    if (isComplete) this.#completeSinceMs = Math.min(this.#completeSinceMs, nowMs);
    this.#primary = primary;
    this.#lastSeenMs = nowMs;
  }

  isOn(node: NodeName, service: ServiceConfig, grounds: Grounds): boolean {
    const runtime = this.#world.daemon(node)!.engine.byName.get(service.name);
    if (runtime === undefined) return false;
    if (schemeOf(runtime) === null) return true;
    if (this.#primary === null) return false;
    const isIntactPrimary = node === this.#primary.node && !this.#primary.isRestored;
    const mayRestart = isIntactPrimary && this.#isConfirmedByAll(grounds);
    return mayRestart || this.#areStandbysCurrent(node, this.#primary, grounds);
  }

  /** The last primary can rely on the other nodes' reports if none has lost its saved state. */
  #isConfirmedByAll(grounds: Grounds): boolean {
    return (
      [...grounds.values()].every((ground) => ground === 'report') &&
      this.#world.nodes.every((node) => this.#history.stateLostMs(node) === -Infinity)
    );
  }

  /**
   * A standby knows that it is current if the primary replicated to all nodes until it failed, if
   * all other daemons have been running since, and if the primary still has its saved state.
   */
  #areStandbysCurrent(node: NodeName, primary: Copy, grounds: Grounds): boolean {
    const sinceMs = this.#completeSinceMs;
    if (this.#lastSeenMs - sinceMs < listedMs) return false;
    if (this.#history.stateLostMs(primary.node) >= sinceMs) return false;
    return this.#world
      .replication!.copies.filter((copy) => copy !== primary)
      .every(
        (standby) =>
          standby.answers &&
          (standby.node === node || grounds.get(standby.node) === 'report') &&
          this.#history.upSinceMs(standby.node) < sinceMs,
      );
  }
}
