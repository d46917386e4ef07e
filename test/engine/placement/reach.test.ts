/** A service whose clients do not reach it where it runs, on two engines that hear each other. */

import {describe, expect, it} from 'vitest';
import {plainPlacement} from '../../../src/config/options/placement.ts';
import type {ClusterConfig, PingConfig, ServiceConfig} from '../../../src/config/types.ts';
import {view} from '../../../src/engine/index.ts';
import {serviceName} from '../../../src/base/common/ids.ts';
import {
  clusterConfig,
  Desk,
  freeze,
  node1,
  node2,
  run,
  serviceConfig,
  startedHere,
  web,
} from '../rig.ts';

const track = {devices: ['eth1'], usesPing: true, delayMs: 10_000};
const lost = 'no carrier on eth1';

interface Two {
  readonly one: Desk;
  readonly two: Desk;
}

/** node1 runs it, and clients reach both. */
function pairOf(service: Partial<ServiceConfig> = {}, change: Partial<ClusterConfig> = {}): Two {
  const config = clusterConfig({serviceClass: 'none', service: {track, ...service}, change});
  const [one, two] = [new Desk(config, {node: node1}), new Desk(config, {node: node2})];
  one.probe('up');
  two.probe('down');
  const probe = {state: 'up', partial: false, verifiable: true, resources: []} as const;
  one.give({type: 'probe-result', service: serviceName('app'), probe});
  for (const desk of [one, two]) carrier(desk, null);
  run([one, two], 8_000);
  expect([one.state(), two.state()]).toEqual(['STARTED', 'STOPPED']);
  return {one, two};
}

function carrier(desk: Desk, fault: string | null): void {
  desk.give({type: 'interfaces', words: [{device: 'eth1', fault}]});
}

function freezeNode(desk: Desk): void {
  desk.command({verb: 'freeze', scope: {kind: 'node'}, freeze});
}

/** Stops, starts and looks as they are asked for, at once. */
function live({one, two}: Two, ms: number): void {
  for (const endMs = one.nowMs + ms; one.nowMs < endMs;) {
    run([one, two], 100);
    for (const desk of [one, two]) {
      const asked = desk.effects.splice(0);
      desk.effects.push(...asked.filter(({type}) => type !== 'probe'));
      const isUp = desk.state() === 'STARTED';
      if (asked.some(({type}) => type === 'probe')) desk.probe(isUp ? 'up' : 'down');
      if (desk.state() === 'STOPPING' || desk.state() === 'STARTING') desk.finish('done');
    }
  }
}

const states = ({one, two: other}: Two): readonly string[] => [one.state(), other.state()];
const stays = ['STARTED', 'STOPPED'];
const moved = ['STOPPED', 'STARTED'];

function local({engine, nowMs}: Desk): {
  readonly waits: string;
  readonly alarms: readonly string[];
} {
  const {services, alarms} = view(engine, nowMs);
  const own = services[0]!.instances.find((one) => one.local !== null);
  return {
    waits: own?.local?.waiting?.detail ?? '',
    alarms: alarms.map(({code, text}) => `${code}: ${text}`),
  };
}

