/**
 * `ha daemon` runs the daemon in the foreground. `ha daemon stop` and `ha daemon reload` send a
 * request to the running daemon.
 */

import {formatDuration, parseDuration} from '../../base/common/duration.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {printableLines} from '../../operator/status/text.ts';
import {ask, explainFailure, nodeFlag} from '../ask-daemon/ask.ts';
import {confirm} from '../ask-daemon/confirm.ts';
import type {Invocation} from '../command-line/invocation.ts';
import {runSteps} from '../ask-daemon/run-orders.ts';
import {printJson} from '../terminal/print.ts';
import {misuse} from '../command-line/usage.ts';

/**
 * The default for `--keep` in ms: how long the daemon may stay stopped before the other nodes raise
 * an alarm. It is long enough for an upgrade, and short enough to catch a forgotten restart.
 */
const keepMsDefault = 600_000;
const keepMsMax = 86_400_000;
/** How long a daemon may take to close its files and exit after it has confirmed the stop. */
const goneMsMax = 5_000;
const gonePollMs = 50;

export async function daemon(invocation: Invocation): Promise<number> {
  const [action] = invocation.operands;
  switch (action) {
    case undefined:
      return runDaemon();
    case 'stop':
      return stop(invocation);
    case 'reload':
      return reload(invocation);
    default:
      return misuse(
        invocation.world,
        invocation.command,
        `expected stop, reload or no argument, found "${action}"`,
      );
  }
}

/**
 * Runs the daemon in this process. The daemon reads its options from the command line by itself.
 */
async function runDaemon(): Promise<number> {
  const built = new URL('../../daemon/main.js', import.meta.url).href;
  const url = import.meta.url.endsWith('.ts') ? built.replace(/\.js$/, '.ts') : built;
  await import(url);
  return Number(process.exitCode ?? exitCodes.done);
}

async function stop(invocation: Invocation): Promise<number> {
  const {flags, world, command} = invocation;
  const keep = flags['keep'];
  const keepMs = typeof keep === 'string' && keep !== '' ? parseDuration(keep) : keepMsDefault;
  if (keepMs === null || keepMs === 0 || keepMs > keepMsMax) {
    const most = formatDuration(keepMsMax);
    const expected = `a duration above 0 and at most ${most}`;
    return misuse(world, command, `--keep must be ${expected}, but is "${String(keep)}"`);
  }
  const node = nodeFlag(invocation);
  const where = node ?? 'this node';
  const warning =
    keep === undefined
      ? `This stops all services on ${where}; other nodes may take them over.`
      : `The services of ${where} keep running. Nothing monitors them while the ` +
        `daemon is stopped. Start the daemon again within ${formatDuration(keepMs)}: ` +
        'the other nodes expect it back by then. If another node is unreachable, first check ' +
        'with --dry-run that the services can keep running.';
  const refused = await confirm(invocation, {flag: 'yes', warning});
  if (refused !== null) return refused;
  const exit = await runSteps(invocation, [
    {
      node,
      command: {
        verb: 'shutdown',
        keep: keep !== undefined,
        keepMs,
        ...(keep === undefined && flags['force'] !== true && {ifReady: true}),
      },
      title: `stop the daemon of ${where}`,
      duty: 'needed',
      endsDaemon: true,
    },
  ]);
  const ended = exit === exitCodes.done && node === null && flags['dry-run'] !== true;
  return ended ? untilGone(invocation) : exit;
}

/**
 * Waits until the daemon has exited. The daemon answers the stop request while it is still running.
 * If `ha daemon stop` returned at that point, an upgrade could begin before the old daemon is gone.
 */
async function untilGone(invocation: Invocation): Promise<number> {
  for (let waitedMs = 0; waitedMs < goneMsMax; waitedMs += gonePollMs) {
    const answer = await ask(invocation, {op: 'hello', node: null});
    if (!answer.ok && answer.error.code === 'HA_DAEMON_UNREACHABLE') return exitCodes.done;
    await new Promise((resolve) => setTimeout(resolve, gonePollMs));
  }
  invocation.world.stderr.write(
    'ha: the daemon accepted the stop command, but has not exited yet\n',
  );
  return exitCodes.running;
}

async function reload(invocation: Invocation): Promise<number> {
  const {world, flags, command} = invocation;
  if (flags['dry-run'] === true) {
    return misuse(
      world,
      command,
      '--dry-run is not possible for a reload. To check the files first, run: ha check',
    );
  }
  if (flags['wait'] !== undefined || flags['no-wait'] !== undefined) {
    return misuse(
      world,
      command,
      '--wait and --no-wait do not apply to a reload: it always waits until the files are read',
    );
  }
  const answer = await ask(invocation, {op: 'reload', node: nodeFlag(invocation)});
  if (!answer.ok) return explainFailure(invocation, answer.error);
  const {exit, text} = answer.value;
  if (flags['json'] === true) {
    printJson(world, {exit, text});
    return exit;
  }
  (exit === exitCodes.done ? world.stdout : world.stderr).write(`${printableLines(text)}\n`);
  return exit;
}
