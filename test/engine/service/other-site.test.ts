/** A service with a disaster site, seen from one node of each site. */

import {describe, expect, it} from 'vitest';
import {quorumOf} from '../../../src/config/cluster/quorum.ts';
import type {ClusterConfig, ServiceClass} from '../../../src/config/types.ts';
import {nodeName, resourceId, type NodeName} from '../../../src/base/common/ids.ts';
import {Desk, clusterConfig, freeze, node1, node2, run, startedHere, web} from '../rig.ts';
import {naming} from '../../naming.ts';

/** node2 is the disaster site of web. */
function deskOf(node: NodeName, serviceClass: ServiceClass): Desk {
  const desk = new Desk(clusterConfig({serviceClass, service: {drpnodes: [node2]}}), {node});
  desk.probe('down');
  return desk;
}

const isStarted = (desk: Desk): boolean => desk.take().includes('run-plan start');

describe('a node of the disaster site', () => {
  it.each(['none', 'address', 'exclusive'] as const)(
    'starts nothing by itself, whatever its class accepts: %s',
    (serviceClass) => {
      const desk = deskOf(node2, serviceClass);
      desk.runUntil(60_000);
      expect(desk.waiting()).toBe('other-site');
      desk.command({verb: 'confirm-dead', node: node1});
      desk.runUntil(120_000);
      expect([desk.state(), isStarted(desk)]).toEqual(['STOPPED', false]);
    },
  );

  it('does not hold up the main site if it only keeps copies', () => {
    const stateOn = (node: NodeName, more: object, facts = new Map()): string => {
      const desk = new Desk(clusterConfig({service: {drpnodes: [node2]}}), {node, facts});
      const unclear = {state: 'unknown', verifiable: true, detail: '', ...more} as const;
      const resources = [{rid: resourceId('app#1'), ...unclear}];
      const probe = {state: 'unknown', partial: false, verifiable: true, resources} as const;
      desk.give({type: 'probe-result', service: web, probe});
      return desk.state();
    };
    const missing = {missing: true};
    expect([stateOn(node2, missing), stateOn(node1, missing)]).toEqual(['STOPPED', 'UNKNOWN']);
    expect(stateOn(node2, missing, new Map([[web, startedHere]]))).toBe('UNKNOWN');
    // A probe that hangs does not exclude that a person has started the service.
    expect(stateOn(node2, {})).toBe('UNKNOWN');
  });

  it('starts the service by order once the main site is off', () => {
    const desk = deskOf(node2, 'exclusive');
    desk.runUntil(60_000);
    desk.command({verb: 'start', service: web});
    expect(isStarted(desk)).toBe(false);
    desk.command({verb: 'confirm-dead', node: node1});
    expect(isStarted(desk)).toBe(false);
    desk.command({verb: 'start', service: web});
    expect(isStarted(desk)).toBe(true);
    // The main site may have moved it several times that nobody heard here.
    expect(desk.epoch()).toBeGreaterThan(100);
  });
});

describe('a node of the main site', () => {
  it('waits after its boot until the disaster site reports or an operator confirms', () => {
    const desk = deskOf(node1, 'address');
    desk.runUntil(60_000);
    expect([desk.waiting(), isStarted(desk)]).toEqual(['proof-too-weak', false]);
    desk.command({verb: 'confirm-dead', node: node2});
    expect(isStarted(desk)).toBe(true);
  });

  it('takes a service back that could not be started at the disaster site', () => {
    const [main, other] = [deskOf(node1, 'exclusive'), deskOf(node2, 'exclusive')];
    run([main, other], 3_000);
    main.finish('done');
    run([main, other], 1_000);
    main.command({verb: 'switch', service: web, to: node2});
    run([main, other], 300);
    main.finish('done');
    main.probe('down');
    run([main, other], 2_000);
    expect([main.take().includes('run-plan stop'), isStarted(other)]).toEqual([true, true]);
    other.finish('failed');
    run([main, other], 3_000);
    expect([other.state(), isStarted(main)]).toEqual(['START_FAILED', true]);
  });

  it('needs no proof once the disaster site has said that it does not run it', () => {
    const [main, other] = [deskOf(node1, 'exclusive'), deskOf(node2, 'exclusive')];
    const scope = {kind: 'service', service: web} as const;
    main.command({verb: 'freeze', scope, freeze});
    run([main, other], 5_000);
    main.runUntil(main.nowMs + 60_000);
    expect(isStarted(main)).toBe(false);
    main.command({verb: 'unfreeze', scope});
    main.probe('down');
    expect([main.waiting(), isStarted(main)]).toEqual(['nothing', true]);
  });
});