describe('a service whose clients do not reach it', () => {
  it('moves to the node that they reach, once that has lasted', () => {
    const both = pairOf();
    carrier(both.one, lost);
    live(both, 9_000);
    expect(states(both)).toEqual(stays);
    expect(local(both.one)).toMatchSnapshot();
    live(both, 3_000);
    expect(states(both)).toEqual(moved);
  });

  it('cancels a restart in place that does not end', () => {
    const both = pairOf({restarts: 1, monitorMs: 60_000});
    carrier(both.one, lost);
    // Only a part is down, so the other node is not asked first.
    const probe = {state: 'unknown', partial: true, verifiable: true, resources: []} as const;
    both.one.give({type: 'probe-result', service: web, probe});
    expect(both.one.take()).toContain('run-plan start');
    live(both, 9_000);
    expect(states(both)).toEqual(stays);
    live(both, 3_000);
    expect(both.one.take()).toContain('abort-plan');
    expect(states(both)).toEqual(moved);
  });

  it('keeps with its move what both sides had said', () => {
    const both = pairOf();
    both.one.effects.length = 0;
    carrier(both.one, lost);
    live(both, 12_000);
    const entries = both.one.effects.flatMap((one) => (one.type === 'record' ? [one.entry] : []));
    expect(entries.find(({cause}) => cause.reason === 'clients-elsewhere')).toMatchObject({
      kind: 'command',
      service: web,
      cause: {detail: expect.stringContaining(lost) as string},
      data: {
        command: {verb: 'switch', service: web, to: node2},
        actor: 'understudy',
        reach: {node1: 'unreachable', node2: 'reachable'},
      },
    });
  });

  it('does not come back because the first way is well again', () => {
    const both = pairOf();
    carrier(both.one, lost);
    live(both, 12_000);
    carrier(both.one, null);
    live(both, 600_000);
    expect(states(both)).toEqual(moved);
    expect(local(both.two).alarms).toEqual([]);
  });

  it('waits twice as long for the next move, also on the other node', () => {
    const both = pairOf();
    carrier(both.one, lost);
    live(both, 12_000);
    carrier(both.one, null);
    live(both, 60_000);
    carrier(both.two, lost);
    live(both, 18_000);
    expect(states(both)).toEqual(moved);
    live(both, 4_000);
    expect(states(both)).toEqual(stays);
  });

  it('stays where no node is better, and says so first', () => {
    const both = pairOf();
    for (const desk of [both.one, both.two]) carrier(desk, lost);
    live(both, 60_000);
    expect(states(both)).toEqual(stays);
    expect(local(both.one).alarms).toMatchSnapshot();
  });

  it('stays if no other node reports that clients reach it', () => {
    const both = pairOf();
    both.two.give({type: 'interfaces', words: []});
    carrier(both.one, lost);
    live(both, 60_000);
    expect(states(both)).toEqual(stays);
    expect(local(both.one).waits).toContain('node2 has not reported');
  });

  it('does not move for a cable that is back at once', () => {
    const both = pairOf();
    for (let time = 0; time < 2; time += 1) {
      carrier(both.one, lost);
      live(both, 1_500);
      carrier(both.one, null);
      live(both, 2_000);
    }
    live(both, 60_000);
    expect(states(both)).toEqual(stays);
  });

  it('leaves a cable that comes and goes, and never goes back to one', () => {
    const both = pairOf();
    for (let time = 0; time < 20; time += 1) {
      carrier(both.one, lost);
      live(both, 1_500);
      carrier(both.one, null);
      live(both, 2_000);
    }
    expect(states(both)).toEqual(moved);
    // Its way is back, and must last before it counts.
    carrier(both.two, lost);
    live(both, 25_000);
    expect(states(both)).toEqual(moved);
    live(both, 60_000);
    expect(states(both)).toEqual(stays);
  });

  const placement = {...plainPlacement, parents: ['web@node1']};
  const other = serviceConfig({name: serviceName('app'), placement});
  it.each<readonly [string, Partial<ServiceConfig>, Partial<ClusterConfig>, string]>([
    ['moves by command only', {orchestrate: 'no'}, {}, 'orchestrate = no'],
    ['waits for a person everywhere', {}, {takeover: 'manual'}, 'takeover = manual'],
    ['is needed here', {}, {services: [serviceConfig({track}), other]}, 'app depends on web'],
    ['is not watched', {track: undefined!}, {}, ''],
  ])('stays where it %s', (_title, service, change, why) => {
    const both = pairOf(service, change);
    carrier(both.one, lost);
    live(both, 60_000);
    expect(states(both)).toEqual(stays);
    expect(local(both.one).waits).toContain(why);
  });

  it.each<readonly [string, (both: Two) => void, string]>([
    ['this node is frozen', ({one}) => freezeNode(one), 'this node is frozen'],
    [
      'the cluster is frozen',
      ({one}) => void one.command({verb: 'freeze', scope: {kind: 'cluster'}, freeze}),
      'the cluster is frozen',
    ],
    [
      'the other one is drained',
      ({two: to}) => void to.command({verb: 'drain', freeze}),
      'drained',
    ],
  ])('stays while %s', (_title, prepare, why) => {
    const both = pairOf();
    prepare(both);
    carrier(both.one, lost);
    live(both, 60_000);
    expect(both.one.state()).toBe('STARTED');
    expect(local(both.one).waits).toContain(why);
  });

  it('is started where clients reach it, though it ran elsewhere last', () => {
    const config = clusterConfig({serviceClass: 'none', service: {track}});
    const facts = new Map([[web, {...startedHere, bootId: 'boot-0'}]]);
    const both = {one: new Desk(config, {facts}), two: new Desk(config, {node: node2})};
    carrier(both.one, lost);
    carrier(both.two, null);
    for (const desk of [both.one, both.two]) desk.probe('down');
    live(both, 8_000);
    expect(states(both)).toEqual(moved);
  });

  it('stays for the patience where a person has moved it', () => {
    const both = pairOf();
    carrier(both.two, lost);
    live(both, 60_000);
    both.one.command({verb: 'switch', service: web, to: node2});
    live(both, 8_000);
    expect(states(both)).toEqual(moved);
    live(both, 5_000);
    expect(states(both)).toEqual(stays);
  });

  it('is started where it ran last if clients reach no node', () => {
    const both = pairOf();
    for (const desk of [both.one, both.two]) carrier(desk, lost);
    both.one.command({verb: 'restart', service: web});
    live(both, 20_000);
    expect(states(both)).toEqual(stays);
  });
});

