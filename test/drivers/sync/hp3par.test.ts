/** `sync.hp3par`: what a start sends, what it never sends, and what the status says. */

import {describe, expect, test} from 'vitest';
import {createArrayPool} from '../../../src/drivers/array/io/array-pool.ts';
import type {Hp3parResource} from '../../../src/drivers/array/hp3par/type.ts';
import {baseDefaults} from '../../../src/config/declare/base.ts';
import {createHp3parDriver, type CopyRun} from '../../../src/drivers/array/hp3par/driver.ts';
import type {DriverContext, StepOutcome} from '../../../src/failover/types.ts';
import {resourceId, nodeName} from '../../../src/base/common/ids.ts';
import type {ProofClass} from '../../../src/base/common/proof.ts';
import {ArraysInProcess} from '../../emulators/threepar/in-process.ts';
import {answerOf} from '../../emulators/threepar/commands.ts';
import {setLinks} from '../../emulators/threepar/state.ts';
import {asking, runOn, serviceOf} from '../scripts.ts';
import {naming} from '../../naming.ts';

const ends = {
  node1: {array: 'array1', group: 'MYRCG', node: 'node1'},
  node2: {array: 'array2', group: 'MYRCG.r12345', node: 'node2'},
} as const;

class Desk {
  readonly arrays: ArraysInProcess;
  readonly lines: string[] = [];
  readonly driver;
  writer = 'node1';

  constructor(arrays = new ArraysInProcess(), pool = arrays.pool()) {
    this.arrays = arrays;
    this.driver = createHp3parDriver({
      node: nodeName('node1'),
      pool,
      wallMs: () => arrays.nowMs,
      pauseMs: 1,
      lastRun: () => runOn(this.writer),
    });
  }

  resource(node: keyof typeof ends, changes: Partial<Hp3parResource> = {}): Hp3parResource {
    const other = node === 'node1' ? 'node2' : 'node1';
    return {
      ...baseDefaults,
      rid: resourceId('sync#1'),
      type: 'sync.hp3par',
      neutral: true,
      startMs: 2_000,
      stopMs: 1_000,
      probeMs: 1_000,
      here: ends[node],
      others: [ends[other]],
      mode: 'async',
      delayMs: 300_000,
      forceSync: false,
      autoTakeover: false,
      schedule: {entries: []},
      place: {file: 'svc1.conf', line: 1},
      ...changes,
    };
  }

  context(proof: ProofClass | null = 'P4'): DriverContext {
    return {
      service: serviceOf([]),
      epoch: 3,
      deadlineMs: 30_000,
      signal: this.arrays.controller.signal,
      log: (line) => this.lines.push(line),
      ...(proof === null ? {} : {proof}),
    };
  }

  start(
    changes: Partial<Hp3parResource> = {},
    proof: ProofClass | null = 'P4',
  ): Promise<StepOutcome> {
    return this.driver.start(this.resource('node2', changes), this.context(proof));
  }

  verb(node: keyof typeof ends, intent: CopyRun['intent']): Promise<StepOutcome> {
    const how = {intent, scheduled: false, dryRun: false};
    return this.driver.run(this.resource(node), this.context(null), how);
  }

  /** `readyMs` is 0, so that the array is asked each time. */
  ready(node: keyof typeof ends = 'node2', readyMs = 0) {
    const service = serviceOf([], {readyMs});
    return this.driver.ready(this.resource(node), asking({...this.context(), service}));
  }

  async status(node: keyof typeof ends, changes: Partial<Hp3parResource> = {}): Promise<string> {
    const {state, detail} = await this.driver.probe(this.resource(node, changes), this.context());
    return `${state} ${detail}`;
  }
}

