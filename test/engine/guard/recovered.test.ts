/** The deadlines of a daemon that finds its services running, and no guard. It starts at 10 s. */

import {describe, expect, it} from 'vitest';
import type {SavedDeadlines} from '../../../src/guard/types.ts';
import type {NodeFacts} from '../../../src/state/saved-state.ts';
import {naming} from '../../naming.ts';
import {clusterConfig, Desk, disk, startedHere, web} from '../rig.ts';

const config = clusterConfig({serviceClass: 'exclusive', disk: true});
const facts = new Map([[web, startedHere]]);
const targets = {
  suspendable: {loose: [], canSuspend: true},
  killable: {loose: [], canSuspend: false},
  loose: {loose: ['app#1'], canSuspend: false},
};

function restarted(saved: SavedDeadlines | null, nodeFacts: Partial<NodeFacts> = {}): Desk {
  const guard = [
    {kind: 'recovered', saved},
    {kind: 'holding', pid: 7, resetFault: null, found: []},
  ] as const;
  return new Desk(config, {facts, nodeFacts, guard, nowMs: 10_000});
}

function measure(desk: Desk, kind: keyof typeof targets): void {
  const report = {kind: 'kill-targets', service: web, removed: [], ...targets[kind]} as const;
  desk.give({type: 'guard', report});
}

function savedAt(endMs: number, isAlone = false): SavedDeadlines {
  return {deadlines: [{service: web, endMs}], isAlone};
}

function endMsOf({effects}: Desk): number | undefined {
  const terms = effects.flatMap((one) => (one.type === 'guard' ? one.order.terms : []));
  return terms.at(-1)?.endMs;
}

describe('a new daemon without a lease', () => {
  // The reserve for the stop is 4 s.
  it.each([
    ['keeps to a deadline that is ahead', savedAt(12_000), 'loose', 12_000],
    ['keeps to a near one if no reset is needed', savedAt(10_500), 'killable', 10_500],
    ['enforces at once one that has passed', savedAt(9_000), 'suspendable', 10_000],
    ['gets time for a stop instead of a reset', savedAt(9_000), 'loose', 13_500],
    ['gets time for a lease if the other nodes were off', savedAt(0, true), 'suspendable', 11_500],
    ['gets the same time if no deadline was saved', null, 'suspendable', 11_500],
    ['and more if the service cannot be suspended', null, 'killable', 13_500],
  ] as const)('%s', (_, saved, kind, endMs) => {
    const desk = restarted(saved);
    measure(desk, kind);
    expect(endMsOf(desk)).toBe(endMs);
  });

  it('enforces no deadline that has passed before the guard can act on it', () => {
    expect(endMsOf(restarted(savedAt(9_000)))).toBe(13_500);
  });

  it('gains no time by a reload', () => {
    const desk = restarted(savedAt(12_000));
    measure(desk, 'suspendable');
    const reloaded = {...config};
    desk.give({type: 'reload', config: reloaded});
    desk.runUntil(11_500);
    expect(desk.engine.config).toBe(reloaded);
    expect(endMsOf(desk)).toBe(12_000);
  });

  it('has a whole lease after --keep, also if the last daemon has saved no deadlines', () => {
    const former = new Desk(config, {facts});
    former.probe('up');
    former.command({verb: 'shutdown', keep: true, keepMs: 60_000});
    const desk = restarted(null, former.engine.facts);
    measure(desk, 'suspendable');
    expect(endMsOf(desk)).toBeGreaterThanOrEqual(18_000);
  });
});

it('the first lease of a new daemon lifts the recovered deadline', () => {
  const desk = restarted(savedAt(11_000));
  measure(desk, 'suspendable');
  desk.probe('up');
  desk.runUntil(10_500);
  desk.give({type: 'disk-state', disk, action: 'write', issuedMs: desk.nowMs, fault: null});
  expect(endMsOf(desk)).toBe(18_500);
});

it.each([
  ['counts the time up to the recovered deadline', 'stopping'],
  ['counts up to a deadline on which the guard has already acted', 'left'],
] as const)('the alarm about the stop %s', (_, kind) => {
  const desk = restarted(savedAt(9_000));
  measure(desk, 'loose');
  desk.probe('up');
  desk.runUntil(11_500);
  const news = {kind, service: web, lateMs: 0, remains: []};
  desk.give({type: 'guard', report: {kind: 'news', news}});
  desk.runUntil(11_600);
  const alarms = desk.effects.flatMap((one) => (one.type === 'notice' ? one.cause.detail : []));
  expect(alarms).toContainEqual(naming('2000 ms'));
});
