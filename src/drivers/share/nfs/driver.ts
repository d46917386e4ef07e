/**
 * The driver that exports a folder through the NFS server of Linux. A probe reads the export table
 * that exportfs keeps. This driver does not start the NFS server. The server belongs to the host,
 * or to another resource.
 */

import type {NfsClient, NfsShare} from './type.ts';
import {allOf, answer, call, commandLine, defineDriver, done, failed} from '../../kit.ts';
import {outcomeOf, pathReady, ready, refused, unknown, unlessProvided} from '../../kit.ts';
import {unmeasured, withTools} from '../../kit.ts';
import type {Act, DefinedDriver, DriverHost, ProbeOutcome, Readiness, Untimed} from '../../kit.ts';
import {identify} from '../../kit/device-identity.ts';
import {clientWord} from './nfs-client.ts';
import {readExports, statMs} from './nfs-table.ts';
import {familyOf} from '../../../base/common/families.ts';
import {servesNfs} from '../../../base/os/linux/share-servers.ts';

export function createNfsShareDriver(host: DriverHost): DefinedDriver<NfsShare> {
  return defineDriver(host, {
    type: 'share.nfs',
    label: ({path}) => path,
    describe: (resource, action) => commandsOf(resource, action).map((argv) => commandLine(argv)),
    probe,
    ready: shareReady,
    start,
    stop,
  });
}

function commandsOf(
  {path, clients}: NfsShare,
  action: 'start' | 'stop',
): readonly (readonly string[])[] {
  return clients.map((one) =>
    action === 'start' ? giveCommand(one, path) : takeCommand(one, path),
  );
}

function giveCommand({client, options}: NfsClient, path: string): readonly string[] {
  const words = options.length === 0 ? [] : ['-o', options.join(',')];
  return ['exportfs', ...words, `${clientWord(client)}:${path}`];
}

function takeCommand({client}: NfsClient, path: string): readonly string[] {
  return ['exportfs', '-u', `${clientWord(client)}:${path}`];
}

async function probe(act: Act<NfsShare>): Promise<ProbeOutcome> {
  const seen = await readExports(act);
  if (typeof seen === 'string') return answer('unknown', seen);
  const {path} = act.resource;
  const {given, missing, otherwise} = seen;
  if (given.length === 0 && otherwise.length === 0)
    return answer('down', `${path} is not exported`);
  if (missing.length > 0 || otherwise.length > 0) {
    const parts = [
      ...missing.map((client) => `no export to ${client}`),
      ...otherwise.map((text) => `exported to ${text}`),
    ];
    return answer(
      'unknown',
      `${path} is not exported as configured: ${parts.join(', ')}`,
      'mismatch',
    );
  }
  return upWith(path, given, await serves(act.host));
}

/** The answer of a probe that has found the export. */
export function upWith(path: string, clients: readonly string[], isServed: boolean): ProbeOutcome {
  const up = answer('up', `${path} is exported to ${clients.join(', ')}`);
  if (isServed) return up;
  return {
    ...up,
    impaired: true,
    code: 'degraded',
    detail: `${up.detail}, but no NFS server runs here`,
  };
}

function shareReady(act: Act<NfsShare>): Promise<Readiness> {
  return withTools(act, ['exportfs'], async () =>
    allOf(pathReady(act, act.resource.path, 'folder'), serverReady(act, await serves(act.host))),
  );
}

/** A start succeeds without a server, but no client gets the folder. */
export async function serverReady(act: Act<NfsShare>, isServed: boolean): Promise<Readiness> {
  if (isServed) return ready('an NFS server runs');
  const app = act.context.service.resources.find(
    ({type, disabled}) => !disabled && familyOf(type) === 'app',
  );
  if (app !== undefined) return unmeasured(`${app.rid} may start the NFS server`);
  return unlessProvided(act, unknown('no NFS server runs'));
}

const serves = (host: DriverHost): Promise<boolean> => servesNfs(host.root ?? '');

async function start(act: Act<NfsShare>): Promise<Untimed> {
  const {path} = act.resource;
  const found = await identify(path, statMs);
  if (found === 'hung') return refused(`${path} is not responding to stat`, 'unreachable');
  if (found === 'missing') return refused(`${path}: no such directory`, 'absent');
  if (found.kind !== 'folder') return refused(`${path} is not a directory`, 'mismatch');
  return callAll(act, {action: 'start', path: found.path});
}

/**
 * Removes the folder's exports. exportfs also fails if an export did not exist, so a failure is
 * ignored if no configured client has the export afterwards.
 *
 * The first attempt uses the path with symbolic links resolved. If that fails, the path is tried as
 * configured, because older versions of exportfs store paths without resolving them.
 */
async function stop(act: Act<NfsShare>): Promise<Untimed> {
  const {path} = act.resource;
  const found = await identify(path, statMs);
  const real = typeof found === 'string' ? path : found.path;
  let outcome: Untimed = done(`${path} is not exported`);
  for (const one of new Set([real, path])) {
    outcome = await callAll(act, {action: 'stop', path: one});
    if (outcome.kind !== 'failed') return outcome;
    const seen = await readExports(act);
    if (typeof seen !== 'string' && seen.given.length + seen.otherwise.length === 0) {
      return done(`${path} is not exported`);
    }
  }
  return outcome;
}

interface Calls {
  readonly action: 'start' | 'stop';
  /** The folder's path, with symbolic links resolved. */
  readonly path: string;
}

/**
 * Runs exportfs for each client. A start ends at the first failure. A stop continues with the other
 * clients, unless a command's result is unknown.
 */
async function callAll(act: Act<NfsShare>, {action, path}: Calls): Promise<Untimed> {
  let worst: Untimed = done(`${act.resource.path}: ${action} done`);
  let hasEffect = false;
  for (const argv of commandsOf({...act.resource, path}, action)) {
    const result = await call({...act, action, argv});
    const outcome = outcomeOf(commandLine(argv), result);
    // If the address of a host is unknown, exportfs skips the host and prints a message, but exits
    // with 0.
    const isLeftOut = action === 'start' && result.stderr.includes('Failed to resolve');
    if (outcome.kind === 'done' && !isLeftOut) {
      hasEffect = true;
      continue;
    }
    if (isLeftOut) return failed(outcome.detail);
    // A failed exportfs call can have the flag `untouched`, which tells the caller that nothing
    // needs a rollback. Drop this flag if an earlier call in this loop may have changed an export.
    const {untouched, ...touched} = outcome;
    worst = untouched === true && !hasEffect ? outcome : touched;
    hasEffect ||= untouched !== true;
    if (action === 'start' || outcome.kind === 'unknown') return worst;
  }
  return worst;
}