describe('a start', () => {
  test('on the secondary stops on the remote array, reverses, and resumes nothing', async () => {
    const desk = new Desk();
    expect(await desk.start()).toMatchObject({kind: 'done'});
    expect(desk.lines).toMatchSnapshot();
    expect(desk.arrays.sides).toBe('Secondary Stopped, Primary Stopped');
  });

  test('brings the copy up to date first, unless it is told not to', async () => {
    const desk = new Desk();
    await desk.start({forceSync: true});
    expect(desk.lines.slice(1, 3)).toEqual([
      'syncrcopy -w MYRCG (on array1)',
      'Completed synchronization for group MYRCG',
    ]);
  });

  test('goes on while another group is copied, and beside a second copy of its own', async () => {
    const arrays = new ArraysInProcess(
      ({arrays: {array1, array2}}) => {
        const dueMs = Date.UTC(2026, 0, 2);
        const since = {syncSinceMs: dueMs - 2 * 86_400_000, syncedAtMs: dueMs};
        const other = {...structuredClone(array1!.groups['MYRCG']!), ...since};
        for (const volume of other.volumes) volume.status = 'Syncing';
        array1!.groups['OTHER'] = other;
        array2!.groups['OTHER.r1'] = other;
      },
      {third: 'array3'},
    );
    const {stdout} = answerOf(arrays.state, {
      array: 'array2',
      words: ['showrcopy', 'groups', '-csvtable'],
      user: 'viewer',
      nowMs: arrays.nowMs,
    });
    expect(stdout).toMatch(/^MYRCG.r12345,array3,Backup,Secondary,Periodic,/m);
    expect(stdout).toMatch(/,Syncing \(75%\),/);
    const desk = new Desk(arrays);
    expect(await desk.status('node2')).toBe('up ');
    expect(await desk.start()).toMatchObject({kind: 'done'});
  });

  test('stops the replication on the sending array, if two have a group of its name', async () => {
    const arrays = new ArraysInProcess(({arrays: all}) => {
      all['array3'] = structuredClone(all['array1']!);
    });
    const desk = new Desk(arrays);
    const third = {array: 'array3', group: 'MYRCG', node: 'node3'};
    expect(await desk.start({others: [third, ends.node1]})).toMatchObject({kind: 'done'});
    expect(arrays.sent).toEqual([
      'array1: stoprcopygroup -f MYRCG',
      'array2: setrcopygroup reverse -f -waittask MYRCG.r12345',
    ]);
  });

  test('on the primary sends nothing, whatever it rests on', async () => {
    const desk = new Desk();
    const outcome = await desk.driver.start(desk.resource('node1'), desk.context(null));
    expect(outcome).toMatchSnapshot({kind: 'done', durationMs: expect.any(Number) as number});
    expect(desk.arrays.sent).toEqual([]);
  });

  test.each([
    ['P2', 'only a weaker guarantee'],
    [null, 'there is none'],
  ] as const)('on the secondary with %s takes nothing from the other node', async (proof, text) => {
    const desk = new Desk();
    const outcome = await desk.start({}, proof);
    expect(outcome).toMatchObject({kind: 'failed', untouched: true});
    expect(outcome.detail).toContain(text);
    expect(desk.arrays.sent).toEqual([]);
  });

  test('while the arrays are split needs an order, and says what it costs', async () => {
    const desk = new Desk();
    setLinks(desk.arrays.state, 'down');
    expect(await desk.start()).toMatchObject({
      kind: 'failed',
      untouched: true,
      detail: expect.stringContaining('2026-01-01 12:58:00 CET (2 min ago)') as string,
    });
    expect(desk.arrays.sent).toEqual([]);
    expect(await desk.start({autoTakeover: true})).toMatchObject({kind: 'done'});
    expect(desk.arrays.sent).toEqual(['array2: setrcopygroup failover -f -waittask MYRCG.r12345']);
    expect(await desk.start()).toMatchObject({kind: 'done'});
  });

  test('that a person forces goes on with the copy that is here', async () => {
    const desk = new Desk();
    setLinks(desk.arrays.state, 'down');
    const forced = {...desk.context(), forced: true};
    const look = {intent: 'start', scheduled: false, dryRun: true} as const;
    const told = await desk.driver.run(desk.resource('node2'), forced, look);
    expect(told.detail).toMatchSnapshot();
    expect(desk.arrays.sent).toEqual([]);
    expect(await desk.driver.start(desk.resource('node2'), forced)).toMatchObject({kind: 'done'});
    expect(desk.arrays.sides).toBe('Primary Stopped, Primary-Rev Stopped');
  });

  test('is no start where it was only asked what it would do', async () => {
    const desk = new Desk();
    await desk.driver.run(desk.resource('node2'), desk.context(), {
      intent: 'start',
      scheduled: false,
      dryRun: false,
    });
    expect(desk.arrays.sent).toEqual([]);
  });

  test('is refused where the other side was promoted meanwhile', async () => {
    const desk = new Desk();
    setLinks(desk.arrays.state, 'down');
    await desk.start({autoTakeover: true});
    setLinks(desk.arrays.state, 'up');
    const outcome = await desk.driver.start(desk.resource('node1'), desk.context());
    expect(outcome).toMatchObject({kind: 'failed', untouched: true});
    expect(outcome.detail).toContain('MYRCG.r12345 on array2 is Primary-Rev');
  });

  test('sends nothing while an array is silent', async () => {
    for (const name of ['array1', 'array2']) {
      const desk = new Desk();
      desk.arrays.silent.add(name);
      expect(await desk.start({autoTakeover: true})).toMatchObject({
        kind: 'failed',
        untouched: true,
      });
      expect(desk.arrays.sent).toEqual([]);
    }
  });

  test.each([
    ['half a table', 'MYRCG.r12345,array1,Star'],
    ['another language', 'Fehler: Zugriff verweigert\n'],
    ['nothing', ''],
  ])('sends nothing on %s', async (_name, text) => {
    const desk = new Desk(
      new ArraysInProcess((state) => {
        state.garbage = {begins: 'showrcopy', text};
      }),
    );
    expect(await desk.start({autoTakeover: true})).toMatchObject({kind: 'failed', untouched: true});
    expect(desk.arrays.sent).toEqual([]);
  });

  test('of a group that was renamed says so', async () => {
    const desk = new Desk();
    const here = {array: 'array2', group: 'OLD', node: 'node2'};
    expect(await desk.start({here})).toMatchObject({
      kind: 'failed',
      detail: naming('OLD', '(group-missing)'),
    });
  });

  test('waits for a copy under way, within its deadline', async () => {
    const desk = new Desk();
    const {state} = desk.arrays;
    for (const {groups} of Object.values(state.arrays)) {
      for (const group of Object.values(groups)) {
        group.volumes[0]!.status = 'Syncing';
        group.syncedAtMs = desk.arrays.nowMs + 1;
      }
    }
    const started = desk.start();
    desk.arrays.nowMs += 1;
    expect(await started).toMatchObject({kind: 'done'});
    expect(desk.arrays.sent).toHaveLength(2);
  });

  test('that is refused by the array fails with its words', async () => {
    const desk = new Desk();
    desk.arrays.state.arrays['array1'] = {
      ...desk.arrays.state.arrays['array1']!,
      users: {understudy: 'browse'},
    };
    expect(await desk.start()).toMatchObject({
      kind: 'failed',
      detail: expect.stringContaining('Permission denied') as string,
    });
  });

  test('is not held up by what an array says besides', async () => {
    const desk = new Desk();
    desk.arrays.state.noise = 'Warning: the licence ends soon\n';
    expect(await desk.start()).toMatchObject({kind: 'done'});
    expect(desk.arrays.sides).toBe('Secondary Stopped, Primary Stopped');
  });
});

