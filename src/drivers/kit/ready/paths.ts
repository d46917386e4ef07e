/** Checks that a device, a file or a folder is there. It only asks the kernel. */

import {diskFault} from '../../../base/os/linux/disk-facts.ts';
import type {Readiness} from '../../../base/common/readiness.ts';
import {identify, type Identity, type IdentityRead} from '../device-identity.ts';
import {notReady, ready, statMs, unknown} from './answers.ts';
import {onOwnStorage, unlessProvided} from './provided.ts';
import type {Act} from '../act.ts';

const sorts = {
  'device': ['block', 'character'],
  'device or file': ['block', 'character', 'file'],
  // Only the program that talks to it can tell whether it answers as a disk.
  'SCSI device': ['block', 'character', 'file', 'other'],
  'file': ['file'],
  'folder': ['folder'],
} as const satisfies Record<string, readonly Identity['kind'][]>;

type Sort = keyof typeof sorts;

export async function pathReady(act: Act, path: string, sort: Sort): Promise<Readiness> {
  const covered = onOwnStorage(act, path);
  if (covered !== null) return covered;
  const found = judgePath(path, await identify(path, statMs), sort);
  return unlessProvided(act, found, {path, ...(sort.includes('device') && {isDevice: true})});
}

export function judgePath(path: string, found: IdentityRead, sort: Sort): Readiness {
  if (found === 'hung') return unknown(`${path} is not responding to stat`);
  if (found === 'missing') return notReady(`${path}: no such ${sort}`);
  if (!sorts[sort].some((kind) => kind === found.kind)) return notReady(`${path} is not a ${sort}`);
  const fault = found.kind === 'block' ? diskFault(found.numbers[0] ?? '') : null;
  return fault === null ? ready(`${path} is there`) : notReady(`${path} ${fault}`);
}
