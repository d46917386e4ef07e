/** Where services ran and why, from the journals of a pair. */

import {expect, test} from 'vitest';
import {reasons} from '../../../src/base/common/reasons.ts';
import type {EventRecord} from '../../../src/operator/status/events.ts';
import {laneLines, presentOf} from '../../../src/operator/status/history/lanes.ts';
import {momentsOf} from '../../../src/operator/status/history/moments.ts';
import {stretchesOf} from '../../../src/operator/status/history/stretches.ts';
import {textOf} from '../../../src/operator/status/lines.ts';
import {afterCrash, crashJournal} from '../../web/page/scenes.ts';
import {healthy, own, service} from '../views.ts';

const minuteMs = 60_000;
const view = afterCrash();
const nowMs = Date.parse(view.at);
const stretches = stretchesOf(crashJournal, presentOf(view));

const told = (name: string): readonly string[] =>
  stretches
    .filter((one) => one.service === name && one.activity !== 'changes')
    .sort((a, b) => a.fromMs - b.fromMs)
    .map(({node, activity, fromMs, toMs}) => {
      const [from, to] = [fromMs, toMs].map((ms) => Math.round((nowMs - ms) / minuteMs));
      return `${node} ${activity} ${from}-${to}`;
    });

test('a service runs where its last start was, until its stop', () => {
  expect(told('web')).toEqual([
    'node1 runs 298-200',
    'node2 runs 200-60',
    'node2 unknown 60-0',
    'node1 runs 60-0',
  ]);
});

test('a service without a change runs since its start', () => {
  expect(told('db')).toContain('node1 runs 297-0');
});

test('a state that no journal has comes from the status', () => {
  const calm = healthy({services: [service('old', {instances: [own('STARTED')]})]});
  expect(stretchesOf([], presentOf(calm))).toEqual([
    {
      service: 'old',
      node: 'node1',
      activity: 'runs',
      state: 'STARTED',
      fromMs: nowMs - 720_000,
      toMs: nowMs,
    },
  ]);
});

test('a takeover is one moment with its reason, proof and evidence', () => {
  const takeover = momentsOf(crashJournal).find(({proof}) => proof !== null);
  expect(takeover).toMatchObject({
    node: 'node1',
    service: 'web',
    title: 'node1 takes web over from node2',
    because: reasons['disk-lease-expired'],
    proof: expect.stringContaining('allowed'),
    evidence: ['hb#3: slot unchanged'],
  });
});

test('a daemon that arms its watchdog or shuts down has not started', () => {
  const daemon = (reason: string, data: EventRecord['data']): EventRecord => ({
    ...crashJournal[0]!,
    cause: {reason, detail: ''},
    data,
  });
  const records = [
    ...crashJournal.filter(({service: name}) => name === 'db'),
    daemon('watchdog-armed', {watchdog: 'armed'}),
    daemon('shutdown', {keep: true}),
    daemon('self-fenced', {method: 'watchdog'}),
    daemon('duplicate-node', {incarnation: 2, before: 1}),
  ];
  const titles = momentsOf(records.slice(-4)).map(({title}) => title);
  expect(titles).toEqual([
    'watchdog of node1: armed',
    'the daemon of node1 shuts down',
    'node1 resets itself',
  ]);
  const present = presentOf(view);
  expect(stretchesOf(records, present)).toEqual(stretchesOf(records.slice(0, -4), present));
});

test('a record of an unknown form is left out', () => {
  const odd: EventRecord = {...crashJournal[0]!, kind: 'transition', data: {from: 1}, service: 'x'};
  expect(stretchesOf([odd], {atMs: nowMs, silent: new Map(), instances: []})).toEqual([]);
  expect(momentsOf([odd])).toEqual([]);
});

test('the terminal shows the nodes in the order of time', () => {
  const range = {fromMs: nowMs - 360 * minuteMs, toMs: nowMs, width: 79, rowsMax: 8};
  const lines = laneLines(stretches, range).map((line) => line.map(textOf).join(''));
  expect(lines).toMatchInlineSnapshot(`
    [
      "last 6 h                         = runs  ~ changes  x failed  ! down  ? unknown",
      "web           ...........node1=============node2====================node1======",
      "db            ...........node1=================================================",
    ]
  `);
});
