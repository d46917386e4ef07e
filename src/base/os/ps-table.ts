/**
 * The processes as ps(1) shows them. Its start times are not used: on FreeBSD they move with each
 * step of the clock, so a process that still runs would count as another one.
 */

import {isZombie, type ListedProcess, type Processes} from './parts/processes.ts';

/** The arguments of ps(1). */
export interface PsWords {
  /** It prints pid, parent, group, session, state and name. */
  readonly facts: readonly string[];
  /** It prints the pid, and after it the environment among other words. */
  readonly environments: readonly string[];
  /** It prints the pid, and after it the whole command line. */
  readonly commandLines: readonly string[];
}

const ps = '/bin/ps';
const limits = {
  timeout: 2_000,
  killSignal: 'SIGKILL',
  maxBuffer: 32 * 1_024 * 1_024,
  encoding: 'utf8',
  env: {LC_ALL: 'C'},
} as const;
/** The daemon can wait longer than the guard. */
const patientMs = 10_000;
/** A value is found if it has at most so many words. */
const valueWordsMax = 8;

export function columns(...names: readonly string[]): readonly string[] {
  return names.flatMap((name) => ['-o', `${name}=`]);
}

function ask(words: readonly string[]): Promise<string> {
  const {execFile} = process.getBuiltinModule('node:child_process');
  return new Promise((resolve, reject) => {
    // A ps that hangs in the kernel survives its time limit.
    const timer = setTimeout(() => reject(new Error('ps does not answer')), patientMs);
    execFile(ps, words, {...limits, timeout: patientMs}, (error, text) => {
      clearTimeout(timer);
      if (error === null) resolve(text);
      else reject(new Error(error.message.trim().split('\n').at(-1)));
    });
  });
}

function askAtOnce(words: readonly string[]): string {
  return process.getBuiltinModule('node:child_process').execFileSync(ps, words, limits);
}

function rowsOf(text: string): readonly (readonly string[])[] {
  return text
    .split('\n')
    .map((line) => line.trim().split(/ +/))
    .filter(([pid = '']) => /^\d+$/.test(pid));
}

/** ps separates variables with blanks, so each possible end of a value gives an entry. */
function variablesIn(words: readonly string[]): readonly string[] {
  return words.flatMap((word, at) => {
    if (!word.includes('=')) return [];
    const rest = words.slice(at, at + valueWordsMax);
    return rest.map((_, last) => rest.slice(0, last + 1).join(' '));
  });
}

export function parsePs(facts: string, environments: string): readonly ListedProcess[] {
  // Split each environment only once, because ps may print several lines with the same pid.
  const variablesOf = new Map(
    rowsOf(environments).map(([pid, ...words]) => [pid, variablesIn(words)]),
  );
  return rowsOf(facts).map(([pid, parent, group, session, state = '', ...name]) => ({
    pid: Number(pid),
    parent: Number(parent),
    group: Number(group),
    session: Number(session),
    state: state.charAt(0),
    name: name.join(' '),
    started: 0,
    flags: 0,
    threads: 1,
    cpuMs: 0,
    variables: variablesOf.get(pid) ?? [],
  }));
}

function tableOf(facts: string, environments: string): readonly ListedProcess[] {
  const table = parsePs(facts, environments);
  if (table.some(({pid}) => pid === process.pid)) return table;
  throw new Error('ps does not list our own process, so it cannot be used to find others');
}

export function psProcesses({facts, environments, commandLines}: PsWords): Processes {
  return {
    async list(wanted) {
      const listed = await ask(facts);
      return tableOf(listed, wanted === 'none' ? '' : await ask(environments));
    },
    factsOf: async (pid) => tableOf(await ask(facts), '').find((one) => one.pid === pid) ?? null,
    wordsOf: () => Promise.resolve(null),
    childrenOf: () => Promise.resolve([]),
    memoryOf: () => Promise.resolve(null),
    activityOf: () => Promise.resolve(null),
    exeOf: () => '',
    replacedIn: () => Promise.resolve([]),
    commandLines: async () =>
      rowsOf(await ask(commandLines)).map(([pid, ...words]) => ({
        pid: Number(pid),
        commandLine: words.join(' '),
      })),
    loadSpawn: () => Promise.resolve(null),
    shell: {detach: 'nohup', runs: 'kill -0 "$pid"'},
    atOnce: {
      list: () => tableOf(askAtOnce(facts), askAtOnce(environments)),
      variablesOf: ({variables}) => variables,
      factsOf: (pid) => tableOf(askAtOnce(facts), '').find((one) => one.pid === pid) ?? null,
      isAlive: (one) => !isZombie(one),
    },
  };
}
