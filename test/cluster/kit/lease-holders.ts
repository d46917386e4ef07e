/**
 * Runs the nodes of many clusters in one process. Each renews its lease on the witness with the
 * client and the interval of a daemon. FOLDER contains the access codes, and receives the counts.
 */

import {randomBytes, randomInt} from 'node:crypto';
import {chmodSync, readFileSync, renameSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {setTimeout as delay} from 'node:timers/promises';
import {WitnessClient} from '../../../src/arbitration/io/witness-client.ts';
import {diskId, nodeName, type NodeName} from '../../../src/base/common/ids.ts';
import {witnessConfig} from '../../../src/config/cluster/arbitrator.ts';
import type {WitnessConfig} from '../../../src/config/types.ts';
import type {DiskState} from '../../../src/heartbeat/io/disk-client.ts';
import {recordBytes} from '../../../src/heartbeat/layout.ts';
import {accessText, readCode, type Grant} from '../../../src/witness/code.ts';
import {prefixOf, witnessPort} from '../../../src/witness/record.ts';

const [, , folder = ''] = process.argv;
const nodes = ['node1', 'node2'].map((name) => nodeName(name));
const ttlMs = 30_000;
const nowMs = (): number => performance.now();

/** When the lease of each node ends. */
const untilMs = new Map<string, number>();
const failures: string[] = [];
let renewals = 0;
let lost = 0;
let slowestMs = 0;

function configOf(grant: Grant): WitnessConfig {
  const {name, address} = grant;
  const path = join(folder, `${name}.pem`);
  writeFileSync(path, accessText(grant));
  chmodSync(path, 0o600);
  const files = {ca: path, cert: path, key: path, user: name, password: path};
  const access = {
    id: diskId('arbitrator#1'),
    endpoints: [`https://${address}:${witnessPort}`],
    prefix: prefixOf(name),
    files: new Map(nodes.map((node) => [node, files])),
    place: {file: 'cluster.conf', line: 1},
  };
  return witnessConfig(access, {ttlMs, timeoutMs: null}, 0.01);
}

function note(who: string, {action, issuedMs, fault}: DiskState): void {
  if (fault !== null) failures.push(`${who}: ${fault}`);
  if (fault !== null || action !== 'write') return;
  const endMs = untilMs.get(who);
  untilMs.set(who, issuedMs + ttlMs);
  // The first round includes the login, so only the renewals are measured.
  if (endMs === undefined) return;
  slowestMs = Math.max(slowestMs, Math.round(nowMs() - issuedMs));
  if (nowMs() > endMs) lost += 1;
  else renewals += 1;
}

async function hold(code: string, node: NodeName): Promise<void> {
  const grant = readCode(code);
  if (!grant.ok) throw new Error(grant.error);
  const disk = configOf(grant.value);
  await delay(randomInt(disk.renewMs));
  const onState = (state: DiskState): void => note(`${grant.value.name}/${node}`, state);
  const client = new WitnessClient({disk, node, cluster: 'ha', nowMs, onSlot: () => null, onState});
  const renew = (): void => client.write(randomBytes(recordBytes));
  setInterval(renew, disk.renewMs);
  renew();
}

setInterval(() => {
  const holding = [...untilMs.values()].filter((endMs) => nowMs() < endMs).length;
  const counts = {holding, renewals, lost, failures: failures.slice(-20), slowestMs};
  writeFileSync(join(folder, 'counts.new'), JSON.stringify(counts));
  renameSync(join(folder, 'counts.new'), join(folder, 'counts'));
}, 200);

const codes = readFileSync(join(folder, 'codes'), 'utf8').split('\n');
await Promise.all(codes.flatMap((code) => nodes.map((node) => hold(code, node))));
