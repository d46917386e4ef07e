/**
 * The command line of two arrays as a program, with their state in a file:
 *
 *   main.ts STATE cli -sys ARRAY [-pwf FILE] WORDS   as the array's own client does
 *   main.ts STATE ssh ARRAY USER                     as the forced command of an sshd
 *
 * `-sys`, `TPDPWFILE`, the prompt in an answer and the text of too many connections follow
 * `cli_cmd`, `reformat` and `_rcmd` in `opensvc/drivers/array/hp3par.py` of OpenSVC 2.1. That a
 * task goes on when the connection breaks is assumed.
 */

import {readFileSync, writeFileSync} from 'node:fs';
import {setTimeout as sleep} from 'node:timers/promises';
import {lockState, readState, writeState} from '../state-file.ts';
import {answerOf, type Answer} from './commands.ts';
import {settle, type State} from './state.ts';

const [file = '', way = '', ...rest] = process.argv.slice(2);

interface Asked {
  readonly array: string;
  readonly user: string;
  readonly words: readonly string[];
}

function read(): Asked {
  if (way === 'ssh') {
    const [array = '', user = ''] = rest;
    return {array, user, words: (process.env['SSH_ORIGINAL_COMMAND'] ?? '').trim().split(/\s+/)};
  }
  const words = [...rest];
  const option = (name: string): string | null => {
    const at = words.indexOf(name);
    return at === -1 ? null : words.splice(at, 2)[1]!;
  };
  const array = option('-sys') ?? '';
  const passwordFile = option('-pwf') ?? process.env['TPDPWFILE'] ?? '';
  const user = readFileSync(passwordFile, 'utf8').split(' ')[0]!.trim();
  return {array, user, words};
}

function locked<Value>(work: (state: State) => Value): Value {
  const release = lockState(file);
  try {
    const state = readState(file) as State;
    const value = work(state);
    // Written into, as it may be somebody else's file.
    for (const {from, to} of state.sent.splice(0)) writeFileSync(to, readFileSync(from));
    writeState(file, state);
    return value;
  } finally {
    release();
  }
}

/** As a network does: nobody says goodbye. */
function breakOff(): never {
  if (way === 'ssh') process.kill(process.ppid, 'SIGKILL');
  process.kill(process.pid, 'SIGKILL');
  throw new Error('not reached');
}

interface Outcome {
  readonly answer: Answer;
  readonly breaks: boolean;
  readonly prompt: boolean;
}

function decide(state: State, asked: Asked): Outcome {
  const none = {stdout: '', stderr: '', untilMs: 0};
  if (state.tooMany > 0) {
    state.tooMany -= 1;
    const answer = {...none, code: 1, stderr: 'Too many local CLI connections.\n'};
    return {answer, breaks: false, prompt: false};
  }
  const line = asked.words.join(' ');
  const cut = state.cut !== null && line.startsWith(state.cut.begins) ? state.cut : null;
  if (cut !== null) state.cut = null;
  if (cut?.when === 'before') return {answer: {...none, code: 0}, breaks: true, prompt: false};
  const answer = answerOf(state, {...asked, nowMs: Date.now()});
  const stderr = `${answer.stderr}${state.noise}`;
  return {answer: {...answer, stderr}, breaks: cut !== null, prompt: state.prompt};
}

// An array ends what it has begun, whoever hangs up.
process.on('SIGHUP', () => undefined);
const asked = read();
const {answer, breaks, prompt} = locked((state) => decide(state, asked));
if (breaks) breakOff();
const waitMs = answer.untilMs - Date.now();
if (waitMs > 0) await sleep(waitMs);
if (answer.untilMs > 0) locked((state) => settle(state, Date.now()));
process.stderr.write(answer.stderr);
process.stdout.write(prompt ? answer.stdout.replace(/^/, `${asked.array} cli% `) : answer.stdout);
process.exitCode = answer.code;
