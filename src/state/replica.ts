/** How the data of a service on this node compares with its replicas on the other nodes. */

import type {NodeName, ResourceId} from '../base/common/ids.ts';
import {assert} from '../base/common/assert.ts';
import type {ResourceConfig} from '../config/types.ts';
import type {ServiceProbe} from '../failover/types.ts';

/** `mirror`: the resource replicates each write. `script`: the user's commands keep the copy. */
export type Replication = (resource: ResourceConfig) => 'mirror' | 'script' | null;

export class Replica {
  /** Told by the types, and no field of a resource: the settings that 0.3 has saved lack it. */
  readonly replication: Replication;
  #ahead: NodeName | null;
  #isCut = false;
  /** The scripts whose last word since the start was that the other copies have all data. */
  #shared: readonly ResourceId[] = [];
  /** Never beyond the last heartbeat that was sent. */
  #lackSequence = 0;

  constructor(replication: Replication, ahead: NodeName | null) {
    this.replication = replication;
    this.#ahead = ahead;
  }

  /** The node that ran the service last, if it has reported that our replica is out of date. */
  get ahead(): NodeName | null {
    return this.#ahead;
  }

  /** True from an interruption of the replication until a probe has shown its effect. */
  get isCut(): boolean {
    return this.#isCut;
  }

  /** The first heartbeat that has said that the other copies are behind. 0 while they are not. */
  get lackSequence(): number {
    return this.#lackSequence;
  }

  scriptsOf(resources: readonly ResourceConfig[]): readonly ResourceConfig[] {
    return resources.filter((one) => !one.disabled && this.replication(one) === 'script');
  }

  isShared(rid: ResourceId): boolean {
    return this.#shared.includes(rid);
  }

  /** Null if our replica has all data. Returns true if it must be saved. */
  noteAhead(node: NodeName | null): boolean {
    const isNews = node !== this.#ahead;
    this.#ahead = node;
    return isNews;
  }

  noteCut(isCut: boolean): void {
    this.#isCut = isCut;
  }

  /** A check that fails or hangs says nothing. Returns true if the other nodes must be told. */
  noteScripts(probes: ServiceProbe['resources']): boolean {
    const before = this.#shared;
    this.#shared = probes
      .filter(({rid, shared, behind}) => shared === true || (behind !== true && this.isShared(rid)))
      .map(({rid}) => rid);
    return this.#shared.length !== before.length;
  }

  /** Call this for each heartbeat that reports the service. */
  noteSent(sequence: number, {lacks}: {readonly lacks: boolean}): void {
    this.#lackSequence = lacks ? this.#lackSequence || sequence : 0;
  }

  check(sentSequence: number): void {
    assert(this.#lackSequence <= sentSequence, 'a lack of data is told by no heartbeat');
  }

  copy(): Replica {
    const copy = new Replica(this.replication, this.#ahead);
    copy.#isCut = this.#isCut;
    copy.#shared = this.#shared;
    copy.#lackSequence = this.#lackSequence;
    return copy;
  }
}
