/** When the addresses of a service are told that a start here is likely. */

import {describe, expect, it} from 'vitest';
import type {ServiceConfig} from '../../src/config/types.ts';
import {clusterConfig, Desk, node1, node2, run, serviceConfig, web} from './rig.ts';

const address = {
  ...serviceConfig().resources[0]!,
  type: 'ip',
  name: 'web.example',
  address: null,
  device: 'eth0',
  label: null,
  prefix: 24,
  checkCarrier: true,
} as const;

const told = ({effects}: Desk) => effects.splice(0).filter((one) => one.type === 'expect-start');

/** node1 runs the service, and has done so for a while. */
function pair(
  service: Partial<ServiceConfig> = {resources: [address]},
  config = clusterConfig({service}),
): readonly [Desk, Desk] {
  const desks = [new Desk(config), new Desk(config, {node: node2})] as const;
  for (const ms of [5_000, 500]) {
    for (const desk of desks) desk.probe('down');
    run(desks, ms);
  }
  desks[0].finish('done');
  run(desks, 70_000);
  expect(desks.map((desk) => desk.state())).toEqual(['STARTED', 'STOPPED']);
  return desks;
}

function silenceEndsMs({engine}: Desk): number {
  return engine.peerView.tracksOf(node1)[0]!.lastMs + engine.config.timing.deadMs;
}

describe('a start is expected', () => {
  it('on cold nodes, and no longer once the service runs', () => {
    const desks = pair();
    expect(desks.map((desk) => told(desk).length > 0)).toEqual([true, true]);
    run(desks, 10_000);
    expect(desks.flatMap(told)).toEqual([]);
  });

  it('never for a service without an address', () => {
    expect(pair({}).flatMap(told)).toEqual([]);
  });

  it('just early enough for a search to end before the dead time does', () => {
    const [, two] = pair();
    const endMs = silenceEndsMs(two);
    told(two);
    two.runUntil(endMs - 701);
    expect(told(two)).toEqual([]);
    two.runUntil(endMs - 700);
    expect(told(two)).toEqual([{type: 'expect-start', service: web, forMs: 2_700}]);
  });

  it('later with a short dead time, where the search takes half of it', () => {
    const usual = clusterConfig({service: {resources: [address]}});
    const [, two] = pair(undefined, {
      ...usual,
      timing: {...usual.timing, deadMs: 900, beatMs: 150},
      links: usual.links.map((link) => ({...link, deadMs: 900})),
      disks: [],
    });
    const endMs = silenceEndsMs(two);
    told(two);
    two.runUntil(endMs - 526);
    expect(told(two)).toEqual([]);
    two.runUntil(endMs - 525);
    expect(told(two)).toHaveLength(1);
  });

  it('while the proof is awaited, but not for ever', () => {
    const [, two] = pair({resources: [address], serviceClass: 'data'});
    const countsAt = [10_000, 20_000, 70_000, 80_000].map((ms) => {
      two.runUntil(silenceEndsMs(two) + ms);
      return told(two).length;
    });
    expect([countsAt[1], countsAt[3]]).toEqual([10, 0]);
  });

  it('from the node that asks before a switch, until its stop has ended', () => {
    const [one, two] = pair();
    told(two);
    two.ready = null;
    one.command({verb: 'switch', service: web, to: node2});
    run([one, two], 200);
    const asked = two.effects.filter(({type}) => type === 'expect-start' || type === 'check-ready');
    expect(asked.at(0)).toMatchObject({type: 'expect-start', holder: node1});
    expect(asked.at(-1)).toMatchObject({type: 'check-ready', isForMove: true});
    const checks = [{word: 'ready', detail: '', about: address.rid}] as const;
    two.give({type: 'ready-result', service: web, checks});
    run([one, two], 5_000);
    told(two);
    run([one, two], 1_000);
    expect([one.state(), told(two)]).toMatchObject(['STOPPING', [{holder: node1}]]);
  });
});
