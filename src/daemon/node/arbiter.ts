/** This node's connection to the arbiter. It is opened or closed when the configuration changes. */

import {performance} from 'node:perf_hooks';
import type {ArbiterAnswer, ArbiterQuestion} from '../../arbitration/arbiter.ts';
import type {EtcdArbiter} from '../../arbitration/io/etcd.ts';
import {createSeal, type SealKey} from '../../arbitration/io/seal.ts';
import type {ClusterConfig} from '../../config/types.ts';
import {settled} from '../../base/host/faults.ts';
import type {Input} from '../../state/inputs.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {etcdCode} from '../process/optional-code.ts';

export interface ArbiterOptions {
  readonly node: NodeName;
  /**
   * The keys whose signatures are accepted. New entries in the arbiter are signed with the first
   * key.
   */
  readonly keys: () => readonly SealKey[];
  readonly give: (input: Input) => void;
}

export class Arbiter {
  readonly #options: ArbiterOptions;
  #client: EtcdArbiter | null = null;

  constructor(options: ArbiterOptions) {
    this.#options = options;
  }

  /**
   * Connects to the arbiter of the new configuration. This always creates a new client, because the
   * certificates must be read again.
   */
  apply({arbiter, name, nodes}: ClusterConfig): void {
    this.close();
    const {node, keys} = this.#options;
    const files = arbiter?.files.get(node);
    if (arbiter === null || files === undefined) return;
    this.#client = new (etcdCode.get().EtcdArbiter)({
      config: arbiter,
      files,
      cluster: name,
      self: node,
      nodes,
      seal: createSeal(keys),
      nowMs: () => performance.now(),
    });
  }

  ask(id: number, question: ArbiterQuestion): void {
    const client = this.#client;
    // Ignore the request if a reload has just removed the arbiter. The engine may not have received
    // the new configuration yet.
    if (client === null) return;
    const issuedMs = performance.now();
    const asking = settled<ArbiterAnswer>(
      'a request to the witness',
      () => client.ask(id, question),
      (detail) => ({id, issuedMs, outcome: {ok: false, fault: 'unreachable', detail}}),
    );
    void asking.then((answer) => this.#options.give({type: 'arbiter-answer', answer}));
  }

  /**
   * Closes the connection. `#client` is cleared first, so that no request can go to the old arbiter
   * even if closing throws. Otherwise, after a reload, the old arbiter could still grant a lease,
   * and the engine would believe that the lease came from the new arbiter.
   */
  close(): void {
    const client = this.#client;
    this.#client = null;
    client?.close();
  }
}
