/**
 * Parses the clone sessions of a Symmetrix array from `symdev list -v -output xml_e`. A session's
 * state decides whether its clone may be activated, used or recreated. If the state is unknown,
 * none of these actions is allowed.
 */

import {err, ok, type Result} from '../../../base/common/result.ts';
import {readXml, textOf, within} from '../../../base/common/xml.ts';
import type {CopyStatus} from './judge-copy.ts';

export interface CloneSession {
  readonly source: string;
  readonly target: string;
  /** The state as the array names it. Empty if the two devices have no session. */
  readonly state: string;
  /** The wall time of the last action on the session. Null if the array does not report it. */
  readonly changedMs: number | null;
  /** The path of the clone on this host. Null if this host does not see it. */
  readonly device: string | null;
}

/**
 * In these states the clone is writable. It holds the source's data as of the clone's activation.
 */
const activeStates = ['copied', 'copyinprog'];
/** In these states the clone can be activated. */
const readyStates = ['created', 'recreated', 'precopy'];
/** Transitional states: the array is still executing a command, and leaves the state by itself. */
const passingStates = ['createinprog', 'recreateinprog', 'activateinprog'];

export type CloneStage = 'active' | 'ready' | 'passing' | 'other';

export function stageOf({state}: CloneSession): CloneStage {
  const word = state.toLowerCase();
  if (activeStates.includes(word)) return 'active';
  if (readyStates.includes(word)) return 'ready';
  return passingStates.includes(word) ? 'passing' : 'other';
}

/** True if the array has finished copying the source's data to the clone. */
export function isWhole({state}: CloneSession): boolean {
  return state.toLowerCase() === 'copied';
}

/** True while the array is restoring the source device from the clone. */
export function isRestoring({state}: CloneSession): boolean {
  return state.toLowerCase() === 'restinprog';
}

/** True if the source was restored from the clone, and the session still exists. */
export function isRestored({state}: CloneSession): boolean {
  return state.toLowerCase() === 'restored';
}

interface Pair {
  readonly source: string;
  readonly target: string;
}

/**
 * Returns one session per pair, in the order of `pairs`. `wallMs` parses a time such as `Thu Feb 25
 * 10:20:56 2010`.
 */
export function readSessions(
  text: string,
  pairs: readonly Pair[],
  wallMs: (text: string) => number | null,
): Result<readonly CloneSession[], string> {
  const read = readXml(text);
  if (!read.ok) return err(`the output cannot be parsed: ${read.error}`);
  const devices = within(read.value, 'Symmetrix', 'Device');
  const sessions: CloneSession[] = [];
  for (const {source, target} of pairs) {
    const device = devices.find((one) => isNumber(textOf(one, 'Dev_Info', 'dev_name'), target));
    if (device === undefined) return err(`the array has no device ${target}`);
    const session = within(device, 'CLONE_Device').find(
      (one) =>
        isNumber(textOf(one, 'SRC', 'dev_name'), source) &&
        isNumber(textOf(one, 'TGT', 'dev_name'), target),
    );
    const path = textOf(device, 'Dev_Info', 'pd_name');
    sessions.push({
      source,
      target,
      state: session === undefined ? '' : textOf(session, 'state'),
      changedMs: session === undefined ? null : wallMs(textOf(session, 'last_action')),
      device: path.startsWith('/dev/') ? path : null,
    });
  }
  return ok(sessions);
}

/** Compares two device numbers. Some versions print leading zeros and others leave them out. */
export function isNumber(text: string, device: string): boolean {
  const plain = (one: string): string => one.toUpperCase().replace(/^0+/, '');
  return text !== '' && plain(text) === plain(device);
}

/**
 * Returns one combined status for all clones, computed as OpenSVC does. `nowMs` is the current
 * wall-clock time.
 */
export function judgeSessions(
  sessions: readonly CloneSession[],
  {nowMs, delayMs, ageText}: {nowMs: number; delayMs: number; ageText: (ms: number) => string},
): CopyStatus {
  const lost = sessions.filter((one) => stageOf(one) === 'other');
  if (lost.length > 0) {
    const lines = lost.map(({source, target, state}) =>
      state === ''
        ? `${target} is not a clone of ${source}`
        : `the clone ${target} of ${source} is ${state}`,
    );
    return {state: 'down', lines};
  }
  const times = sessions.flatMap(({changedMs}) => changedMs ?? []);
  if (times.length === 0) {
    return {state: 'down', lines: ['the array does not report when the clones were last copied']};
  }
  const active = sessions.filter((one) => stageOf(one) === 'active').length;
  const last = Math.max(...times);
  const date = new Date(last).toISOString().slice(0, 16).replace('T', ' ');
  const isOld = nowMs - last > delayMs;
  const warnings = [
    ...(active > 0 && active < sessions.length
      ? [`${active} of ${sessions.length} clones are active`]
      : []),
    ...(isOld ? [`last sync on ${date} UTC, more than ${ageText(delayMs)} ago`] : []),
  ];
  if (warnings.length > 0) return {state: 'warn', lines: warnings};
  return {state: 'up', lines: [`last sync on ${date} UTC`]};
}
