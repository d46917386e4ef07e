/** Data of which each node has a copy: on one that may be old nobody starts by himself. */

import {describe, expect, it} from 'vitest';
import {baseDefaults} from '../../../src/config/declare/base.ts';
import type {DrbdDisk} from '../../../src/drivers/disk/drbd/type.ts';
import {view, type ServiceFacts} from '../../../src/engine/index.ts';
import type {ActionPlan, ProbeOutcome} from '../../../src/failover/types.ts';
import type {ProbeState} from '../../../src/base/common/words.ts';
import {resourceId} from '../../../src/base/common/ids.ts';
import {clusterConfig, Desk, exchange, node1, node2, web} from '../rig.ts';
import {naming} from '../../naming.ts';

const disk: DrbdDisk = {
  ...baseDefaults,
  rid: resourceId('disk#1'),
  type: 'disk.drbd',
  name: 'r0',
  connectMs: 0,
  startMs: 10_000,
  stopMs: 10_000,
  probeMs: 2_000,
  place: {file: 'web.conf', line: 1},
};
const config = clusterConfig({serviceClass: 'data', service: {resources: [disk]}});

function talk(one: Desk, two: Desk, ms: number): void {
  const endMs = one.nowMs + ms;
  for (let nowMs = one.nowMs; nowMs <= endMs; nowMs += 200) {
    for (const desk of [one, two]) desk.runUntil(nowMs);
    exchange(one, two);
    exchange(two, one);
  }
}

function look(desk: Desk, state: ProbeState, more: Partial<ProbeOutcome> = {}): void {
  const seen = {rid: disk.rid, state, verifiable: true, detail: '', ...more};
  const probe = {state, partial: false, verifiable: true, resources: [seen]};
  desk.give({type: 'probe-result', service: web, probe});
}

/** It runs on node1, where a look says whether node2 has all datas data. */
function running(behind: boolean, of = config): {readonly one: Desk; readonly two: Desk} {
  const one = new Desk(of);
  const two = new Desk(of, {node: node2});
  for (const desk of [one, two]) look(desk, 'down');
  talk(one, two, 6_000);
  one.finish('done');
  look(one, 'up', behind ? {behind} : {});
  talk(one, two, 2_000);
  for (const desk of [one, two]) desk.take();
  return {one, two};
}

const starts = (desk: Desk): readonly ActionPlan[] =>
  desk.effects.flatMap((one) =>
    one.type === 'run-plan' && one.plan.kind === 'start' ? [one.plan] : [],
  );

/** Node1 falls silent, and a person says that it is off. */
function lose(two: Desk): void {
  two.runUntil(two.nowMs + 10_000);
  two.command({verb: 'confirm-dead', node: node1});
  two.runUntil(two.nowMs + 10_000);
}

describe('a copy of the data', () => {
  it('is started on where the other node had said that nothing is missing', () => {
    const {two} = running(false);
    lose(two);
    expect(starts(two)).toHaveLength(1);
    // Nobody is there to be waited for.
    expect(starts(two)[0]).not.toHaveProperty('behind');
  });

  it('that lacked something is started on by order alone', () => {
    const {two} = running(true);
    lose(two);
    expect([two.state(), two.waiting(), starts(two).length]).toEqual(['STOPPED', 'copy-behind', 0]);
    two.command({verb: 'start', service: web});
    two.runUntil(two.nowMs + 1_000);
    expect(starts(two)).toEqual([]);
    two.command({verb: 'start', service: web, force: true});
    two.runUntil(two.nowMs + 1_000);
    expect(starts(two)).toMatchObject([{forced: true}]);
  });

  it.each([true, false])('makes no promise of a takeover where it is old: %s', (behind) => {
    const {one, two} = running(behind, clusterConfig({service: {resources: [disk]}}));
    const promises = [one, two].map((desk) => view(desk.engine, desk.nowMs).takeover.possible);
    expect(promises).toEqual([!behind, !behind]);
  });

  it('counts again once the other node has said so', () => {
    const {one, two} = running(true);
    look(one, 'up');
    talk(one, two, 2_000);
    lose(two);
    expect(starts(two)).toHaveLength(1);
  });

  it('saves which node is ahead, so that a restarted daemon knows it is old', () => {
    const {two} = running(true);
    const facts = new Map<typeof web, ServiceFacts>();
    two.command({verb: 'freeze', scope: {kind: 'service', service: web}, freeze});
    for (const effect of two.effects) {
      if (effect.type === 'persist-service') facts.set(effect.service, effect.facts);
    }
    expect(facts.get(web)?.copies?.record).toMatchObject({writer: node1, copies: []});
  });

  it('refuses a start if the peer was never heard', () => {
    const desk = new Desk(config, {node: node2});
    look(desk, 'down');
    lose(desk);
    expect([desk.waiting(), starts(desk).length]).toEqual(['copy-unheard', 0]);
    const plain = new Desk(clusterConfig({serviceClass: 'data'}), {node: node2});
    plain.probe('down');
    lose(plain);
    expect(starts(plain)).toHaveLength(1);
  });

  it('keeps the service from being moved while it lacks something', () => {
    const {one, two} = running(true);
    one.command({verb: 'switch', service: web, to: null, force: true});
    const [refused] = one.take().filter((line) => line.startsWith('reply'));
    expect(refused).toEqual(naming(/^reply 107: /, 'ha status web'));
    // The replica is catching up, so waiting helps.
    expect(refused).not.toContain('--force');
    one.command({verb: 'switch', service: web, to: null});
    talk(one, two, 3_000);
    expect(one.state()).toBe('STARTED');
    look(one, 'up');
    talk(one, two, 1_000);
    expect(one.take()).toContain('run-plan stop');
    one.finish('done');
    look(one, 'down');
    talk(one, two, 2_000);
    // What was written last may still be on its way.
    expect(starts(two)).toMatchObject([{behind: true}]);
  });
});

