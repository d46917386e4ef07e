/** Which node holds back `ha sync revert`, because it may still run the service. */

import {expect, test} from 'vitest';
import {restlessNode} from '../../src/daemon/sync/create.ts';
import {clusterConfig, Desk, freeze, node1, node2, run, web} from '../engine/rig.ts';

test.each(['up', 'down'] as const)('a silent node, last seen %s, until it is dead', (seen) => {
  const config = clusterConfig({serviceClass: 'data', service: {orchestrate: 'no'}});
  const [one, two] = [node1, node2].map((node) => new Desk(config, {node})) as [Desk, Desk];
  const restless = (): string | null => restlessNode(one.engine, one.nowMs, web);
  one.probe('down');
  two.probe(seen);
  one.command({verb: 'freeze', scope: {kind: 'service', service: web}, freeze});
  run([one, two], 6_000);
  expect(restless()).toBe(seen === 'up' ? node2 : null);
  one.runUntil(one.nowMs + 60_000);
  expect(restless()).toBe(node2);
  one.command({verb: 'confirm-dead', node: node2});
  expect(restless()).toBeNull();
  two.runUntil(one.nowMs);
  two.take();
  run([one, two], 6_000);
  expect(restless()).toBe(seen === 'up' ? node2 : null);
});

test.each([
  ['boot-1', null],
  ['boot-0', node2],
])('a confirmation counts only until this machine reboots: given in %s', (bootId, expected) => {
  const confirmed = [{node: node2, by: 'root', incarnation: 1, bootId}];
  const desk = new Desk(clusterConfig({serviceClass: 'data'}), {nodeFacts: {confirmed}});
  desk.probe('down');
  desk.command({verb: 'freeze', scope: {kind: 'service', service: web}, freeze});
  desk.runUntil(60_000);
  expect(restlessNode(desk.engine, desk.nowMs, web)).toBe(expected);
});
