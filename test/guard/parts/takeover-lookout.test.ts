import {describe, expect, it} from 'vitest';
import {hashName} from '../../../src/base/common/hash.ts';
import {nodeName, serviceName, type ServiceName, diskId} from '../../../src/base/common/ids.ts';
import type {ServiceState} from '../../../src/base/common/words.ts';
import {TakeoverLookout, type LookoutInstructions} from '../../../src/guard/takeover-lookout.ts';
import {encodeSlot} from '../../../src/heartbeat/slot.ts';
import {auth, reportsOf, disk, frameOf, node1, node2} from '../../heartbeat/cluster-of-frames.ts';
import {web} from '../rig.ts';
import {mediumHash} from '../../../src/heartbeat/medium-hash.ts';

const [db, clone, node3] = [serviceName('db'), serviceName('clone'), nodeName('node3')];

function site() {
  const world = {nowMs: 0};
  const taken: ServiceName[] = [];
  const config = {timing: {deadMs: 5_000}} as LookoutInstructions['config'];
  const order = {node: node1, config, clones: new Map([[clone, 2]]), peers: new Map()};
  const ports = {auth, nowMs: () => world.nowMs, taken: (one: ServiceName) => taken.push(one)};
  return {lookout: new TakeoverLookout(order, [web, db, clone], ports), world, taken};
}

const only = (name: ServiceName, state: ServiceState) => (one: ServiceName) =>
  one === name ? state : 'STOPPED';

/** node2's slot, in which `web` runs. Its state is on a later page. */
function slot(sequence: number, store = disk): Uint8Array {
  const reports = reportsOf(60);
  reports[59] = {...reports[59]!, service: hashName(web), state: 'STARTED'};
  const frame = frameOf({medium: mediumHash(store), sequence, reports});
  return encodeSlot(frame, {slotBlocks: 4, auth}).bytes;
}

describe('the lookout', () => {
  it('reports only the service that a peer has begun to start', () => {
    const {lookout, taken} = site();
    lookout.hearPeer(node2, only(db, 'START_READY'));
    lookout.hearPeer(node2, only(db, 'UNKNOWN'));
    lookout.hearPeer(node2, only(web, 'STARTING'));
    expect(taken).toEqual([web]);
  });

  it('reports a clone when the other nodes fill its maximum at the same time', () => {
    const {lookout, world, taken} = site();
    lookout.hearPeer(node2, only(clone, 'STARTED'));
    world.nowMs = 5_000;
    lookout.hearPeer(node3, only(clone, 'STARTED'));
    expect(taken).toEqual([]);
    lookout.hearPeer(node2, only(clone, 'STARTED'));
    expect(taken).toEqual([clone]);
  });

  it('reports a service that runs frozen on a peer', () => {
    const {lookout, taken} = site();
    lookout.hearPeer(node2, only(db, 'FROZEN_STOP'));
    lookout.hearPeer(node2, only(web, 'FROZEN_START'));
    expect(taken).toEqual([web]);
  });

  it('does not count an instance of a clone that is still starting', () => {
    const {lookout, taken} = site();
    lookout.hearPeer(node2, only(clone, 'STARTED'));
    lookout.hearPeer(node3, only(clone, 'STARTING'));
    expect(taken).toEqual([]);
  });

  it('believes a slot only if it is intact and has advanced', () => {
    const {lookout, taken} = site();
    const damaged = slot(6).map((byte, at) => (at === 70 ? byte ^ 1 : byte));
    for (const one of [slot(5), slot(5), slot(4), damaged])
      lookout.hearSlot({id: disk}, node2, one);
    expect(taken).toEqual([]);
    lookout.hearSlot({id: disk}, node2, slot(6));
    expect(taken).toEqual([web]);
  });

  it('reads a slot on the witness in the same way', () => {
    const {lookout, taken} = site();
    const id = diskId('arbitrator#1');
    lookout.hearSlot({id}, node2, slot(5, id));
    expect(taken).toEqual([]);
    lookout.hearSlot({id}, node2, slot(6, id));
    expect(taken).toEqual([web]);
  });
});