describe('a verb', () => {
  test('resumes after a relocation, and swaps back', async () => {
    const desk = new Desk();
    await desk.start();
    expect(await desk.verb('node2', 'resume')).toMatchObject({kind: 'done'});
    expect(desk.arrays.sides).toBe('Secondary Started, Primary Started');
    expect(await desk.verb('node2', 'swap')).toMatchObject({kind: 'failed', untouched: true});
    expect(await desk.verb('node1', 'swap')).toMatchObject({kind: 'done'});
    expect(desk.arrays.sides).toBe('Primary Started, Secondary Started');
  });

  test('updates from the side that sends', async () => {
    const desk = new Desk();
    expect(await desk.verb('node1', 'update')).toMatchObject({kind: 'done'});
    expect(desk.lines).toContain('Completed synchronization for group MYRCG');
    expect(await desk.verb('node2', 'update')).toMatchObject({kind: 'failed', untouched: true});
  });

  test('breaks from either side, also where the other array is silent', async () => {
    const desk = new Desk();
    expect(await desk.verb('node2', 'break')).toMatchObject({kind: 'done'});
    expect(desk.arrays.sent).toEqual(['array1: stoprcopygroup -f MYRCG']);
    expect(await desk.verb('node1', 'resume')).toMatchObject({kind: 'done'});
    desk.arrays.silent.add('array2');
    expect(await desk.verb('node1', 'quiesce')).toMatchObject({kind: 'done'});
  });

  test('reverts a failover', async () => {
    const desk = new Desk();
    setLinks(desk.arrays.state, 'down');
    await desk.start({autoTakeover: true});
    setLinks(desk.arrays.state, 'up');
    expect(await desk.verb('node2', 'revert')).toMatchObject({kind: 'done'});
    expect(await desk.verb('node1', 'resume')).toMatchObject({kind: 'done'});
    expect(desk.arrays.sides).toBe('Primary Started, Secondary Started');
  });
});

