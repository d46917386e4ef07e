/**
 * Whatever happens to a copy: nothing is lost on either side, its operator reads why, and the next
 * one goes on.
 */

import {afterEach, describe, expect, test, vi} from 'vitest';
import {parseWords} from '../../../src/drivers/copy/zfs/rules/permit.ts';
import {emptyDataset, type Snap} from '../../emulators/openzfs/dataset.ts';
import type {Cut} from '../../emulators/openzfs/pair.ts';
import {makeZfsRig, zfsCopy, type ZfsRig} from './zfs-rig.ts';
import {naming} from '../../naming.ts';

/** In our own name space, and none of ours. */
const byHand = 'ha.web.sync.1.before-the-upgrade';
const snap = (name: string, data: string, txg = 1): Snap => ({
  name,
  data,
  guid: `7${name.length}${data.length}`,
  txg,
  created: 1,
  tags: [],
});

const makeRig = (): Promise<ZfsRig> =>
  makeZfsRig({data: 'one', snapshots: [snap(byHand, 'before')]});

/** Both have the same; of ours each has the last one alone, which it holds. */
function expectWhole({source, target}: ZfsRig, data: string): void {
  for (const [side, tag] of [
    [source(), 'ha.web.sync.1.to.node2'],
    [target(), 'ha.web.sync.1'],
  ] as const) {
    expect(side.data).toBe(data);
    expect(side.snapshots.map(({name, tags}) => [name === byHand, ...tags])).toEqual([
      [true],
      [false, tag],
    ]);
    expect(side.snapshots[0]!.data).toBe('before');
    expect(side.partial).toBeNull();
  }
  expect(target().snapshots[1]!.guid).toBe(source().snapshots[1]!.guid);
}

/** Cases at once: each waits for processes most of the time. */
const lanes = 3;

interface Stage {
  readonly at: number;
  readonly how: Cut;
}

/** Where a copy can end, by the commands of one that went well. */
function stagesOf(calls: readonly string[]): readonly Stage[] {
  const there = calls.filter((call) => call.startsWith('node2: '));
  const all = (list: readonly string[], how: Cut, meant: RegExp): readonly Stage[] =>
    list.flatMap((call, at) => (meant.test(call) ? [{at, how}] : []));
  return [
    ...all(there, 'before', /./),
    // Of a look nothing is left, whether it came there or not.
    ...all(there, 'after', /zfs (?!list|get)/),
    ...all(there, 'amid', /zfs receive/),
    ...all(calls, 'death', /./),
  ];
}

describe('a copy', {timeout: 120_000}, () => {
  test('that ends at any of its commands is whole after the next one', async () => {
    const stages = Promise.withResolvers<Iterator<Stage> & Iterable<Stage>>();
    const said: string[] = [];
    const lane = async (_: unknown, index: number): Promise<void> => {
      const rig = await makeRig();
      const {pair} = rig;
      try {
        await rig.copy();
        const again = [pair.node1.remember(), pair.node2.remember()];
        if (index === 0) {
          pair.calls.splice(0);
          await rig.copy();
          stages.resolve(stagesOf(pair.calls).values());
        }
        for (const stage of await stages.promise) {
          for (const restore of again) restore();
          pair.mend();
          rig.source().data = 'one two';
          pair.cut = stage;
          const {kind, detail} = await rig.copy();
          pair.mend();
          expect(rig.source().data).toBe('one two');
          if (stage.how !== 'death') said.push(kind === 'done' ? kind : detail);
          rig.source().data = 'one two three';
          expect(await rig.copy(), JSON.stringify(stage)).toMatchObject({kind: 'done'});
          expectWhole(rig, 'one two three');
        }
      } finally {
        await rig.end();
      }
    };
    await Promise.all(Array.from({length: lanes}, lane));
    // Once all is there, what is left to tidy up is no reason to call it failed.
    const failed = said.filter((text) => text !== 'done');
    expect(failed.length).toBeGreaterThan(3);
    expect(failed.filter((text) => !/next sync (?:tries again|goes on)/.test(text))).toEqual([]);
  });
});

interface Fault {
  readonly title: string;
  /** After a first good copy. */
  readonly arrange: (rig: ZfsRig) => void;
  /** null: the copy is good all the same. */
  readonly says: RegExp | null;
  /** What the operator does then; `typed`: the command that was named, on the other host. */
  readonly mend?: (rig: ZfsRig, typed: () => void) => Promise<void> | void;
}

const day = 86_400_000;

