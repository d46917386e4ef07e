/** What only OpenZFS can do for a copy, against an emulator: go on, from bookmarks, encrypted. */

import {afterEach, beforeEach, describe, expect, test} from 'vitest';
import {originOf} from '../../../src/drivers/copy/zfs/type.ts';
import {createOriginDriver} from '../../../src/drivers/copy/zfs/origin.ts';
import type {DriverContext} from '../../../src/failover/types.ts';
import {nodeName} from '../../../src/base/common/ids.ts';
import {parseRetention, type KeepRule} from '../../../src/base/common/retention.ts';
import {emptyDataset, type Snap} from '../../emulators/openzfs/dataset.ts';
import {makeFolder} from '../scripts.ts';
import {makeZfsRig, zfsCopy, type ZfsRig} from './zfs-rig.ts';
import {naming} from '../../naming.ts';

let rig: ZfsRig;

beforeEach(async () => {
  rig = await makeZfsRig();
});
afterEach(() => rig.end());

function rules(text: string): readonly KeepRule[] {
  const parsed = parseRetention(text);
  return parsed.ok ? parsed.value : [];
}

/** Commands that send and receive, since the last time. */
const sent = (): readonly string[] =>
  rig.pair.calls.splice(0).filter((line) => / zfs (?:send|receive) /.test(line));

