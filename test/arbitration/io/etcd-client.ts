/** Gives the tests with a real etcd a node that runs one round at a time. */

import {randomBytes} from 'node:crypto';
import {performance} from 'node:perf_hooks';
import {expect} from 'vitest';
import {Etcd} from '../../../src/arbitration/io/etcd.ts';
import {
  WitnessClient,
  type WitnessClientOptions,
  type WitnessAccess,
} from '../../../src/arbitration/io/witness-client.ts';
import {diskId, nodeName, type NodeName} from '../../../src/base/common/ids.ts';
import {requestBlocks} from '../../../src/base/common/lease-request.ts';
import {witnessConfig} from '../../../src/config/cluster/arbitrator.ts';
import type {WitnessConfig, WitnessFiles} from '../../../src/config/types.ts';
import {recordBytes} from '../../../src/heartbeat/layout.ts';

export const node1 = nodeName('node1');
export const node2 = nodeName('node2');
const noFiles = {ca: null, cert: null, key: null, user: null, password: null};
const nowMs = (): number => performance.now();

export interface Change extends Pick<
  WitnessClientOptions,
  'beforeRound' | 'history' | 'isWatcher'
> {
  readonly self?: NodeName;
  readonly prefix?: string;
  readonly cluster?: string;
  readonly ttlMs?: number;
  readonly timeoutMs?: number;
  readonly files?: Partial<WitnessFiles>;
}

/** With the default `ttl`, a client begins no round of its own while a test runs. */
export function pairConfig(endpoints: readonly string[], change: Change = {}): WitnessConfig {
  const {prefix = '/understudy', ttlMs = 600_000, timeoutMs = 10_000} = change;
  const files = new Map([node1, node2].map((node) => [node, {...noFiles, ...change.files}]));
  const place = {file: 'cluster.conf', line: 1};
  const access = {id: diskId('arbitrator#1'), endpoints, prefix, files, place};
  return witnessConfig(access, {ttlMs, timeoutMs}, 0.01);
}

/** Returns the content of a slot that no other write has. */
export const newSlot = (records = 1): Uint8Array =>
  Uint8Array.from(randomBytes(records * recordBytes));

export interface Round {
  /** The fault of the write. It is undefined if the round has only read. */
  readonly write?: string | null;
  readonly read: string | null;
  /** The peer's slot, or null if the round has delivered none. */
  readonly peer: Uint8Array | null;
  /** The results as the engine gets them, in their order. */
  readonly states: readonly WitnessAccess[];
}

/** Matches a round whose write and read have succeeded. */
export const succeeded = {write: null, read: null} as const;

/** Matches a round that has failed for a reason that only an operator can remove. */
export function refusedFor(fault: 'credentials' | 'tls', words = '') {
  const text: unknown = expect.stringMatching(new RegExp(`^${fault}: .*${words}`));
  const state = {witness: {isRefused: true}};
  return {write: text, read: text, peer: null, states: [state, state]};
}

const open: {close(): void}[] = [];

export class TestNode {
  readonly #options: Omit<WitnessClientOptions, 'onSlot' | 'onState'>;
  #client: WitnessClient | null = null;
  #listener: Pick<WitnessClientOptions, 'onSlot' | 'onState'> | null = null;

  constructor(disk: WitnessConfig, change: Change = {}) {
    const {self: node = node1, cluster = 'blue', beforeRound, history, isWatcher} = change;
    const optional = {
      ...(beforeRound && {beforeRound}),
      ...(history && {history}),
      ...(isWatcher && {isWatcher}),
    };
    this.#options = {disk, node, cluster, nowMs, ...optional};
  }

  /** It exists after the first round. */
  get etcd(): Etcd {
    return this.#client!.etcd;
  }

  write(bytes = newSlot()): Promise<Round> {
    return this.#round((opened) => opened.write(bytes));
  }

  read(): Promise<Round> {
    return this.#round((opened) => opened.read());
  }

  /** Results of an earlier round, which may arrive after its timeout, are ignored. */
  #round(begin: (opened: WitnessClient) => void): Promise<Round> {
    const startMs = nowMs();
    const states: WitnessAccess[] = [];
    let peer: Uint8Array | null = null;
    return new Promise((resolve) => {
      this.#listener = {
        onSlot: (_node, bytes, issuedMs) => {
          if (issuedMs >= startMs) peer = bytes;
        },
        onState: (state) => {
          if (state.issuedMs < startMs) return;
          states.push(state);
          if (state.action !== 'read') return;
          const write = states.find(({action}) => action === 'write');
          this.#listener = null;
          resolve({...(write && {write: write.fault}), read: state.fault, peer, states});
        },
      };
      begin((this.#client ??= this.#open()));
    });
  }

  #open(): WitnessClient {
    const opened = new WitnessClient({
      ...this.#options,
      onSlot: (...slot) => this.#listener?.onSlot(...slot),
      onState: (state) => this.#listener?.onState(state),
    });
    open.push(opened);
    return opened;
  }
}

export function client(endpoints: readonly string[], change: Change = {}): TestNode {
  return new TestNode(pairConfig(endpoints, change), change);
}

/** Returns the client with which node1's guard stores its request (guard/lease-watcher-main.ts). */
export function guardOf(witness: WitnessConfig, cluster: string): TestNode {
  const slotBlock = new Map([[node1, witness.slotBlocks - requestBlocks]]);
  return new TestNode({...witness, slotBlock, slotBlocks: requestBlocks}, {cluster});
}

/** Returns a client with which a test reads and changes the entries of a cluster directly. */
export function entriesOf(url: string, change: Change = {}): Etcd {
  const witness = pairConfig([url], change);
  const {cluster = 'blue'} = change;
  const etcd = new Etcd({witness, files: witness.files.get(node1)!, cluster, nowMs});
  open.push(etcd);
  return etcd;
}

/** Returns the first record of the peer's slot, which is all that `newSlot()` fills. */
export const headOf = ({peer}: Round): Uint8Array | undefined => peer?.slice(0, recordBytes);

export const hasSucceeded = ({write = null, read}: Round): boolean =>
  write === null && read === null;

export async function untilTrue(check: () => Promise<boolean>): Promise<void> {
  const endMs = performance.now() + 30_000;
  while (!(await check())) {
    if (performance.now() > endMs) throw new Error('the condition was not met within 30 s');
    await new Promise((resolve) => {
      setTimeout(resolve, 100);
    });
  }
}

export function closeClients(): void {
  for (const one of open) one.close();
}
