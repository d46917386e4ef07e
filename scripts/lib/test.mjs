// `npm test`: the tests, then the names of those that did not run and why. A skip is tolerated on a
// developer's machine only: where CI is set it is a failure.

import {mkdtempSync, readdirSync, readFileSync, rmSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {build} from './build.mjs';
import {withOwnProcesses, withoutNetwork} from './isolation.mjs';
import {installPackages} from './packages.mjs';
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

/** Tells the reader of `npm test` which commands run the other tests. */
function sayOtherCommands() {
  say('these were the fast tests. The other commands are:');
  say('  npm test -- test/daemon   all tests of one directory or file');
  say('  .ci/run                   the gate, with real clusters; as root on Debian');
  say('  npm run test:extended     virtual machines, other platforms and packages; likewise');
}

/** Prints what failed or was skipped, and the totals as the last line. True if all is well. */
function conclude(totals, tier) {
  if (totals === null) {
    say('the tests ended without a result');
    return false;
  }
  const {passed, failed, skipped, errors} = totals;
  if (tier === 'fast') {
    sayOtherCommands();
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
    say('as root on Debian, npm test -- --install FILE installs the packages that a test needs');
  }
  if (errors > 0) {
    say(`${errors} error(s) outside of tests`);
  }
  process.stdout.write(`${passed} passed, ${failed.length} failed, ${skipped.length} skipped\n`);
  return passed > 0 && failed.length === 0 && errors === 0 && !refused;
}

/**
 * Runs the fast tests, or with `--gate` the gate's other tests. Other arguments are passed to
 * vitest, and select among all tests. `--gate` and `--install` install the gate's Debian packages.
 * Resolves to the exit code.
 */
export async function test(words) {
  const args = words.filter((word) => word !== '--gate' && word !== '--install');
  if (args.length < words.length) installPackages();
  const built = await build();
  if (built !== 0) return built;
  if (words.includes('--gate')) return runTests({args, tier: 'gate'});
  return runTests(args.length > 0 ? {args} : {tier: 'fast'});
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

/** `tier` limits the run to the files of one tier of test/suite/tiers.ts. */
export async function runTests({args = [], tier = '', env = {}}) {
  // The product refuses files that a group can write, also those that a test has made.
  process.umask(0o022);
  const directory = mkdtempSync(join(tmpdir(), 'ha-test-'));
  try {
    const totalsPath = join(directory, 'totals.json');
    const reporters = ['--reporter=default', `--reporter=${reporter}`];
    const isolated = [...withOwnProcesses(), ...withoutNetwork()];
    const code = await run([...isolated, 'vitest', 'run', ...reporters, ...args], {
      ...env,
      HA_TEST_TIER: tier,
      HA_TEST_TIMES: times,
      HA_TEST_TOTALS: totalsPath,
      NODE_COMPILE_CACHE: compiled,
    });
    return conclude(readTotals(totalsPath), tier) ? code : 1;
  } finally {
    rmSync(directory, {recursive: true, force: true});
  }
}