describe('a planned move', () => {
  const node3 = nodeName('node3');
  const nodes = [node1, node2, node3];
  const base = clusterConfig({
    serviceClass: 'exclusive',
    service: {nodes, drpnodes: [node3]},
    change: {nodes},
  });
  // An expired right to run proves within a site that a silent node has stopped.
  const config = {...base, quorum: quorumOf('stop', base)};

  /** web runs on node1. */
  function threeNodes(): [Desk, Desk, Desk] {
    const desks = nodes.map((node) => new Desk(config, {node})) as [Desk, Desk, Desk];
    for (const desk of desks) desk.probe('down');
    run(desks, 3_000);
    desks[0].finish('done');
    run(desks, 3_000);
    return desks;
  }

  it('does not begin while a silent node would keep the other site from the start', () => {
    const [one, , three] = threeNodes();
    run([one, three], 60_000);
    one.take();
    one.command({verb: 'switch', service: web, to: node3});
    expect(one.take().join()).toEqual(naming(/reply 1: .*node2 .*site.*it is off/));
    expect(one.state()).toBe('STARTED');
    one.command({verb: 'confirm-dead', node: node2});
    one.command({verb: 'switch', service: web, to: node3});
    run([one, three], 300);
    expect(one.take()).toContain('run-plan stop');
  });

  it('does not begin to a node that has not heard the silent disaster site', () => {
    const [one] = threeNodes();
    const again = new Desk(config, {node: node2, incarnation: 2, nowMs: one.nowMs});
    again.probe('down');
    run([one, again], 60_000);
    one.take();
    one.command({verb: 'switch', service: web, to: node2});
    expect([one.state(), one.take().join()]).toEqual(['STARTED', expect.stringContaining('reply')]);
  });
});

it('comes back to the disaster site if the main site can not start it', () => {
  const config = clusterConfig({serviceClass: 'exclusive', service: {drpnodes: [node2]}});
  const facts = new Map([[web, startedHere]]);
  const [main, other] = [deskOf(node1, 'exclusive'), new Desk(config, {node: node2, facts})];
  other.probe('up');
  run([main, other], 3_000);
  other.command({verb: 'switch', service: web, to: node1});
  run([main, other], 300);
  main.command({verb: 'freeze', scope: {kind: 'node'}, freeze});
  other.finish('done');
  other.probe('down');
  other.take();
  run([main, other], 5_000);
  expect([main.state(), isStarted(other)]).toEqual(['STOPPED', true]);
});

describe('a reload while the other node is silent', () => {
  const configOf = (drpnodes: readonly NodeName[], letter: 'a' | 'b'): ClusterConfig => {
    const change = {digest: letter.repeat(16)};
    return clusterConfig({serviceClass: 'exclusive', disk: true, service: {drpnodes}, change});
  };

  it.each([
    ['still ends with its right', [], 'STOPPING'],
    ['needs no lease', [node2], 'STARTED'],
  ] as const)('a service that runs at the main site %s', (_what, before, state) => {
    const desks = [node1, node2].map((node) => new Desk(configOf(before, 'a'), {node}));
    const [one] = desks as [Desk, Desk];
    for (const desk of desks) desk.probe(desk === one ? 'up' : 'down');
    run(desks, 3_000);
    one.give({type: 'propose', config: configOf([node2], 'b')});
    one.runUntil(60_000);
    expect(one.state()).toBe(state);
  });

  // By its old files the silent node is bound by no lease, or starts the service without an order.
  it.each([
    ['joins two sites', [node2], []],
    ['makes two sites', [], [node2]],
  ] as const)('and that %s takes nothing over once it is in force', (_what, before, after) => {
    const desks = [node1, node2].map((node) => new Desk(configOf(before, 'a'), {node}));
    const [one] = desks as [Desk, Desk];
    for (const desk of desks) desk.probe(desk === one ? 'down' : 'up');
    run(desks, 3_000);
    one.give({type: 'reload', config: configOf(after, 'b')});
    one.runUntil(60_000);
    expect(isStarted(one)).toBe(false);
    expect(one.waiting()).toBe('config-skew');
  });

  it('does not rely on what a node said that may start the service by its old files', () => {
    const desks = [node1, node2].map((node) => new Desk(configOf([], 'a'), {node}));
    const [one] = desks as [Desk, Desk];
    const scope = {kind: 'service', service: web} as const;
    for (const desk of desks) desk.command({verb: 'freeze', scope, freeze});
    for (const desk of desks) desk.probe('down');
    run(desks, 3_000);
    one.give({type: 'reload', config: configOf([node2], 'b')});
    one.runUntil(60_000);
    one.command({verb: 'unfreeze', scope});
    one.probe('down');
    expect([one.waiting(), isStarted(one)]).toEqual(['config-skew', false]);
  });
});
