/** Until when the lease watcher says that no node can take over. */

import {describe, expect, it} from 'vitest';
import {recordBytes} from '../../../src/heartbeat/layout.ts';
import {slotKey, watchLeases, watchOf} from '../../../src/guard/lease-watcher.ts';
import type {DiskListener} from '../../../src/guard/lease-watcher.ts';
import {configOf, defaultShape, type ClusterShape} from '../../../src/tools/sim/shape.ts';
import {clusterConfig, Desk, node1, node2} from '../../engine/rig.ts';
import {machine} from './host.ts';
import {storesOf} from '../../../src/lease/groups.ts';

/** The first two slots that this daemon of node2 writes. */
function slotsOf(incarnation: number): readonly Uint8Array[] {
  const desk = new Desk(clusterConfig({disk: true}), {node: node2, incarnation});
  desk.runUntil(3_000);
  return desk.effects.flatMap((one) => (one.type === 'write-slot' ? [one.bytes] : []));
}

const [[known, next], [ofLaterDaemon]] = [slotsOf(1), slotsOf(2)];

function site(shape: Partial<ClusterShape>, {left = false} = {}) {
  const {timers, log, runTo} = machine();
  const config = configOf({...defaultShape, ...shape});
  const slots = new Map(
    storesOf(config).map(({id}) => [slotKey(id, node2), known!.subarray(0, recordBytes)]),
  );
  slots.set(slotKey(config.links[0]!.id as never, node1), next!);
  const peers = new Map([[node2, {left, incarnation: 1}]]);
  const disks: DiskListener[] = [];
  watchLeases(watchOf({node: node1, config, peers}, slots), {
    timers,
    readDisk: (_disk, listener) => void disks.push(listener),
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

describe('on the witness', () => {
  it('a slot that stands still is worth its lease, until the first write', () => {
    const {read, runTo} = site({disks: 0, etcd: true});
    read(0);
    read(100, {slot: next!});
    read(200);
    expect(runTo(0)).toEqual(['0 keeps 10000']);
  });

  it('a read is enough without the disks, but does not count towards their majority', () => {
    const {read, runTo} = site({disks: 2, etcd: true});
    read(0);
    read(-9_000, {disk: 2});
    read(0, {disk: 1});
    expect(runTo(0)).toEqual(['0 keeps 1000', '0 keeps 8000']);
  });
});
