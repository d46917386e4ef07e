/** Sets up a witness on this machine: its files below /etc/ha/witness, and its systemd units. */

import {existsSync, readFileSync} from 'node:fs';
import {mkdir, readFile} from 'node:fs/promises';
import {isIP} from 'node:net';
import {networkInterfaces} from 'node:os';
import {dirname, join, resolve} from 'node:path';
import {setTimeout as delay} from 'node:timers/promises';
import {fileURLToPath} from 'node:url';
import {run} from '../../base/host/run.ts';
import {err, type Result} from '../../base/common/result.ts';
import {askPort} from '../../witness/io/ask-port.ts';
import {portIdentity} from '../../witness/io/certificates.ts';
import {WitnessStore} from '../../witness/io/store.ts';
import {etcdProgram, installedEtcd} from '../../witness/io/survey.ts';
import {readRecord, recordText, type WitnessRecord} from '../../witness/record.ts';
import {etcdVersionFault} from '../../witness/troubles.ts';
import type {Paths} from '../terminal/paths.ts';
import {replaceManagedFile} from '../../base/host/replace-file.ts';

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
const portStartMs = 30_000;
const secretMode = 0o600;

const recordFile = 'witness.json';

export const folderOf = ({conf}: Paths): string => `${resolve(conf)}/witness`;

/** Reads the witness's saved settings from witness.json. Null if this machine is not a witness. */
export async function recordOf(paths: Paths): Promise<Result<WitnessRecord, string> | null> {
  const path = `${folderOf(paths)}/${recordFile}`;
  if (!existsSync(path)) return null;
  const record = readRecord(await readFile(path, 'utf8'));
  return record.ok ? record : err(`${path}: ${record.error}`);
}

/** Says why the etcd of this machine can not serve a witness, or returns null. */
export async function etcdFault(): Promise<string | null> {
  if (!existsSync(etcdProgram)) return `cannot find ${etcdProgram}. Run: apt install etcd-server`;
  return etcdVersionFault(await installedEtcd());
}

export interface Settling {
  /** The clusters whose etcd password must be updated. */
  readonly changed: readonly string[];
  /**
   * What to do with the port, which accepts the clusters' connections:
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
  const store = new WitnessStore(record.password);
  try {
    const silence = await store.untilAnswers();
    if (silence !== null)
      return `etcd does not answer (${silence}). For details, run "journalctl -u ha-witness-etcd"`;
    return (
      (await store.settle(record, changed)) ??
      (reclaims === true ? await store.reclaim() : null) ??
      (hasSystemd() ? await untilPortAnswers(record) : null)
    );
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
    replaceManagedFile(`${folder}/${name}`, text, secretMode);
  await put(recordFile, recordText(record));
  await put('password', `${password}\n`);
  await put('authority.pem', authority.cert);
  await put('ended', ended.map((pass) => `${pass}\n`).join(''));
  // A name may stand for an address of either family.
  const hasIpv6 = Object.values(networkInterfaces()).some((all) =>
    all?.some(({family}) => family === 'IPv6'),
  );
  const isBoth = isIP(address) === 6 || (isIP(address) === 0 && hasIpv6);
  await put('listen', isBoth ? '::\n' : '0.0.0.0\n');
  if (!renewsPort && existsSync(`${folder}/server.pem`)) return;
  const {cert, key} = portIdentity(authority, address, Date.now());
  await put('server.pem', `${cert}${key}`);
}

export const hasSystemd = (): boolean => existsSync('/run/systemd/system');

/**
 * Installs and starts the units. The port reads its files only when it starts, so it is restarted
 * after a change. etcd keeps running.
 */
async function startUnits(folder: string, restartsPort: boolean): Promise<string | null> {
  if (!hasSystemd()) return null;
  for (const name of units) {
    const text = shipped(name)
      .replaceAll('/etc/ha', dirname(folder))
      .replaceAll('/usr/local/bin/ha', join(project, 'bin/ha'));
    await replaceManagedFile(`${unitFolder}/${name}`, text, 0o644);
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

/**
 * systemd calls a unit started before its program listens. The pauses grow, because on a small
 * machine each question takes the processor from that program.
 */
async function untilPortAnswers(record: WitnessRecord): Promise<string | null> {
  const endMs = performance.now() + portStartMs;
  for (let pauseMs = 200; ; pauseMs = Math.min(2 * pauseMs, 3_000)) {
    const {fault} = await askPort(record);
    if (fault === null) return null;
    if (performance.now() > endMs) {
      return `the port cannot be used (${fault}). For details, run "journalctl -u ha-witness"`;
    }
    await delay(pauseMs);
  }
}
