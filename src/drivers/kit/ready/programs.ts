/** Checks that the programs of a start can run. */

import {stat} from 'node:fs/promises';
import type {WithStored} from '../../../config/declare/stored.ts';
import type {Readiness} from '../../../base/common/readiness.ts';
import {launchKey, type RunAs} from '../../../base/common/run-as.ts';
import {storedPath} from '../../../base/common/stored-values.ts';
import {checkProgram} from '../../../base/host/check-program.ts';
import {inTime} from '../../../base/host/in-time.ts';
import {launchRefusal} from '../../../base/host/run-as.ts';
import {recentReads} from '../shared-read.ts';
import {storedVariables} from '../stored.ts';
import {allOf, isFault, notReady, ready, refusal, statMs, unknown} from './answers.ts';
import {pathReady} from './paths.ts';
import {onOwnStorage, unlessProvided} from './provided.ts';
import {Deadline} from '../../../base/os/deadline.ts';
import type {Act} from '../act.ts';
import {restOf} from '../context.ts';

interface Passed {
  /** The files that would change if the check gave another result. */
  readonly files: readonly string[];
  readonly stamp: string;
  readonly atMs: number;
}

/** A check that has passed is repeated when one of its files changes, or after this time. */
const passedMs = 900_000;
const passedMax = 8_192;
const passed = new Map<string, Passed>();

function stampOf(path: string): Promise<string> {
  return inTime({name: `stamp ${path}`, deadlineMs: statMs, late: 'hung'}, () =>
    stat(path).then(
      ({dev, ino, mode, ctimeMs}) => `${dev}:${ino}:${mode}:${ctimeMs}`,
      () => 'missing',
    ),
  );
}

const recentStamp = recentReads(stampOf);
/** All services need the same few programs of the system, and these hardly ever change. */
const toolStamp = recentReads(stampOf, 10_000);

async function hasPassed(key: string, stamp = recentStamp): Promise<boolean> {
  const known = passed.get(key);
  const isYoung = known !== undefined && performance.now() - known.atMs < passedMs;
  if (isYoung && (await Promise.all(known.files.map((one) => stamp(one)))).join() === known.stamp)
    return true;
  passed.delete(key);
  return false;
}

async function notePassed(key: string, files: readonly string[]): Promise<void> {
  if (passed.size >= passedMax) passed.clear();
  const stamp = (await Promise.all(files.map(stampOf))).join();
  passed.set(key, {files, stamp, atMs: performance.now()});
}

export async function programReady(act: Act, name: string): Promise<Readiness> {
  const path = act.host.programs?.[name] ?? name;
  const covered = onOwnStorage(act, path);
  if (covered !== null) return covered;
  if (!(await hasPassed(path, path.includes('/') ? recentStamp : toolStamp))) {
    const checked = await Deadline.in(statMs).race(checkProgram(path), null);
    if (checked?.ok !== true) {
      const found = checked
        ? notReady(checked.fault)
        : unknown(`${path} is not responding to stat`);
      return unlessProvided(act, found, {path});
    }
    await notePassed(path, [checked.path]);
  }
  return ready(`${name} can run`);
}

/** Runs `check` if the programs of the system that the driver calls are installed. */
export async function withTools(
  act: Act,
  names: readonly string[],
  check: () => Promise<Readiness>,
): Promise<Readiness> {
  const tools = await Promise.all(names.map((name) => programReady(act, name)));
  return tools.find(isFault) ?? check();
}

/** Checks the start command of an application, with its user, its folder and its variables. */
export function commandReady(
  act: Act,
  program: string,
  {runAs, ...stored}: WithStored & {readonly runAs: RunAs},
): Promise<Readiness> {
  return allOf(
    programReady(act, program),
    userReady(act, runAs),
    runAs.cwd === null ? null : pathReady(act, runAs.cwd, 'folder'),
    variablesReady(act, stored),
  );
}

/** Starts a harmless program with the user and the limits, once for all that share them. */
async function userReady(act: Act, runAs: RunAs): Promise<Readiness | null> {
  const {user, group, limits} = runAs;
  if (user === null && group === null && limits.size === 0) return null;
  const launch = {runAs: {...runAs, cwd: null}, program: '/bin/sh'};
  const key = launchKey(launch.runAs, launch.program);
  if (!(await hasPassed(key))) {
    const why = await launchRefusal(launch, restOf(act.context));
    if (why !== null) return unlessProvided(act, refusal(why), {path: launch.program});
    await notePassed(key, ['/etc/passwd', '/etc/group']);
  }
  return ready(user === null ? 'its group and limits can be set' : `the user ${user} exists`);
}

export async function variablesReady(
  act: Act,
  {stored = []}: WithStored,
): Promise<Readiness | null> {
  if (stored.length === 0) return null;
  const answers = stored.map(async (value) => {
    const {fault} = await storedVariables({stored: [value]}, act.context);
    const found = fault === null ? ready(`${storedPath(value)} can be read`) : refusal(fault);
    return unlessProvided(act, found, {path: storedPath(value)});
  });
  return allOf(...answers);
}
