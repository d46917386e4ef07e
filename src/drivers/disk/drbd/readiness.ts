/** Says whether a service could be started on the local DRBD replica, and what that lacks. */

import {copyReadiness, type LastRun} from '../../../base/common/copy-readiness.ts';
import {isSameHost} from '../../../base/common/ids.ts';
import type {Readiness} from '../../kit.ts';
import {isDueToFollow} from '../../kit/last-run.ts';
import {describeDrbd, isAlone, isConnected} from './judge.ts';
import {passing, syncing} from './promotion.ts';
import type {DrbdReading} from './reading.ts';

interface Facts {
  readonly name: string;
  readonly run: LastRun | null;
  /** True if DRBD has reported a split brain, and has not been connected since. */
  readonly isSplit: boolean;
}

export function drbdReadiness(reading: DrbdReading | null, {name, run, isSplit}: Facts): Readiness {
  const unsure = {writer: run?.node ?? null, isWhole: null, lacks: null};
  // A replica that is not connected yet, or has no primary, may still be up to date.
  const unfed = isDueToFollow(run) ? 'cut' : 'flowing';
  if (reading === null) {
    return copyReadiness(unsure, unfed, {
      why: `${name} is not set up`,
      remedy: `drbdadm up ${name}`,
    });
  }
  const why = describeDrbd(name, reading);
  const notes = {why, remedy: `drbdadm adjust ${name}`};
  const {volumes, peers} = reading;
  const disks = volumes.map(({disk}) => disk);
  const isWhole = disks.length > 0 && disks.every((disk) => usable.includes(disk));
  const incoming = peers
    .flatMap(({copies}) => copies)
    .filter(({replication}) => syncing.test(replication ?? ''));
  if (incoming.length > 0) {
    const bytes = incoming.reduce((sum, {unsyncedBytes = 0}) => sum + unsyncedBytes, 0);
    return copyReadiness({...unsure, isWhole: false, lacks: {bytes}}, 'flowing', {why});
  }
  if (disks.some((disk) => passing.includes(disk))) return copyReadiness(unsure, 'flowing', {why});
  const origin = {...unsure, isWhole};
  if (isSplit) return copyReadiness({...origin, isDiverged: true}, 'cut', {why});
  const nodes = peers.filter(({part}) => part === 'node');
  if (nodes.some(({connection}) => connection === 'StandAlone')) {
    const cause = `${why}, by a command or because of a split brain (see dmesg)`;
    return copyReadiness(origin, 'cut', {why: cause, remedy: `drbdadm connect ${name}`});
  }
  if (!isWhole || disks.includes('Outdated')) return copyReadiness(origin, 'cut', notes);
  const missesWriter =
    run?.upMs !== null &&
    nodes.some((peer) => !isConnected(peer) && isSameHost(peer.name, run?.node ?? ''));
  if (isAlone(peers) || missesWriter) return copyReadiness(origin, unfed, notes);
  const isCurrent = disks.every((disk) => disk === 'UpToDate');
  return copyReadiness({...origin, lacks: isCurrent ? {} : null}, 'flowing', {why});
}

/** The states of a disk that holds a complete state of the data, even if an old one. */
const usable: readonly (string | null)[] = ['UpToDate', 'Consistent', 'Outdated'];
