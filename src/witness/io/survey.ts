/** Measures the machine of a witness. It needs no root. */

import {readFile, statfs} from 'node:fs/promises';
import {parsed, textIn} from '../../arbitration/etcd-wire.ts';
import {run} from '../../base/host/run.ts';
import type {Facts} from '../troubles.ts';
import type {WitnessStore} from './store.ts';

/** Must match conf/witness. */
export const etcdProgram = '/usr/bin/etcd';
/** The data of etcd, and the folders above it: only root may look into /var/lib/private. */
const dataFolders = ['/var/lib/ha-witness', '/var/lib/private', '/var/lib'];

export interface PortFacts {
  readonly version: string | null;
  readonly certificateUntilMs: number | null;
}

export async function installedEtcd(): Promise<string | null> {
  const {stdout} = await run({argv: [etcdProgram, '--version'], deadlineMs: 5_000});
  return /^etcd Version: (\S+)/m.exec(stdout)?.[1] ?? null;
}

export async function installedHa(): Promise<string | null> {
  const path = new URL('../../../package.json', import.meta.url);
  return textIn(parsed(await readFile(path, 'utf8').catch(() => '')), 'version');
}

async function freeBytes(): Promise<number | null> {
  for (const folder of dataFolders) {
    const found = await statfs(folder).catch(() => null);
    if (found !== null) return found.bavail * found.bsize;
  }
  return null;
}

export async function survey(store: WitnessStore, port: PortFacts): Promise<Facts> {
  const [status, etcd, ha, diskFreeBytes] = await Promise.all([
    store.status(),
    installedEtcd(),
    installedHa(),
    freeBytes(),
  ]);
  return {
    nowMs: Date.now(),
    certificateUntilMs: port.certificateUntilMs,
    databaseBytes: status?.bytes ?? null,
    diskFreeBytes,
    etcd: {running: status?.version ?? null, installed: etcd},
    port: {running: port.version, installed: ha},
  };
}
