/**
 * The nodes of many clusters in one process. Each takes a lease from the witness, and renews it
 * with the requests and the interval of a daemon. FOLDER has the codes, and gets the counts.
 */

import {randomInt} from 'node:crypto';
import {chmodSync, readFileSync, renameSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {setTimeout as delay} from 'node:timers/promises';
import {EtcdWitness} from '../../../src/arbitration/io/etcd.ts';
import {createSeal} from '../../../src/arbitration/io/seal.ts';
import {nodeName} from '../../../src/base/common/ids.ts';
import {accessText, readCode} from '../../../src/witness/code.ts';
import {prefixOf, witnessPort} from '../../../src/witness/record.ts';

const [, , folder = ''] = process.argv;
const nodes = ['node1', 'node2'].map((name) => nodeName(name));
const ttlMs = 30_000;
const renewMs = ttlMs / 4;
const keys = [{id: 1, secret: new Uint8Array(32).fill(7)}];
const member = {life: 1, ttlMs, watchdogMs: 0, keeping: false, held: []};

const holding = new Set<string>();
const failures: string[] = [];
let renewals = 0;
let lost = 0;
let slowestMs = 0;

function fail(who: string, why: string): void {
  failures.push(`${who}: ${why}`);
}

async function hold(code: string, self: (typeof nodes)[number]): Promise<void> {
  const grant = readCode(code);
  if (!grant.ok) throw new Error(grant.error);
  const {name, address} = grant.value;
  const path = join(folder, `${name}.pem`);
  writeFileSync(path, accessText(grant.value));
  chmodSync(path, 0o600);
  const witness = new EtcdWitness({
    config: {
      endpoints: [`https://${address}:${witnessPort}`],
      prefix: prefixOf(name),
      timeoutMs: ttlMs / 8,
    },
    files: {ca: path, cert: path, key: path, user: name, password: path},
    cluster: 'ha',
    self,
    nodes,
    seal: createSeal(() => keys),
    nowMs: () => performance.now(),
  });
  const who = `${name}/${self}`;
  const leaseId = String(randomInt(1, 2 ** 47));
  await delay(randomInt(renewMs));
  for (;;) {
    const startMs = performance.now();
    const question = holding.has(who)
      ? ({kind: 'renew', leaseId, member: null} as const)
      : ({
          kind: 'acquire',
          leaseId,
          ttlMs,
          entry: {life: 1, nonce: 1},
          member,
          nodeRevision: 0,
          markRevision: 0,
        } as const);
    const {outcome} = await witness.ask(1, question);
    slowestMs = Math.max(slowestMs, Math.round(performance.now() - startMs));
    if (!outcome.ok) fail(who, outcome.detail);
    else if (!outcome.done && question.kind === 'renew') lost += 1;
    else if (!outcome.done) fail(who, 'another node has its lease');
    else if (question.kind === 'renew') renewals += 1;
    else holding.add(who);
    await delay(renewMs);
  }
}

setInterval(() => {
  const counts = {holding: holding.size, renewals, lost, failures: failures.slice(-20), slowestMs};
  writeFileSync(join(folder, 'counts.new'), JSON.stringify(counts));
  renameSync(join(folder, 'counts.new'), join(folder, 'counts'));
}, 200);

const codes = readFileSync(join(folder, 'codes'), 'utf8').split('\n');
await Promise.all(codes.flatMap((code) => nodes.map((self) => hold(code, self))));
