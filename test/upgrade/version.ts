/** Another version of the program, built from its commit once and kept beside the packages. */

import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  renameSync,
  rmSync,
  symlinkSync,
} from 'node:fs';
import {tmpdir} from 'node:os';
import {basename, join} from 'node:path';
import {runCommand} from '../cluster/harness/command.ts';
import {projectRoot} from '../cluster/harness/node.ts';

/** The releases whose stored files must open. */
const released = {
  '0.1': '926acf9',
  '0.2': 'c5c59fd4',
  '0.3': '45e3a259',
  '0.4': '4664a6e79',
  '0.5': '510ec8f07',
  '0.6': '2ea8931b4',
};
/** The newest of those releases, such as `0.5`. */
export const lastRelease = Object.keys(released).at(-1)!;
const buildMsMax = 500_000;

/** The last release, from which a cluster is upgraded node by node, unless another is named. */
export const neighbourCommit = process.env['HA_OLD_COMMIT'] ?? released['0.6'];
/** The newest release that this version refuses. */
export const tooOldCommit = released['0.5'];

const cache = join(projectRoot, 'node_modules/.cache/versions');
const git = ['git', '-C', projectRoot];

/** The whole name of the commit. A shallow clone fetches its history for that. */
async function resolved(commit: string): Promise<string> {
  const ask = () => runCommand([...git, 'rev-parse', '--verify', `${commit}^{commit}`]);
  let answer = await ask();
  if (answer.code !== 0) {
    // In any other clone git refuses this, and changes nothing.
    await runCommand([...git, 'fetch', '--quiet', '--unshallow'], {deadlineMs: buildMsMax});
    answer = await ask();
  }
  if (answer.code === 0) return answer.stdout.trim();
  const found = answer.stderr.trim();
  throw new Error(`expected a clone whose history has the commit ${commit}, found: ${found}`);
}

/** The whole name of a commit that is built. It needs no history, which the gate may not see. */
function kept(commit: string): string | undefined {
  if (!/^[\da-f]{7,40}$/.test(commit) || !existsSync(cache)) return undefined;
  return readdirSync(cache).find((name) => name.startsWith(commit) && !name.endsWith('.tmp'));
}

/** Folder of the built version; its program is `bin/ha` there. */
export async function builtVersion(commit: string): Promise<string> {
  const whole = kept(commit) ?? (await resolved(commit));
  const folder = join(cache, whole);
  if (existsSync(folder)) return folder;
  const draft = `${folder}.${process.pid}.tmp`;
  mkdirSync(draft, {recursive: true});
  try {
    const unpack = 'git -C "$1" archive "$2" | tar -x -C "$3"';
    await must(['sh', '-c', unpack, 'sh', projectRoot, whole, draft]);
    symlinkSync(join(projectRoot, 'node_modules'), join(draft, 'node_modules'));
    const tsc = join(projectRoot, 'node_modules/.bin/tsc');
    await must([tsc, '-b', join(draft, 'projects/cli.json'), '--noCheck']);
    renameSync(join(draft, '.build'), join(draft, 'dist'));
    // Another test file may have built the same commit meanwhile.
    if (!existsSync(folder)) renameSync(draft, folder);
  } finally {
    rmSync(draft, {recursive: true, force: true});
  }
  return folder;
}

/**
 * Like `builtVersion`, but the version's own script has also joined its modules, as in a package.
 * Joining changes the memory use and the start time, so a benchmark needs it.
 */
export async function joinedVersion(commit: string): Promise<string> {
  const built = await builtVersion(commit);
  const folder = join(cache, `joined-${basename(built)}`);
  if (existsSync(folder)) return folder;
  // The script treats every file below node_modules as a library, so it must run elsewhere.
  const outside = mkdtempSync(join(tmpdir(), 'ha-version-'));
  const draft = `${folder}.${process.pid}.tmp`;
  try {
    await must(['cp', '-a', `${built}/.`, outside]);
    const script = 'await (await import(process.argv[1])).joinModules(process.argv[2])';
    const paths = [join(outside, 'scripts/lib/join-modules.mjs'), join(outside, 'dist')];
    await must([process.execPath, '--input-type=module', '--eval', script, ...paths]);
    await must(['mv', outside, draft]);
    renameSync(draft, folder);
  } finally {
    for (const path of [outside, draft]) rmSync(path, {recursive: true, force: true});
  }
  return folder;
}

async function must(argv: readonly string[]): Promise<string> {
  const {code, stdout, stderr} = await runCommand(argv, {deadlineMs: buildMsMax});
  if (code === 0) return stdout;
  throw new Error(`${argv.slice(0, 4).join(' ')}: exit ${String(code)}: ${stderr}${stdout}`);
}
