// `npm test`: checks, then the tests, then the names of those that did not run and why. A skip is
// tolerated on a developer's machine only: where CI is set it is a failure.

import {spawnSync} from 'node:child_process';
import {mkdtempSync, readFileSync, rmSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {build} from './build.mjs';
import {lint} from './lint.mjs';
import {installPackages, machinePackages, packagePackages} from './packages.mjs';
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

/** Prints what failed or was skipped, and the totals as the last line. True if all is well. */
function conclude(totals, {lintFailed}) {
  if (totals === null) {
    say('the tests ended without a result');
    return false;
  }
  const {passed, failed, skipped, errors} = totals;
  for (const one of skipped) {
    say(`skipped: ${one.name} (${one.reason})`);
  }
  for (const one of failed.slice(0, failedShown)) {
    say(`failed: ${one.name} (${one.reason})`);
  }
  const refused = skipped.length > 0 && (process.env.CI ?? '') !== '';
  if (refused) {
    say('in CI nothing may be skipped');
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
 * Without arguments the checks and the fast tests, with `--all` the slow ones too, with `--slow`
 * those alone. Other arguments select tests, without the checks. Resolves to the exit code.
 */
export async function test(args) {
  const selection = args.filter((arg) => arg !== '--all' && arg !== '--slow');
  const part = args.includes('--slow') ? 'slow' : args.length === 0 ? 'fast' : 'all';
  const checked = part !== 'slow' && selection.length === 0;
  installPackages();
  const built = await build();
  if (built !== 0) {
    return built;
  }
  return runTests(selection, {part, lintFailed: checked && (await lint()) !== 0});
}

/** `npm run test:recipes [-- PAGE...]`: on bare machines, and past the first failover. */
export function testRecipes(pages) {
  Object.assign(process.env, {BARE: '1', LONG: '1'});
  return test((pages.length === 0 ? [''] : pages).map((page) => `test/recipes/${page}`));
}

/** `npm run test:documents`, `test:replicas` and `test:search`: what is too long for the gate. */
export async function testFolder(name, args) {
  installPackages();
  const config = ['--config', `test/${name}/vitest.config.ts`];
  return (await build()) || runTests([...config, ...args], {lintFailed: false});
}

/** `npm run test:vm`: what needs a kernel of its own, in virtual machines. */
export async function testMachines(args) {
  installPackages();
  installPackages(machinePackages);
  // The machines run it as it is installed.
  const built = await build();
  if (built !== 0) {
    return built;
  }
  return runTests(['--config', 'test/vm/vitest.config.ts', ...args], {lintFailed: false});
}

/** `npm run test:packages`: machines that install and upgrade the packages. */
export async function testPackages(args) {
  installPackages();
  installPackages(packagePackages);
  const built = await build();
  if (built !== 0) {
    return built;
  }
  return runTests(['--config', 'test/packages/vitest.config.ts', ...args], {lintFailed: false});
}

/**
 * `npm run test:upgrade [-- COMMIT]`: daemons of that version and of this one in one cluster. The
 * old one is built from the history, so this needs a clone that has it.
 */
export async function testUpgrade(args) {
  const [commit, ...rest] = args;
  const names = commit !== undefined && !commit.startsWith('-');
  if (names) process.env.HA_OLD_COMMIT = commit;
  installPackages();
  const built = await build();
  if (built !== 0) {
    return built;
  }
  const config = ['--config', 'test/upgrade/vitest.config.ts'];
  return runTests([...config, ...(names ? rest : args)], {lintFailed: false});
}

async function runTests(args, {part = 'all', lintFailed}) {
  const directory = mkdtempSync(join(tmpdir(), 'ha-test-'));
  try {
    const totalsPath = join(directory, 'totals.json');
    const code = await vitest(args, totalsPath, part);
    return conclude(readTotals(totalsPath), {lintFailed}) ? code : 1;
  } finally {
    rmSync(directory, {recursive: true, force: true});
  }
}
