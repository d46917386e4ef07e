/**
 * Sends commands to one array: by ssh, with the array's own client on this host, or through a
 * proxy. It sends one command at a time, because an array allows few sessions. The other commands
 * wait in a queue of limited length. Their deadlines include the wait. If an array has no free
 * session, the command is tried again.
 */

import {homedir} from 'node:os';
import {setTimeout as sleep} from 'node:timers/promises';
import type {ArrayConfig} from '../config/array.ts';
import {run} from '../../../base/host/run.ts';
import {SshSession} from '../../../base/host/ssh.ts';
import {formatDuration} from '../../../base/common/duration.ts';
import {Places} from '../../../base/common/places.ts';
import type {ArrayReply, ArrayBounds, Attempt, Send, Way} from './attempt.ts';
import {byProxy} from './proxy-client.ts';

/** A client for one array. Tests replace it with a fake. */
export interface ArrayAccessor {
  readonly config: ArrayConfig;
  /** Sends a command as it would be typed at the array. `table` requests comma-separated output. */
  ask(words: readonly string[], how: ArrayBounds & {readonly table: boolean}): Promise<ArrayReply>;
  close(): void;
}

/** Maximum number of queued commands per array. */
export const arrayQueueMax = 64;
/** Maximum number of tries while an array has no free session. */
const triesMax = 10;
const outputBytesMax = 4 * 1_024 * 1_024;
const tooMany = 'Too many local CLI connections.';
const closed = 'Connection closed by remote host';
const untrusted = 'The authenticity of the storage system cannot be established.';

export interface ClientOptions {
  /** Pause between two tries while an array has no free session, ms. */
  readonly pauseMs?: number;
  /** The service for which the array is queried. A proxy requires it. */
  readonly service?: string;
  /** Maximum number of commands that run at the same time. */
  readonly parallel?: number;
}

export function createArrayClient(
  config: ArrayConfig,
  {pauseMs = 1_000, service = '', parallel = 1}: ClientOptions = {},
): ArrayAccessor {
  // Each parallel command has its own connection, so a failed one does not affect the others.
  const ways = Array.from({length: parallel}, () => wayTo(config, service));
  const free = [...ways];
  const place = new Places(parallel);
  let waiting = 0;
  return {
    config,
    close: () => ways.forEach((way) => way.close()),
    async ask(words, {table, ...bounds}) {
      if (waiting >= arrayQueueMax) {
        return {
          kind: 'unsent',
          why: `${arrayQueueMax} commands are already waiting for this array`,
        };
      }
      const sinceMs = performance.now();
      waiting += 1;
      try {
        return await place.within(async () => {
          const way = free.pop()!;
          const order = {words, table, pauseMs, sinceMs};
          return tries(way.send, order, bounds).finally(() => free.push(way));
        });
      } finally {
        waiting -= 1;
      }
    },
  };
}

interface Order {
  readonly words: readonly string[];
  readonly table: boolean;
  readonly pauseMs: number;
  readonly sinceMs: number;
}

async function tries(send: Send, order: Order, bounds: ArrayBounds): Promise<ArrayReply> {
  for (let count = 1; ; count += 1) {
    const deadlineMs = bounds.deadlineMs - (performance.now() - order.sinceMs);
    if (bounds.signal.aborted) return {kind: 'unsent', why: 'cancelled before it was sent'};
    if (deadlineMs <= 0) {
      const why =
        "the command timed out in the array's queue after " + formatDuration(bounds.deadlineMs);
      return {kind: 'unsent', why};
    }
    const attempt = await send(order.words, order.table, {...bounds, deadlineMs});
    if (attempt.kind !== 'busy') return attempt;
    if (count >= triesMax) return {kind: 'unsent', why: `${attempt.why} (${count} tries)`};
    await sleep(order.pauseMs, undefined, {signal: bounds.signal}).catch(() => undefined);
  }
}

function wayTo(config: ArrayConfig, service: string): Way {
  const {name, access} = config;
  if (access.method === 'proxy') return byProxy({array: name, service, access});
  return access.method === 'ssh' ? bySsh(config) : byProgram(config);
}

function bySsh({name, access}: ArrayConfig): Way {
  if (access.method !== 'ssh') throw new Error('the access method of the array is not "ssh"');
  const {hostKey} = access;
  if (hostKey === null) {
    const why = `the array's host key is not saved yet. To save it: ha array check ${name}`;
    return {send: async () => ({kind: 'unsent', why}), close: () => undefined};
  }
  const session = new SshSession({
    host: access.manager,
    port: access.port,
    username: access.username,
    keyFile: access.key,
    hostKey,
    legacy: access.legacy,
  });
  const form = ' -csvtable -nohdtot';
  return {
    close: () => session.close(),
    async send(words, table, bounds) {
      const command = `${words.join(' ')}${table ? form : ''}`;
      const reply = await session.run(command, {...bounds, outputBytesMax});
      if (reply.kind === 'unsent') return reply.retry ? {kind: 'busy', why: reply.why} : reply;
      return reply.kind === 'answered' ? orBusy(reply) : reply;
    },
  };
}

function byProgram({name, access}: ArrayConfig): Way {
  if (access.method !== 'cli') throw new Error('the access method of the array is not "cli"');
  const {program, passwordFile} = access;
  const environment = {HOME: homedir(), TPDPWFILE: passwordFile, TPDNOCERTPROMPT: '1'};
  return {
    close: () => undefined,
    async send(words, table, bounds) {
      const form = table ? ['-nohdtot', '-csvtable'] : [];
      const argv = [program, '-sys', name, ...form, ...words];
      const result = await run({argv, ...bounds, environment, outputBytesMax});
      if (result.kind !== 'exited' || result.code === null) {
        const why = result.fault === '' ? `${program} ${result.kind}` : result.fault;
        return {kind: result.began ? 'unknown' : 'unsent', why};
      }
      if (result.stderr.includes(untrusted)) {
        const why =
          `the array's certificate is not trusted: to accept it, run "${program} -sys ` +
          `${name}" once by hand`;
        return {kind: 'unsent', why};
      }
      const {code, stdout, stderr} = result;
      return orBusy({kind: 'answered', code, stdout, stderr});
    },
  };
}

/**
 * Returns `busy` if the reply shows that the array rejected the session without running the
 * command. Any other reply is returned unchanged.
 */
function orBusy(reply: Extract<ArrayReply, {kind: 'answered'}>): Attempt {
  const text = reply.code === 0 ? '' : reply.stderr;
  const found = [tooMany, closed].find((one) => text.includes(one));
  return found === undefined ? reply : {kind: 'busy', why: found};
}
