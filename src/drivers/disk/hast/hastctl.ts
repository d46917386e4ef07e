/**
 * Calls hastctl(8) to get and change the state of resources. Also checks which devices and
 * processes hastd has created.
 */

import {readdir} from 'node:fs/promises';
import type {HastDisk} from './type.ts';
import type {Places} from '../../../base/common/places.ts';
import {call, sentence, succeeded} from '../../kit.ts';
import type {Act, Call, DriverHost, Ran} from '../../kit.ts';
import type {FailedWrites} from './failed-writes.ts';
import {hastctlTexts, parseHastList, type HastReading, type HastRole} from './hastctl-text.ts';
import type {HastSight} from './judge.ts';

export interface HastAct extends Act<HastDisk> {
  /** Limits the calls of hastctl. All resources of the node share it. */
  readonly calls: Places;
  readonly failedWrites: FailedWrites;
}

/** Folder in which hastd creates its devices. Only a primary resource has a device. */
const deviceFolder = '/dev/hast';
/** Exit code of hastctl(8) if hastd does not run. */
const noDaemonCode = 71;
/** Exit code if the command is unknown: FreeBSD 8.1 to 9.0 has no `list`. */
const usageCode = 64;

export function hastctlArgv(
  {resource}: Pick<HastAct, 'resource'>,
  words: readonly string[],
): readonly string[] {
  const [verb = '', ...rest] = words;
  return ['hastctl', verb, '-c', resource.conf, ...rest];
}

/** Returns the state of every resource, or an error message if it can not be read. */
export async function lookAt(act: HastAct): Promise<readonly HastSight[] | string> {
  const {names} = act.resource;
  const devices = await deviceNames(act.host);
  if (typeof devices === 'string') return devices;
  const readings = await readList(act);
  if (typeof readings === 'string') return readings;
  const sights = names.map((name) => {
    const reading = readings.get(name) ?? null;
    return {name, reading, hasDevice: devices.has(reading?.device ?? name)};
  });
  return act.failedWrites.recall(sights, (name) => isBlank(act, name));
}

/** `hastctl create` leaves the id of the resource at 0 until a primary connects. */
async function isBlank(act: HastAct, name: string): Promise<boolean> {
  const result = await ask(act, ['dump', name]);
  return succeeded(result) && /^\s+resuid: 0$/m.test(result.stdout);
}

/**
 * Asks hastd for the state of the resources. If hastd does not run, no resource has a role or a
 * device.
 */
async function readList(act: HastAct): Promise<ReadonlyMap<string, HastReading> | string> {
  const {names} = act.resource;
  const list = await ask(act, ['list', ...names]);
  const isOld = list.kind === 'exited' && list.code === usageCode;
  const result = isOld ? await ask(act, ['status', ...names]) : list;
  if (result.kind === 'exited' && result.code === noDaemonCode) {
    return new Map(names.map((name) => [name, withoutDaemon(name)]));
  }
  const readings = parseHastList(result.stdout);
  // Use the output even after a non-zero exit code. hastctl also fails if just one resource has an
  // error, and the output for the other resources is still valid.
  if (result.kind === 'exited' && readings.size > 0) return readings;
  return explain(result);
}

function withoutDaemon(name: string): HastReading {
  return {
    name,
    role: 'init',
    status: null,
    device: null,
    local: null,
    remote: null,
    replication: null,
    dirtyBytes: null,
    extentBytes: null,
    error: 0,
  };
}

/** Names below /dev/hast. Empty if there is no such folder. */
async function deviceNames(host: DriverHost): Promise<ReadonlySet<string> | string> {
  try {
    return new Set(await readdir(host.hastDevices ?? deviceFolder));
  } catch (error) {
    const {code} = error as NodeJS.ErrnoException;
    if (code === 'ENOENT') return new Set();
    return `${deviceFolder} cannot be read: ${code ?? String(error)}`;
  }
}

/**
 * Tells hastd to change a resource's role. Returns null if hastctl succeeded, otherwise an error
 * message. Even after a success, hastd may reset the role later.
 */
export async function setRole(act: HastAct, role: HastRole, name: string): Promise<string | null> {
  const action = role === 'primary' ? 'start' : 'stop';
  const result = await ask(act, ['role', role, name], action);
  return succeeded(result) ? null : explain(result);
}

/**
 * Returns the resources that have a hastd process in this role, or an error message if the check
 * fails. Only the exit code of pgrep(1) is used, because its output differs between systems.
 */
export async function workersOf(
  act: HastAct,
  role: 'primary' | 'secondary',
): Promise<readonly string[] | string> {
  const {names} = act.resource;
  const looks = names.map(async (name) => {
    const title = `^hastd: ${name.replaceAll(/[.[\]]/g, '\\$&')} \\(${role}\\)`;
    const argv = ['pgrep', '-f', title];
    const asked = {...act, action: 'status' as const, argv};
    return {name, program: argv.join(' '), result: await call(asked)};
  });
  const seen = await Promise.all(looks);
  const isAnswer = ({kind, code}: Ran): boolean => kind === 'exited' && (code ?? 2) <= 1;
  const blind = seen.find(({result}) => !isAnswer(result));
  if (blind !== undefined) return sentence(blind.program, blind.result);
  return seen.filter(({result}) => result.code === 0).map(({name}) => name);
}

/** Calls hastctl when its turn has come. The wait counts against the deadline of the action. */
function ask(
  act: HastAct,
  words: readonly string[],
  action: Call['action'] = 'status',
): Promise<Ran> {
  const {signal, deadline} = act.context;
  const {promise, resolve, reject} = Promise.withResolvers<Ran>();
  let isWaiting = true;
  const endWait = (): void => {
    isWaiting = false;
    clearTimeout(timer);
    signal.removeEventListener('abort', giveUp);
  };
  const giveUp = (): void => {
    endWait();
    resolve({...notRun, limitMs: deadline.limitMs, kind: signal.aborted ? 'aborted' : 'timed-out'});
  };
  const timer = setTimeout(giveUp, deadline.leftMs);
  signal.addEventListener('abort', giveUp);
  if (signal.aborted) giveUp();
  const inTurn = async (): Promise<void> => {
    if (!isWaiting) return;
    endWait();
    resolve(await call({...act, action, argv: hastctlArgv(act, words)}));
  };
  act.calls.within(inTurn).catch(reject);
  return promise;
}

const notRun = {
  code: null,
  signal: null,
  stdout: '',
  stderr: '',
  durationMs: 0,
  began: false,
  ended: true,
  fault: '',
} as const;

function explain(result: Ran): string {
  const text = sentence('hastctl', result);
  const meaning = result.kind === 'exited' ? hastctlTexts[result.code ?? -1] : undefined;
  return meaning === undefined ? text : `${meaning} (${text})`;
}
