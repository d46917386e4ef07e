/** The process that reads the configuration for the daemon, and what follows if it fails. */

import {existsSync, mkdirSync, readFileSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {afterEach, beforeEach, expect, test, vi} from 'vitest';
import {exitCodes} from '../../../src/base/common/exit-codes.ts';
import {acceptedOf, keepAccepted} from '../../../src/daemon/files/accepted-files.ts';
import {withAccepted} from '../../../src/daemon/files/former-files.ts';
import {readConf} from '../../../src/daemon/files/read-conf.ts';
import {readInChild, startReader, type ReaderOptions} from '../../../src/daemon/files/reader.ts';
import {readSource} from '../../../src/daemon/files/reading.ts';
import type {DaemonOptions} from '../../../src/daemon/process/options.ts';
import {noNodeFacts} from '../../../src/state/saved-state.ts';
import {eventually} from '../../eventually.ts';
import {naming} from '../../naming.ts';
import {Site} from '../harness.ts';
import {acceptsWeakClass} from '../../accepted-risk.ts';

const node = process.execPath;
let site: Site;
beforeEach(async () => {
  site = await Site.create();
});
afterEach(async () => {
  process.execPath = node;
  vi.useRealTimers();
  await site.remove();
});

const source = () => ({directory: site.conf, nodeName: 'node1'});
const service = (more = ''): string =>
  `[DEFAULT]\nnodes = node1 node2\nclass = none\n${more}\n[fs#1]\ntype = flag\n${acceptsWeakClass}`;

async function read(options?: ReaderOptions) {
  const reading = await readInChild(source(), options);
  if (!reading.ok) throw new Error(reading.error.lines[0]);
  return reading.value;
}

/** The next child is this shell script. */
function childIs(text: string): void {
  process.execPath = join(site.path, 'node');
  writeFileSync(process.execPath, `#!/bin/sh\n${text}\n`, {mode: 0o755});
}

test('the data is what the parser gives, frozen, also if it is larger than a pipe', async () => {
  for (let at = 0; at < 200; at += 1) site.writeConf(`app${at}.conf`, service('# größe'));
  const reading = await read();
  expect(reading.config?.services).toHaveLength(201);
  expect(reading).toEqual(await readSource(source()));
  expect(Object.isFrozen(reading.config?.services[7]?.resources[0])).toBe(true);
  expect(Object.isFrozen(reading.config?.timing)).toBe(true);
});

test('a child that was started early reads what is there when it is asked', async () => {
  const started = startReader({});
  childIs('exit 1');
  site.writeConf('late.conf', service());
  const {services} = (await read({started})).config!;
  expect(services.map(({name}) => name)).toContain('late');
});

test('a service that has not changed stays the same object, and no other does', async () => {
  for (const name of ['db', 'mail']) site.writeConf(`${name}.conf`, service());
  const before = (await readSource(source())).config!;
  site.writeConf('mail.conf', service('monitor = 7s'));
  const {services} = (await read({before})).config!;
  const kept = services.filter((one) => before.services.includes(one));
  expect(kept.map(({name}) => name)).toEqual(['web', 'db']);
});

test.each([
  ['can not be started', () => (process.execPath = join(site.path, 'none')), 'ENOENT'],
  ['is killed for lack of memory', () => childIs('kill -KILL $$'), 'SIGKILL'],
  ['exits without an answer', () => childIs('exit 0'), 'code 0'],
  ['answers nonsense', () => childIs('echo nonsense; exec sleep 60'), 'deserialize'],
])('a child that %s is a failure that says so', async (_, spoil, word) => {
  spoil();
  expect(await readInChild(source())).toEqual({
    ok: false,
    error: {exit: exitCodes.failed, lines: [naming(word), expect.any(String)]},
  });
});

test('a child that hangs is given up after two minutes, and killed', async () => {
  const file = join(site.path, 'pid');
  childIs(`echo $$ >${file}.new; mv ${file}.new ${file}; exec sleep 60`);
  vi.useFakeTimers({toFake: ['setTimeout', 'clearTimeout']});
  const reading = readInChild(source());
  await eventually(() => expect(existsSync(file)).toBe(true));
  await vi.advanceTimersByTimeAsync(120_000);
  expect(await reading).toMatchObject({ok: false, error: {exit: exitCodes.failed}});
  const pid = Number(readFileSync(file, 'utf8'));
  await eventually(() => expect(() => process.kill(pid, 0)).toThrow('ESRCH'));
});

test('changed files are not used at a start if the accepted ones could not be read', async () => {
  const state = join(site.path, 'state');
  mkdirSync(state);
  const options = {conf: site.conf, state, nodeName: 'node1'} as DaemonOptions;
  const conf = await readConf(options);
  if (!conf.ok) throw new Error(conf.error.lines[0]);
  const {files, keys} = conf.value;
  const older = {...files, texts: new Map([...files.texts, ['db.conf', service()]])};
  const names = {cluster: 'blue', node: 'node1', acceptedAt: '', keys};
  await keepAccepted(state, acceptedOf(older, names));
  childIs('exit 1');
  const saved = {facts: {services: new Map(), node: noNodeFacts}, bootId: ''};
  const start = await withAccepted(options, {...conf.value, former: null}, saved);
  expect(start).toMatchObject({ok: false, error: {exit: exitCodes.failed}});
});
