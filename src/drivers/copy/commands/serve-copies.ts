/**
 * `ha dr serve DATASET[,DATASET]` runs on a host that receives ZFS replicas. sshd starts it as the
 * forced command of the sender's key. `serve` lets the sender run only the ZFS commands that
 * replication needs. It also answers the sender's `ha dr check-user`, by listing the rights that
 * the receiving account lacks.
 */

import {userInfo} from 'node:os';
import {checkProgram} from '../../../base/host/check-program.ts';
import {run} from '../../../base/host/run.ts';
import {exitCodes} from '../../../base/common/exit-codes.ts';
import {printable} from '../../../operator/status/text.ts';
import {marksAsPlain, parseWords, refusalOf, takesAllProperties} from '../zfs/rules/permit.ts';
import {accountFaults, checkLine, type Ask} from './account-faults.ts';
import type {Invocation} from '../../../cli/command-line/invocation.ts';
import type {World} from '../../../cli/terminal/process-context.ts';

/** Time limit for a query of a pool, in ms. */
const lookMs = 30_000;

export async function serve({world}: Invocation, names: string): Promise<number> {
  const datasets = names.split(',');
  const line = world.env['SSH_ORIGINAL_COMMAND'] ?? '';
  const ask = (words: readonly string[]): ReturnType<Ask> =>
    run({argv: withProfile(world, words), deadlineMs: lookMs});
  if (line === checkLine) {
    const {username: user} = userInfo();
    const faults = await accountFaults(datasets, {ask, user, platform: world.platform});
    world.stdout.write(faults.map((fault) => `${fault}\n`).join(''));
    return exitCodes.done;
  }
  const words = parseWords(line);
  const refusal =
    words === null
      ? 'only a single command without shell syntax is allowed'
      : (refusalOf(words, datasets) ??
        (await strayProperties(words, ask)) ??
        (await strayMark(words, ask)));
  if (words === null || refusal !== null) {
    world.stderr.write(`ha: refused: ${refusal}: ${printable(line)}\n`);
    return exitCodes.notPermitted;
  }
  const [program = '', ...rest] = withProfile(world, words);
  // The PATH of a normal user often does not contain `zfs`. So `zfs` is looked up in a fixed list
  // of directories.
  const found = await checkProgram(program);
  if (!found.ok) {
    world.stderr.write(`ha: ${found.fault}\n`);
    return exitCodes.failed;
  }
  const ended = await world.runAtTerminal([found.path, ...rest]);
  // Pass the exit code of `zfs` on to the sender. Code 2 tells the sender that this host's ZFS
  // version does not support one of the options.
  const [, code] = /exit code (\d+)$/.exec(ended ?? 'exit code 0') ?? [];
  return code === undefined ? exitCodes.failed : Number(code);
}

/**
 * On Solaris, puts `pfexec` in front of the command. There the account gets its ZFS rights from an
 * RBAC profile, and such rights apply only to commands that are run through `pfexec`.
 */
function withProfile({platform}: World, words: readonly string[]): readonly string[] {
  return platform === 'sunos' ? ['pfexec', ...words] : words;
}

/**
 * Refuses a `zfs receive` without `-x mountpoint`, because the sender could otherwise choose mount
 * points on this host. Returns the error message, or null if the command is allowed. Old ZFS
 * versions have no `-x`, so on them the command is allowed without it. A version counts as old if
 * it does not know the property `receive_resume_token`.
 */
async function strayProperties(words: readonly string[], ask: Ask): Promise<string | null> {
  if (!takesAllProperties(words)) return null;
  const [pool = ''] = words.at(-1)!.split('/');
  const asked = ['zfs', 'get', '-H', '-o', 'value', 'receive_resume_token', pool];
  const {kind, code} = await ask(asked);
  return kind === 'exited' && code === 2 ? null : 'zfs receive is allowed only with -x mountpoint';
}

/** Data that is here already must not become sendable in clear by the word of a sender. */
async function strayMark(words: readonly string[], ask: Ask): Promise<string | null> {
  if (!marksAsPlain(words)) return null;
  const {stderr} = await ask(['zfs', 'list', '-H', '-o', 'name', words.at(-1)!]);
  return /dataset does not exist/.test(stderr) ? null : 'only a new dataset can be marked as plain';
}
