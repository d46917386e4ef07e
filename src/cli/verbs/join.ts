/** `ha join HOST` fetches the key and all files of a cluster, with a code or over ssh. */

import {existsSync} from 'node:fs';
import {hostname} from 'node:os';
import {resolve} from 'node:path';
import {talk} from '../../base/host/talk.ts';
import {Channel} from '../../operator/join/io/channel.ts';
import {stageFiles} from '../first-steps/guest-files.ts';
import {accept} from '../../operator/join/io/sessions.ts';
import {joinPort, dial, type Line} from '../../operator/join/io/tls.ts';
import {readCode} from '../../operator/join/code.ts';
import {joinProtocol, type Introduction} from '../../operator/join/messages.ts';
import {formatDuration} from '../../base/common/duration.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {printable} from '../../operator/status/text.ts';
import type {Invocation} from '../command-line/invocation.ts';
import {misuse} from '../command-line/usage.ts';
import {ownVersion} from './version.ts';
import {habitsOf} from '../../base/os/habits.ts';

/** How long to wait for the operator of the other node: ten minutes. */
const patienceMs = 600_000;
/**
 * Warn if the clocks of the two machines differ by more than this many ms. Such a difference makes
 * logs hard to compare, and can make certificates invalid.
 */
const clockMsMax = 5_000;
const keptText = "not replaced, although it differs from the cluster's file";
const configFiles = ['cluster.conf', 'secret.key', 'nodes', 'monitor', 'services'];

export async function join(invocation: Invocation): Promise<number> {
  const {world, flags, command, paths, operands} = invocation;
  const [host = '', typed] = operands;
  const port = flags['port'] === undefined ? joinPort : Number(flags['port']);
  if (!Number.isInteger(port) || port < 1 || port > 65_535) {
    return misuse(world, command, `--port must be 1 to 65535, but is "${String(flags['port'])}"`);
  }
  if (!/^[\w@.:%][\w@.:%-]*$/.test(host)) {
    return misuse(world, command, `expected the name or address of a node, found "${host}"`);
  }
  const existing = configFiles.filter((name) => existsSync(`${paths.conf}/${name}`));
  if (existing.length > 0) {
    const found = `${existing.join(', ')} in ${paths.conf}`;
    return fail(
      invocation,
      `this machine already has a cluster configuration: ${found}. Move these files away first.`,
    );
  }
  const overSsh = flags['ssh'] === true;
  const code = overSsh ? '' : await codeFrom(invocation, typed);
  if (code === null) {
    return misuse(
      world,
      command,
      'the code is missing or not valid; use the code that "ha invite" shows on the other node',
    );
  }
  const line = overSsh ? sshTo(host) : await dial({host, port, code});
  if (typeof line === 'string') return fail(invocation, line);
  if (!overSsh)
    world.stderr.write(
      `Connected to ${printable(host)}. Now confirm on ` +
        `${printable(host)} that this machine may join.\n`,
    );
  const release = world.onInterrupt(() => line.cut());
  try {
    return await fetch(invocation, line);
  } finally {
    release();
  }
}

/**
 * Returns the code from the command line, or asks for it up to three times. Null if there is no
 * valid code.
 */
async function codeFrom({world}: Invocation, typed: string | undefined): Promise<string | null> {
  if (typed !== undefined) return readCode(typed);
  if (!world.canAsk) return null;
  for (let tries = 0; tries < 3; tries += 1) {
    const answer = await world.ask('Code: ');
    if (answer === null) return null;
    const code = readCode(answer);
    if (code !== null) return code;
    world.stderr.write(
      'This is not a valid code. A code has 16 characters, such as 3479-ACDE-FGHJ-KMNP.\n',
    );
  }
  return null;
}

function sshTo(host: string): Line {
  const words = ['ssh', '-o', 'ConnectTimeout=10', '--', host, 'ha', 'invite', '--ssh'];
  const session = talk(words);
  return {
    channel: new Channel(session.input, session.output),
    end: () => session.end(),
    cut: () => session.cut(),
    fault: () => session.fault(),
  };
}

async function fetch(invocation: Invocation, line: Line): Promise<number> {
  const {world, paths} = invocation;
  const conf = resolve(paths.conf);
  const self = (): Introduction => ({
    protocol: joinProtocol,
    node: paths.nodeName ?? hostname(),
    version: ownVersion(),
    wallMs: world.wallMs(),
  });
  const told: string[] = [];
  const accepted = await accept(line.channel, {
    self,
    patienceMs,
    async stage(files, more) {
      const staged = await stageFiles(conf, files, more);
      const names = [...files, ...more].map(({name}) => name);
      const made = names.filter((name) => !name.includes('/') && !staged.kept.includes(name));
      told.push(...made.map((name) => `${conf}/${name}: created`));
      told.push(...staged.kept.map((name) => `${conf}/${name}: ${keptText}`));
      return staged;
    },
  });
  line.end();
  if ('why' in accepted) return fail(invocation, line.fault() ?? accepted.why);
  const {host} = accepted;
  for (const text of told) world.stdout.write(`${printable(text)}\n`);
  world.stdout.write(warnings(self(), host));
  world.stdout.write(`This machine has joined ${printable(host.node)}'s cluster.\n`);
  world.stdout.write(`Next: ha check, then ${habitsOf(world.platform).enable}\n`);
  return exitCodes.done;
}

function warnings(own: Introduction, host: Introduction): string {
  const other = printable(host.node);
  const offMs = Math.abs(own.wallMs - host.wallMs);
  const clock = `The clocks differ by ${formatDuration(Math.round(offMs / 1_000) * 1_000)}.`;
  return [
    offMs > clockMsMax ? `${clock} Run on both machines: timedatectl set-ntp true\n` : '',
    own.version === host.version
      ? ''
      : `${other} has version ${printable(host.version)} of ha, ` +
        `but this machine has version ${own.version}.\n`,
  ].join('');
}

function fail({world}: Invocation, why: string): number {
  world.stderr.write(`ha: ${printable(why)}\nNothing was written.\n`);
  return exitCodes.failed;
}