const faults: readonly Fault[] = [
  {
    title: 'finds the receiver full',
    arrange: ({pair}) => void (pair.node2.room = 2),
    says: /^dr\/site\/a: cannot receive: out of space: the pool or quota on node2 is full/,
    mend: ({pair}) => void (pair.node2.room = 1_000),
  },
  {
    title: 'finds its last snapshot destroyed here',
    arrange: ({source}) => void source().snapshots.pop(),
    says: null,
  },
  {
    title: 'finds its last snapshot destroyed there',
    arrange: ({target}) => void target().snapshots.pop(),
    says: /has been modified since most recent snapshot: .* "zfs rollback dr\/site\/a@ha/,
    mend: (_rig, typed) => typed(),
  },
  {
    title: 'finds both sides changed',
    arrange: ({pair, target}) => {
      target().data = 'theirs';
      target().snapshots.push(snap('theirs', 'theirs', pair.node2.nextTxg()));
    },
    says: /dr\/site\/a has @theirs, which tank\/a does not have: .* To discard/,
    mend: ({target}, typed) => {
      expect(target().data).toBe('theirs');
      typed();
    },
  },
  {
    title: 'meets another sender',
    arrange: ({pair, target}) => {
      pair.meanwhile = (call) => {
        if (!call.includes('zfs receive')) return;
        target().snapshots.push(snap('other', 'other', pair.node2.nextTxg()));
      };
    },
    says: new RegExp(
      'does not match incremental source: the snapshots on \\S+ changed ' +
        'during the transfer; the next sync tries',
    ),
    mend: async (rig, typed) => {
      rig.pair.meanwhile = () => undefined;
      const next = await rig.copy();
      expect(next.detail).toEqual(naming('dr/site/a has @other', 'tank/a'));
      said = next.detail;
      typed();
    },
  },
  {
    title: 'finds another pool of the same name',
    arrange: ({pair}) => {
      const snapshots = [snap('daily', 'daily')];
      pair.node2.datasets.set('dr/site/a', emptyDataset({data: 'other', snapshots}));
    },
    says: /exists on the receiver, but is not a copy of tank\/a: it has no snapshot in common/,
    mend: ({pair, target}) => {
      expect(target().data).toBe('other');
      pair.node2.datasets.delete('dr/site/a');
    },
  },
  {
    title: 'follows a clock that was set back by a day',
    arrange: () => void vi.useFakeTimers({toFake: ['Date'], now: Date.now() - day}),
    says: null,
    mend: () => void vi.setSystemTime(Date.now() + 60_000),
  },
];

/** Of the last copy that failed. */
let said = '';

describe('a copy that', {timeout: 60_000}, () => {
  afterEach(() => vi.useRealTimers());

  test('leaves one dataset behind says how old each of them is', async () => {
    const rig = await makeRig();
    try {
      rig.pair.node1.datasets.set('tank/a/db', emptyDataset({data: 'rows'}));
      const first = await rig.copy();
      expect(first).toMatchObject({kind: 'done'});
      const {asOfMs} = first;
      expect(first.datasets?.map((one) => one.asOfMs)).toEqual([asOfMs, asOfMs]);
      vi.useFakeTimers({toFake: ['Date'], now: Date.now() + day});
      rig.pair.node2
        .find('dr/site/a/db')
        .snapshots.push(snap('theirs', 'theirs', rig.pair.node2.nextTxg()));
      const {kind, datasets, ...next} = await rig.copy();
      expect([kind, next.asOfMs]).toEqual(['failed', asOfMs]);
      expect(datasets).toEqual([
        {name: 'tank/a/db', asOfMs},
        {name: 'tank/a', asOfMs: expect.any(Number)},
      ]);
      expect(datasets![1]!.asOfMs).toBeGreaterThan(asOfMs! + day / 2);
    } finally {
      await rig.end();
    }
  });

  test('takes an hour is done, though a look at the datasets may take only minutes', async () => {
    const rig = await makeRig();
    const now = performance.now.bind(performance);
    let skippedMs = 0;
    const clock = vi.spyOn(performance, 'now').mockImplementation(() => now() + skippedMs);
    try {
      const log = (line: string): void => {
        if (line.startsWith('zfs send')) skippedMs = 3_600_000;
      };
      expect(await rig.copy(zfsCopy, {deadlineMs: day, log})).toMatchObject({kind: 'done'});
      expect(skippedMs).toBe(3_600_000);
    } finally {
      clock.mockRestore();
      await rig.end();
    }
  });

  test.each(faults)('$title', async ({arrange, says, mend}) => {
    const rig = await makeRig();
    try {
      const keepThere = [{text: 'all', period: {unit: 'year'}, count: 9, all: true} as const];
      await rig.copy({...zfsCopy, keepThere});
      rig.source().data = 'one two';
      await rig.copy({...zfsCopy, keepThere});
      rig.source().data = 'one two three';
      arrange(rig);
      const outcome = await rig.copy();
      said = outcome.detail;
      if (says === null) expect(outcome).toMatchObject({kind: 'done'});
      else expect(said).toMatch(says);
      await mend?.(rig, () => {
        const [, line = ''] = /"(zfs rollback [^"]+)"/.exec(said) ?? [];
        expect(rig.pair.node2.run(parseWords(line)!)).toMatchObject({code: 0});
      });
      expect(await rig.copy()).toMatchObject({kind: 'done'});
      expectWhole(rig, 'one two three');
    } finally {
      await rig.end();
    }
  });
});