describe('a copy that was cut off since the last probe', () => {
  const cut = (one: Desk): void => {
    one.command({verb: 'vouch', service: web, node: node2, writes: true});
  };
  const order = (one: Desk): string | undefined => {
    one.take();
    one.command({verb: 'switch', service: web, to: null, force: true});
    return one.take().find((line) => /^(?:reply|run-plan)/.test(line));
  };

  it('refuses a switch until a probe has shown it to be complete', () => {
    const {one} = running(false);
    one.command({verb: 'probe', service: web});
    cut(one);
    const refused = /^reply 107: no other node has all of the data of web/;
    expect(order(one)).toMatch(refused);
    // Begun before, or while DRBD holds back what is written: neither tells.
    look(one, 'up');
    expect(order(one)).toMatch(refused);
    look(one, 'unknown');
    expect(order(one)).toMatch(refused);
    look(one, 'up', {behind: true});
    expect(order(one)).toMatch(refused);
    look(one, 'up');
    expect(order(one)).toBe('run-plan stop');
  });

  it('is what a daemon waits for that begins while writing is held back', () => {
    const desk = new Desk(config);
    look(desk, 'unknown', {detail: 'its I/O is frozen'});
    desk.runUntil(desk.nowMs + 1_000);
    const [{instances} = {instances: []}] = view(desk.engine, desk.nowMs).services;
    const {detail} = instances.find(({local}) => local !== null)?.local?.waiting ?? {};
    expect(detail).toEqual(naming('disk#1 unknown', 'its I/O is frozen'));
  });

  it('gets nothing of a switch that has begun: the service runs on where its data are', () => {
    const {one, two} = running(false);
    expect(order(one)).toBe('run-plan stop');
    cut(one);
    one.finish('done');
    look(one, 'down');
    talk(one, two, 2_000);
    expect(starts(two)).toEqual([]);
    expect(starts(one)).toHaveLength(1);
    expect(starts(one)[0]).not.toHaveProperty('behind');
    one.finish('done');
    talk(one, two, 1_000);
    expect(one.take()).toContainEqual(naming(/^reply 1: web .*node2.* again$/));
  });
});

const freeze = {by: 'root', why: '', since: '', untilMs: null, until: null};

describe('the question of DRBD whether a node is out', () => {
  const ask = (desk: Desk): string | undefined => {
    desk.take();
    const [node, writes] = desk.engine.node === node1 ? [node2, true] : [node1, false];
    desk.command({verb: 'vouch', service: web, node, writes});
    const said = desk.take();
    expect(said.filter((line) => line.startsWith('record command'))).toHaveLength(
      said.some((line) => line.startsWith('reply 0')) ? 1 : 0,
    );
    return said.find((line) => line.startsWith('reply'));
  };

  it('is answered as for a takeover of class data', () => {
    const {one} = running(false);
    expect(ask(one)).toMatch(/^reply 106: node2 sent a heartbeat/);
    one.runUntil(one.nowMs + 10_000);
    expect(ask(one)).toEqual(naming(/^reply 106: /, 'node2', 'class data', 'powered off'));
    one.command({verb: 'confirm-dead', node: node2});
    expect(ask(one)).toMatch(/^reply 0: .* confirmed that node2 is dead/);
  });

  it('is no yes for a copy that may be old', () => {
    const {two} = running(true);
    lose(two);
    expect(ask(two)).toEqual(naming(/^reply 107: /, 'replica', 'node1'));
  });
});
