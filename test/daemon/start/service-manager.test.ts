import {spawn} from 'node:child_process';
import {existsSync, mkdtempSync, rmSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {expect, onTestFinished, test} from 'vitest';
import {openServiceManager} from '../../../src/daemon/start/service-manager.ts';
import {accept, webService, withDisk} from '../../config/support.ts';
import {eventually} from '../../eventually.ts';
import {hasPython, receiverText} from '../notify-receiver.ts';

const config = accept({'cluster.conf': withDisk, 'web.conf': webService});

test.runIf(hasPython).each([
  ['follows the lease and a drill, from start to shutdown', '30000000', [30, 8, 28, 50]],
  ['stays off if the unit has none', undefined, []],
])("systemd's watchdog %s", async (_, unit, seconds) => {
  const folder = mkdtempSync(join(tmpdir(), 'ha-notify-'));
  const path = join(folder, 'notify');
  const receiver = spawn('python3', ['-c', receiverText, path]);
  onTestFinished(() => {
    receiver.kill('SIGKILL');
    rmSync(folder, {recursive: true});
  });
  let heard = '';
  receiver.stdout.on('data', (bytes) => (heard += String(bytes)));
  await eventually(() => expect(existsSync(path)).toBe(true));
  const manager = await openServiceManager({NOTIFY_SOCKET: path, WATCHDOG_USEC: unit});
  manager.ready('up');
  manager.follow(config);
  manager.allowPause(20_000);
  manager.stopping();
  manager.follow(config);
  manager.stopping();
  manager.close();
  await eventually(() => expect(heard.match(/^STOPPING=1$/gm)).toHaveLength(2));
  expect(heard).toMatch(/^READY=1$/m);
  const told = [...heard.matchAll(/^WATCHDOG_USEC=(\d+)$/gm)];
  expect(told.map(([, micros]) => Number(micros) / 1e6)).toEqual(seconds);
});
