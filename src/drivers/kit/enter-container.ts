/**
 * Runs a program in a container with lxc-attach(1). lxc-attach passes on the program's exit code,
 * but also exits with an error if it can not enter the container or find the program. The two kinds
 * of failure can only be told apart by the error message of lxc-attach.
 */

import type {LxcResource} from '../container/lxc/type.ts';
import type {ResourceConfig, ServiceConfig} from '../../config/types.ts';
import {printable} from '../../base/host/output.ts';
import type {RunResult} from '../../base/host/run.ts';

export type ContainerResource = LxcResource;

/** The container in which a resource runs. Null if its service has no such container. */
export function containerOf(
  {resources}: ServiceConfig,
  {inside}: Pick<ResourceConfig, 'inside'>,
): ContainerResource | null {
  const isIts = (one: ResourceConfig): one is ContainerResource =>
    one.type === 'container.lxc' && (inside === undefined || one.rid === inside);
  return resources.find(isIts) ?? null;
}

export function wordsInside(
  container: ContainerResource,
  words: readonly string[],
): readonly string[] {
  return ['lxc-attach', ...lxcPlace(container), '--', ...words];
}

/** The options that select the container. All `lxc-*` commands accept them. */
export function lxcPlace({name, folder}: Pick<LxcResource, 'name' | 'folder'>): readonly string[] {
  return ['-n', name, ...(folder === null ? [] : ['-P', folder])];
}

const attachFault = /^lxc-attach: \S+: \S*attach\.c: \w+: \d+ (.+)$/m;

/** Returns an error message if lxc-attach could not run the program, else null. */
export function entryFault(result: RunResult): string | null {
  if (result.kind !== 'exited' || result.code === 0) return null;
  const said = attachFault.exec(result.stderr)?.[1];
  return said === undefined
    ? null
    : `the program could not be run in the container: ${printable(said, 200)}`;
}
