/**
 * Reads the state from the kernel with drbdsetup(8). Changes it with drbdadm(8), which reads
 * drbd.conf.
 */

import type {OutcomeCode} from '../../../failover/outcome-codes.ts';
import {access, readFile} from 'node:fs/promises';
import type {DrbdDisk} from './type.ts';
import {call, outcomeOf, sentence, succeeded} from '../../kit.ts';
import type {Act, DriverHost, Untimed} from '../../kit.ts';
import type {DrbdReading} from './reading.ts';
import {parseStatusJson} from './status-json.ts';
import {parseStatus} from './status-text.ts';
import {moduleFolder} from '../../../base/os/linux/in-kernel.ts';

/** Exit code of drbdsetup(8) if the resource does not exist. */
const missingCode = 10;

/**
 * Reads the state of the resource. Null if the resource is not set up on this host. Returns an
 * error message if the state can not be read.
 */
export async function lookAt(act: Act<DrbdDisk>): Promise<DrbdReading | null | string> {
  const version = await versionOf(act.host);
  // Without the kernel module, no resource can be up. Do not call drbdsetup, because it would load
  // the module.
  if (version === null) return null;
  const isNine = Number.parseInt(version, 10) >= 9;
  const seen = isNine ? await ask(act, '--json') : undefined;
  const told = seen === undefined ? await ask(act, '--verbose') : seen;
  const {name} = act.resource;
  return told === undefined
    ? `drbdsetup status ${name}: the output does not list this resource`
    : told;
}

const parsers = {'--json': parseStatusJson, '--verbose': parseStatus} as const;

/**
 * Asks drbdsetup for the state in one of its two formats. Undefined if the output can not be
 * parsed.
 */
async function ask(
  act: Act<DrbdDisk>,
  form: keyof typeof parsers,
): Promise<DrbdReading | null | string | undefined> {
  const {name} = act.resource;
  const argv = ['drbdsetup', 'status', name, form];
  const result = await call({...act, action: 'status', argv});
  const {kind, code, stdout, stderr} = result;
  if (kind === 'exited' && code === missingCode && stderr.includes('No such resource')) return null;
  if (!succeeded(result)) return sentence(argv.join(' '), result);
  return parsers[form](stdout, name) ?? undefined;
}

/**
 * Returns the version of the DRBD module, such as `8.4.11` or `9.2.8`. Empty if the module does not
 * report it. Null if the module is not loaded.
 */
export async function versionOf({root = ''}: DriverHost): Promise<string | null> {
  const module = `${root}${moduleFolder('drbd')}`;
  try {
    await access(module);
    return await readFile(`${module}/version`, 'utf8');
  } catch (error) {
    const {code, path} = error as NodeJS.ErrnoException;
    return code === 'ENOENT' && path === module ? null : '';
  }
}

/** Errors of DRBD that the caller must handle. */
export type DrbdFault = 'not-outdated' | 'refused-by-peer';
export const refusedByPeer = 'refused-by-peer' satisfies DrbdFault;

/** The error numbers of DRBD, as in `State change failed: (-7) ...`. */
const faults: Readonly<Record<string, DrbdFault>> = {
  '-7': 'not-outdated',
  '-10': 'refused-by-peer',
};

/** What a person can do about the errors that the daemon does not handle itself. */
const hints: Readonly<Record<string, string>> = {
  '-1': 'another node is primary: stop the service there',
  '-12': 'a mount, a volume group or a program has the DRBD device open',
};

const codes: Readonly<Record<string, OutcomeCode>> = {'-1': 'held-elsewhere', '-12': 'busy'};

export async function command(
  act: Act<DrbdDisk>,
  action: 'start' | 'stop',
  words: readonly string[],
): Promise<Untimed & {readonly fault?: DrbdFault}> {
  const argv = ['drbdadm', ...words];
  const result = await call({...act, action, argv});
  const outcome = outcomeOf(argv.join(' '), result);
  // Search all of stderr for DRBD's error number and reason. The last line is of no use, because it
  // only says that drbdsetup has failed.
  const [, number = '', told] = /State change failed: \((-\d+)\) (.*)/.exec(result.stderr) ?? [];
  if (told === undefined) return outcome;
  const [fault, hint] = [faults[number], hints[number]];
  const detail = [argv.join(' '), told, ...(hint === undefined ? [] : [hint])].join(': ');
  const code = codes[number] ?? 'exited';
  return {...outcome, code, detail, ...(fault === undefined ? {} : {fault})};
}

/**
 * Runs `drbdadm up` to completion, even if the action is cancelled meanwhile. An interrupted
 * command could leave the resource without a connection, as if an operator had disconnected it.
 */
export function setUp(act: Act<DrbdDisk>, action: 'start' | 'stop'): ReturnType<typeof command> {
  const {signal} = new AbortController();
  const context = {...act.context, signal};
  return command({...act, context}, action, ['up', act.resource.name]);
}
