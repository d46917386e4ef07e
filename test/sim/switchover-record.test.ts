/** The target of a switchover drops the former primary from the record after its promotion. */

import {describe, expect, test} from 'vitest';
import type {ClusterConfig} from '../../src/config/types.ts';
import {Stage} from './stage.ts';

const fencingAlone = 'disks=0 fence=off';
const clusters = [
  [fencingAlone, 'data'],
  ['disks=1 fence=off', 'data'],
  ['disks=0 etcd=yes', 'exclusive'],
  ['nodes=3 disks=0 quorum=stop', 'exclusive'],
] as const;

const target = (stage: Stage) => stage.engine('node2').services[0]!;

function runUntil(stage: Stage, isReached: () => boolean): void {
  for (let ms = 0; ms < 5_000 && !isReached(); ms += 1) stage.run(1);
  expect(isReached()).toBe(true);
}

/** Returns a cluster in which node2 has just begun to promote its replica. */
function promoting(cluster: string, kind: string, change = (config: ClusterConfig) => config) {
  const boots = ['node1', 'node2', ...(cluster.includes('nodes=3') ? ['node3'] : [])];
  const text = `cluster links=1 damping=0ms ${cluster}
service db copies=postgresql class=${kind} monitor=2s
${boots.map((node) => `boot ${node}`).join('\n')}
run 15s
ha node1 switch db`;
  const stage = new Stage(text, {change});
  runUntil(stage, () => target(stage).state === 'STARTING');
  stage.run(100);
  return stage;
}

/** Expects that this node confirms writes, and that no confirmed write has been lost. */
function expectWrites(stage: Stage, node: string): void {
  const before = stage.confirmedBy(node);
  stage.run(2_000);
  expect(stage.confirmedBy(node)).toBeGreaterThan(before);
  expect(stage.broken).toEqual([]);
}

const gotRecord = (stage: Stage): boolean =>
  stage.effectsOf('node2').some(({type}) => type === 'give-record');

describe.each(clusters)('with %s', (cluster, kind) => {
  test('the target confirms writes before its start has ended', () => {
    const stage = promoting(cluster, kind);
    runUntil(stage, () => stage.confirmedBy('node2') > 0);
    const found = stage.confirmedBy('node2');
    runUntil(stage, () => stage.confirmedBy('node2') > found);
    expect(target(stage).state).toBe('STARTING');
    expect(gotRecord(stage)).toBe(true);
    expect(target(stage).replica.record).toMatchObject({writer: 'node2', copies: []});
    stage.run(10_000);
    expect(target(stage).replica.record!.copies).toContain('node1');
    expectWrites(stage, 'node2');
  });

  test('the service returns if the target loses its power during the promotion', () => {
    const stage = promoting(cluster, kind);
    stage.do('crash node2');
    stage.run(60_000);
    expectWrites(stage, 'node1');
  });

  test.each([
    ['kill-daemon node1', 'start-daemon node1'],
    ['cut * node2>node1', 'heal * node2>node1'],
    ['cut * node1>node2', 'heal * node1>node2'],
  ])('no write is lost after %s, if the target dies as soon as it writes', (fault, repair) => {
    const stage = promoting(cluster, kind);
    stage.do(fault);
    stage.run(1_000);
    stage.do('crash node2');
    stage.do(repair);
    stage.run(40_000);
    stage.do('boot node2');
    stage.run(40_000);
    expectWrites(stage, stage.serving.get('db')![0]!);
  });
});

test('without a medium, commits wait until the former primary has received the record', () => {
  const stage = promoting(fencingAlone, 'data');
  stage.do('cut * node2>node1');
  runUntil(stage, () => target(stage).state === 'STARTED');
  expect(gotRecord(stage)).toBe(false);
  expect(target(stage).replication.earlierSyncSets).toMatchObject([{copies: ['node1']}]);
  stage.do('heal * node2>node1');
  stage.run(5_000);
  expectWrites(stage, 'node2');
});

test('the former primary stays in the record while a trigger can still fail the start', () => {
  const triggers = [{action: 'start', moment: 'blocking_post', command: ['/bin/true']}] as const;
  const stage = promoting(fencingAlone, 'data', (config) => ({
    ...config,
    services: config.services.map((one) => ({...one, triggers})),
  }));
  runUntil(stage, () => target(stage).state === 'STARTED');
  expect(gotRecord(stage)).toBe(false);
});