describe('a copy between two hosts with OpenZFS', {timeout: 90_000}, () => {
  test('that breaks goes on where it broke, then takes what came since', async () => {
    rig.source().data = 'one two three';
    rig.pair.node1.breakAt = 5;
    const broken = await rig.copy();
    expect(rig.told).toEqual(['38 % of 13 B']);
    expect(broken).toMatchObject({kind: 'failed'});
    expect(broken.detail).toEqual(naming('incomplete stream', 'interrupted', 'resumes'));
    const {name} = rig.source().snapshots[0]!;
    sent();
    rig.source().data += ' four';
    expect(await rig.copy()).toMatchObject({kind: 'done'});
    expect(sent().filter((line) => line.includes('zfs send'))).toEqual([
      expect.stringMatching(/^node1: zfs send -n -v -P -t 1-/),
      expect.stringMatching(/^node1: zfs send -v -P -t 1-/),
      expect.stringContaining(`zfs send -v -P -p -L -e -c -I tank/a@${name} tank/a@ha.web.sync.1.`),
    ]);
    expect(rig.target()).toMatchObject({
      data: 'one two three four',
      properties: {'readonly': 'on', 'ha:copy': 'web/sync#1'},
    });
    expect(rig.target().snapshots).toHaveLength(1);
  });

  test('cut half way is no original', async () => {
    const {node1, programs} = rig.pair;
    const startOn = (name: 'node1' | 'node2', epoch: number, forced = false) => {
      const zfs = programs[name === 'node1' ? 'zfs' : 'far-zfs']!;
      const own = name === 'node1' ? {} : {src: zfsCopy.dst, dst: zfsCopy.src};
      const driver = createOriginDriver({node: nodeName(name), programs: {...programs, zfs}});
      const copy = {...zfsCopy, ...own};
      const gone = [nodeName(name === 'node1' ? 'node2' : 'node1')];
      return driver.start(
        originOf(copy, copy, true),
        rig.context({epoch, gone, proof: 'P4', forced}),
      );
    };
    expect(await startOn('node1', 1)).toMatchObject({kind: 'done'});
    rig.pair.meanwhile = (call) => {
      if (call.includes('zfs send')) node1.breakAt = 1;
    };
    expect(await rig.copy()).toMatchObject({kind: 'failed'});
    rig.pair.meanwhile = () => undefined;
    // The replica is marked, and lacks what the original says of itself.
    expect(rig.target().received['ha:run']).toBeUndefined();
    expect(rig.target().properties['ha:copy']).toBe('web/sync#1');
    for (const forced of [false, true]) {
      expect(await startOn('node2', 2, forced)).toMatchObject({
        kind: 'failed',
        untouched: true,
        detail: naming('dr/site/a', 'first transfer', 'not finish'),
      });
    }
    expect(await startOn('node1', 2)).toMatchObject({kind: 'done'});
    expect(await rig.copy()).toMatchObject({kind: 'done'});
    expect(rig.target()).toMatchObject({data: 'one', properties: {'ha:copy': 'web/sync#1'}});
  });

  test('goes on from a bookmark without properties, which an older ZFS refuses', async () => {
    await rig.copy();
    rig.source().snapshots = [];
    rig.source().data = 'one two';
    rig.pair.node1.isOld = true;
    sent();
    expect(await rig.copy()).toMatchObject({kind: 'done'});
    expect(sent().toSorted()[0]).toMatch(/^node1: zfs send -v -P -L -e -c -i tank\/a#ha\.web/);
    expect(rig.target().data).toBe('one two');
  });

  test('throws away what can not go on any more, and sends it again', async () => {
    rig.pair.node1.breakAt = 1;
    await rig.copy();
    // Somebody released and destroyed it: its broken transfer is of no use now.
    rig.source().snapshots = [];
    expect(await rig.copy()).toMatchObject({kind: 'done'});
    expect(sent().join('\n')).toContain('node2: zfs receive -A dr/site/a');
    expect(rig.target().data).toBe('one');
  });

  test('sends encrypted blocks as they are, without a key', async () => {
    rig.source().encrypted = true;
    expect(await rig.copy()).toMatchObject({kind: 'done'});
    const [sending, receiving] = sent().toSorted();
    expect(sending).toContain('zfs send -v -P -p -w tank/a@');
    expect(rig.target().encrypted).toBe(true);
    // It has no mountpoint of its own there, and is read-only from the start.
    expect(receiving).toBe(
      'node2: zfs receive -u -s -o readonly=on -x mountpoint -x sharenfs -x sharesmb ' +
        "-o 'ha:copy=web/sync#1' -x ha:run -x ha:final dr/site/a",
    );
  });

  test('does not go into an original that was used later', async () => {
    await rig.copy();
    Object.assign(rig.source(), {data: 'lost'}).properties['ha:run'] = '1';
    delete rig.target().properties['ha:copy'];
    Object.assign(rig.target().properties, {'ha:run': '2', 'readonly': 'off'});
    expect(await rig.copy()).toMatchObject({kind: 'failed', detail: naming('ha dr failback')});
    expect(rig.target()).toMatchObject({data: 'one', properties: {readonly: 'off'}});
  });

  test('by force discards a snapshot that the former sender has held', async () => {
    await rig.copy();
    const name = 'dr/site/a@ha.web.sync.1.2026-11-20T22:47:07.123Z';
    rig.pair.node2.run(['zfs', 'snapshot', name]);
    rig.pair.node2.run(['zfs', 'hold', 'ha.web.sync.1.to.node1', name]);
    expect(await rig.copy(zfsCopy, {forced: true})).toMatchObject({kind: 'done'});
  });

  test('leaves a few bookmarks for each receiver', async () => {
    const marks = (): readonly string[] => rig.source().bookmarks.map(({guid}) => guid);
    const guids: string[] = [];
    for (let count = 0; count < 4; count += 1) {
      await rig.copy();
      guids.push(rig.source().snapshots.at(-1)!.guid);
    }
    expect(marks()).toEqual(guids.slice(1));
    expect(rig.source().bookmarks.at(-1)!.name).toMatch(/^ha\.web\.sync\.1\.to\.node2\.\d{4}-/);
  });

  test('leaves out what is noise, with all below it', async () => {
    const {node1, node2} = rig.pair;
    for (const name of ['swap', 'swap/more', 'data']) {
      node1.datasets.set(`tank/a/${name}`, emptyDataset());
    }
    expect(await rig.copy({...zfsCopy, exclude: ['sw*']})).toMatchObject({kind: 'done'});
    expect([...node2.datasets.keys()]).toEqual(['dr', 'dr/site', 'dr/site/a', 'dr/site/a/data']);
    // There is no snapshot of it here either, which would take room.
    expect(node1.find('tank/a/swap/more').snapshots).toEqual([]);
  });

  test('has the commands of the site around its snapshot, the second one in any case', async () => {
    const folder = await makeFolder();
    const look = (word: string): string => `${rig.pair.programs['zfs']!} get ${word} tank/a`;
    const triggers = {
      before: [await folder.script('freeze', `${look('freeze')}; [ ! -e ${folder.path}/locked ]`)],
      after: [await folder.script('thaw', look('thaw'))],
    };
    const said = (): readonly string[] =>
      rig.pair.calls.splice(0).flatMap((call) => /freeze|thaw|snapshot -r/.exec(call) ?? []);
    expect(await rig.copy({...zfsCopy, ...triggers})).toMatchObject({kind: 'done'});
    expect(said()).toEqual(['freeze', 'snapshot -r', 'thaw']);
    await folder.file('locked', '');
    const refused = await rig.copy({...zfsCopy, ...triggers});
    expect(refused.detail).toMatch(/^presnap_trigger \S+freeze: exit code 1/);
    expect(said()).toEqual(['freeze', 'thaw']);
    await folder.remove();
  });

  test('says what a start on it would lose, in time and in bytes', async () => {
    const nowS = Math.floor(Date.now() / 1_000);
    const snapshot = (agoS: number, data: string): Snap => {
      const name = `s${agoS}`;
      return {name, guid: `7${agoS}`, txg: 9_999 - agoS, created: nowS - agoS, data, tags: []};
    };
    const loss = () => rig.copier.lossHere!(zfsCopy, rig.context());
    expect(await loss()).toBeNull();
    rig.source().properties['ha:copy'] = 'web/sync#1';
    rig.source().snapshots.push(snapshot(1_800, 'x'));
    expect(await loss()).toEqual(naming(/^tank\/a /, 'a replica', '30 min', 'missing'));
    rig.source().snapshots.push(snapshot(1_200, 'x'.repeat(2_048)), snapshot(600, ''));
    expect(await loss()).toMatch(/in the last 10 min \(an estimated 1\.0 KiB\) is missing/);
  });

  test('is no original to start on where nobody says which start wrote to it last', async () => {
    const {node1, programs} = rig.pair;
    const driver = createOriginDriver({node: nodeName('node1'), programs});
    const start = () => driver.start(originOf(zfsCopy, zfsCopy, false), rig.context());
    const run = node1.run.bind(node1);
    node1.run = (words, how) =>
      words.includes('ha:run') ? {code: 1, out: '', err: 'I/O error\n'} : run(words, how);
    const refused = await start();
    expect(refused).toMatchObject({kind: 'failed', untouched: true});
    expect(refused.detail).toEqual(naming('not read', 'which start', 'tank/a:'));
    node1.run = run;
    expect(await start()).toMatchObject({kind: 'done'});
  });

  test('is not complete if a part of the service may still write at the stop', async () => {
    const {programs} = rig.pair;
    const driver = createOriginDriver({node: nodeName('node1'), programs});
    const origin = originOf(zfsCopy, zfsCopy, false);
    await driver.start(origin, rig.context());
    const handed = await driver.stop(origin, rig.context({stillRuns: true}));
    expect(handed.detail).toMatchSnapshot();
    expect(rig.target().properties['ha:final']).toBe('0');
    // The application can still write here.
    expect(rig.source().properties).toMatchObject({'readonly': 'off', 'ha:run': '7'});
    const far = createOriginDriver({
      node: nodeName('node2'),
      programs: {...programs, zfs: programs['far-zfs']!},
    });
    const copy = {...zfsCopy, src: zfsCopy.dst, dst: zfsCopy.src};
    const refused = await far.start(originOf(copy, copy, false), rig.context({epoch: 8}));
    expect(refused).toMatchObject({kind: 'failed', untouched: true});
    expect((await driver.stop(origin, rig.context())).detail).toBe('node2 has all data');
    expect(rig.target().properties['ha:final']).toBe('7');
  });

  describe('whose receiver refuses a property', () => {
    /** The data arrives, as it does for an account that lacks the right for this property. */
    function refuse(property: string): () => void {
      const {node2} = rig.pair;
      const run = node2.run.bind(node2);
      node2.run = (words, how) => {
        if (words[1] === 'set' && words[2]!.startsWith(`${property}=`)) {
          const err = "cannot set property for 'dr/site/a': permission denied\n";
          return {code: 1, out: '', err};
        }
        const said = run(words, how);
        if (words[1] === 'receive') delete rig.target().properties[property];
        return said;
      };
      return () => void (node2.run = run);
    }

    test.each([
      ['readonly', 'on', 'made read-only'],
      ['ha:copy', 'web/sync#1', 'marked as a replica'],
    ])('fails without %s, and says that the data has arrived', async (property, value, what) => {
      const allow = refuse(property);
      await rig.copy();
      rig.source().data = 'one two';
      const {kind, detail, asOfMs} = await rig.copy();
      expect(kind).toBe('failed');
      expect(detail).toEqual(naming(`${what}: zfs set:`, 'cannot set property'));
      expect(detail).toEqual(naming(/^dr\/site\/a /, 'up to date', '"zfs allow"'));
      expect(asOfMs).toBe(rig.target().snapshots.at(-1)!.created * 1_000);
      // The holds have moved on all the same, so old snapshots do not pile up.
      expect(rig.target()).toMatchObject({data: 'one two', snapshots: [{tags: ['ha.web.sync.1']}]});
      allow();
      expect(await rig.copy()).toMatchObject({kind: 'done'});
      expect(rig.target().properties[property]).toBe(value);
    });

    test('is complete after a stop although it stays writable, and the log says so', async () => {
      const driver = createOriginDriver({node: nodeName('node1'), programs: rig.pair.programs});
      const origin = originOf(zfsCopy, zfsCopy, false);
      const logged: string[] = [];
      refuse('readonly');
      await driver.start(origin, rig.context());
      const handed = await driver.stop(origin, rig.context({log: (one) => void logged.push(one)}));
      expect(handed).toMatchObject({kind: 'done', detail: 'node2 has all data'});
      expect(rig.target().properties['ha:final']).toBe('7');
      expect(logged.join('\n')).toEqual(naming(/(?:^|\n)node2: dr\/site\/a .* not .* read-only: /));
    });
  });

  describe('on a dataset that no start has used', () => {
    const startWith = (changes: Partial<DriverContext>) => {
      const {programs} = rig.pair;
      const driver = createOriginDriver({node: nodeName('node1'), programs});
      return driver.start(originOf(zfsCopy, zfsCopy, true), rig.context(changes));
    };
    const gone = {gone: [nodeName('node2')], proof: 'P4'} as const;

    test('the first start needs no other node', async () => {
      expect(await startWith({epoch: 1, ...gone})).toMatchObject({kind: 'done'});
    });

    test('a later start asks the other node, and is refused if that is out', async () => {
      const refused = await startWith({epoch: 3, ...gone});
      expect(refused).toMatchObject({kind: 'failed', untouched: true});
      expect(refused.detail).toMatchSnapshot();
      expect(rig.source().properties['ha:run']).toBeUndefined();
      expect(await startWith({epoch: 3})).toMatchObject({kind: 'done'});
    });

    test('a start is refused if the other node has used its own', async () => {
      const used = emptyDataset({data: 'theirs', properties: {'ha:run': '1'}});
      rig.pair.node2.datasets.set(zfsCopy.dst, used);
      expect(await startWith({epoch: 3})).toMatchObject({kind: 'failed', untouched: true});
    });

    test('a start is refused if the section was added while the other node ran it', async () => {
      const {node2} = rig.pair;
      node2.datasets.set(zfsCopy.dst, emptyDataset({data: 'theirs'}));
      // The stop there has taken this one, and could not send it.
      node2.run(['zfs', 'snapshot', `${zfsCopy.dst}@ha.web.sync.1.2026-11-20T22:47:07.123Z`]);
      const refused = await startWith({epoch: 3});
      expect(refused).toMatchObject({kind: 'failed', untouched: true});
      expect(refused.detail).toMatchSnapshot();
    });

    test('a start is refused once the other node has noted that it uses its own', async () => {
      expect(await startWith({epoch: 3})).toMatchObject({kind: 'done'});
      expect(rig.source().properties['ha:run']).toBe('3');
      await rig.copier.noteUse!(zfsCopy, rig.context());
      expect(rig.source().properties['ha:run']).toBe('3');
    });

    test('the snapshots of OpenSVC on the other node do not prevent a start', async () => {
      const {node2} = rig.pair;
      node2.datasets.set(zfsCopy.dst, emptyDataset({data: 'theirs'}));
      node2.run(['zfs', 'snapshot', `${zfsCopy.dst}@sync.1.sent`]);
      expect(await startWith({epoch: 3})).toMatchObject({kind: 'done'});
    });

    test('a copy notes the start that runs, so the next one is no question', async () => {
      expect(await rig.copy()).toMatchObject({kind: 'done'});
      expect(rig.source().properties['ha:run']).toBe('7');
      expect(await startWith({epoch: 8, ...gone})).toMatchObject({kind: 'done'});
    });
  });

  test('keeps on each side what its rules say; what is held or cloned keeps no other', async () => {
    const resource = {...zfsCopy, keepThere: rules('1x1h(keep=all)')};
    for (let count = 0; count < 4; count += 1) await rig.copy(resource);
    expect(rig.source().snapshots).toHaveLength(1);
    const [first, second] = rig.target().snapshots;
    expect(rig.target().snapshots).toHaveLength(4);
    first!.tags.push('mine');
    rig.pair.node2.run(['zfs', 'clone', `dr/site/a@${second!.name}`, 'dr/look']);

    const forecast = await rig.copier.forecast!(zfsCopy, nodeName('node2'), rig.context());
    expect(forecast.map((line) => line.replaceAll(/ha\.web\.\S+Z/g, 'OURS'))).toMatchSnapshot();
    expect(rig.target().snapshots).toHaveLength(4);
    await rig.copy();
    expect(rig.target().snapshots.slice(0, 2)).toEqual([first, second]);
    expect(rig.target().snapshots).toHaveLength(3);
  });
});
