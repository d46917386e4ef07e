/**
 * `[sync#N]` with `type = symclone`. A start activates the clones, which gives the service a
 * point-in-time copy of the source devices. A stop does not change the clones. `ha sync update`
 * copies the sources to the clones again, which discards what the service has written there.
 * `ha sync restore` copies the clones to their sources. The status of the clones does not decide
 * whether the service is up.
 */

import {mkdir, writeFile} from 'node:fs/promises';
import {setTimeout as sleep} from 'node:timers/promises';
import {readGroup} from '../rules/clone-group.ts';
import {
  isRestored,
  isRestoring,
  isWhole,
  judgeSessions,
  readSessions,
  stageOf,
  type CloneSession,
} from '../rules/clone-sessions.ts';
import type {SymcloneResource} from './type.ts';
import {listBytesMax} from '../../../base/common/limits.ts';
import {actOf, answer, call, Deadline, defineDriver, done, failed} from '../../kit.ts';
import {formatDuration, refused, runStep, sentence, succeeded, timed} from '../../kit.ts';
import {unmeasured, withTools} from '../../kit.ts';
import type {Act, DefinedDriver, DriverContext, DriverHost, ProbeOutcome} from '../../kit.ts';
import type {StepOutcome, Untimed} from '../../kit.ts';
import {refreshDisks} from '../../storage/refresh-disks.ts';
import type {CopyRun} from '../hp3par/driver.ts';

export interface CloneDriver extends DefinedDriver<SymcloneResource> {
  run(resource: SymcloneResource, context: DriverContext, how: CopyRun): Promise<StepOutcome>;
}

/** The folder in which Solutions Enabler is always installed. */
const programs = '/usr/symcli/bin';
/** The polling interval while waiting for the array, ms. */
const pauseMs = 2_000;
/** How long the clones may take to become active after the array has reported success, ms. */
const activeMsMax = 300_000;
/** Makes symclone retry up to 30 times, every 20 s, if another command has locked the array. */
const patience = ['-i', '20', '-c', '30'];

export function createSymcloneDriver(host: DriverHost): CloneDriver {
  const driver = defineDriver<SymcloneResource>(host, {
    type: 'sync.symclone',
    label: ({symid, pairs, group}) =>
      group === null
        ? cut(`symclone symid ${symid} pairs ${pairs.map(textOf).join(' ')}`)
        : cut(`symclone symdg ${group.name} ${group.clones.join(' ')}`),
    describe: (resource, action) =>
      action === 'stop' ? [] : [commandOf(resource, 'activate', 'PAIRS').join(' ')],
    probe,
    ready: (act) =>
      withTools(act, [`${programs}/symclone`], async () => unmeasured('the array is not asked')),
    start: (act) => activate(act, false),
    stop: async () => done('the clones stay as they are'),
  });
  return {
    ...driver,
    run: (resource, context, {intent, scheduled, dryRun}) => {
      const act = actOf(host, resource, context);
      if (intent === 'update') return timed(() => recreate(act, {scheduled, dryRun}));
      if (intent === 'revert') return timed(() => restore(act, dryRun));
      return timed(() => activate(act, dryRun || intent === 'start'));
    },
  };
}

const textOf = ({source, target}: {source: string; target: string}): string =>
  source === '' ? target : `${source}:${target}`;

/** Shortens a long label as OpenSVC does. */
function cut(label: string): string {
  return label.length > 80 ? `${label.slice(0, 76)}...` : label;
}

type CloneVerb = 'activate' | 'recreate' | 'restore' | 'terminate';

function optionsOf({consistent, precopy}: SymcloneResource, verb: CloneVerb): readonly string[] {
  if (verb === 'activate') return consistent ? ['-consistent'] : [];
  if (verb === 'recreate') return precopy ? ['-precopy'] : [];
  // The option `-restored` makes `terminate` end only the restore session. Without it, the pairing
  // of source and clone would be removed too.
  return verb === 'terminate' ? ['-restored'] : [];
}

/**
 * Builds a symclone command line. `which` selects the source/clone pairs. With a device group, it
 * holds the device names of the pairs. Otherwise it is the path of a file that lists the pairs.
 */
function commandOf(
  resource: SymcloneResource,
  verb: CloneVerb,
  ...which: readonly string[]
): readonly string[] {
  const {symid, group} = resource;
  const options = optionsOf(resource, verb);
  const program = `${programs}/symclone`;
  if (group !== null) {
    return [program, '-g', group.name, '-noprompt', verb, ...options, ...patience, ...which];
  }
  return [program, '-sid', symid, '-f', ...which, '-noprompt', verb, ...patience, ...options];
}

