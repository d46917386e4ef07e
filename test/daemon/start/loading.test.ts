/** After a power loss the service is down until the daemon is loaded, so loading must be cheap. */

import {spawnSync} from 'node:child_process';
import {mkdtempSync, readdirSync, rmSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {fileURLToPath} from 'node:url';
import {expect, onTestFinished, test} from 'vitest';

const daemon = fileURLToPath(new URL('../../../dist/daemon/main.js', import.meta.url));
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
