/**
 * Tells whether an earlier part of a start may provide something that is missing now. A node that
 * does not run a service has neither its file systems nor its volumes, and is healthy all the same.
 */

import {readlink, realpath} from 'node:fs/promises';
import {basename, dirname, join, resolve} from 'node:path';
import type {Trigger} from '../../../config/declare/base.ts';
import type {ResourceConfig} from '../../../config/types.ts';
import {familyOf} from '../../../base/common/families.ts';
import type {Readiness} from '../../../base/common/readiness.ts';
import {isWithin} from '../mount-table.ts';
import {fixedPath} from '../../../base/host/fixed-path.ts';
import {inTime} from '../../../base/host/in-time.ts';
import {isFault, statMs, unmeasured} from './answers.ts';
import type {Act} from '../act.ts';
import {traitsOf, type Provided} from '../../traits.ts';

export interface Need {
  /** A name without a folder is that of a program in our PATH. */
  readonly path?: string;
  /** Set if it may be a block device. Its name does not tell which resource makes it. */
  readonly isDevice?: true;
}

interface Provider {
  readonly name: string;
  readonly type?: ResourceConfig['type'];
  readonly makes: Provided;
}

const linksMax = 8;
const systemFolders = fixedPath.split(':');

function madeBy(resource: ResourceConfig): Provided | null {
  const own = traitsOf(resource).provides?.(resource);
  if (own !== undefined) return own;
  const family = familyOf(resource.type);
  if (family === 'ip' || family === 'share' || family === 'task') return null;
  return family === 'disk' || family === 'sync' ? 'devices' : 'anything';
}

function earlierOf({resource, context: {service}}: Act): readonly ResourceConfig[] {
  const at = service.resources.findIndex(({rid}) => rid === resource.rid);
  return service.resources.slice(0, Math.max(0, at)).filter(({disabled}) => !disabled);
}

/** All that runs before the resource starts. A command does not provide its own program. */
function providersOf(act: Act, {path}: Need): readonly Provider[] {
  const {triggers = [], placement} = act.context.service;
  const earlier = earlierOf(act);
  const isBefore = ({moment}: Trigger): boolean => moment.endsWith('pre');
  const commands = [
    ...[...triggers, ...act.resource.triggers].filter(isBefore),
    ...earlier.flatMap((one) => one.triggers),
  ].filter(({action, command}) => action === 'start' && command[0] !== path);
  const others = [...placement.parents, ...placement.hardAffinity];
  return [
    ...earlier.flatMap((one) => {
      const makes = one.encap ? null : madeBy(one);
      return makes === null ? [] : [{name: one.rid, type: one.type, makes}];
    }),
    ...commands.map(({moment}) => ({name: `${moment}_start`, makes: 'anything' as const})),
    ...others.map((name) => ({name: `the service ${name}`, makes: 'anything' as const})),
  ];
}

/** Where a path leads, even if its end or the target of one of its links is missing. */
async function destination(path: string, linksLeft = linksMax): Promise<string> {
  const real = await realpath(path).catch(() => null);
  if (real !== null || dirname(path) === path) return real ?? path;
  const here = join(await destination(dirname(path), linksLeft), basename(path));
  const target = linksLeft === 0 ? null : await readlink(here).catch(() => null);
  return target === null ? here : destination(resolve(dirname(here), target), linksLeft - 1);
}

async function providerOf(act: Act, need: Need): Promise<Provider | undefined> {
  const providers = providersOf(act, need);
  if (providers.length === 0) return undefined;
  const places = await Promise.all(
    pathsOf(need).map((path) =>
      inTime({name: `destination ${path}`, deadlineMs: statMs, late: path}, () =>
        destination(path),
      ),
    ),
  );
  // No start installs a package.
  const isPackaged =
    places.length > 0 && places.every((one) => systemFolders.includes(dirname(one)));
  return providers.find(({makes}) => {
    if (makes === 'anything') return !isPackaged;
    return makes === 'devices' ? need.isDevice : places.some((one) => isWithin(one, makes.folder));
  });
}

function pathsOf({path}: Need): readonly string[] {
  if (path === undefined) return [];
  return path.startsWith('/') ? [path] : systemFolders.map((folder) => `${folder}/${path}`);
}

/** Turns a fault into `n/a` if the start itself may remove it. */
export async function unlessProvided(
  act: Act,
  found: Readiness,
  need: Need = {},
): Promise<Readiness> {
  const by = isFault(found) ? await providerOf(act, need) : undefined;
  return by === undefined ? found : unmeasured(`${found.detail}; ${by.name} may provide it`);
}

/** The answer for a path on a file system that the start mounts. What is there now is covered. */
export function onOwnStorage(act: Act, path: string): Readiness | null {
  const isAround = (one: ResourceConfig): boolean => {
    const mount = traitsOf(one).mount?.(one);
    return mount !== undefined && !one.standby && !one.encap && isWithin(path, mount.path);
  };
  const by = earlierOf(act).findLast(isAround);
  return by === undefined ? null : unmeasured(`${path} is on ${by.rid}, which the start mounts`);
}

/** Runs a search for disks, unless a resource of another type may have to make them first. */
export async function unlessStacked(
  act: Act,
  search: () => Promise<Readiness>,
): Promise<Readiness> {
  const need = {isDevice: true} as const;
  const by = providersOf(act, need).find(
    ({type, makes}) => type !== act.resource.type && typeof makes === 'string',
  );
  if (by !== undefined) return unmeasured(`its disks may appear only after ${by.name}`);
  return unlessProvided(act, await search(), need);
}
