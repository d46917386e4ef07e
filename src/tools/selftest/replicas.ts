/**
 * Trials of arrays and of DRBD. Their probes mix up two things that a trial must keep apart: a copy
 * that is old or suspended, and a word that ha does not know.
 */

import {askArray, askClones, askPairs} from '../../drivers/array/selftest/trials.ts';
import {lookAt} from '../../drivers/disk/drbd/drbdadm.ts';
import {describeDrbd, isConnected} from '../../drivers/disk/drbd/judge.ts';
import type {ResourceOf} from '../../drivers/types.ts';
import {orderOf, verdict, type Called, type Subject, type Verdict} from './trial.ts';

/** Null for a resource of another type. */
export function askReplica(subject: Subject, calls: Called[]): Promise<Verdict> | null {
  const {resource} = subject;
  if (resource.encap) return null;
  if (resource.type === 'sync.hp3par') return askArray({...subject, resource}, calls);
  if (resource.type === 'sync.symclone') return askClones({...subject, resource});
  if (resource.type === 'sync.symsrdfs') return askPairs({...subject, resource});
  return resource.type === 'disk.drbd' ? askDrbd({...subject, resource}) : null;
}

/** The names in `drbd_strings.c` of DRBD. */
const diskStates = [
  'Diskless',
  'Attaching',
  'Detaching',
  'Failed',
  'Negotiating',
  'Inconsistent',
  'Outdated',
  'DUnknown',
  'Consistent',
  'UpToDate',
];

async function askDrbd(subject: Subject<ResourceOf<'disk.drbd'>>): Promise<Verdict> {
  const {name} = subject.resource;
  const reading = await lookAt(orderOf(subject));
  if (typeof reading === 'string') return verdict(false, reading);
  if (reading === null) return ['not-tried', `${name} is not set up here`];
  const {role, volumes, peers} = reading;
  const near = peers.filter(isConnected);
  const isRead =
    volumes.length > 0 &&
    peers.every(({connection}) => connection !== null) &&
    [role, ...near.map((peer) => peer.role)].every((one) =>
      /^(?:Prim|Second)ary$/.test(one ?? ''),
    ) &&
    [...volumes, ...near.flatMap(({copies}) => copies)].every(({disk}) =>
      diskStates.includes(disk ?? ''),
    );
  return verdict(isRead, describeDrbd(name, reading));
}
