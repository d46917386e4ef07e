/**
 * Rule L23 requires a takeover from a node that is entitled to it, and from no other. Rule L24
 * requires that the status agrees with the clients.
 */

import {expect, it} from 'vitest';
import {step as engineStep} from '../../src/engine/index.ts';
import {Coverage} from '../../src/tools/sim/checks/coverage.ts';
import type {StepFunction} from '../../src/tools/sim/daemon-ports.ts';
import {runSchedule} from '../../src/tools/sim/explore.ts';
import {parseScenario} from '../../src/tools/sim/scenario.ts';
import type {TimedAction} from '../../src/tools/sim/schedule.ts';

const settled = 'boot node1; boot node2; run 35s';
const lossMs = 35_000;

/** An engine that starts nothing by itself from the loss of node1 until `delayMs` later. */
const lateBy =
  (delayMs: number): StepFunction =>
  (engine, input, nowMs) => {
    const isIdle = nowMs > lossMs - 5_000 && nowMs < lossMs - 5_000 + delayMs;
    const orchestrate = isIdle && engine.node === 'node2' ? 'no' : 'ha';
    for (const one of engine.services) {
      if (one.config.orchestrate !== orchestrate) one.config = {...one.config, orchestrate};
    }
    return engineStep(engine, input, nowMs);
  };

/** Returns the rule that breaks before the scenario ends, and the seconds that L23 has judged. */
function play(text: string, step: StepFunction): {broken: string | null; judgedMs: number} {
  const scenario = parseScenario(text.replaceAll('; ', '\n'));
  if (!scenario.ok) throw new Error(scenario.error);
  const actions: TimedAction[] = [];
  let endMs = 0;
  for (const {step: line} of scenario.value.lines) {
    if (line.kind === 'do') actions.push({atMs: endMs, action: line.action});
    else endMs += line.ms;
  }
  const schedule = {seed: 1, shape: scenario.value.shape, actions, quietFromMs: endMs, endMs};
  const coverage = new Coverage();
  const violation = coverage.measure(() => runSchedule(schedule, {step}));
  const broken = violation !== null && violation.atMs < endMs ? violation.rule : null;
  return {broken, judgedMs: coverage.downtimeMs.get('judged') ?? 0};
}

const cutOff = 'cut * *>*; disk node1 * hang';

it.each([
  ['disks=0', 'class=none', 'crash node1'],
  ['disks=0 ping=yes', 'class=address', 'crash node1'],
  ['disks=1', '', 'crash node1'],
  ['disks=1', '', cutOff],
  ['disks=1', '', 'kill-daemon node1'],
  ['disks=3', '', 'disk node2 hb#3 hang; crash node1'],
  ['disks=0 etcd=yes', '', 'crash node1'],
  ['disks=1 watchdog=5s', 'class=data', 'panic node1'],
  ['disks=0 fence=off', 'class=data', 'panic node1'],
  ['disks=0', 'class=data', 'ha node1 shutdown'],
  ['disks=1', 'copies=postgresql', 'crash node1'],
])('requires a takeover with %s and "%s" after "%s"', (cluster, service, loss) => {
  const text = `cluster ${cluster}; service web ${service}; ${settled}; ${loss}; run 90s`;
  expect(play(text, engineStep).broken).toBeNull();
  expect(play(text, lateBy(Infinity)).broken).toBe('L23');
});

it.each([
  ['disks=1', 'class=data', 'crash node1'],
  ['disks=1', '', 'disk node2 * eio; crash node1'],
  ['disks=1 takeover=manual', '', 'crash node1'],
  ['disks=0 ping=yes', 'class=address', 'ping node2 none; crash node1'],
  ['disks=0 fence=off', 'class=data', 'bmc node1 hang; panic node1'],
  ['disks=1', 'copies=postgresql', 'copy node2 cut; run 30s; crash node1'],
])('requires none with %s and "%s" after "%s"', (cluster, service, loss) => {
  const text = `cluster ${cluster}; service web ${service}; ${settled}; ${loss}; run 90s`;
  expect(play(text, lateBy(Infinity)).broken).toBeNull();
});

it('notices a takeover that comes 10 s after its usual 9 s', () => {
  const text = `cluster; service web; ${settled}; crash node1; run 90s`;
  expect(play(text, lateBy(9_000)).broken).toBeNull();
  expect(play(text, lateBy(19_000)).broken).toBe('L23');
});

it('counts the downtime before a takeover as judged', () => {
  const {judgedMs} = play(`cluster; service web; ${settled}; crash node1; run 90s`, engineStep);
  expect(judgedMs).toBeGreaterThanOrEqual(7_000);
  expect(judgedMs).toBeLessThanOrEqual(10_000);
});

/** An engine that keeps the last result of its probes once the service has started. */
const blind: StepFunction = (engine, input, nowMs) => {
  const isIgnored = input.type === 'probe-result' && nowMs > lossMs - 5_000;
  return engineStep(engine, isIgnored ? {type: 'tick'} : input, nowMs);
};

it('notices a status that says OK although the service has crashed', () => {
  const text = `cluster; service web monitor=2s; ${settled}; die node1 web; run 90s`;
  expect(play(text, engineStep).broken).toBeNull();
  expect(play(text, blind).broken).toBe('L24');
});
