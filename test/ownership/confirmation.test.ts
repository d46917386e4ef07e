/** `ha confirm-dead`: what it starts, how long it lasts, and what contradicts it. */

import {describe, expect, it} from 'vitest';
import {exitCodes} from '../../src/base/common/exit-codes.ts';
import {running, stateOn, stopsOn} from './running.ts';

const confirm = 'confirm-dead node1';

describe('after a confirmation the service starts', () => {
  it.each([
    ['the disk', 'disks=1', 'exclusive', 'disk node2 * eio'],
    ['a disk that hangs', 'disks=1', 'exclusive', 'disk node2 * hang'],
    ['the disk, with a watchdog', 'disks=1 watchdog=5s', 'data', 'disk node2 * eio'],
    ['etcd', 'disks=0 etcd=yes', 'exclusive', 'etcd * hang'],
  ])('without %s, and keeps running', (_title, cluster, serviceClass, fault) => {
    const stage = running(cluster, serviceClass, [fault, 'crash node1', 'run 30s']);
    expect(stateOn(stage, 'node2')).toBe('STOPPED');
    expect(stage.order('node2', confirm)?.exit).toBe(exitCodes.done);
    stage.run(120_000);
    expect([stateOn(stage, 'node2'), stage.broken]).toEqual(['STARTED', []]);
    expect(stopsOn(stage, 'node2')).toBe(0);
  });

  it('on the last of three, once both others are confirmed', () => {
    const stage = running('nodes=3 disks=0 quorum=stop', 'exclusive', [
      'crash node1',
      'crash node2',
    ]);
    stage.run(30_000);
    stage.order('node3', confirm);
    stage.run(30_000);
    expect(stateOn(stage, 'node3')).toBe('STOPPED');
    stage.order('node3', 'confirm-dead node2');
    stage.run(60_000);
    expect([stateOn(stage, 'node3'), stage.broken]).toEqual(['STARTED', []]);
    stage.do('boot node1');
    stage.run(60_000);
    expect(stopsOn(stage, 'node3')).toBe(0);
  });

  it('also after a reboot with other files', () => {
    const stage = running('disks=1', 'data', ['crash node1', 'run 30s', `ha node2 ${confirm}`]);
    for (const line of ['crash node2', 'skew node2', 'boot node2']) {
      stage.run(5_000);
      stage.do(line);
    }
    stage.run(30_000);
    expect([stateOn(stage, 'node2'), stage.broken]).toEqual(['STARTED', []]);
  });
});

describe('a confirmation that replaces the lease', () => {
  const alone = () =>
    running('disks=1', 'exclusive', [
      'disk node2 * eio',
      'crash node1',
      'run 30s',
      `ha node2 ${confirm}`,
      'run 10s',
    ]);

  it('outlives the daemon', () => {
    const stage = alone();
    stage.do('kill-daemon node2');
    stage.do('start-daemon node2');
    stage.run(60_000);
    expect([stateOn(stage, 'node2'), stage.broken]).toEqual(['STARTED', []]);
  });

  it('must be repeated after a reboot, because the node may have come back meanwhile', () => {
    const stage = alone();
    for (const line of ['crash node2', 'cut * *>*', 'boot node1', 'boot node2']) {
      stage.do(line);
      stage.run(30_000);
    }
    expect([stateOn(stage, 'node1'), stateOn(stage, 'node2')]).toEqual(['STARTED', 'STOPPED']);
    const last = stage.records.findLast(({node, kind}) => node === 'node2' && kind === 'judged');
    expect(last?.data['clauses']).toContain('D24');
    expect(stage.broken).toEqual([]);
  });

  it('gives way to the acknowledgements of the node that comes back, without a stop', () => {
    const stage = alone();
    stage.do('boot node1');
    stage.run(60_000);
    expect(stage.engine('node2').facts.confirmed).toEqual([]);
    expect(stopsOn(stage, 'node2')).toBe(0);
    stage.do('cut * *>*');
    stage.run(60_000);
    expect(stage.engine('node2').services[0]!.lease.suspension).not.toBeNull();
    expect(stage.broken).toEqual([]);
  });
});

describe('a confirmation in a cluster without a lease', () => {
  const alone = () =>
    running('disks=0', 'data', ['crash node1', 'run 30s', `ha node2 ${confirm}`, 'run 10s']);

  it('must be repeated after a reboot, and then starts the service', () => {
    const stage = alone();
    stage.do('crash node2');
    stage.do('boot node2');
    stage.run(30_000);
    expect(stateOn(stage, 'node2')).toBe('STOPPED');
    expect(stage.order('node2', confirm)?.exit).toBe(exitCodes.done);
    stage.run(30_000);
    expect([stateOn(stage, 'node2'), stage.broken]).toEqual(['STARTED', []]);
  });

  it('starts nothing beside the node that came back while this one was off', () => {
    const stage = alone();
    const meanwhile = ['boot node1', 'ha node1 confirm-dead node2', 'cut * *>*'];
    for (const line of ['crash node2', ...meanwhile, 'boot node2']) {
      stage.do(line);
      stage.run(30_000);
    }
    expect([stateOn(stage, 'node1'), stateOn(stage, 'node2')]).toEqual(['STARTED', 'STOPPED']);
    expect(stage.broken).toEqual([]);
  });
});

describe('a confirmation is refused for a node that', () => {
  it.each([
    ['holds its lease in etcd', 'disks=0 etcd=yes', ['cut * *>*']],
    ['a third node hears', 'nodes=3 disks=0', ['cut * node1>node2', 'cut * node2>node1']],
  ])('%s', (_title, cluster, cuts) => {
    const stage = running(cluster, 'data', [...cuts, 'run 30s']);
    const command = {verb: 'confirm-dead', node: stage.engine('node1').node} as const;
    expect(stage.order('node2', command)?.exit).toBe(exitCodes.unsafe);
    stage.run(30_000);
    expect([stateOn(stage, 'node1'), stateOn(stage, 'node2')]).toEqual(['STARTED', 'STOPPED']);
  });
});

describe('the last slot of a dead node, read when the disk is back,', () => {
  it.each([
    ['confirmation', confirm],
    ['fencing', 'fence node1'],
  ])('does not contradict its %s', (_title, order) => {
    const lost = ['disk node2 * eio', 'run 30s', 'crash node1', 'run 20s'];
    const back = [`ha node2 ${order}`, 'run 20s', 'disk node2 * ok', 'run 60s'];
    const stage = running('disks=1 fence=off', 'data', [...lost, ...back]);
    expect([stateOn(stage, 'node2'), stage.broken]).toEqual(['STARTED', []]);
    expect(stage.view('node2')?.nodes.map(({state}) => state)).toEqual(['dead', 'alive']);
  });
});

describe('a false confirmation to a daemon that has just started', () => {
  it('starts nothing before the slot could be seen to change', () => {
    const stage = running('disks=1', 'data', [
      'cut * *>*',
      'kill-daemon node2',
      'start-daemon node2',
    ]);
    stage.order('node2', {verb: 'confirm-dead', node: stage.engine('node1').node});
    stage.run(30_000);
    expect([stateOn(stage, 'node1'), stateOn(stage, 'node2')]).toEqual(['STARTED', 'STOPPED']);
  });
});
