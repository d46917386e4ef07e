// The one door to every chore: `npm start`, `npm test` and the rest call it with a verb. It runs on
// the machine's own Node (20 or newer), installs what is missing, builds what is stale, and does
// the work under a Node that is new enough for the daemon. It uses nothing outside Node and this
// directory.

import {existsSync} from 'node:fs';
import {build} from './lib/build.mjs';
import {testCleanRoot} from './lib/clean-root.mjs';
import {testExtended} from './lib/extended.mjs';
import {install} from './lib/install.mjs';
import {lint} from './lib/lint.mjs';
import {play} from './lib/play.mjs';
import {prepare} from './lib/prepare.mjs';
import {run, root, say} from './lib/process.mjs';
import {remakeDocs, test} from './lib/test.mjs';
import {bench, tool} from './lib/tools.mjs';

const prettier = ['prettier', '--write', '--log-level=warn', '.'];
const anyTests = (args) => (args[0] === '--clean-root' ? testCleanRoot(args.slice(1)) : test(args));

/** Without a terminal nobody can try the cluster, or press Ctrl-C. */
async function start(args) {
  const stays = process.stdin.isTTY && process.stdout.isTTY;
  const once = stays || args.includes('--once') ? [] : ['--once'];
  return (await build()) || run(['bin/ha', 'demo', ...once, ...args]);
}

const verbs = {
  start,
  play,
  'test': anyTests,
  'test:extended': testExtended,
  'build': () => build(),
  prepare,
  'package': async (args) => (await build()) || run(['node', 'scripts/package/main.mjs', ...args]),
  'release': (args) => run(['node', 'scripts/package/release.mjs', ...args]),
  'lint': () => lint(),
  'format': () => run(prettier),
  'docs': remakeDocs,
  bench,
  tool,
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