describe('behind a proxy with the list of release 0.2', () => {
  const allowed = [
    'syncrcopy -w',
    'stoprcopygroup -f',
    'startrcopygroup',
    'setrcopygroup reverse -f -waittask',
    'setrcopygroup failover -f -waittask',
    'setrcopygroup reverse -f -local -current -waittask',
    'setrcopygroup reverse -f -waittask -stopgroups -local -current',
  ];
  const refusal = {kind: 'answered', code: 1, stdout: '', stderr: 'not allowed'} as const;

  function proxied(): Desk {
    const arrays = new ArraysInProcess();
    const direct = arrays.pool();
    const way = (name: string) => direct.get(name, {service: 'web', group: ''})!.accessor;
    const passes = (words: readonly string[]): boolean =>
      words[0] === 'showrcopy' || allowed.includes(words.slice(0, -1).join(' '));
    const pool = createArrayPool({
      find: (name) => way(name).config,
      connect: ({name}) => ({
        ...way(name),
        ask: async (words, how) => (passes(words) ? way(name).ask(words, how) : refusal),
      }),
    });
    return new Desk(arrays, pool);
  }

  test('a planned move works', async () => {
    const desk = proxied();
    expect((await desk.verb('node1', 'update')).kind).toBe('done');
    expect((await desk.start({forceSync: true})).kind).toBe('done');
    expect((await desk.verb('node2', 'resume')).kind).toBe('done');
    expect((await desk.verb('node1', 'swap')).kind).toBe('done');
    expect(desk.arrays.sides).toBe('Primary Started, Secondary Started');
  });

  test('a failover and its revert work, also after a refused recover', async () => {
    const desk = proxied();
    setLinks(desk.arrays.state, 'down');
    expect((await desk.start({autoTakeover: true})).kind).toBe('done');
    setLinks(desk.arrays.state, 'up');
    expect(await desk.verb('node2', 'recover')).toMatchObject({
      kind: 'failed',
      detail: naming('setrcopygroup recover', refusal.stderr),
    });
    expect(desk.arrays.sides).toBe('Primary Stopped, Primary-Rev Stopped');
    expect((await desk.verb('node2', 'revert')).kind).toBe('done');
    expect((await desk.verb('node1', 'resume')).kind).toBe('done');
    expect(desk.arrays.sides).toBe('Primary Started, Secondary Started');
  });
});

describe('the status', () => {
  test('is that of the group, on both sides', async () => {
    const desk = new Desk();
    expect(await desk.status('node1')).toBe('up ');
    expect(await desk.status('node2')).toBe('up ');
    expect(await desk.status('node2', {delayMs: 60_000})).toMatchSnapshot();
    expect(
      await desk.status('node2', {here: {array: 'array2', group: 'X', node: 'node2'}}),
    ).toMatchSnapshot();
    expect(
      await desk.status('node2', {here: {array: 'array3', group: 'X', node: 'node2'}}),
    ).toEqual(naming(/^unknown /, '[array#array3]'));
  });

  test('of all services is one question, until something is changed', async () => {
    const desk = new Desk();
    const asked = (): number => desk.arrays.state.log.length;
    await Promise.all(['a', 'b', 'c'].map(() => desk.status('node1')));
    expect(asked()).toBe(1);
    await desk.verb('node1', 'break');
    const before = asked();
    expect(await desk.status('node1')).toEqual(naming('(Stopped)'));
    expect(asked()).toBe(before);
    expect(await desk.verb('node1', 'resume')).toMatchObject({kind: 'done'});
    // What the other side's array was told counts for this one too.
    expect(await desk.status('node1')).toBe('up ');
    await desk.verb('node2', 'break');
    expect(await desk.status('node1')).toEqual(naming('(Stopped)'));
  });
});

describe('the readiness of a group', () => {
  test('tells the age of a periodic copy, and ends when that is too high', async () => {
    const desk = new Desk();
    const copy = {writer: 'node1', isWhole: true, lacks: {ms: 120_000}};
    expect(await desk.ready()).toMatchObject({word: 'ready', copy});
    desk.arrays.state.arrays['array2']!.groups['MYRCG.r12345']!.volumes[0]!.lastSyncMs! -= 600_000;
    expect(await desk.ready()).toMatchObject({word: 'not-ready', isMendedByMove: true});
    expect(desk.arrays.sent).toEqual([]);
  });

  test.each([
    ['Synced', 'ready', true],
    ['Syncing', 'behind', false],
    ['Stale', 'not-ready', true],
    ['New', 'not-ready', false],
  ])('with a synchronous volume that is %s is %s', async (status, word, isWhole) => {
    const desk = new Desk(new ArraysInProcess(() => undefined, {mode: 'Sync'}));
    desk.arrays.state.arrays['array2']!.groups['MYRCG.r12345']!.volumes[0]!.status = status;
    expect(await desk.ready()).toMatchObject({word, copy: {isWhole}});
  });

  test('names the last writer after a failover', async () => {
    const desk = new Desk();
    setLinks(desk.arrays.state, 'down');
    expect((await desk.ready()).word).toBe('not-ready');
    await desk.start({autoTakeover: true});
    desk.writer = 'node2';
    expect((await desk.ready('node1')).copy).toMatchObject({writer: 'node2', isDiverged: true});
  });

  test('is unknown if the array is silent, which is not asked within ready_interval', async () => {
    const desk = new Desk();
    await desk.ready();
    desk.arrays.silent.add('array2');
    expect((await desk.ready('node2', 600_000)).word).toBe('ready');
    expect((await desk.ready()).word).toBe('unknown');
  });
});
