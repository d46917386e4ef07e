/**
 * Runs the rounds of writes and reads on the witness, as `DiskClient` does on a disk or a bucket.
 * It needs no process of its own, because an HTTP request cannot block its caller.
 */

import type {NodeName} from '../../base/common/ids.ts';
import {messageOf} from '../../base/common/result.ts';
import {promised, type Timers} from '../../base/common/work.ts';
import {hostRuntime} from '../../base/host/runtime.ts';
import type {WitnessConfig} from '../../config/types.ts';
import type {DiskClientOptions, DiskState, StoreClient} from '../../heartbeat/io/disk-client.ts';
import {recordBytes} from '../../heartbeat/layout.ts';
import {ObjectSlots} from '../../heartbeat/store/object-slots.ts';
import {RoundQueue, type AccessResult} from '../../heartbeat/store/round-queue.ts';
import {behindText, Rounds, type RoundReport} from '../../heartbeat/store/round.ts';
import {EtcdHistory, historyLimits, type HistoryLimits} from './etcd-history.ts';
import {objectsIn} from './etcd-objects.ts';
import {Etcd} from './etcd.ts';
import type {WitnessHealth} from '../witness.ts';

/** The result of a read or write, with what the witness has reported about itself. */
export type WitnessAccess = DiskState & {readonly witness: WitnessHealth};

type SharedOptions = Omit<DiskClientOptions, 'disk' | 'onNote' | 'onState'>;

export interface WitnessClientOptions extends SharedOptions {
  readonly onState: (state: WitnessAccess) => void;
  readonly disk: WitnessConfig;
  readonly cluster: string;
  /** Runs before each round. If it throws, the round fails without a write or a read. */
  readonly beforeRound?: (etcd: Etcd) => Promise<void>;
  readonly history?: HistoryLimits;
}

/**
 * The nodes of a cluster together begin at most this many rounds at once, and as many again in 10
 * s. A round has two requests, so this keeps them within what the port of a witness permits.
 */
const burstRounds = 225;
const refillMs = 10_000;

export class WitnessClient implements StoreClient {
  readonly pid = null;
  readonly etcd: Etcd;
  readonly #options: WitnessClientOptions;
  readonly #timers: Timers;
  readonly #history: EtcdHistory;
  readonly #rounds: Rounds;
  readonly #queue: RoundQueue;

  constructor(options: WitnessClientOptions) {
    const {disk: witness, node, cluster, nowMs, onSlot} = options;
    const {ioMs, renewMs, files} = witness;
    this.#options = options;
    this.#timers = {...hostRuntime, nowMs};
    this.etcd = new Etcd({witness, files: files.get(node)!, cluster, nowMs});
    this.#history = new EtcdHistory(this.etcd, node, options.history ?? historyLimits(files.size));
    const seat = {node, slotBytes: witness.slotBlocks * recordBytes, ioMs};
    const port = objectsIn(this.etcd, this.#timers);
    this.#rounds = new Rounds(new ObjectSlots(port, {...seat, isWatcher: !!options.isWatcher}));
    const burst = burstRounds / files.size;
    this.#queue = new RoundQueue({
      timers: this.#timers,
      ioMs,
      renewMs,
      rate: {burst, everyMs: Math.min(refillMs / burst, renewMs / 2)},
      begin: (write) => void this.#run(write),
      onSlot: (peer, bytes, issuedMs) => onSlot(peer as NodeName, bytes, issuedMs),
      onResult: (result) => this.#tell(result),
    });
    // A write that the caller requests at once becomes the first round.
    setImmediate(() => this.#queue.resume());
  }

  write(bytes: Uint8Array): void {
    this.#queue.write(bytes);
  }

  read(): void {
    this.#queue.read();
  }

  close(): void {
    this.#queue.close();
    this.etcd.close();
  }

  async #run(bytes: Uint8Array | null): Promise<void> {
    const {disk, node, beforeRound} = this.#options;
    const untilMs = this.#timers.nowMs() + disk.ioMs;
    const peers = [...disk.slotBlock.keys()].filter((name) => name !== node);
    const report = (step: RoundReport): void => {
      // An outdated answer looks like any other, so only the read-back reveals a member's cache.
      if (step.type === 'failed' && step.action === 'read' && step.text === behindText)
        this.etcd.turnToNextMember();
      this.#queue.take(step);
    };
    try {
      await beforeRound?.(this.etcd);
    } catch (error) {
      for (const action of ['write', 'read'] as const)
        report({type: 'failed', action, text: messageOf(error)});
      return report({type: 'done'});
    }
    const {fault} = this.#history;
    if (fault !== null) report({type: 'failed', action: 'write', text: fault});
    const write = fault === null ? bytes : null;
    await promised(this.#timers, this.#rounds.run({write, untilMs, peers}, report));
    if (bytes !== null && peers.length > 0) await this.#history.compactIfDue();
  }

  #tell(result: AccessResult): void {
    const {identity, health} = this.etcd;
    const {warning: space} = this.#history;
    const witness = space === null ? health : {...health, warnings: {...health.warnings, space}};
    const isIdentified = result.fault === null || result.isRolledBack === true;
    this.#options.onState({...result, witness, ...(isIdentified && identity && {identity})});
  }
}
