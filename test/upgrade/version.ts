/** Another version of the program, built from its commit once and kept beside the packages. */

import {existsSync, mkdirSync, renameSync, rmSync, symlinkSync} from 'node:fs';
import {join} from 'node:path';
import {runCommand} from '../cluster/harness/command.ts';
import {projectRoot} from '../cluster/harness/node.ts';

/** The releases 0.1, 0.2 and 0.3, whose surface and files are promised. */
const released = ['926acf9', 'c5c59fd4', '45e3a259'];
const buildMsMax = 500_000;

const {HA_OLD_COMMIT: named} = process.env;
/** The commit that `npm run test:upgrade` names, else those of all releases, oldest first. */
export const oldCommits: readonly string[] = named === undefined ? released : [named];

/** Folder of the built version; its program is `bin/ha` there. */
export async function builtVersion(commit: string): Promise<string> {
  const cache = join(projectRoot, 'node_modules/.cache/versions');
  const whole = await must([
    'git',
    '-C',
    projectRoot,
    'rev-parse',
    '--verify',
    `${commit}^{commit}`,
  ]);
  const folder = join(cache, whole.trim());
  if (existsSync(folder)) return folder;
  const draft = `${folder}.${process.pid}.tmp`;
  mkdirSync(draft, {recursive: true});
  try {
    const unpack = 'git -C "$1" archive "$2" | tar -x -C "$3"';
    await must(['sh', '-c', unpack, 'sh', projectRoot, whole.trim(), draft]);
    symlinkSync(join(projectRoot, 'node_modules'), join(draft, 'node_modules'));
    const tsc = join(projectRoot, 'node_modules/.bin/tsc');
    await must([tsc, '-p', join(draft, 'tsconfig.build.json'), '--outDir', join(draft, 'dist')]);
    renameSync(draft, folder);
  } finally {
    rmSync(draft, {recursive: true, force: true});
  }
  return folder;
}

async function must(argv: readonly string[]): Promise<string> {
  const {code, stdout, stderr} = await runCommand(argv, {deadlineMs: buildMsMax});
  if (code === 0) return stdout;
  throw new Error(`${argv.slice(0, 4).join(' ')}: exit ${String(code)}: ${stderr}${stdout}`);
}
