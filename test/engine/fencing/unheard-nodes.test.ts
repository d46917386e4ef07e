/** A start by former files: who was not heard since may go by newer ones, so nothing is proved. */

import {expect, test} from 'vitest';
import {clusterConfig, Desk, exchange, node2} from '../rig.ts';
import {doubtUnheard} from '../../../src/ownership/skew.ts';

const config = clusterConfig({serviceClass: 'none'});

/** Long after every dead time. */
const lateMs = 20_000;

function startedDoubting(): Desk {
  const desk = new Desk(config);
  doubtUnheard(desk.engine);
  desk.probe('down');
  return desk;
}

test('a node that was never heard proves nothing by its silence', () => {
  const trusting = new Desk(config);
  trusting.probe('down');
  trusting.runUntil(lateMs);
  expect(trusting.take()).toContain('run-plan start');
  const desk = startedDoubting();
  desk.runUntil(lateMs);
  expect(desk.take()).not.toContain('run-plan start');
  expect([desk.state(), desk.waiting()]).toEqual(['STOPPED', 'config-skew']);
});

test('the files that are read again end the doubt', () => {
  const desk = startedDoubting();
  desk.runUntil(lateMs);
  desk.give({type: 'reload', config});
  desk.runUntil(2 * lateMs);
  expect(desk.take()).toContain('run-plan start');
});

test('a node that goes by the same files ends it too', () => {
  const desk = startedDoubting();
  const peer = new Desk(config, {node: node2});
  peer.runUntil(1_000);
  exchange(peer, desk);
  desk.runUntil(lateMs);
  expect(desk.take()).toContain('run-plan start');
});
