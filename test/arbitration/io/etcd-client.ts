/** Our client of etcd, and the questions that a node asks, for the tests with a real etcd. */

import {performance} from 'node:perf_hooks';
import type {WitnessOutcome, WitnessQuestion} from '../../../src/arbitration/witness.ts';
import {EtcdWitness} from '../../../src/arbitration/io/etcd.ts';
import {createSeal} from '../../../src/arbitration/io/seal.ts';
import type {WitnessFiles} from '../../../src/config/types.ts';
import {nodeName} from '../../../src/base/common/ids.ts';

export const node1 = nodeName('node1');
export const node2 = nodeName('node2');
export const keys = [{id: 1, secret: new Uint8Array(32).fill(7)}];
const noFiles = {ca: null, cert: null, key: null, user: null, password: null};
export const member = {life: 1, ttlMs: 3_000, watchdogMs: 0, keeping: false, held: []};

export interface Change {
  readonly self?: typeof node1;
  readonly cluster?: string;
  readonly timeoutMs?: number;
  readonly files?: Partial<WitnessFiles>;
  readonly keys?: typeof keys;
}

const open: EtcdWitness[] = [];

export function client(endpoints: readonly string[], change: Change = {}): EtcdWitness {
  const witness = new EtcdWitness({
    config: {endpoints, prefix: '/understudy', timeoutMs: change.timeoutMs ?? 5_000},
    files: {...noFiles, ...change.files},
    cluster: change.cluster ?? 'blue',
    self: change.self ?? node1,
    nodes: [node1, node2],
    seal: createSeal(() => change.keys ?? keys),
    nowMs: () => performance.now(),
  });
  open.push(witness);
  return witness;
}

export type Good = WitnessOutcome & {readonly ok: true};

export async function ask(
  witness: EtcdWitness,
  question: WitnessQuestion,
): Promise<WitnessOutcome> {
  return (await witness.ask(1, question)).outcome;
}

export async function good(witness: EtcdWitness, question: WitnessQuestion): Promise<Good> {
  const outcome = await ask(witness, question);
  if (!outcome.ok) throw new Error(`${outcome.fault}: ${outcome.detail}`);
  return outcome;
}

export function acquire(leaseId: string, change: object = {}): WitnessQuestion {
  const revisions = {nodeRevision: 0, markRevision: 0};
  return {
    kind: 'acquire',
    leaseId,
    ttlMs: 3_000,
    entry: {life: 1, nonce: 5},
    member,
    ...revisions,
    ...change,
  };
}

export const mark = (leaseId: string): WitnessQuestion => ({
  kind: 'mark',
  peer: node1,
  leaseId,
  entry: {by: node2, life: 1},
});

export const rowOf = (outcome: Good, node: string): Good['rows'][number] =>
  outcome.rows.find((row) => row.node === node)!;

export async function untilTrue(look: () => Promise<boolean>): Promise<void> {
  const endMs = performance.now() + 30_000;
  while (!(await look())) {
    if (performance.now() > endMs) throw new Error('it did not come about in 30 s');
    await new Promise((resolve) => {
      setTimeout(resolve, 100);
    });
  }
}

export function closeClients(): void {
  for (const witness of open) witness.close();
}