/** Reads the state of all pairs. Returns an error message if the array does not report them all. */
export async function look(act: Act<SymcloneResource>): Promise<readonly CloneSession[] | string> {
  const {symid, pairs, group} = act.resource;
  const devices = pairs.map(({target}) => target).join(',');
  const words =
    group === null
      ? ['symdev', '-sid', symid, 'list', '-v', '-devs', devices, '-output', 'xml_e']
      : ['symld', '-g', group.name, 'list', '-v'];
  const [program = '', ...rest] = words;
  const argv = [`${programs}/${program}`, ...rest];
  const asked = {argv, action: 'status', outputBytesMax: listBytesMax} as const;
  const result = await call({...act, ...asked});
  if (!succeeded(result)) {
    return sentence(`${program} list`, result);
  }
  const read =
    group === null
      ? readSessions(result.stdout, pairs, readWallMs)
      : readGroup(result.stdout, group.clones, readWallMs);
  return read.ok ? read.value : `${program} list: ${read.error}`;
}

/** Parses a time such as `Thu Feb 25 10:20:56 2010`, in this host's time zone. */
function readWallMs(text: string): number | null {
  const wallMs = Date.parse(text);
  return Number.isNaN(wallMs) ? null : wallMs;
}

async function probe(act: Act<SymcloneResource>): Promise<ProbeOutcome> {
  const sessions = await look(act);
  if (typeof sessions === 'string') return answer('unknown', sessions);
  const {delayMs} = act.resource;
  const about = {nowMs: Date.now(), delayMs, ageText: formatDuration};
  const {state, lines} = judgeSessions(sessions, about);
  return answer(state === 'warn' ? 'unknown' : state, lines.join('; '));
}

/**
 * Activates the clones. Those that are already active are not changed, so that the service
 * continues with its data.
 */
async function activate(act: Act<SymcloneResource>, dryRun: boolean): Promise<Untimed> {
  const {resource} = act;
  const isSettled = (one: CloneSession): boolean => stageOf(one) !== 'passing';
  const first = await until(act, {isSettled, what: 'ready', limitMs: resource.recreateMs});
  if (typeof first === 'string') return refused(first);
  const idle = first.filter((one) => stageOf(one) !== 'active');
  const lost = idle.filter((one) => stageOf(one) !== 'ready');
  if (lost.length > 0)
    return refused(`the clones cannot be activated: ${statesOf(lost)}`, 'absent');
  if (idle.length === 0) {
    return {
      code: 'nothing-to-do',
      ...(await usable(first, 'the clones are already active', act)),
    };
  }
  if (dryRun) return wouldSend(commandOf(resource, 'activate', 'PAIRS'), idle);
  const sent = await send(act, 'activate', idle);
  if (sent.kind !== 'done') return sent;
  const isActive = (one: CloneSession): boolean => stageOf(one) === 'active';
  const last = await until(act, {isSettled: isActive, what: 'copied', limitMs: activeMsMax});
  if (typeof last === 'string') return failed(last);
  return usable(last, `activated ${idle.map(textOf).join(' ')}`, act);
}

/**
 * Copies the sources to the clones again. What was written to the clones is lost. The caller has
 * checked that no program uses them.
 */
async function recreate(
  act: Act<SymcloneResource>,
  {scheduled, dryRun}: {readonly scheduled: boolean; readonly dryRun: boolean},
): Promise<Untimed> {
  const sessions = await look(act);
  if (typeof sessions === 'string') return refused(sessions);
  const old = sessions.filter((one) => stageOf(one) !== 'ready');
  if (old.length === 0) return done('the clones are already up to date');
  const busy = old.filter((one) => !isWhole(one));
  if (busy.length > 0) {
    const detail = `the clones are not fully copied: ${statesOf(busy)}`;
    return scheduled && busy.every((one) => stageOf(one) !== 'other')
      ? done(`${detail}; this scheduled update was skipped`)
      : refused(detail);
  }
  if (dryRun) return wouldSend(commandOf(act.resource, 'recreate', 'PAIRS'), old);
  const sent = await send(act, 'recreate', old);
  return sent.kind === 'done' ? {...sent, detail: `recreated ${old.map(textOf).join(' ')}`} : sent;
}

/**
 * Copies the clones to their sources, or continues a restore that was interrupted. What was written
 * to the sources since the clones were activated is lost. The caller has checked that no program
 * uses the sources.
 */
