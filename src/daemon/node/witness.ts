/** This node's connection to the witness. It is opened or closed when the configuration changes. */

import {performance} from 'node:perf_hooks';
import type {WitnessAnswer, WitnessQuestion} from '../../arbitration/witness.ts';
import type {EtcdWitness} from '../../arbitration/io/etcd.ts';
import {createSeal, type SealKey} from '../../arbitration/io/seal.ts';
import type {ClusterConfig} from '../../config/types.ts';
import {settled} from '../../base/host/faults.ts';
import type {Input} from '../../state/inputs.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {etcdCode} from '../process/optional-code.ts';

export interface WitnessOptions {
  readonly node: NodeName;
  /**
   * The keys whose signatures are accepted. New entries on the witness are signed with the first
   * key.
   */
  readonly keys: () => readonly SealKey[];
  readonly give: (input: Input) => void;
}

export class Witness {
  readonly #options: WitnessOptions;
  #client: EtcdWitness | null = null;

  constructor(options: WitnessOptions) {
    this.#options = options;
  }

  /**
   * Connects to the witness of the new configuration. This always creates a new client, because the
   * certificates must be read again.
   */
  apply({witness, name, nodes}: ClusterConfig): void {
    this.close();
    const {node, keys} = this.#options;
    const files = witness?.files.get(node);
    if (witness === null || files === undefined) return;
    this.#client = new (etcdCode.get().EtcdWitness)({
      config: witness,
      files,
      cluster: name,
      self: node,
      nodes,
      seal: createSeal(keys),
      nowMs: () => performance.now(),
    });
  }

  ask(id: number, question: WitnessQuestion): void {
    const client = this.#client;
    // Ignore the request if a reload has just removed the witness. The engine may not have received
    // the new configuration yet.
    if (client === null) return;
    const issuedMs = performance.now();
    const asking = settled<WitnessAnswer>(
      'a request to the witness',
      () => client.ask(id, question),
      (detail) => ({id, issuedMs, outcome: {ok: false, fault: 'unreachable', detail}}),
    );
    void asking.then((answer) => this.#options.give({type: 'witness-answer', answer}));
  }

  /**
   * Closes the connection. `#client` is cleared first, so that no request can go to the old witness
   * even if closing throws. Otherwise, after a reload, the old witness could still grant a lease,
   * and the engine would believe that the lease came from the new witness.
   */
  close(): void {
    const client = this.#client;
    this.#client = null;
    client?.close();
  }
}
