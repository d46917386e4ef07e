/** What a former daemon left: its own process is ended, the service that it started never. */

import {randomUUID} from 'node:crypto';
import {mkdtempSync, readdirSync, rmSync, statSync, writeFileSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {afterEach, beforeEach, describe, expect, test} from 'vitest';
import {foundIn, readActionLines} from '../../src/base/host/action-lines.ts';
import type {FoundAction} from '../../src/base/host/action-lines.ts';
import {ActionRecords, markName} from '../../src/base/host/action-records.ts';
import {endLeftover} from '../../src/base/host/end-leftover.ts';
import {forkChild} from '../../src/base/host/fork-child.ts';
import {readProcesses, startedOf} from '../../src/base/host/process-table.ts';
import {canMount, smallDisk} from '../daemon/small-disk.ts';
import {eventually} from '../eventually.ts';
import {isRunning} from '../drivers/scripts.ts';
import {naming} from '../naming.ts';

const facts = {
  service: 'web',
  rid: 'app#1',
  action: 'start',
  deadlineMs: 400,
  words: ['/opt/web', 'start'],
} as const;

/** New for each test: what the last one has killed may still be in the process table. */
let mark: string;
let directory: string;
const made: number[] = [];
beforeEach(() => {
  mark = randomUUID();
  directory = mkdtempSync(join(tmpdir(), 'ha-actions-'));
});
afterEach(() => {
  for (const pid of made.splice(0)) {
    try {
      process.kill(-pid, 'SIGKILL');
    } catch {
      // It has ended.
    }
  }
  rmSync(directory, {recursive: true, force: true});
});

/** A marked process that leads its own group. */
async function start(script: string): Promise<number> {
  const environment = {PATH: '/usr/bin:/bin', [markName]: mark};
  const child = await forkChild({path: '/bin/sh', args: ['-c', script], environment});
  made.push(child.pid!);
  return child.pid!;
}

async function found(pid: number | null): Promise<FoundAction> {
  return {id: mark, facts, pid, started: pid === null ? null : await startedOf(pid)};
}

/** As it is where the daemon ended before it could write the number of the process. */
function unnumbered(script: string): FoundAction {
  return {id: mark, facts: {...facts, words: ['sh', '-c', script]}, pid: null, started: null};
}

async function marked(): Promise<readonly number[]> {
  const table = (await readProcesses(markName)) ?? [];
  return table.filter((one) => one.mark === mark && one.state !== 'Z').map((one) => one.pid);
}

/** Until all that has the mark is so many `sleep`: none is seen while it begins its program. */
async function sleeping(count: number): Promise<readonly number[]> {
  return eventually(async () => {
    const table = ((await readProcesses(markName)) ?? []).filter((one) => one.mark === mark);
    expect(table.map((one) => one.words)).toEqual(
      Array.from({length: count}, () => ['sleep', '100']),
    );
    return table.map((one) => one.pid);
  });
}

const hasEnded = (pid: number): Promise<void> =>
  eventually(async () => expect(await isRunning(pid)).toBe(false));

describe('an action whose process still runs', () => {
  test('is ended with its group', async () => {
    const pid = await start('sleep 100 & sleep 100');
    await eventually(async () => expect(await marked()).toHaveLength(3));
    expect(await endLeftover(await found(pid))).toEqual({state: 'ended', detail: ''});
    expect(await marked()).toEqual([]);
  });

  test('is ended with KILL where TERM is not enough', async () => {
    const pid = await start('trap "" TERM; while :; do sleep 0.05; done');
    await eventually(async () => expect((await marked()).length).toBeGreaterThan(0));
    expect((await endLeftover(await found(pid))).state).toBe('ended');
  });

  test('lingers where it can not be ended', async () => {
    const pid = await start('exec sleep 100');
    await sleeping(1);
    const end = await endLeftover(await found(pid), {signalGroup: () => true});
    expect(end.state).toBe('lingers');
    expect(end.detail).toEqual(naming(pid, 'SIGKILL'));
  });

  test('lingers where nothing can be seen', async () => {
    const pid = await start('exec sleep 100');
    await sleeping(1);
    const end = await endLeftover(await found(pid), {table: () => Promise.resolve(null)});
    expect(end.state).toBe('lingers');
    expect(await marked()).toEqual([pid]);
  });
});

describe('an action whose process has ended', () => {
  test('leaves alone what it has started, in its own group and in others', async () => {
    const pid = await start('sleep 100 & setsid sleep 100 & exec true');
    const leader = await found(pid);
    await hasEnded(pid);
    const service = await sleeping(2);
    expect(await endLeftover(leader)).toEqual({state: 'gone', detail: ''});
    expect(new Set(await marked())).toEqual(new Set(service));
    for (const one of service) process.kill(one, 'SIGKILL');
  });

  test('is not confused with another process that has its number by now', async () => {
    const pid = await start('exec sleep 100');
    await sleeping(1);
    const older = {...(await found(pid)), started: 1};
    expect((await endLeftover(older)).state).toBe('gone');
    const unmarked = {...older, started: null, id: 'another'};
    expect((await endLeftover(unmarked)).state).toBe('gone');
    expect(await marked()).toEqual([pid]);
  });

  test('is gone where its number was never written and nothing has its mark', async () => {
    expect((await endLeftover(await found(null))).state).toBe('gone');
  });
});

describe('an action whose number was never written', () => {
  test('is known by its mark, its session and its words, and ended', async () => {
    const script = 'sleep 100 & sleep 100';
    await start(script);
    await eventually(async () => expect(await marked()).toHaveLength(3));
    expect(await endLeftover(unnumbered(script))).toEqual({state: 'ended', detail: ''});
    expect(await marked()).toEqual([]);
  });

  test('is gone where all that has its mark is left of its session', async () => {
    const script = 'sleep 100 & exec true';
    const pid = await start(script);
    await hasEnded(pid);
    const service = await sleeping(1);
    expect(await endLeftover(unnumbered(script))).toEqual({state: 'gone', detail: ''});
    expect(await marked()).toEqual(service);
  });

  test.each([
    ['it was called with other words', 'exec sleep 100'],
    ['what it has started leads a session too', 'setsid sleep 100 & exec true'],
  ])('lingers where %s', async (_, script) => {
    const pid = await start(script);
    const before = await sleeping(1);
    const end = await endLeftover(unnumbered(script));
    expect(end).toMatchObject({state: 'lingers', detail: naming('might belong')});
    expect(await marked()).toEqual(before);
    for (const one of before) if (one !== pid) process.kill(one, 'SIGKILL');
  });
});

describe('the records of actions', () => {
  const lives: ActionRecords[] = [];
  afterEach(async () => {
    for (const records of lives.splice(0)) await records.close();
  });

  /** A daemon that begins; what it found is what the former one had not seen end. */
  async function open(boot = 'boot-1', bytesMax?: number) {
    const opened = await ActionRecords.open(directory, boot, bytesMax);
    lives.push(opened.records);
    return opened;
  }

  /** What the next daemon would find now. */
  async function left(): Promise<readonly FoundAction[]> {
    const {lines} = await readActionLines(directory);
    return [...lines.values()].flatMap((line) => foundIn(line, 'boot-1') ?? []);
  }

  test('keep what was begun until it has ended', async () => {
    const {records} = await open();
    const first = await records.begin(facts, 5_000);
    const second = await records.begin({...facts, action: 'stop'}, 5_000);
    first!.spawned(process.pid);
    const started = await startedOf(process.pid);
    await eventually(async () =>
      expect(await left()).toEqual([
        {id: first!.mark, facts, pid: process.pid, started},
        {id: second!.mark, facts: {...facts, action: 'stop'}, pid: null, started: null},
      ]),
    );
    first!.ended();
    await records.idle();
    expect((await open()).found).toMatchObject([{id: second!.mark}]);
    lives.at(-1)!.forget(second!.mark);
    await lives.at(-1)!.idle();
    expect((await open()).found).toEqual([]);
    expect(readdirSync(directory)).toHaveLength(1);
  });

  test('in a file that got long are followed by one with what has not ended', async () => {
    const {records} = await open('boot-1', 2_000);
    const long = await records.begin(facts, 5_000);
    for (let count = 0; count < 50; count += 1) (await records.begin(facts, 5_000))!.ended();
    await records.idle();
    const [name = '', ...others] = readdirSync(directory);
    expect(others).toEqual([]);
    expect(statSync(join(directory, name)).size).toBeLessThanOrEqual(2_000);
    expect(await left()).toMatchObject([{id: long!.mark, facts}]);
  });

  test('of another boot, and empty ones, speak of nothing that runs', async () => {
    const {records} = await open();
    await records.begin(facts, 5_000);
    writeFileSync(join(directory, mark), '');
    expect((await open('boot-2')).found).toEqual([]);
    expect(await left()).toEqual([]);
  });

  test('that are damaged are not forgotten', async () => {
    writeFileSync(join(directory, mark), '{"service":');
    const damaged = [{id: mark, facts: null, pid: null, started: null}];
    expect((await open()).found).toEqual(damaged);
    expect((await open()).found).toEqual(damaged);
  });

  test.runIf(canMount)(
    'refuse what they can not write, and go on when there is space',
    async () => {
      const disk = smallDisk(64);
      const {records} = await ActionRecords.open(join(disk.path, 'actions'), 'boot-1');
      const rest = join(disk.path, 'rest');
      try {
        expect(() => writeFileSync(rest, Buffer.alloc(1_000_000))).toThrow('ENOSPC');
        const words = ['x'.repeat(8_000)];
        expect(await records.begin({...facts, words}, 5_000)).toBeNull();
        rmSync(rest);
        expect(await records.begin({...facts, words}, 5_000)).not.toBeNull();
      } finally {
        await records.close();
        disk.remove();
      }
    },
  );
});
