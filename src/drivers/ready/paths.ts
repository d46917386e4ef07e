/** Checks that a device, a file or a folder is there. It asks stat(2) and /sys, and opens no disk. */

import {basename} from 'node:path';
import type {Readiness} from '../../kernel/readiness.ts';
import {identify, type Identity, type IdentityRead} from '../fs/device-identity.ts';
import {textOf} from '../host/text-of.ts';
import {notReady, ready, statMs, unknown, type Asking} from './answers.ts';
import {onOwnStorage, unlessProvided} from './provided.ts';

const sorts = {
  'device': ['block', 'character'],
  'device or file': ['block', 'character', 'file'],
  'file': ['file'],
  'folder': ['folder'],
} as const satisfies Record<string, readonly Identity['kind'][]>;

type Sort = keyof typeof sorts;

export async function pathReady(asking: Asking, path: string, sort: Sort): Promise<Readiness> {
  const covered = onOwnStorage(asking, path);
  if (covered !== null) return covered;
  const found = await judgePath(path, await identify(path, statMs), sort);
  return unlessProvided(asking, found, {path, ...(sort.startsWith('device') && {isDevice: true})});
}

export async function judgePath(path: string, found: IdentityRead, sort: Sort): Promise<Readiness> {
  if (found === 'hung') return unknown(`${path} is not responding to stat`);
  if (found === 'missing') return notReady(`${path}: no such ${sort}`);
  if (!sorts[sort].some((kind) => kind === found.kind)) return notReady(`${path} is not a ${sort}`);
  const fault = found.kind === 'block' ? await diskFault(found) : null;
  return fault === null ? ready(`${path} is there`) : notReady(`${path} ${fault}`);
}

/** The name of a disk stays for a while, or for good, after the kernel has lost the disk. */
async function diskFault({path, numbers}: Identity): Promise<string | null> {
  const folder = `/sys/dev/block/${numbers[0]}`;
  if ((await textOf(`${folder}/size`)) === '0') return 'has the size 0';
  const isScsi = /^sd[a-z]+$/.test(basename(path));
  const state = isScsi ? await textOf(`${folder}/device/state`) : null;
  return state?.endsWith('offline') === true ? `is ${state}` : null;
}
