/** How the commands of a stop are recorded, if the daemon itself is a unit of systemd. */

import {afterEach, expect, onTestFinished, test, vi} from 'vitest';
import {baseDefaults} from '../../src/config/declare/base.ts';
import type {SystemdResource} from '../../src/drivers/app/systemd/type.ts';
import type {DriverHost} from '../../src/drivers/kit/call.ts';
import {shownProperties} from '../../src/drivers/app/systemd/unit.ts';
import {nodeName, resourceId} from '../../src/base/common/ids.ts';
import {contextFor, makeFolder} from './scripts.ts';

afterEach(() => vi.unstubAllEnvs());

const resource: SystemdResource = {
  ...baseDefaults,
  rid: resourceId('systemd#1'),
  type: 'app.systemd',
  unit: `understudy-test-${process.pid}.service`,
  startMs: 10_000,
  stopMs: 10_000,
  probeMs: 10_000,
  place: {file: 'web.conf', line: 1},
};

test('the reload before a stop counts as a stop, so it runs even without a record', async () => {
  vi.stubEnv('HA_UNIT', 'ha.service');
  const {createSystemdDriver} = await import('../../src/drivers/app/systemd/driver.ts');
  const folder = await makeFolder();
  onTestFinished(() => folder.remove());
  const values: Readonly<Record<string, string>> = {
    LoadState: 'loaded',
    ActiveState: 'active',
    SubState: 'running',
    Before: 'ha.service',
  };
  const shown = shownProperties.map((name) => `${name}=${values[name] ?? ''}\n`).join('');
  const lines = `echo "$@" >>${folder.path}/calls; [ "$1" != show ] || printf '${shown}'`;
  const systemctl = await folder.script('systemctl', lines);
  const recorded: string[] = [];
  const actions: DriverHost['actions'] = {
    // This is the answer if the state directory is full.
    begin: async ({action, words}) => {
      recorded.push(`${action}: ${words.find((word) => /^[a-z]/.test(word))}`);
      return null;
    },
  };
  const context = contextFor(resource);
  const driver = createSystemdDriver({node: nodeName('node1'), systemctl, actions});
  expect(await driver.stop(resource, context)).toMatchObject({kind: 'done'});
  expect(recorded).toEqual(['stop: daemon-reload', 'stop: stop']);
  expect(await folder.read('calls')).toMatch(/daemon-reload[^]*\bstop /);
});
