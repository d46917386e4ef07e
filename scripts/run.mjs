// The one door to every chore: `npm start`, `npm test` and the rest call it with a verb. It runs on
// the machine's own Node (20 or newer), installs what is missing, builds what is stale, and does
// the work under a Node that is new enough for the daemon. It uses nothing outside Node and this
// directory.

import {existsSync} from 'node:fs';
import {build} from './lib/build.mjs';
import {testCleanRoot} from './lib/clean-root.mjs';
import {installFromConda} from './lib/conda.mjs';
import {fuzz} from './lib/fuzz.mjs';
import {install} from './lib/install.mjs';
import {lint} from './lib/lint.mjs';
import {
  documentPackages,
  installPackages,
  machinePackages,
  packagePackages,
  replicaPackages,
  providerPackages,
  wanted,
} from './lib/packages.mjs';
import {play} from './lib/play.mjs';
import {prepare} from './lib/prepare.mjs';
import {run, root, say} from './lib/process.mjs';
import {remakeDocs, test, testFolder, testRecipes, testUpgrade} from './lib/test.mjs';
import {testVersions} from './lib/versions.mjs';

const prettier = ['prettier', '--write', '--log-level=warn', '.'];
const anyTests = (args) => (args[0] === '--clean-root' ? testCleanRoot(args.slice(1)) : test(args));

/** It builds first, because two slices may begin at once. */
const slices = (command) => async (args) =>
  (args.includes('--list') ? 0 : await build()) ||
  run(['node', 'test/suite/main.ts', command, ...args]);

/** A program of test/ that starts real nodes. `more`: the packages that only it needs. */
async function program(name, args, more = {}) {
  installPackages({...wanted, ...more});
  return (await build()) || run(['node', `test/${name}/main.ts`, ...args]);
}

/** Without a terminal nobody can try the cluster, or press Ctrl-C. */
async function start(args) {
  const stays = process.stdin.isTTY && process.stdout.isTTY;
  const once = stays || args.includes('--once') ? [] : ['--once'];
  return (await build()) || run(['bin/ha', 'demo', ...once, ...args]);
}

async function testProviders(args) {
  const isThere = await installFromConda('google-cloud-sdk', '/var/cache/understudy-tests/gcloud');
  return isThere ? testFolder('providers', args, providerPackages) : 1;
}

const verbs = {
  start,
  play,
  'test': anyTests,
  'test:gate': slices('gate'),
  'test:nightly': slices('nightly'),
  'test:release': slices('release'),
  'test:slow': (args) => anyTests([...args, '--slow']),
  'test:recipes': testRecipes,
  'test:documents': (args) => testFolder('documents', args, documentPackages),
  'test:replicas': (args) => testFolder('replicas', args, replicaPackages),
  'test:providers': testProviders,
  'test:versions': testVersions,
  'test:search': (args) => testFolder('search', args),
  'test:vm': (args) => testFolder('vm', args, machinePackages),
  'test:load': (args) => program('load', args),
  'test:upgrade': testUpgrade,
  'test:packages': (args) => testFolder('packages', args, packagePackages),
  'build': () => build(),
  prepare,
  'package': async (args) => (await build()) || run(['node', 'scripts/package/main.mjs', ...args]),
  'release': (args) => run(['node', 'scripts/package/release.mjs', ...args]),
  'lint': () => lint(),
  'format': () => run(prettier),
  'docs': remakeDocs,
  'chaos': (args) => program('chaos', args),
  'bench': (args) => program('bench', args, machinePackages),
  'sim': async (args) => (await build()) || run(['bin/ha', 'simulate', ...args]),
  'sim:planted': (args) => run(['node', 'test/planted/main.ts', ...args]),
  fuzz,
  'mutants': (args) => run(['node', 'test/mutants/main.ts', ...args]),
};

const [verb = '', ...args] = process.argv.slice(2);
const chore = Object.hasOwn(verbs, verb) ? verbs[verb] : undefined;
if (chore === undefined) {
  say(`expected one of ${Object.keys(verbs).join(', ')}, found "${verb}". Write: npm test`);
  process.exit(2);
}
process.chdir(root);
if (!existsSync('package-lock.json')) {
  say(`${root} has no package-lock.json: run this from a checkout of understudy`);
  process.exit(1);
}
const ready = verb === 'prepare' || verb === 'play' ? 0 : await install();
process.exitCode = ready || (await chore(args));
