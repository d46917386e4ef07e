/**
 * Imports a ZFS pool, after checking the host ids (host-id-guard.ts).
 *
 * The first attempt never uses force. It succeeds if the pool's last user has exported the pool. A
 * forced import follows only if the last user is a node of this service, and is proven to have
 * stopped the service. With `multihost` on, ZFS itself refuses to import a pool that another host
 * is using.
 *
 * The pool is kept out of the ZFS cache file, so that no host imports it automatically at boot.
 */

import {setTimeout as sleep} from 'node:timers/promises';
import {isSameHost} from '../../../base/common/ids.ts';
import type {ZpoolResource} from './type.ts';
import {proofNeeded, proofRank} from '../../../base/common/proof.ts';
import {call, commandLine, failed, outcomeOf, refused, sentence} from '../../kit.ts';
import type {Act, ActContext, DriverHost, Ran, Untimed} from '../../kit.ts';
import {hostIdRefusal} from './host-id-guard.ts';
import {lookPool} from './look-pool.ts';
import {importFault, type ImportFault} from './pool-text.ts';

export interface PoolAct extends Act<ZpoolResource> {
  /** Folder in which the kernel lists its pools. Null if it has none. */
  readonly stats: string | null;
}

/** How many times to try the import if the pool is not found. Its disks may appear late. */
const missingTries = 3;
const missingPauseMs = 1_000;
/** If an import takes longer than this many ms, the reason for the wait is logged. */
const announceMs = 3_000;

export function importCommand(
  {name, devices}: ZpoolResource,
  force: 'plain' | 'forced',
): readonly string[] {
  const looked = devices.flatMap((device) => ['-d', device]);
  const flag = force === 'forced' ? ['-f'] : [];
  return ['zpool', 'import', ...flag, '-o', 'cachefile=none', ...looked, name];
}

/** Returns `done` if the pool was imported. If the import is refused, nothing was changed. */
export async function importPool(act: PoolAct): Promise<Untimed> {
  const unsafe = await hostIdRefusal(act);
  if (unsafe !== null) return refused(unsafe);
  let tried = await importOnce(act, 'plain');
  for (let tries = 1; tries < missingTries && isMissing(tried); tries += 1) {
    await sleep(missingPauseMs);
    if (act.context.signal.aborted) return refused('cancelled before the pool was imported');
    tried = await importOnce(act, 'plain');
  }
  const {fault} = tried;
  if (fault?.kind !== 'foreign') return endOf(act, tried);
  const why = forbidden(act, fault);
  if (why !== null) return refused(why);
  const {name} = act.resource;
  act.context.log(
    `forcing the import of ${name}: ${fault.host} did not export the pool, but ` +
      `${fault.host} is known to be powered off, reset or cleanly shut down`,
  );
  return endOf(act, await importOnce(act, 'forced'));
}

interface Tried {
  readonly argv: readonly string[];
  readonly result: Ran;
  /** Why the import failed. Null if the pool was imported, or if the result is unknown. */
  readonly fault: ImportFault | null;
}

async function importOnce(act: PoolAct, force: 'plain' | 'forced'): Promise<Tried> {
  const argv = importCommand(act.resource, force);
  const {name} = act.resource;
  const timer = setTimeout(() => {
    act.context.log(
      `the import of ${name} is still running: with multihost, ZFS first checks whether ` +
        'another host uses the pool, which takes at least 20 s',
    );
  }, announceMs);
  const result = await call({...act, action: 'start', argv});
  clearTimeout(timer);
  const isRefused = result.kind === 'exited' && result.code !== 0;
  return {argv, result, fault: isRefused ? importFault(result.stderr) : null};
}

function isMissing({fault}: Tried): boolean {
  return fault?.kind === 'missing';
}

/**
 * Converts the result of `zpool import` to the outcome of the start. After a failure it checks the
 * pool, because the command can fail with the pool imported and some file systems mounted.
 */
async function endOf(act: PoolAct, tried: Tried): Promise<Untimed> {
  const {argv, result, fault} = tried;

  if (fault === null) return outcomeOf(argv.join(' '), result);
  const text = faultText(act.resource, fault) ?? sentence(argv.join(' '), result);
  const seen = await lookPool(act, act.stats);
  if (seen.kind === 'absent') return refused(text);
  return failed(`${text}; the pool may have been imported despite this error`);
}

/** Returns an error message that says what to do. Null if ZFS's own message is to be shown. */
function faultText({name, devices}: ZpoolResource, fault: ImportFault): string | null {
  const where = devices.length === 0 ? 'on this host' : `in ${devices.join(', ')}`;
  switch (fault.kind) {
    case 'active':
      return `${name} is imported and in use on ${fault.host}: export it there first`;
    case 'no-host-id':
      return `${name} has multihost=on, but this host has no host id. To create one: zgenhostid`;
    case 'missing':
      return (
        `pool ${name} was not found ${where}: connect its disks, then list the available pools ` +
        'with: zpool import'
      );
    case 'present':
      return `a pool with the name ${name} is already imported`;
    case 'foreign':
    case 'other':
      return null;
  }
}

/** Returns why the import must not be forced. Null if it may be forced. */
function forbidden(act: PoolAct, fault: ImportFault & {kind: 'foreign'}): string | null {
  const {resource, context} = act;
  const {host, hostId, at} = fault;
  const used = `${resource.name} was last used by ${host} (host id ${hostId}, last access ${at})`;
  const head = `${used} and was not exported`;
  const command = commandLine(importCommand(resource, 'forced'));
  if (!isNode(host, act)) {
    const hint = `Export the pool on ${host}, or, if ${host} is powered off, run: ${command}`;
    return `${head}. ${host} is not a node of this service. ${hint}`;
  }
  const {proof} = context;
  if (proof !== undefined && proofRank(proof) >= proofRank(proofNeeded.data)) return null;
  if (isSameHost(act.host.node, host)) {
    return (
      `${head}. This host is also named ${host}, but has a different host id. If no other ` +
      `host is named ${host}, run: ${command}`
    );
  }
  const has = proof === undefined ? 'none' : 'only a weaker guarantee';
  const lacks =
    `the import needs confirmation that ${host} is powered off or ` +
    `was reset, but there is ${has}`;
  return (
    `${head}; ${lacks}. Check that ${host} is powered off, then run: ` +
    `ha confirm-dead ${host} --i-have-checked. Or import the pool by hand: ${command}`
  );
}

/**
 * True if the host is a node of this service. A name without a domain matches the same name with
 * one, because the pool could record `node1.example.com` for a node that is named `node1`.
 */
function isNode(host: string, act: {host: DriverHost; context: ActContext}): boolean {
  const names = [act.host.node, ...act.context.service.nodes];
  return names.some((name) => isSameHost(name, host));
}
