/** The relocation of a service between two sites, over a real sshd in front of each array. */

import {describe, expect, test} from 'vitest';
import {createArrayPool} from '../../../src/drivers/array/io/array-pool.ts';
import {baseDefaults} from '../../../src/config/declare/base.ts';
import type {Hp3parResource} from '../../../src/drivers/array/hp3par/type.ts';
import type {ArrayConfig} from '../../../src/drivers/array/config/array.ts';
import {createHp3parDriver, type CopyRun} from '../../../src/drivers/array/hp3par/driver.ts';
import type {DriverContext, StepOutcome} from '../../../src/failover/types.ts';
import {resourceId, nodeName} from '../../../src/base/common/ids.ts';
import {Bench, type Door} from '../../emulators/threepar/bench.ts';
import {setLinks} from '../../emulators/threepar/state.ts';
import {serviceOf} from '../scripts.ts';
import {hasSshd} from '../../sshd.ts';
import {naming} from '../../naming.ts';

const ends = {
  node1: {array: 'array1', group: 'MYRCG', node: 'node1'},
  node2: {array: 'array2', group: 'MYRCG.r12345', node: 'node2'},
} as const;
type Node = keyof typeof ends;

/** Both nodes, each with ways of its own to both arrays. */
class Sites {
  readonly lines: string[] = [];
  readonly #drivers;

  constructor(configs: readonly ArrayConfig[]) {
    const find = (name: string): ArrayConfig | null =>
      configs.find((one) => one.name === name) ?? null;
    const driver = (): ReturnType<typeof createHp3parDriver> =>
      createHp3parDriver({node: nodeName('node1'), pool: createArrayPool({find}), pauseMs: 20});
    this.#drivers = {node1: driver(), node2: driver()};
  }

  start(node: Node, forced = false): Promise<StepOutcome> {
    const context = {...this.#context(node), proof: 'P4', ...(forced ? {forced} : {})} as const;
    return this.#drivers[node].start(this.#resource(node), context);
  }

  sync(node: Node, intent: CopyRun['intent']): Promise<StepOutcome> {
    const how = {intent, scheduled: false, dryRun: false};
    return this.#drivers[node].run(this.#resource(node), this.#context(node), how);
  }

  async status(node: Node): Promise<string> {
    const seen = await this.#drivers[node].probe(this.#resource(node), this.#context(node));
    return `${seen.state} ${seen.detail}`.trim();
  }

  #context(node: Node): DriverContext {
    return {
      service: serviceOf([]),
      epoch: 1,
      deadlineMs: 30_000,
      signal: new AbortController().signal,
      log: (line) => this.lines.push(`${node}: ${line}`),
    };
  }

  #resource(node: Node): Hp3parResource {
    return {
      ...baseDefaults,
      rid: resourceId('sync#1'),
      type: 'sync.hp3par',
      neutral: true,
      startMs: 30_000,
      stopMs: 1_000,
      probeMs: 15_000,
      here: ends[node],
      others: [ends[node === 'node1' ? 'node2' : 'node1']],
      mode: 'async',
      delayMs: 300_000,
      forceSync: false,
      autoTakeover: false,
      schedule: {entries: []},
      place: {file: 'svc1.conf', line: 1},
    };
  }
}

interface Scene {
  readonly bench: Bench;
  readonly sites: Sites;
  readonly doors: readonly Door[];
}

async function scene(): Promise<Scene> {
  const bench = new Bench();
  bench.change((state) => {
    state.taskMs = 300;
  });
  const doors = await Promise.all([bench.open('array1'), bench.open('array2')]);
  const configs = doors.map((door, at) => bench.bySsh(`array${at + 1}`, door));
  return {bench, sites: new Sites(configs), doors};
}

describe.skipIf(!hasSshd)('a service of two sites', () => {
  test('is relocated without loss, and its replication turned', async () => {
    const {sites} = await scene();
    expect(await sites.status('node1')).toBe('up');
    expect(await sites.sync('node1', 'update')).toMatchObject({kind: 'done'});
    expect(await sites.start('node2')).toMatchObject({kind: 'done'});
    expect(await sites.status('node2')).toEqual(naming('(Stopped)'));
    expect(await sites.sync('node2', 'resume')).toMatchObject({kind: 'done'});
    expect(sites.lines).toMatchSnapshot();
    expect(await sites.status('node2')).toBe('up');
    expect(await sites.status('node1')).toBe('up');
  }, 120_000);

  test('goes on at the second site by order when the first is gone', async () => {
    const {bench, sites, doors} = await scene();
    await doors[0]!.close();
    bench.change((state) => setLinks(state, 'down'));
    const refused = await sites.start('node2');
    expect(refused).toMatchObject({kind: 'failed', untouched: true});
    expect(refused.detail).toEqual(naming('ha start web --force', '(no-order)'));
    expect(await sites.start('node2', true)).toMatchObject({kind: 'done'});
    expect(sites.lines.filter((line) => line.includes('rcopygroup'))[0]).toBe(
      'node2: setrcopygroup failover -f -waittask MYRCG.r12345',
    );
    // The first site is back with what it had.
    const [port] = [await bench.open('array1')];
    bench.change((state) => setLinks(state, 'up'));
    const configs = [bench.bySsh('array1', port), bench.bySsh('array2', doors[1]!)];
    const later = new Sites(configs);
    const back = await later.start('node1');
    expect(back).toMatchObject({kind: 'failed', untouched: true});
    expect(back.detail).toContain('(promoted-elsewhere)');
  }, 120_000);
});
