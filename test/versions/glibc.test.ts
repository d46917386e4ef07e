/** Runs our calls into the C library on glibc 2.28, which RHEL 8 has. */

import {spawnSync} from 'node:child_process';
import {mkdtempSync, rmSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {expect, onTestFinished, test} from 'vitest';
import type {Finding} from '../../src/config/findings/place.ts';

/** `npm run test:extended` installs Red Hat's build of the library in this directory. */
const root = '/var/cache/understudy-tests/glibc';
const lib = `${root}/x86_64-conda-linux-gnu/sysroot/lib64`;
const dist = new URL('../../dist/', import.meta.url).pathname;

/** Node.js runs in its own PID namespace, so a reset ends only that namespace, with SIGHUP. */
function onOldLibrary(...words: readonly string[]) {
  const loader = [`${lib}/ld-2.28.so`, '--library-path', `${lib}:${root}/lib`];
  const apart = ['--pid', '--net', '--fork', '--kill-child', '--mount-proc'];
  const options = {encoding: 'utf8', timeout: 120_000, killSignal: 'SIGKILL'} as const;
  return spawnSync('unshare', [...apart, ...loader, process.execPath, ...words], options);
}

function guardedStep(limitMs: number, takesMs: number) {
  const script = `const {openDeadMan} = await import('${dist}base/host/dead-man.js');
    const hang = (ms) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
    console.log(process.report.getReport().header.glibcVersionRuntime);
    (await openDeadMan())(${limitMs}, () => hang(${takesMs}));
    hang(${2 * limitMs});`;
  const {status, signal, stdout} = onOldLibrary('--input-type=module', '--eval', script);
  return {status, signal, version: stdout.trim()};
}

test('the kernel timer resets the node if a step of the guard hangs', () => {
  expect(guardedStep(200, 20_000)).toEqual({status: null, signal: 'SIGHUP', version: '2.28'});
});

test('the kernel timer is stopped when the step ends in time', () => {
  expect(guardedStep(1_000, 0)).toEqual({status: 0, signal: null, version: '2.28'});
});

test('ha check names the missing functions, all of which have a fallback', () => {
  const conf = mkdtempSync(join(tmpdir(), 'ha-glibc-'));
  onTestFinished(() => rmSync(conf, {recursive: true}));
  const places = ['--conf', conf, '--state', conf, '--run', conf];
  const {stdout} = onOldLibrary(`${dist}cli/main.js`, 'check', '--json', ...places);
  const {findings} = JSON.parse(stdout) as {findings: readonly Finding[]};
  const named = findings
    .filter(({code}) => code.startsWith('HA_CONF_NATIVE_'))
    .map(({code, message}) => [code, message.match(/posix_\w+/g)]);
  expect(named).toEqual([
    ['HA_CONF_NATIVE_FALLBACK', ['posix_spawn_file_actions_addchdir_np']],
    ['HA_CONF_NATIVE_FALLBACK', ['posix_spawn_file_actions_addclosefrom_np']],
  ]);
});
