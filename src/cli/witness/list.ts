/** `ha witness` on the witness: its clusters, and its troubles. */

import {exitCodes} from '../../base/common/exit-codes.ts';
import {plural} from '../../base/common/plural.ts';
import {table} from '../../operator/status/table.ts';
import {printable} from '../../operator/status/text.ts';
import {askPort, type PortAnswer} from '../../witness/io/ask-port.ts';
import {WitnessStore} from '../../witness/io/store.ts';
import {survey} from '../../witness/io/survey.ts';
import {witnessPort, type WitnessRecord} from '../../witness/record.ts';
import {quotaBytes} from '../../witness/share.ts';
import {dayOf, shareTroubles, troublesOf, type Trouble} from '../../witness/troubles.ts';
import type {Invocation} from '../command-line/invocation.ts';
import {printJson, printLines} from '../terminal/print.ts';
import {known} from './serve.ts';

interface Served {
  readonly name: string;
  readonly sinceMs: number;
  /** The nodes that hold a lease now. Null if etcd does not answer. */
  readonly nodes: readonly string[] | null;
  /** The number of its keys. Only counted if the database is full, or nearly. */
  readonly keyCount?: number;
}

const repair = (unit: string): string =>
  `Check "journalctl -u ${unit}", then run: ha witness create`;

const noEtcd: Trouble = {
  code: 'etcd',
  isFault: true,
  text: `its etcd does not answer. ${repair('ha-witness-etcd')}`,
};
const full: Trouble = {
  code: 'database',
  isFault: true,
  text:
    'it rejects writes. Reclaim unused space with "ha witness create", or remove the ' +
    'cluster that has filled it with: ha witness remove NAME',
};

function portTroubles({fault}: PortAnswer): readonly Trouble[] {
  // `troublesOf` reports an expired certificate, with its date.
  if (fault === null || fault === 'CERT_HAS_EXPIRED') return [];
  const text = `its port cannot be used (${fault}). ${repair('ha-witness')}`;
  return [{code: 'port', isFault: true, text}];
}

async function inspect(record: WitnessRecord, store: WitnessStore) {
  const port = await askPort(record);
  const facts = await survey(store, port);
  const {databaseBytes: bytes, certificateUntilMs, diskFreeBytes} = facts;
  const isUp = bytes !== null;
  const isFull = isUp && (await store.isFull());
  const troubles = [
    ...(isUp ? [] : [noEtcd]),
    ...(isFull ? [full] : []),
    ...portTroubles(port),
    ...troublesOf(isFull ? {...facts, databaseBytes: null} : facts),
  ];
  const isTight = troubles.some(({code}) => code === 'database');
  const clusters: Served[] = [];
  for (const {name, sinceMs} of record.clusters) {
    // If etcd does not answer, the question for each cluster would take seconds to time out.
    const old = isUp ? await store.oldHolders(name) : null;
    const nodes = old && [...new Set([...old, ...port.holders(name)])].toSorted();
    const keyCount = isTight ? await store.keyCount(name) : null;
    if (isUp) troubles.push(...shareTroubles(name, (await store.usedRatio(name)) ?? 0));
    clusters.push({name, sinceMs, nodes, ...(keyCount !== null && {keyCount})});
  }
  const versions = {etcd: facts.etcd, port: facts.port};
  return {isUp, isFull, bytes, clusters, certificateUntilMs, diskFreeBytes, versions, troubles};
}

export async function list(invocation: Invocation): Promise<number> {
  const {world, flags} = invocation;
  const record = await known(invocation);
  if (typeof record === 'number') return record;
  const {address, password} = record;
  const store = new WitnessStore(password);
  const found = await inspect(record, store).finally(() => store.close());
  const {isFull, bytes, clusters, certificateUntilMs: untilMs, versions, troubles} = found;
  if (flags['json'] === true) printJson(world, {address, port: witnessPort, ...found});
  else {
    const used = `${Math.ceil((bytes ?? 0) / 1e6)} of ${Math.floor(quotaBytes / 1e6)} MB used`;
    const parts = [
      plural(clusters.length, 'cluster'),
      bytes === null ? 'etcd does not answer' : isFull ? 'FULL' : used,
      ...(versions.etcd.running === null ? [] : [`etcd ${versions.etcd.running}`]),
      ...(untilMs === null ? [] : [`certificate until ${dayOf(untilMs)}`]),
    ];
    printLines(world, [
      [`witness ${address}:${witnessPort}: ${parts.join(', ')}`],
      ...table(clusters.map(rowOf)),
    ]);
  }
  for (const {isFault, text} of troubles) {
    const effect = isFault ? 'the witness permits no takeover' : 'the witness is at risk';
    world.stderr.write(`ha: ${effect}: ${printable(text)}\n`);
  }
  const fault = troubles.find(({isFault}) => isFault)?.code;
  if (fault === undefined) return exitCodes.done;
  return fault === 'etcd' || fault === 'port' ? exitCodes.unreachable : exitCodes.failed;
}

function rowOf({name, sinceMs, nodes, keyCount}: Served): readonly string[] {
  const leases = nodes?.length === 0 ? 'no lease' : `leases: ${printable(nodes?.join(' ') ?? '')}`;
  return [
    name,
    `since ${dayOf(sinceMs)}`,
    nodes === null ? '' : leases,
    ...(keyCount === undefined ? [] : [plural(keyCount, 'key')]),
  ];
}
