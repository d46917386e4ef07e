/** A new daemon listens for newer files before it starts a service that lists no other node. */

import {describe, expect, it} from 'vitest';
import {nodeName} from '../../src/base/common/ids.ts';
import type {ServiceClass} from '../../src/config/types.ts';
import {view} from '../../src/engine/index.ts';
import {clusterConfig, Desk, exchange, node1, node2, run, startedHere, web} from './rig.ts';

const nodeFacts = {peers: [{node: node2, incarnation: 1, sequence: 1, keepingUntil: null}]};
const own = (serviceClass: ServiceClass = 'data') =>
  clusterConfig({serviceClass, service: {nodes: [node1]}});
const newer = clusterConfig({service: {nodes: [node2]}, change: {digest: 'fedcba9876543210'}});

function booted(config = own(), options: ConstructorParameters<typeof Desk>[1] = {}): Desk {
  const desk = new Desk(config, {nodeFacts, ...options});
  desk.probe('down');
  return desk;
}

/** A start asks for a new probe first. */
function hasStarted(desk: Desk, atMs = desk.nowMs): boolean {
  desk.runUntil(atMs);
  if (desk.state() !== 'STARTING') desk.probe('down');
  return desk.state() === 'STARTING';
}

describe('while the other node is not heard', () => {
  it.each([
    ['none', 5_000],
    ['address', 15_000],
    ['exclusive', 35_000],
    ['data', 35_000],
  ] as const)('a service of class %s starts after %d ms', (serviceClass, ms) => {
    const desk = booted(own(serviceClass));
    expect([hasStarted(desk, ms - 1), desk.waiting()]).toEqual([false, 'listening']);
    expect(hasStarted(desk, ms)).toBe(true);
  });

  it('the wait is short without a boot, and for a node that was never met', () => {
    const facts = new Map([[web, {...startedHere, lastAction: 'stopped'} as const]]);
    expect(hasStarted(booted(own(), {facts}), 10_000)).toBe(true);
    expect(hasStarted(booted(own(), {nodeFacts: {}}), 5_000)).toBe(true);
  });

  it('an operator ends the wait by a confirmation, and an ordered start waits', () => {
    const desk = booted();
    desk.runUntil(6_000);
    desk.command({verb: 'start', service: web});
    expect([hasStarted(desk), desk.engine.commandsInProgress.size]).toEqual([false, 1]);
    desk.command({verb: 'confirm-dead', node: node2});
    expect(hasStarted(desk)).toBe(true);
  });

  it('a node that the files do not know keeps the service down', () => {
    const node3 = nodeName('node3');
    const desk = booted();
    const successor = new Desk({...newer, nodes: [node2, node3], services: []}, {node: node3});
    run([desk, successor], 2_000);
    expect([hasStarted(desk, 120_000), desk.waiting()]).toEqual([false, 'config-skew']);
  });

  it.each([[[node1]], [[node1, node2]]])('a refused connection stops a start on %j', (nodes) => {
    const desk = booted(clusterConfig({serviceClass: 'none', service: {nodes}}));
    desk.give({type: 'turned-away', node: node2});
    expect([hasStarted(desk, 120_000), desk.waiting()]).toEqual([false, 'config-skew']);
    expect(view(desk.engine, desk.nowMs).alarms.map(({code}) => code)).toContain('CONFIG_SKEW');
  });
});

it('nothing waits in a cluster of one node, or once the other has the same files', () => {
  expect(hasStarted(booted({...own(), nodes: [node1]}))).toBe(true);
  const desk = booted();
  run([desk, new Desk(own(), {node: node2})], 100);
  expect(hasStarted(desk)).toBe(true);
});

it('a node that is heard late with other files keeps the service down, even once gone', () => {
  const desk = booted();
  desk.runUntil(30_000);
  run([desk, new Desk(newer, {node: node2, nowMs: 30_000})], 2_000);
  expect([hasStarted(desk, 120_000), desk.waiting()]).toEqual([false, 'config-skew']);
});

it('CONFIG_SKEW leaves the status with the heartbeat that shows the same files', () => {
  const desk = booted();
  const codes = () => view(desk.engine, desk.nowMs).alarms.map(({code}) => code);
  run([desk, new Desk(newer, {node: node2, incarnation: 2})], 3_000);
  expect(codes()).toContain('CONFIG_SKEW');
  const same = new Desk(own(), {node: node2, incarnation: 3, nowMs: desk.nowMs});
  for (let turn = 0; turn < 20 && desk.engine.peers.get(node2)!.isSkewed; turn += 1) {
    same.runUntil(same.nowMs + 50);
    exchange(same, desk);
    exchange(desk, same);
  }
  expect([...desk.engine.alarms.values()]).toMatchObject([{code: 'CONFIG_SKEW'}]);
  expect(codes()).not.toContain('CONFIG_SKEW');
});
