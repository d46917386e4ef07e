/** After a power loss the service is down until the daemon is loaded, so loading must be cheap. */

import {spawnSync} from 'node:child_process';
import {appendFileSync, chmodSync, mkdtempSync, readdirSync, rmSync, writeFileSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {fileURLToPath} from 'node:url';
import {expect, onTestFinished, test} from 'vitest';
import {naming} from '../../naming.ts';

const daemon = fileURLToPath(new URL('../../../dist/daemon/main.js', import.meta.url));
const cli = fileURLToPath(new URL('../../../dist/cli/main.js', import.meta.url));
/** Another process sends the signal, because Node.js writes its cache before it kills itself. */
const killedAtExit = `data:text/javascript,import {execSync} from 'node:child_process';
process.on('exit', () => execSync('kill -KILL ' + process.pid));`;

test('the built daemon loads few files, and has cached them even if it is killed', () => {
  const cache = mkdtempSync(join(tmpdir(), 'ha-loading-'));
  onTestFinished(() => rmSync(cache, {recursive: true}));
  // The daemon reads its options after it has loaded its code, and this one makes it exit.
  const words = ['--import', killedAtExit, daemon, 'daemon', '--no-such-option'];
  const {signal, stderr} = spawnSync(process.execPath, words, {env: {NODE_COMPILE_CACHE: cache}});
  expect(String(stderr)).toContain('--no-such-option');
  expect(signal).toBe('SIGKILL');
  // The cache has one entry for each file that was loaded.
  const files = readdirSync(cache, {recursive: true, withFileTypes: true}).filter((entry) =>
    entry.isFile(),
  );
  expect(files.length).toBeGreaterThan(1);
  expect(files.length).toBeLessThan(100);
});

test.each(['freebsd', 'sunos'])('the built daemon loads its code for %s', (platform) => {
  const pretend = `Object.defineProperty(process, 'platform', {value: '${platform}'})`;
  const words = [
    '--import',
    `data:text/javascript,${pretend}`,
    daemon,
    'daemon',
    '--no-such-option',
  ];
  expect(String(spawnSync(process.execPath, words).stderr)).toContain('--no-such-option');
});

const withoutKoffi = `data:text/javascript,import {registerHooks} from 'node:module';
registerHooks({resolve: (name, context, next) => next(name.replace('koffi', 'absent'), context)});`;

/** Returns a function that runs a built program without koffi, on a new configuration. */
function hostWithoutKoffi() {
  const folder = mkdtempSync(join(tmpdir(), 'ha-loading-'));
  onTestFinished(() => rmSync(folder, {recursive: true}));
  const conf = `${folder}/conf`;
  const env = {HA_CONF: conf, HA_STATE: `${folder}/state`, HA_RUN: `${folder}/run`, HA_NODE: 'a'};
  const run = (...words: string[]) =>
    spawnSync(process.execPath, ['--import', withoutKoffi, ...words], {env, encoding: 'utf8'});
  expect(run(cli, 'init', '--nodes', 'a,b', '--addresses', '127.0.0.1,127.0.0.2').status).toBe(0);
  return {conf, run};
}

test('on Linux, a daemon without koffi does not start, and says what to install', () => {
  const {conf, run} = hostWithoutKoffi();
  rmSync(conf, {recursive: true}); // A daemon that went on would end too, with another exit code.
  const {status, stderr} = run(daemon, 'daemon');
  expect([status, stderr]).toEqual([1, naming('koffi', 'release package')]);
});

test('ha check works without koffi, because a package runs it alone before an upgrade', () => {
  const {conf, run} = hostWithoutKoffi();
  const web = '[ip#1]\nipname = 127.0.0.9\nipdev = lo\n[app#1]\nstart = /bin/true\n';
  writeFileSync(`${conf}/web.conf`, `[DEFAULT]\nnodes = a b\n${web}stop = /bin/true\n`);
  expect(run(cli, 'check')).toMatchObject({status: 0, stdout: naming('koffi')});
  chmodSync(`${conf}/web.conf`, 0o664);
  appendFileSync(`${conf}/web.conf`, 'this is no key\n');
  expect(run(cli, 'check')).toMatchObject({status: 78, stdout: naming('web.conf:9')});
});
