/** What will keep a witness from working. `ha witness` and the nodes show the same list. */

import type {WitnessTopic, WitnessWarnings} from '../arbitration/witness.ts';
import {quotaBytes} from './share.ts';

/** Each trouble, and the alarm of the nodes. They notice the last two by themselves. */
const topics = {
  'certificate': 'certificate',
  'database': 'space',
  'disk': 'space',
  'share': 'space',
  'etcd-version': 'version',
  'port-version': 'version',
  'etcd': null,
  'port': null,
} as const;

export interface Trouble {
  readonly code: keyof typeof topics;
  /** True if it already prevents takeovers. */
  readonly isFault: boolean;
  /** The cause and the remedy. */
  readonly text: string;
}

interface Versions {
  readonly running: string | null;
  readonly installed: string | null;
}

/** What was measured on the witness. Null if it could not be. */
export interface Facts {
  readonly nowMs: number;
  readonly certificateUntilMs: number | null;
  readonly databaseBytes: number | null;
  readonly diskFreeBytes: number | null;
  readonly etcd: Versions;
  readonly port: Versions;
}

const certificateWarnMs = 30 * 86_400_000;
const warnRatio = 0.8;
/** etcd reserves its log in files of 64 MB, and ends if it can not. */
const diskFreeMinMb = 256;

export const dayOf = (ms: number): string => new Date(ms).toISOString().slice(0, 10);

const type = (command: string): string => `Run on the witness: ${command}`;

const warnIf = (isSo: boolean, code: Trouble['code'], text: string): readonly Trouble[] =>
  isSo ? [{code, isFault: false, text}] : [];

export function troublesOf(facts: Facts): readonly Trouble[] {
  const {databaseBytes, diskFreeBytes, etcd, port} = facts;
  const tooOld = etcdVersionFault(etcd.installed);
  return [
    ...certificateTroubles(facts),
    ...warnIf(
      databaseBytes !== null && databaseBytes >= warnRatio * quotaBytes,
      'database',
      `its database is more than ${warnRatio * 100} % full. ${type('ha witness create')}`,
    ),
    ...warnIf(
      diskFreeBytes !== null && diskFreeBytes < diskFreeMinMb * 1_000_000,
      'disk',
      `its disk has less than ${diskFreeMinMb} MB free. Make room in /var/lib of the witness`,
    ),
    ...warnIf(
      tooOld !== null || differ(etcd),
      'etcd-version',
      tooOld ??
        `it runs etcd ${etcd.running}, but would next start with ${etcd.installed}. ` +
          type('systemctl restart ha-witness-etcd'),
    ),
    ...warnIf(
      differ(port),
      'port-version',
      `its port is that of ha ${port.running}, but ${port.installed} is installed. ` +
        type('ha witness create'),
    ),
  ];
}

export function warningsOf(troubles: readonly Trouble[]): WitnessWarnings {
  const warnings: Partial<Record<WitnessTopic, string>> = {};
  for (const {code, text} of troubles) {
    const topic = topics[code];
    if (topic !== null) warnings[topic] = topic in warnings ? `${warnings[topic]}; ${text}` : text;
  }
  return warnings;
}

const differ = ({running, installed}: Versions): boolean =>
  running !== null && installed !== null && running !== installed;

function certificateTroubles({certificateUntilMs: untilMs, nowMs}: Facts): readonly Trouble[] {
  if (untilMs === null || untilMs - nowMs > certificateWarnMs) return [];
  const isFault = untilMs <= nowMs;
  const when = `${isFault ? 'expired' : 'expires'} on ${dayOf(untilMs)}`;
  const text = `its certificate ${when}. ${type('ha witness renew')}`;
  return [{code: 'certificate', isFault, text}];
}

export function shareTroubles(name: string, usedRatio: number): readonly Trouble[] {
  const text =
    `the cluster ${name} uses more than ${warnRatio * 100} % of its share of space. To ` +
    `empty it, run on the witness "ha witness remove ${name}" and "ha witness add ${name}"`;
  return warnIf(usedRatio > warnRatio, 'share', text);
}

/** Says why this version of etcd can not serve a witness, or returns null. */
export function etcdVersionFault(version: string | null): string | null {
  if (version === null || !/^(?:[0-2]|3\.[0-3])\./.test(version)) return null;
  return `etcd ${version} is installed, but a witness needs 3.4 or newer, as in Debian 12`;
}
