// `npm run package`: the packages for Linux, FreeBSD and illumos, in release/. It needs no root.

import {spawnSync} from 'node:child_process';
import {mkdirSync, mkdtempSync, readFileSync, rmSync} from 'node:fs';
import {join} from 'node:path';
import {parseArgs} from 'node:util';
import {root, say} from '../lib/process.mjs';
import {makeDeb} from './deb.mjs';
import {makeTarball} from './freebsd.mjs';
import {makeIllumosTarball} from './illumos.mjs';
import {makeRpm} from './rpm.mjs';

const makers = {
  amd64: {tool: 'dpkg-deb', make: (order) => makeDeb({...order, cpu: 'x64'})},
  arm64: {tool: 'dpkg-deb', make: (order) => makeDeb({...order, cpu: 'arm64'})},
  freebsd: {tool: 'tar', make: makeTarball},
  illumos: {tool: 'tar', make: makeIllumosTarball},
  rpm: {tool: 'rpmbuild', make: makeRpm},
};

const options = {
  version: {type: 'string'},
  target: {type: 'string', default: join(root, 'release')},
  fast: {type: 'boolean', default: false},
};
const help = `npm run package [-- KIND ...]

KIND is ${Object.keys(makers).join(', ')}; without one, all for which this machine has the tools.
  --version VERSION  instead of that of package.json
  --target DIR       instead of release/
  --fast             larger files in less time, for tests
`;

/** The time of the last commit: the same sources give the same package. */
function sourceDate() {
  const answer = spawnSync('git', ['log', '-1', '--format=%ct'], {cwd: root, encoding: 'utf8'});
  const seconds = Number(answer.stdout);
  return new Date(seconds > 0 ? seconds * 1000 : Date.now());
}

/** Those that were asked for. Else all that can be made here. */
function kindsFor(asked) {
  if (asked.length > 0) return asked;
  const able = Object.keys(makers).filter((kind) => {
    const {tool} = makers[kind];
    const isThere = spawnSync(tool, ['--version']).error === undefined;
    if (!isThere) say(`not made: ${kind} needs the program ${tool}`);
    return isThere;
  });
  if (able.length === 0) throw new Error('no package can be made here');
  return able;
}

async function makeAll(kinds, {version, target, fast}) {
  mkdirSync(target, {recursive: true});
  const work = mkdtempSync(join(target, '.work-'));
  const order = {work, target, version, date: sourceDate(), level: fast ? 0 : 6};
  try {
    for (const [at, kind] of kinds.entries()) {
      const {tool, make} = makers[kind];
      if (spawnSync(tool, ['--version']).error !== undefined) {
        throw new Error(`${kind} needs the program ${tool}, which is not installed`);
      }
      say(`[${at + 1}/${kinds.length}] making ${kind} ...`);
      const startMs = performance.now();
      const file = await make(order);
      say(`${file} (${Math.round((performance.now() - startMs) / 1000)} s)`);
    }
  } finally {
    rmSync(work, {recursive: true, force: true});
  }
}

const manifest = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
try {
  const {values, positionals} = parseArgs({options, allowPositionals: true});
  const unknown = positionals.find((kind) => !Object.hasOwn(makers, kind));
  if (unknown !== undefined) throw new Error(`unknown kind "${unknown}"\n${help}`);
  await makeAll(kindsFor(positionals), {...values, version: values.version ?? manifest.version});
} catch (error) {
  say(error.message);
  process.exitCode = 1;
}
