/** The command of `ha patch`: its outcome, output and time limit need no daemon. */

import {mkdtempSync, readFileSync, rmSync, writeFileSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {afterEach, beforeEach, expect, test} from 'vitest';
import {LastingCommand} from '../../src/base/host/lasting-command.ts';
import {groupMembers} from '../../src/base/host/process-group.ts';
import {eventually} from '../eventually.ts';

const patienceMs = 60_000;
let top: string;

beforeEach(() => {
  top = mkdtempSync(join(tmpdir(), 'ha-lasting-'));
});
afterEach(() => rmSync(top, {recursive: true, force: true}));

/** Each call stands for another daemon. */
const next = (bootId = 'boot') => new LastingCommand({folder: join(top, 'patch'), bootId});
const begin = (command: string, limitMs = patienceMs) =>
  next().begin('key', {command, limitMs, environment: {TOP: top}});
const until = (state: object) =>
  eventually(async () => expect(await next().look()).toMatchObject(state), patienceMs);
const pid = (): number =>
  (JSON.parse(readFileSync(join(top, 'patch/begun'), 'utf8')) as {pid: number}).pid;

test('later daemons get its outcome, and each line once', async () => {
  expect(await next().look()).toEqual({state: 'none'});
  await begin('printf "one\\ntw"; until [ -e $TOP/go ]; do sleep 0.05; done; printf o >&2; exit 7');
  await eventually(async () => expect(await next().lastLines()).toEqual(['one', 'tw']), patienceMs);
  expect(await next().look()).toEqual({state: 'running', key: 'key'});
  expect(await next('other boot').look()).toEqual({state: 'lost', key: 'key'});
  expect(await next().takeLines({isOver: false})).toEqual(['one']);
  writeFileSync(join(top, 'go'), '');
  await until({state: 'ended', isDone: false, how: expect.stringMatching(/ 7$/)});
  expect(await next().takeLines({isOver: true})).toEqual(['two']);
  await begin('true');
  await until({state: 'ended', isDone: true});
  expect(await next().lastLines()).toEqual([]);
});

test('at its time limit it has failed, and all its processes end', async () => {
  await begin('sleep 600 & sleep 600', 200);
  await until({state: 'ended', isDone: false, how: expect.stringContaining('200ms')});
  await eventually(async () => {
    expect((await groupMembers(pid()))?.filter(({state}) => state !== 'Z')).toEqual([]);
  }, patienceMs);
});

test('its outcome is unknown if its processes are killed', async () => {
  await begin('sleep 600');
  process.kill(-pid(), 'SIGKILL');
  await until({state: 'lost'});
});
