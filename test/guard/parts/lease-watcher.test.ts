/** Until when the lease watcher says that no node can take over. */

import {describe, expect, it} from 'vitest';
import {recordBytes} from '../../../src/heartbeat/layout.ts';
import {slotKey, watchLeases, watchOf} from '../../../src/guard/lease-watcher.ts';
import type {DiskListener, WatcherPorts} from '../../../src/guard/lease-watcher.ts';
import {configOf, defaultShape, type ClusterShape} from '../../../src/tools/sim/shape.ts';
import {clusterConfig, Desk, node1, node2} from '../../engine/rig.ts';
import {machine} from './host.ts';

/** The first two slots that this daemon of node2 writes. */
function slotsOf(incarnation: number): readonly Uint8Array[] {
  const desk = new Desk(clusterConfig({disk: true}), {node: node2, incarnation});
  desk.runUntil(3_000);
  return desk.effects.flatMap((one) => (one.type === 'write-slot' ? [one.bytes] : []));
}

const [[known, next], [ofLaterDaemon]] = [slotsOf(1), slotsOf(2)];

function site(
  shape: Partial<ClusterShape>,
  {left = false, ask = null as WatcherPorts['ask']} = {},
) {
  const {timers, log, runTo} = machine();
  const config = configOf({...defaultShape, ...shape});
  const slots = new Map(
    config.disks.map(({id}) => [slotKey(id, node2), known!.subarray(0, recordBytes)]),
  );
  slots.set(slotKey(config.links[0]!.id as never, node1), next!);
  const peers = new Map([[node2, {left, incarnation: 1}]]);
  const disks: DiskListener[] = [];
  watchLeases(watchOf({node: node1, config, peers, incarnation: 4, nonce: 5}, slots), {
    timers,
    readDisk: (_disk, listener) => void disks.push(listener),
    ask,
    say: (said) => log(`keeps ${'keptMs' in said ? said.keptMs : said.stored}`),
  });
  const read = (
    issuedMs: number,
    {slot = known!, fault = null as string | null, disk = 0} = {},
  ) => {
    disks[disk]!.onSlot(node2, slot);
    disks[disk]!.onState({issuedMs, fault});
  };
  return {read, runTo};
}

describe('on the disks', () => {
  it('a slot that stands still is worth a lease from the begin of the read', () => {
    const {read, runTo} = site({});
    read(-8_000);
    read(-1, {fault: 'EIO'});
    read(0, {slot: Uint8Array.from(known!, (byte, at) => (at < recordBytes ? byte : 1))});
    expect(runTo(0)).toEqual(['0 keeps 8000']);
  });

  it('one write ends that for good', () => {
    const {read, runTo} = site({});
    read(0, {slot: next!});
    read(0);
    expect(runTo(0)).toEqual([]);
  });

  it.each([
    ['its last write', next!, ['0 keeps 8000']],
    ['a later daemon', ofLaterDaemon!, []],
    ['rubbish', new Uint8Array(recordBytes), []],
  ])('a node that has left may show %s', (_, slot, lines) => {
    const {read, runTo} = site({}, {left: true});
    read(0, {slot});
    expect(runTo(0)).toEqual(lines);
  });

  it('a majority must be read', () => {
    const {read, runTo} = site({disks: 3});
    for (const [disk, issuedMs] of [-100, 0, -300].entries()) read(issuedMs, {disk});
    expect(runTo(0)).toEqual(['0 keeps 7900', '0 keeps 7900']);
  });
});

describe('in etcd', () => {
  const member = {life: 4, ttlMs: 10_000};
  const own = {
    node: node1,
    present: {nonce: 5, leaseId: 'a'},
    member: {...member, revision: 9},
    mark: null,
  };
  const other = {node: node2, present: null};
  const renew = {kind: 'renew', leaseId: 'a', member: null};

  /** Each read gets the next rows, and null is a fault. Returns the writes, and what was kept. */
  function play(reads: readonly (readonly object[] | null)[], renewal: object = {}) {
    const rest = [...reads];
    const writes: unknown[] = [];
    // oxlint-disable-next-line require-yield
    const ask = function* (question: {kind: string}) {
      if (question.kind !== 'read') writes.push(question);
      const rows = question.kind === 'read' ? rest.shift() : [];
      const more = question.kind === 'renew' && renewal;
      return {issuedMs: 0, outcome: {ok: rows != null, done: true, grantedMs: null, rows, ...more}};
    };
    const {runTo} = site({disks: 0, etcd: true}, {ask: ask as WatcherPorts['ask']});
    return [runTo(reads.length * 1_000), writes];
  }

  it('the lease of the daemon is renewed each second', () => {
    expect(play([[other, own], null, [own]])).toEqual([
      ['0 keeps 9240', '2000 keeps 9240'],
      [renew, renew],
    ]);
  });

  it.each([
    [{grantedMs: 5_000}, ['0 keeps 4245']],
    [{grantedMs: 20_000}, ['0 keeps 9240']],
    [{done: false}, []],
    [{ok: false}, []],
  ])('a renewal with %j keeps %j', (renewal, lines) => {
    expect(play([[own]], renewal)[0]).toEqual(lines);
  });

  it.each([
    ['another node has a lease', [own, {...other, present: {}}]],
    ['it is the lease of another daemon', [{...own, present: {nonce: 6, leaseId: 'b'}}]],
    ['this node has no row', [other]],
  ])('nothing is renewed if %s', (_, rows) => {
    expect(play([rows])).toEqual([[], []]);
  });

  it('a lease that has expired without a claim is acquired again', () => {
    const acquire = {
      kind: 'acquire',
      leaseId: 'a',
      ttlMs: 10_000,
      entry: {life: 4, nonce: 5},
      member,
    };
    const absent = {nodeRevision: 0, markRevision: 0};
    expect(play([[own], [{...own, present: null}]])[1]).toEqual([
      renew,
      {...acquire, ...absent},
      renew,
    ]);
  });

  it.each([[[{...own, present: null, mark: {}}]], [[{...own, present: null, member: null}]], [[]]])(
    'not by the rows %j',
    (rows) => {
      expect(play([[own], rows])[1]).toEqual([renew, renew]);
    },
  );

  it('nothing is said by a node that can not ask', () => {
    expect(site({etcd: true}).runTo(5_000)).toEqual([]);
  });
});
