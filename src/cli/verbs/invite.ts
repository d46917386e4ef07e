/**
 * `ha invite` shows a code, and waits until another machine joins the cluster with it. Over ssh no
 * code is needed: `ha join --ssh` on the other machine starts `ha invite --ssh` on this one.
 */

import {hostname} from 'node:os';
import {messageOf} from '../../base/common/result.ts';
import {run} from '../../base/host/run.ts';
import {Channel} from '../../operator/join/io/channel.ts';
import {welcome, type Joined} from '../../operator/join/io/sessions.ts';
import {joinPort, newCode, openInvitation} from '../../operator/join/io/tls.ts';
import {joinProtocol} from '../../operator/join/messages.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {plural} from '../../base/common/plural.ts';
import {printable, printableLines} from '../../operator/status/text.ts';
import {ask} from '../ask-daemon/ask.ts';
import type {Invocation} from '../command-line/invocation.ts';
import {misuse} from '../command-line/usage.ts';
import {admit, guestLine, whyNoCluster, type Admitted, type Guest} from '../first-steps/admit.ts';
import {ownVersion} from './version.ts';
import {habitsOf} from '../../base/os/habits.ts';

const lifeMs = 600_000;
const loggerMs = 2_000;
const ends = {
  expired: 'the code has expired',
  spent: 'three attempts to join have failed, so the code is no longer valid',
  interrupted: 'the invitation was cancelled, so its code is no longer valid',
};

export async function invite(invocation: Invocation): Promise<number> {
  const {world, flags, command} = invocation;
  const port = flags['port'] === undefined ? joinPort : Number(flags['port']);
  if (!Number.isInteger(port) || port < 0 || port > 65_535) {
    return misuse(world, command, `--port must be 0 to 65535, but is "${String(flags['port'])}"`);
  }
  const missing = await whyNoCluster(invocation);
  if (missing !== null) {
    world.stderr.write(`ha: ${printable(missing)}\n`);
    return exitCodes.configuration;
  }
  if (flags['ssh'] === true) return overSsh(invocation);
  if (!world.canAsk && flags['yes'] !== true) {
    const why = 'there is no terminal to ask for confirmation: add --yes to accept the new node';
    return misuse(world, command, why);
  }
  return withCode(invocation, port);
}

async function withCode(invocation: Invocation, port: number): Promise<number> {
  const {world} = invocation;
  const code = newCode();
  const interrupt = new AbortController();
  const release = world.onInterrupt(() => interrupt.abort());
  try {
    const end = await openInvitation({
      code,
      port,
      lifeMs,
      signal: interrupt.signal,
      onOpen: (open) => world.stdout.write(instructions(invocation, code, open)),
      onFailure: (address, left) => {
        const from = address.replace(/^::ffff:/, '');
        void note(invocation, `an attempt to join from ${from} has failed; attempts left: ${left}`);
      },
      serve: async (channel, address) => 'node' in (await serve(invocation, channel, address)),
    });
    if (end === 'joined') return exitCodes.done;
    world.stderr.write(`ha: ${ends[end]}. For a new code, run: ha invite.\n`);
    return exitCodes.failed;
  } catch (error) {
    const why = messageOf(error);
    const isPort = error instanceof Error && 'syscall' in error && error.syscall === 'listen';
    const hint = isPort ? 'Choose another port: add --port N to "ha invite" and "ha join".\n' : '';
    world.stderr.write(`ha: ${printable(why)}\n${hint}`);
    return exitCodes.failed;
  } finally {
    release();
  }
}

function instructions({paths}: Invocation, code: string, port: number): string {
  const more = port === joinPort ? '' : ` --port ${port}`;
  const own = printable(paths.nodeName ?? hostname());
  return (
    `Run on the other machine: ha join ${own}${more}\n` +
    `Code: ${code}\n` +
    `The code is valid for ${plural(lifeMs / 60_000, 'minute')}, and only one machine can ` +
    'use it. Ctrl-C cancels the invitation.\n'
  );
}

