// `npm test`: the tests, then the names of those that did not run and why. A skip is tolerated on a
// developer's machine only: where CI is set it is a failure.

import {spawnSync} from 'node:child_process';
import {mkdtempSync, readdirSync, readFileSync, rmSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {build} from './build.mjs';
import {lint} from './lint.mjs';
import {installPackages, wanted} from './packages.mjs';
import {root, run, say} from './process.mjs';

const reporter = './scripts/lib/totals-reporter.mjs';
/** Tests start thousands of short programs: what was compiled once is read by the next. */
const compiled = join(root, 'node_modules/.cache/compiled');
/** Below the project, so that it outlives a clean root. */
const times = join(root, 'node_modules/.cache/test-times.txt');

function readTotals(path) {
  try {
    return JSON.parse(readFileSync(path, 'utf8'));
  } catch {
    return null; // vitest ended before its reporter could write
  }
}

/** More failed tests than this are only counted, so that the end of the output stays readable. */
const failedShown = 30;

const foldersShown = 6;

/** What `npm test` has not run, and what runs it. `left`: the test files. */
function sayLeft(left) {
  const counts = new Map();
  for (const folder of left.map((path) => path.split('/', 2).join('/'))) {
    counts.set(folder, (counts.get(folder) ?? 0) + 1);
  }
  const largest = [...counts].sort((one, other) => other[1] - one[1]).slice(0, foldersShown);
  const others = left.length - largest.reduce((sum, [, count]) => sum + count, 0);
  const rows = [
    ...largest.map(([folder, count]) => [count, `in ${folder}`]),
    [others, `in ${counts.size - largest.length} other places`],
  ];
  say(`left to the gate: lint, and ${left.length} test files that take long, start programs or`);
  say('need root:');
  for (const [count, place] of rows) say(`${String(count).padStart(5)} ${place}`);
  say('  npm run lint              types, lint rules and format');
  say('  npm test -- test/daemon   all tests of one folder or file');
  say('  .ci/run                   the gate: as root on Debian, installs packages, 50 minutes');
  say('longer ones: npm run test:nightly -- --list');
}

/** Prints what failed or was skipped, and the totals as the last line. True if all is well. */
function conclude(totals, {part, lintFailed}) {
  if (totals === null) {
    say('the tests ended without a result');
    return false;
  }
  const {passed, failed, skipped, errors} = totals;
  if (part === 'fast') {
    sayLeft(totals.left);
  }
  for (const one of skipped) {
    say(`skipped: ${one.name} (${one.reason})`);
  }
  for (const one of failed.slice(0, failedShown)) {
    process.stdout.write(`failed: ${one.name} (${one.reason})\n`);
  }
  const refused = skipped.length > 0 && (process.env.CI ?? '') !== '';
  if (refused) {
    say('in CI nothing may be skipped');
  }
  if (skipped.length > 0 && !refused) {
    say('as root on Debian, npm run test:slow -- FILE installs the packages that a test needs');
  }
  if (lintFailed) {
    say('the checks before the tests failed: see the top, or run npm run lint');
  }
  if (errors > 0) {
    say(`${errors} error(s) outside of tests`);
  }
  process.stdout.write(`${passed} passed, ${failed.length} failed, ${skipped.length} skipped\n`);
  return passed > 0 && failed.length === 0 && errors === 0 && !refused && !lintFailed;
}

/**
 * Root runs the tests in a process namespace of their own. A daemon that resets its node can then
 * end the tests, but not this machine.
 */
function apart() {
  if (process.platform !== 'linux' || process.getuid() !== 0) return [];
  const unshare = ['unshare', '--pid', '--fork', '--kill-child', '--mount-proc'];
  // A container may forbid it, and is such a namespace already.
  if (spawnSync(unshare[0], [...unshare.slice(1), 'true']).status !== 0) return [];
  // The shell stays, as process 1, and takes in those whose parent has ended.
  return [...unshare, 'bash', '-c', '"$@"; exit', 'bash'];
}

async function vitest(args, totalsPath, part) {
  const reporters = ['--reporter=default', `--reporter=${reporter}`];
  const extra = {
    HA_TEST_PART: part,
    HA_TEST_TIMES: times,
    HA_TEST_TOTALS: totalsPath,
    NODE_COMPILE_CACHE: compiled,
  };
  return run([...apart(), 'vitest', 'run', ...reporters, ...args], extra);
}

/**
 * Without arguments the fast tests, with `--slow` the others, with `--all` the checks and both.
 * Other arguments select among all tests, but `--slow --project=NAME` only among the slow ones.
 * Only `--slow` and `--all` install packages of the system. Resolves to the exit code.
 */
export async function test(args) {
  const selection = args.filter((arg) => arg !== '--all' && arg !== '--slow');
  if (selection.length < args.length) installPackages();
  const built = await build();
  if (built !== 0) {
    return built;
  }
  if (args.includes('--slow') && selection.every((arg) => arg.startsWith('--project='))) {
    return runTests(selection, {part: 'slow'});
  }
  if (selection.length > 0) return runTests(selection);
  if (args.includes('--all')) return runTests([], {lintFailed: (await lint()) !== 0});
  return runTests([], {part: 'fast'});
}

/**
 * `npm run docs`: the tests that compare a page with the code write it instead. One file runs at a
 * time, because several write to the same page.
 */
export function remakeDocs() {
  const writers = readdirSync(join(root, 'test'), {recursive: true})
    .map((name) => join('test', name))
    .filter((path) => path.endsWith('.test.ts') && !path.startsWith('test/docs/'))
    .filter((path) => readFileSync(join(root, path), 'utf8').includes("/docs/made.ts'"));
  process.env.UPDATE = '1';
  return test(['test/docs/', ...writers, '--no-file-parallelism']);
}

/** `npm run test:recipes [-- PAGE...]`: on bare machines, and past the first failover. */
export function testRecipes(args) {
  Object.assign(process.env, {BARE: '1', LONG: '1'});
  const pages = args.filter((arg) => !arg.startsWith('-'));
  const files = (pages.length === 0 ? [''] : pages).map((page) => `test/recipes/${page}`);
  return test([...files, ...args.filter((arg) => !pages.includes(arg)), '--slow']);
}

/** A folder with a vitest.config.ts of its own. `more`: the packages that only it needs. */
export async function testFolder(name, args, more = {}) {
  installPackages({...wanted, ...more});
  return (await build()) || runTests(['--config', `test/${name}/vitest.config.ts`, ...args]);
}

/**
 * `npm run test:upgrade [-- COMMIT]`: daemons of that version and of this one in one cluster. The
 * old one is built from the history, so this needs a clone that has it.
 */
export function testUpgrade(args) {
  const [commit, ...rest] = args;
  const names = commit !== undefined && !commit.startsWith('-');
  if (names) process.env.HA_OLD_COMMIT = commit;
  return testFolder('upgrade', names ? rest : args);
}

export async function runTests(args, {part = 'all', lintFailed = false} = {}) {
  // The product refuses files that a group can write, also those that a test has made.
  process.umask(0o022);
  const directory = mkdtempSync(join(tmpdir(), 'ha-test-'));
  try {
    const totalsPath = join(directory, 'totals.json');
    const code = await vitest(args, totalsPath, part);
    return conclude(readTotals(totalsPath), {part, lintFailed}) ? code : 1;
  } finally {
    rmSync(directory, {recursive: true, force: true});
  }
}
