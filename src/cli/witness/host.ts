/** Sets up a witness on this machine: its files below /etc/ha/witness, and its systemd units. */

import {existsSync, readFileSync} from 'node:fs';
import {mkdir, readFile} from 'node:fs/promises';
import {isIP} from 'node:net';
import {networkInterfaces} from 'node:os';
import {join, resolve} from 'node:path';
import {fileURLToPath} from 'node:url';
import {run} from '../../drivers/host/run.ts';
import {err, type Result} from '../../kernel/result.ts';
import {portIdentity} from '../../witness/io/certificates.ts';
import {WitnessStore} from '../../witness/io/store.ts';
import {readRecord, recordText, witnessPort, type WitnessRecord} from '../../witness/record.ts';
import type {Paths} from '../terminal/paths.ts';
import {replaceFile} from '../terminal/replace-file.ts';

const project = fileURLToPath(new URL('../../../', import.meta.url));
const shipped = (name: string): string => readFileSync(join(project, 'conf/witness', name), 'utf8');
const unitFolder = '/etc/systemd/system';
const units = [
  'ha-witness.service',
  'ha-witness-etcd.service',
  'ha-witness-renew.service',
  'ha-witness-renew.timer',
];
const systemctlMs = 60_000;
const secretMode = 0o600;

const recordFile = 'witness.json';
const programs = {'/usr/bin/etcd': 'etcd-server', '/usr/sbin/haproxy': 'haproxy'};

const folderOf = ({conf}: Paths): string => `${resolve(conf)}/witness`;

/** Reads the witness's saved settings from witness.json. Null if this machine is not a witness. */
export async function recordOf(paths: Paths): Promise<Result<WitnessRecord, string> | null> {
  const path = `${folderOf(paths)}/${recordFile}`;
  if (!existsSync(path)) return null;
  const record = readRecord(await readFile(path, 'utf8'));
  return record.ok ? record : err(`${path}: ${record.error}`);
}

/** Returns an error message that names the packages to install, or null. */
export function missingPrograms(): string | null {
  const missing = Object.entries(programs).filter(([path]) => !existsSync(path));
  if (missing.length === 0) return null;
  const [paths, names] = [0, 1].map((at) => missing.map((pair) => pair[at]));
  return `can not find ${paths!.join(' and ')}. Type: apt install ${names!.join(' ')}`;
}

export interface Settling {
  /** The clusters whose etcd password must be updated. */
  readonly changed: readonly string[];
  /**
   * What to do with HAProxy, which accepts the clusters' connections:
   * - `keep`: nothing
   * - `restart`: restart it, so that it rereads the revoked certificates and all clusters reconnect
   * - `renew`: give it a new certificate, and restart it
   */
  readonly port: 'keep' | 'restart' | 'renew';
  /** Set to give unused space back, so that an etcd that was full takes writes again. */
  readonly reclaims?: true;
}

/**
 * Updates the witness's files, systemd units and etcd users to match `record`. Returns null on
 * success, otherwise an error message.
 */
export async function settle(
  paths: Paths,
  record: WitnessRecord,
  {changed, port, reclaims}: Settling,
): Promise<string | null> {
  const folder = folderOf(paths);
  await writeFiles(folder, record, port === 'renew');
  const fault = await startUnits(folder, port !== 'keep');
  if (fault !== null) return fault;
  const store = new WitnessStore(`${folder}/password`);
  try {
    const failure = (await store.untilAnswers()) ?? (await store.settle(record, changed));
    return failure ?? (reclaims === true ? await store.reclaim() : null);
  } finally {
    store.close();
  }
}

async function writeFiles(
  folder: string,
  record: WitnessRecord,
  renewsPort: boolean,
): Promise<void> {
  const {address, authority, ended, password} = record;
  await mkdir(folder, {recursive: true, mode: 0o700});
  const put = (name: string, text: string): Promise<void> =>
    replaceFile(`${folder}/${name}`, text, secretMode);
  await put(recordFile, recordText(record));
  await put('password', `${password}\n`);
  await put('authority.pem', authority.cert);
  await put('ended', ended.map((pass) => `${pass}\n`).join(''));
  // A name may stand for an address of either family.
  const hasIpv6 = Object.values(networkInterfaces()).some((all) =>
    all?.some(({family}) => family === 'IPv6'),
  );
  const isBoth = isIP(address) === 6 || (isIP(address) === 0 && hasIpv6);
  const any = isBoth ? `:::${witnessPort} v4v6` : `*:${witnessPort}`;
  await put('haproxy.cfg', shipped('haproxy.cfg').replace(`*:${witnessPort}`, any));
  if (!renewsPort && existsSync(`${folder}/server.pem`)) return;
  const {cert, key} = portIdentity(authority, address, Date.now());
  await put('server.pem', `${cert}${key}`);
}

export const hasSystemd = (): boolean => existsSync('/run/systemd/system');

/**
 * Installs and starts the units. HAProxy reads its files only when it starts, so it is restarted
 * after a change. etcd keeps running.
 */
async function startUnits(folder: string, restartsPort: boolean): Promise<string | null> {
  if (!hasSystemd()) return null;
  for (const name of units) {
    const text = shipped(name)
      .replaceAll('/etc/ha/witness', folder)
      .replaceAll('/usr/local/bin/ha', join(project, 'bin/ha'));
    await replaceFile(`${unitFolder}/${name}`, text, 0o644);
  }
  for (const words of [
    ['daemon-reload'],
    ['enable', '--now', 'ha-witness-renew.timer', 'ha-witness.service'],
    ...(restartsPort ? [['restart', 'ha-witness.service']] : []),
  ]) {
    const {kind, code, stderr, fault} = await run({
      argv: ['systemctl', ...words],
      deadlineMs: systemctlMs,
    });
    if (kind !== 'exited' || code !== 0) {
      return `systemctl ${words.join(' ')}: ${fault || stderr.trim() || kind}`;
    }
  }
  return null;
}

export interface Served {
  readonly name: string;
  readonly sinceMs: number;
  /** The nodes that hold a lease now. Null if etcd does not answer. */
  readonly nodes: readonly string[] | null;
  /** The number of its keys. Only counted if the witness is full. */
  readonly keyCount?: number;
}

export async function served(
  paths: Paths,
  {clusters}: WitnessRecord,
): Promise<{
  readonly clusters: readonly Served[];
  readonly bytes: number | null;
  readonly isFull: boolean;
}> {
  const store = new WitnessStore(`${folderOf(paths)}/password`);
  try {
    const bytes = await store.bytes();
    const isFull = bytes !== null && (await store.isFull());
    const rows: Served[] = [];
    for (const {name, sinceMs} of clusters) {
      // If `bytes` is null, etcd did not answer the query above. Then do not ask for the leases,
      // because the query for each cluster would take seconds to time out.
      const nodes = bytes === null ? null : await store.holders(name);
      const keyCount = isFull ? await store.keyCount(name) : null;
      rows.push({name, sinceMs, nodes, ...(keyCount !== null && {keyCount})});
    }
    return {clusters: rows, bytes, isFull};
  } finally {
    store.close();
  }
}
