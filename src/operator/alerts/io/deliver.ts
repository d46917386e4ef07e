/** Sends one alert by email, webhook or command, within a time limit. Never rejects. */

import {messageOf} from '../../../base/common/result.ts';
import type {AlertConfig, CommandWay} from '../../../config/options/alert.ts';
import {quotedOutput} from '../../../base/host/output.ts';
import {wordsBefore} from '../../../base/host/run-as.ts';
import {run} from '../../../base/host/run.ts';
import type {Answer} from '../answer.ts';
import {agentVariables} from '../agent-variables.ts';
import type {Message} from '../message.ts';
import {sendMail} from './mail.ts';
import {postHook} from './webhook.ts';
import {Deadline} from '../../../base/os/deadline.ts';

/** A delivery counts as failed if it is still running this many ms after its configured timeout. */
const beyondMs = 5_000;
const answerCharsMax = 300;

export async function deliver(
  alert: AlertConfig,
  message: Message,
  sequence: number,
): Promise<Answer> {
  const late = {ok: false, text: `timed out after ${alert.timeoutMs / 1_000} s`};
  const deadlineMs = alert.timeoutMs + beyondMs;
  const answer = await Deadline.in(deadlineMs).race(send(alert, message, sequence), late);
  return {...answer, text: quotedOutput(answer.text, answerCharsMax)};
}

async function send(alert: AlertConfig, message: Message, sequence: number): Promise<Answer> {
  try {
    switch (alert.way.kind) {
      case 'mail':
        return await sendMail(alert, alert.way, message);
      case 'webhook':
        return await postHook(alert, alert.way, message);
      case 'command': {
        const {argv, recipient} = alert.way;
        const environment = agentVariables(message, {recipient, sequence});
        const before = await asUser(alert.way, alert.timeoutMs);
        return await runProgram({argv, before, environment, deadlineMs: alert.timeoutMs});
      }
    }
  } catch (error) {
    return {ok: false, text: messageOf(error)};
  }
}

async function asUser({user}: CommandWay, deadlineMs: number): Promise<readonly string[]> {
  if (user === undefined) return [];
  const words = await wordsBefore(
    {user, group: null, cwd: null, umask: null, environment: new Map(), limits: new Map()},
    {deadline: Deadline.in(deadlineMs), signal: AbortSignal.timeout(deadlineMs)},
  );
  if (!words.ok) throw new Error(words.error);
  return words.value;
}

async function runProgram(options: Parameters<typeof run>[0]): Promise<Answer> {
  const {kind, code, signal, stdout, stderr, fault} = await run(options);
  const said = `${stdout}\n${stderr}`.trim().split('\n').at(-1) ?? '';
  const end = {
    'exited': `exit code ${code}`,
    'signalled': `the command was killed by ${signal}`,
    'timed-out': `the command timed out after ${options.deadlineMs / 1_000} s`,
    'spawn-failed': fault,
    'aborted': 'stopped',
  }[kind];
  return {ok: kind === 'exited' && code === 0, text: said === '' ? end : `${end}: ${said}`};
}
