// The kinds of packages, and the loop that builds them.

import {spawnSync} from 'node:child_process';
import {mkdirSync, readFileSync} from 'node:fs';
import {basename, join} from 'node:path';
import {root, say} from '../lib/process.mjs';
import {makeDeb} from './deb.mjs';
import {makeTarball} from './freebsd.mjs';
import {makeIllumosTarball} from './illumos.mjs';
import {makeRpm} from './rpm.mjs';

export const makers = {
  amd64: {tool: 'dpkg-deb', make: (order) => makeDeb({...order, cpu: 'x64'})},
  arm64: {tool: 'dpkg-deb', make: (order) => makeDeb({...order, cpu: 'arm64'})},
  freebsd: {tool: 'tar', make: makeTarball},
  illumos: {tool: 'tar', make: makeIllumosTarball},
  rpm: {tool: 'rpmbuild', make: makeRpm},
};

export const manifest = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));

export const isInstalled = (tool) => spawnSync(tool, ['--version']).error === undefined;

export function checkKinds(kinds, help) {
  const unknown = kinds.find((kind) => !Object.hasOwn(makers, kind));
  if (unknown !== undefined) throw new Error(`unknown kind "${unknown}"\n${help}`);
}

/** The time of the last commit: the same sources give the same package. */
export function sourceDate() {
  const argv = ['log', '-1', '--no-show-signature', '--format=%ct'];
  const seconds = Number(spawnSync('git', argv, {cwd: root, encoding: 'utf8'}).stdout);
  return new Date(1000 * (seconds > 0 ? seconds : Math.floor(Date.now() / 1000)));
}

/**
 * Builds a package of each kind in `order.target`. Returns each one's file, and the directory below
 * `order.work` in which its contents were laid out.
 */
export async function makeKinds(kinds, order) {
  const made = [];
  for (const [at, kind] of kinds.entries()) {
    say(`[${at + 1}/${kinds.length}] making ${kind} ...`);
    const startMs = performance.now();
    const work = join(order.work, kind);
    mkdirSync(work);
    const file = await makers[kind].make({...order, work});
    say(`made ${basename(file)} (${Math.round((performance.now() - startMs) / 1000)} s)`);
    made.push({file, work});
  }
  return made;
}
