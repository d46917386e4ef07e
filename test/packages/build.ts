/** The packages that the machines install: the same tree under three versions. */

import {execFile} from 'node:child_process';
import {readFile, rm, writeFile} from 'node:fs/promises';
import {join} from 'node:path';
import {promisify} from 'node:util';
import {online} from '../online.ts';
import {projectRoot} from '../tidy/files.ts';
import {laterVersion, version as current} from './version.ts';

const call = promisify(execFile);
const outputMax = 32 * 1024 * 1024;

/** `broken` has a daemon that exits at once. */
export type Release = 'first' | 'next' | 'broken';

const versions: Readonly<Record<Release, string>> = {
  first: current,
  next: laterVersion(1),
  broken: laterVersion(2),
};

export const fileOf = (release: Release): string => `understudy_${versions[release]}_amd64.deb`;
export const versionOf = (release: Release): string => versions[release];

export async function buildKind(
  target: string,
  {kind, version}: {readonly kind: string; readonly version: string},
): Promise<void> {
  const words = ['--target', target, '--version', version, kind];
  const argv = [process.execPath, join(projectRoot, 'scripts/package/main.mjs'), ...words];
  // For these systems, npm fetches native modules that are not installed here.
  const [program, ...args] = ['arm64', 'freebsd'].includes(kind) ? online(argv) : argv;
  await call(program!, args, {maxBuffer: outputMax});
}

/** Makes a package of `tree`, which has the files of the version `from`. */
async function packAgain(tree: string, {from, to}: Readonly<Record<'from' | 'to', Release>>) {
  for (const name of ['DEBIAN/control', 'usr/lib/understudy/package.json']) {
    const text = await readFile(join(tree, name), 'utf8');
    await writeFile(join(tree, name), text.replace(versions[from], versions[to]));
  }
  const options = ['--root-owner-group', '-Zgzip', '-z1', '--build'];
  await call('dpkg-deb', [...options, tree, join(tree, '..', fileOf(to))]);
}

/** Builds the first version, and makes the others of its files. */
export async function buildPackages(target: string): Promise<void> {
  await buildKind(target, {kind: 'amd64', version: versions.first});
  const tree = join(target, 'tree');
  await call('dpkg-deb', ['-R', join(target, fileOf('first')), tree]);
  await packAgain(tree, {from: 'first', to: 'next'});
  await writeFile(join(tree, 'usr/lib/understudy/dist/daemon/main.js'), 'process.exit(3);\n');
  await packAgain(tree, {from: 'next', to: 'broken'});
  await rm(tree, {recursive: true});
}
