// `npm run package`: the packages for Linux, FreeBSD and illumos, in release/. It needs no root.
// They are for local use, so they are unsigned and only lightly compressed.

import {mkdirSync, mkdtempSync, rmSync} from 'node:fs';
import {join, resolve} from 'node:path';
import {parseArgs} from 'node:util';
import {root, say} from '../lib/process.mjs';
import {checkKinds, isInstalled, makeKinds, makers, manifest, sourceDate} from './kinds.mjs';

const options = {
  version: {type: 'string', default: manifest.version},
  target: {type: 'string', default: join(root, 'release')},
  // Light compression is now the default, but existing scripts may still ask for it.
  fast: {type: 'boolean'},
};
const help = `npm run package [-- KIND ...]

KIND is ${Object.keys(makers).join(', ')}; without one, all for which this machine has the tools.
  --version VERSION  instead of that of package.json
  --target DIR       instead of release/
`;

/** Those that were asked for. Else all that can be made here. */
function kindsFor(asked) {
  const able = (asked.length > 0 ? asked : Object.keys(makers)).filter((kind) => {
    const {tool} = makers[kind];
    if (isInstalled(tool)) return true;
    const problem = `${kind} needs the program ${tool}`;
    if (asked.length > 0) throw new Error(`${problem}, which is not installed`);
    say(`not made: ${problem}`);
    return false;
  });
  if (able.length === 0) throw new Error('no package can be made here');
  return able;
}

async function makeAll(kinds, {version, target}) {
  mkdirSync(target, {recursive: true});
  const work = mkdtempSync(join(target, '.work-'));
  try {
    await makeKinds(kinds, {work, target, version, date: sourceDate(), level: 0});
  } finally {
    rmSync(work, {recursive: true, force: true});
  }
  say(`the packages are in ${target}`);
}

try {
  const {values, positionals} = parseArgs({options, allowPositionals: true});
  checkKinds(positionals, help);
  await makeAll(kindsFor(positionals), {...values, target: resolve(values.target)});
} catch (error) {
  say(error.message);
  process.exitCode = 1;
}