async function restore(act: Act<SymcloneResource>, dryRun: boolean): Promise<Untimed> {
  const {resource} = act;
  const first = await look(act);
  if (typeof first === 'string') return refused(first);
  const left = first.filter((one) => !isRestoring(one) && !isRestored(one));
  const partial = left.filter((one) => !isWhole(one));
  if (partial.length > 0)
    return refused(
      `a restore needs clones that are fully copied, but ${statesOf(partial)}`,
      'busy',
    );
  if (dryRun) return wouldSend(commandOf(resource, 'restore', 'PAIRS'), left);
  if (left.length > 0) {
    const sent = await send(act, 'restore', left);
    if (sent.kind !== 'done') return sent;
  }
  const goal = {isSettled: isRestored, what: 'restored', limitMs: resource.restoreMs};
  const written = await until(act, goal);
  if (typeof written === 'string') {
    const command = `ha sync restore ${act.context.service.name} --force`;
    const next = `to finish the restore, repeat: ${command}`;
    return failed(`${written}; the array is still copying; ${next}`, 'timed-out');
  }
  const ended = await send(act, 'terminate', written);
  return ended.kind === 'done'
    ? {...ended, detail: `wrote back ${written.map(textOf).join(' ')}`}
    : ended;
}

function wouldSend(words: readonly string[], pairs: readonly CloneSession[]): Untimed {
  const detail = `would send ${words.join(' ')} for ${pairs.map(textOf).join(' ')}`;
  return done(detail);
}

function statesOf(sessions: readonly CloneSession[]): string {
  return sessions
    .map((one) => `${textOf(one)} is ${one.state || 'not in a clone session'}`)
    .join(', ');
}

async function send(
  act: Act<SymcloneResource>,
  verb: CloneVerb,
  pairs: readonly CloneSession[],
): Promise<Untimed> {
  const {resource} = act;
  const which =
    resource.group === null
      ? await pairFile(act, pairs)
      : pairs.flatMap(({source, target}) => [source, 'sym', 'ld', target]);
  if (typeof which === 'string') return refused(which);
  const argv = commandOf(resource, verb, ...which);
  const action = verb === 'activate' ? 'start' : 'run';
  return runStep(act, action, argv, `symclone ${verb}`);
}

/**
 * Writes the pairs to a file for symclone. Returns the path of this file, or why it can not be
 * written. Each resource has its own file.
 */
async function pairFile(
  {host, resource, context}: Act<SymcloneResource>,
  pairs: readonly CloneSession[],
): Promise<readonly [string] | string> {
  const folder = `${host.environment?.['HA_RUN'] ?? '/run/ha'}/clones`;
  const file = `${folder}/${context.service.name}.${resource.rid.replace('#', '.')}`;
  try {
    await mkdir(folder, {recursive: true, mode: 0o700});
    const lines = pairs.map(({source, target}) => `${source} ${target}\n`);
    await writeFile(file, lines.join(''), {mode: 0o600});
    return [file];
  } catch (error) {
    return `${file}: ${(error as NodeJS.ErrnoException).code ?? String(error)}`;
  }
}

/** Waits until all pairs have the wanted state. Returns an error message after a timeout. */
async function until(
  act: Act<SymcloneResource>,
  goal: {
    readonly isSettled: (one: CloneSession) => boolean;
    readonly what: string;
    readonly limitMs: number;
  },
): Promise<readonly CloneSession[] | string> {
  const {context} = act;
  const limitMs = Math.min(goal.limitMs, context.deadline.leftMs);
  const wait = Deadline.in(limitMs);
  for (let tries = 0; ; tries += 1) {
    const sessions = await look(act);
    if (typeof sessions === 'string') return sessions;
    const late = sessions.filter((one) => !goal.isSettled(one));
    if (late.length === 0) return sessions;
    if (wait.leftMs < pauseMs || context.signal.aborted) {
      return `clones not ${goal.what} within ${formatDuration(limitMs)}: ${statesOf(late)}`;
    }
    if (tries === 0) {
      context.log(`waiting for ${goal.what} state (max ${Math.round(limitMs / 1_000)} secs)`);
    }
    await sleep(pauseMs);
  }
}

/**
 * Rescans the clone disks on this host. This is done even if the clones were already active,
 * because an earlier start could have activated them and then been interrupted before its rescan.
 */
async function usable(
  sessions: readonly CloneSession[],
  detail: string,
  act: Act<SymcloneResource>,
): Promise<Untimed> {
  const hidden = sessions.filter(({device}) => device === null).map(({target}) => target);
  if (hidden.length > 0) {
    return failed(`${detail}; this host has no device file for ${hidden.join(' ')}`, 'absent');
  }
  const faults = await refreshDisks(
    sessions.map(({device}) => device!),
    act,
  );
  if (faults.length > 0) return failed(`${detail}; ${faults.join('; ')}`, 'degraded');
  return done(detail);
}
