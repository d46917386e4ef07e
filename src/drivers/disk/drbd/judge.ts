/** Determines the state of a DRBD resource, with a message that explains it. */

import type {DrbdCopy, DrbdPeer, DrbdReading, DrbdVolume} from './reading.ts';

export interface DrbdVerdict {
  readonly state: 'up' | 'down' | 'unknown';
  readonly detail: string;
  /** True if a replica is outdated, incomplete or not connected, or if two nodes are primary. */
  readonly impaired: boolean;
  /**
   * True if the resource is not set up on this node, because `drbdadm up` has not been run. The
   * local replica then receives no data.
   */
  readonly adrift: boolean;
  /**
   * True if this node is secondary and not connected to any other node. DRBD still shows the local
   * data as up to date, although another node may have newer data.
   */
  readonly severed: boolean;
  /** True if the resource is up, but no other node has a complete, up-to-date replica. */
  readonly behind: boolean;
}

/**
 * Determines the state of a resource. It is up if it is primary and its data can be read and
 * written. It is down if it is secondary or not set up. Otherwise its state is unknown.
 */
export function judgeDrbd(name: string, reading: DrbdReading | null): DrbdVerdict {
  const none = {impaired: false, adrift: false, severed: false, behind: false};
  if (reading === null) {
    return {...none, state: 'down', detail: `${name} is not set up here`, adrift: true};
  }
  const {role, volumes, peers} = reading;
  const detail = describeDrbd(name, reading);
  const impaired = !isWhole(reading);
  if (role === 'Secondary') {
    const isNew = volumes.some(({disk}) => disk === 'UpToDate' || disk === 'Consistent');
    return {...none, state: 'down', detail, impaired, severed: isNew && isAlone(peers)};
  }
  const fault = role === 'Primary' ? faultOf(reading) : 'DRBD does not report its role';
  if (fault !== null) return {...none, state: 'unknown', detail: `${fault}: ${detail}`, impaired};
  const behind = !peers.some((peer) => peer.part === 'node' && isCurrent(peer));
  return {...none, state: 'up', detail, impaired, behind};
}

/** Why a primary can not be used, or null. */
function faultOf({suspended, volumes, peers}: DrbdReading): string | null {
  if (suspended !== 'no') return `its I/O is suspended (${suspended})`;
  if (volumes.length === 0) return 'it has no volume';
  if (volumes.some(({hasQuorum}) => !hasQuorum)) return 'the resource has lost its quorum';
  const copies = peers.filter(isConnected).flatMap((peer) => peer.copies);
  const lacks = volumes.some(
    ({volume, disk}) =>
      disk !== 'UpToDate' &&
      !copies.some((copy) => copy.volume === volume && copy.disk === 'UpToDate'),
  );
  return lacks ? 'neither the local disk nor a connected peer has up-to-date data' : null;
}

export function isConnected({connection}: DrbdPeer): boolean {
  return connection === 'Connected';
}

/** True if this node has no DRBD connection to any other node of the service. */
export function isAlone(peers: readonly DrbdPeer[]): boolean {
  return !peers.some((peer) => peer.part === 'node' && isConnected(peer));
}

function isCurrent(peer: DrbdPeer): boolean {
  return isConnected(peer) && peer.copies.every(({disk}) => disk === 'UpToDate');
}

function isWhole({role, volumes, peers: all}: DrbdReading): boolean {
  const peers = all.filter(({part}) => part !== 'client');
  const copies = peers.flatMap((peer) => peer.copies);
  return (
    peers.every(isConnected) &&
    [...volumes, ...copies].every(({disk}) => disk === 'UpToDate') &&
    [role, ...peers.map((peer) => peer.role)].filter((one) => one === 'Primary').length <= 1
  );
}

/** Returns a text such as `r0 Primary, UpToDate; node2 Secondary, Inconsistent, 12.34% synced`. */
export function describeDrbd(name: string, {role, volumes, peers}: DrbdReading): string {
  const own = `${name} ${role ?? 'in an unknown role'}, ${disksOf(volumes)}`;
  return [own, ...peers.map(describePeer)].join('; ');
}

function describePeer(peer: DrbdPeer): string {
  const {name, connection, role, copies} = peer;
  if (!isConnected(peer)) return `${name} not connected (${connection ?? 'unknown'})`;
  const done = copies.flatMap(({donePercent}) =>
    donePercent === null ? [] : [`, ${donePercent}% synced`],
  );
  return `${name} ${role ?? 'in an unknown role'}, ${disksOf(copies)}${done.join('')}`;
}

function disksOf(list: readonly (DrbdVolume | DrbdCopy)[]): string {
  if (list.length === 0) return 'no volume';
  const [first] = list;
  if (list.every(({disk}) => disk === first?.disk)) return first?.disk ?? 'unknown';
  return list.map(({volume, disk}) => `volume ${volume} ${disk ?? 'unknown'}`).join(', ');
}