async function overSsh(invocation: Invocation): Promise<number> {
  const {stdin, stdout} = process;
  const from = invocation.world.env['SSH_CONNECTION']?.split(' ')[0] ?? '';
  const joined = await serve(invocation, new Channel(stdin, stdout), from);
  stdin.destroy();
  return 'node' in joined ? exitCodes.done : exitCodes.failed;
}

async function serve(invocation: Invocation, channel: Channel, address: string): Promise<Joined> {
  const {world, paths} = invocation;
  const own = paths.nodeName ?? hostname();
  let added = null as (Admitted & {readonly guest: string}) | null;
  const joined = await welcome(channel, {
    self: () => ({
      protocol: joinProtocol,
      node: own,
      version: ownVersion(),
      wallMs: world.wallMs(),
    }),
    async admit({node}) {
      const guest = {node, address};
      const admitted = await admit(invocation, own, guest, (isKnown) =>
        agree(invocation, guest, isKnown),
      );
      if (typeof admitted === 'string') return admitted;
      return {
        ...admitted,
        async commit() {
          await admitted.commit();
          added = {...admitted, guest: node};
        },
      };
    },
  });
  const result =
    'why' in joined
      ? `no node has joined: ${joined.why}`
      : `${guestLine({node: joined.node, address})} has joined the cluster`;
  await note(invocation, result);
  const hasJoined = 'node' in joined;
  if (hasJoined && added?.isForAll === false) await tellDaemon(invocation);
  if (hasJoined && added?.isForAll === true) {
    const next = `When its daemon is running, let it run services with: ha node add ${joined.node}`;
    world.stderr.write(`${printable(next)}\n`);
  }
  // Also after a failed attempt, which may already have added the new node to the local files. A
  // second attempt would then change no file, and so would not print this.
  if (added !== null && added.others.length > 0) {
    world.stderr.write(printableLines(untold(own, added, hasJoined)));
  }
  return joined;
}

/** Says how the other nodes of the cluster learn of the new node. */
function untold(
  own: string,
  {others, guest}: Admitted & {readonly guest: string},
  hasJoined: boolean,
): string {
  const who = `${others.join(' and ')} ${others.length === 1 ? 'does' : 'do'}`;
  const first = hasJoined ? '' : 'First run "ha join" again on the new machine. ';
  const next = `When all daemons are running, run on ${own}: ha apply`;
  return `${who} not know ${guest} yet. ${first}${next}\n`;
}

async function agree({world, flags}: Invocation, guest: Guest, isKnown: boolean): Promise<boolean> {
  // With `--ssh`, the joining machine has logged in here as root, which is authorization enough.
  if (flags['yes'] === true || flags['ssh'] === true) return true;
  const who = guestLine(guest);
  const question = isKnown
    ? `The cluster already lists ${printable(guest.node)}. Give its key to ${who}?`
    : `Add ${who} to the cluster?`;
  const answer = await world.ask(`${question} Type yes: `);
  return answer?.trim().toLowerCase() === 'yes';
}

/**
 * Reloads the daemon of this machine, if it runs, so that it accepts heartbeats of the new node.
 */
async function tellDaemon(invocation: Invocation): Promise<void> {
  const {world} = invocation;
  const answer = await ask(invocation, {op: 'reload', node: null});
  const next = answer.ok
    ? `The daemon on this machine answers: ${printableLines(answer.value.text)}`
    : `Start the daemon on both machines: ${habitsOf(world.platform).enable}`;
  world.stderr.write(`${next}\n`);
}

/** Prints the text, and writes it to the system log. */
async function note({world}: Invocation, text: string): Promise<void> {
  const line = printable(text);
  world.stderr.write(`${line}\n`);
  await run({argv: ['logger', '-t', 'ha', '-p', 'auth.notice', line], deadlineMs: loggerMs});
}
