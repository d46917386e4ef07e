import {afterEach, beforeEach, expect, test} from 'vitest';
import type {DaemonOptions} from '../../../src/daemon/process/options.ts';
import {readConf} from '../../../src/daemon/files/read-conf.ts';
import {Reload, type ReloadPorts} from '../../../src/daemon/reload/reload.ts';
import {exitCodes} from '../../../src/base/common/exit-codes.ts';
import {nodeName} from '../../../src/base/common/ids.ts';
import {Site} from '../harness.ts';
import {naming} from '../../naming.ts';

let site: Site;
beforeEach(async () => {
  site = await Site.create();
});
afterEach(() => site.remove());

async function reloadWith(takeOver: ReloadPorts['takeOver']) {
  const options = {conf: site.conf, nodeName: nodeName('node1')} as unknown as DaemonOptions;
  const conf = await readConf(options);
  if (!conf.ok) throw new Error(conf.error.lines.join('\n'));
  const notes: string[] = [];
  const logged: string[] = [];
  const say = (level: string) => (fields: unknown, text?: string) =>
    void logged.push(`${level} ${text ?? String(fields)}`);
  const log = {
    info: say('info'),
    warn: say('warn'),
    error: say('error'),
  } as unknown as ReloadPorts['log'];
  const reload = new Reload(
    {
      options,
      log,
      config: () => conf.value.config,
      admit: ({digest}) => ({way: digest === conf.value.config.digest ? 'use' : 'propose'}),
      takeOver,
      propose: () => true,
      proposal: () => undefined,
      used: () => undefined,
      judged: () => undefined,
      note: ({reason, detail}) => void notes.push(`${reason}: ${detail}`),
    },
    conf.value,
  );
  return {reload, notes, logged};
}

test('what the engine can not take now leaves the former configuration in force', async () => {
  const {reload, notes} = await reloadWith(() => null);
  const busy = 'the daemon is overloaded: try again in a moment';
  expect(await reload.run('test')).toMatchSnapshot({exit: exitCodes.busy});
  expect(notes).toEqual([`config-refused: reload by test: ${busy}`]);
});

test('a reload that throws has an answer, and the next one is made', async () => {
  const ends = [() => Promise.reject(new Error('it is broken')), () => Promise.resolve([])];
  const {reload} = await reloadWith(() => ends.shift()!());
  expect(await reload.run('test')).toEqual({exit: 1, text: naming('it is broken')});
  expect(await reload.run('test')).toMatchObject({exit: 0});
});

test('the log says each finding as loud as it is', async () => {
  const {reload, logged} = await reloadWith(() => Promise.resolve([]));
  site.writeCluster('nonsense = 1\n[hb#2]\ntype = nonsense');
  expect(await reload.run('test')).toMatchObject({exit: exitCodes.configuration});
  expect(logged.length).toBeGreaterThan(1);
  for (const line of logged) {
    const [level, severity] = /^(\w+) \S+ (\w+):/.exec(line)!.slice(1);
    expect(`${severity} as ${level}`).toMatch(/^(?:error as error|warning as warn|note as info)$/);
  }
  expect(logged.some((line) => !line.startsWith('error'))).toBe(true);
});