const ping: PingConfig = {
  targets: ['10.0.0.1'],
  needed: 1,
  intervalMs: 1_000,
  place: {file: 'cluster.conf', line: 1},
};

describe('a gateway', () => {
  const pings = new Map([node1, node2].map((node) => [node, ping]));

  /** The nodes that it answers, for so long. */
  function answered(both: Two, nodes: readonly Desk[], ms: number): void {
    for (let spentMs = 0; spentMs < ms; spentMs += 1_000) {
      for (const desk of [both.one, both.two]) {
        const answers = nodes.includes(desk) ? [{target: '10.0.0.1', askedMs: desk.nowMs}] : [];
        desk.give({type: 'pinged', answers, fault: null});
      }
      live(both, 1_000);
    }
  }

  it('that answers the other node alone moves the service there', () => {
    const both = pairOf({}, {pings});
    answered(both, [both.one, both.two], 10_000);
    answered(both, [both.two], 20_000);
    expect(states(both)).toEqual(moved);
  });

  it('that answers nobody moves nothing', () => {
    const both = pairOf({}, {pings});
    answered(both, [both.one, both.two], 10_000);
    answered(both, [], 60_000);
    expect(states(both)).toEqual(stays);
  });

  it('that is back after a while answers one node first, and nothing moves', () => {
    const both = pairOf({}, {pings});
    answered(both, [both.one, both.two], 10_000);
    answered(both, [], 60_000);
    answered(both, [both.two], 3_000);
    answered(both, [both.one, both.two], 20_000);
    expect(states(both)).toEqual(stays);
  });

  it('that drops a question now and then moves nothing', () => {
    const both = pairOf({}, {pings});
    for (let time = 0; time < 30; time += 1) {
      answered(both, [both.one, both.two], 1_000);
      answered(both, [both.two], 2_000);
    }
    expect(states(both)).toEqual(stays);
  });

  it('does not count with track = interface', () => {
    const both = pairOf({track: {...track, usesPing: false}}, {pings});
    answered(both, [both.two], 60_000);
    expect(states(both)).toEqual(stays);
  });
});
