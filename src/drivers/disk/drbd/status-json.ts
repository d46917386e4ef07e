/**
 * Parses the output of `drbdsetup status --json` of DRBD 9. Newer versions may have additional
 * keys. If a key is missing, its value counts as unknown. Only a missing `quorum` key is different:
 * it counts as "has quorum".
 */

import {parseJson} from '../../../base/common/fields.ts';
import {
  peersOrCut,
  type DrbdCopy,
  type DrbdPeer,
  type DrbdReading,
  type DrbdVolume,
} from './reading.ts';

type Fields = Readonly<Record<string, unknown>>;

/** Reads the state of one resource. Null if the text is not a JSON list with this resource. */
export function parseStatusJson(text: string, name: string): DrbdReading | null {
  // Versions of drbd-utils before 9.12 print invalid JSON for some states. The caller then falls
  // back to the text format.
  const resource = fieldsIn(parseJson(text)).find((one) => one['name'] === name);
  if (resource === undefined) return null;
  return {
    role: wordOf(resource['role']),
    suspended: suspensionOf(resource),
    volumes: fieldsIn(resource['devices']).map(volumeOf),
    peers: peersOrCut(fieldsIn(resource['connections']).map(peerOf)),
  };
}

function fieldsIn(list: unknown): readonly Fields[] {
  if (!Array.isArray(list)) return [];
  return list.filter((one): one is Fields => typeof one === 'object' && one !== null);
}

function wordOf(value: unknown): string | null {
  return typeof value === 'string' ? value : null;
}

function numberOf({volume}: Fields): number {
  return typeof volume === 'number' ? volume : 0;
}

/** Returns why reads and writes are blocked. Since drbd-utils 9.21, each reason has its own key. */
function suspensionOf(resource: Fields): string {
  const reasons = ['user', 'no-data', 'fencing', 'quorum'].filter(
    (reason) => resource[`suspended-${reason}`] === true,
  );
  if (reasons.length > 0) return reasons.join(',');
  return resource['suspended'] === false ? 'no' : 'DRBD does not say why';
}

/**
 * The values of the key `quorum` that mean "has quorum". drbd-utils before 9.4 print `yes` instead
 * of true, and the oldest versions omit the key.
 */
const quorate: readonly unknown[] = [true, 'yes', undefined];

function volumeOf(device: Fields): DrbdVolume {
  const disk = wordOf(device['disk-state']);
  return {volume: numberOf(device), disk, hasQuorum: quorate.includes(device['quorum'])};
}

function peerOf(connection: Fields): DrbdPeer {
  const devices = fieldsIn(connection['peer_devices']);
  const isClient = devices.length > 0 && devices.every((one) => one['peer-client'] === true);
  return {
    part: isClient ? 'client' : 'node',
    name: wordOf(connection['name']) ?? 'peer',
    connection: wordOf(connection['connection-state']),
    role: wordOf(connection['peer-role']),
    copies: devices.map(copyOf),
  };
}

function copyOf(device: Fields): DrbdCopy {
  const done = device['percent-resync-done'];
  const kibibytes = device['out-of-sync'];
  return {
    volume: numberOf(device),
    replication: wordOf(device['replication-state']),
    disk: wordOf(device['peer-disk-state']),
    donePercent: typeof done === 'number' ? done.toFixed(2) : null,
    ...(typeof kibibytes === 'number' && kibibytes > 0 && {unsyncedBytes: kibibytes * 1_024}),
  };
}
