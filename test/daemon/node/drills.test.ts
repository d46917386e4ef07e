/** What a drill puts out of order, and for how long. */

import {beforeEach, expect, test} from 'vitest';
import {beginDrill, Outages, type DrillPorts} from '../../../src/daemon/node/drills.ts';
import type {DrillCommand} from '../../../src/base/common/drill.ts';
import {naming} from '../../naming.ts';

const notes: string[] = [];
let ports: DrillPorts;
let nowMs = 0;

beforeEach(() => {
  notes.length = 0;
  const note = (text: string): void => void notes.push(text);
  ports = {outages: new Outages(() => nowMs), links: ['hb#1', 'hb#2'], disks: ['hb#9'], note};
});

const begin = (order: Partial<DrillCommand>) =>
  beginDrill({fault: 'cut', medium: null, forMs: 30_000, ...order}, 'root@pts/1', ports);

test('a cut link is deaf and mute until its time is over', () => {
  expect(begin({medium: 'hb#1'}).text).toBe('hb#1 cut for 30s');
  expect(notes).toEqual([naming('hb#1 cut', '30s', 'root@pts/1')]);
  const {outages} = ports;
  expect([outages.isDeaf('hb#1'), outages.isMute('hb#1')]).toEqual([true, true]);
  expect(outages.isDeaf('hb#2')).toBe(false);
  nowMs += 30_000;
  expect([outages.isDeaf('hb#1'), outages.isMute('hb#1')]).toEqual([false, false]);
});

test('a deaf node is still heard, and keeps its disk', () => {
  begin({fault: 'deafen'});
  const {outages} = ports;
  expect([outages.isDeaf('hb#2'), outages.isMute('hb#2')]).toEqual([true, false]);
  expect(outages.isDeaf('hb#9')).toBe(false);
});

test.each<[string, Partial<DrillCommand>]>([
  ['a link it does not have', {medium: 'hb#7'}],
  ['a link that is asked to fail as a disk', {fault: 'disk-fail', medium: 'hb#1'}],
])('%s is said, and nothing is done', (_name, order) => {
  expect(begin(order)).toMatchObject({
    exit: 5,
    text: expect.stringMatching(/its (?:links|disks) are hb#/),
  });
  expect(notes).toEqual([]);
});

test('a disk that should fail on a node without disks is missing, not a link', () => {
  ports = {...ports, disks: []};
  expect(begin({fault: 'disk-fail'})).toMatchSnapshot({exit: 5});
  expect(begin({fault: 'disk-fail', medium: 'hb#9'}).text).toMatchSnapshot();
});
