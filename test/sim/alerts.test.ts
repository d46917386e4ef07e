/** Rule L16 finds an alert process that keeps something to itself. */

import {expect, onTestFinished, test, vi} from 'vitest';
import * as hidden from '../../src/operator/status/hidden.ts';
import {Teller} from '../../src/operator/alerts/teller.ts';
import {parseScenario, playScenario} from '../../src/tools/sim/scenario.ts';

const story = `cluster links=2 disks=1
service web start=4s
boot node1
boot node2
run 60s
crash node1
run 60s
boot node1
ha node2 drain
run 120s
settled 120s`;

function broken(text = story): readonly string[] {
  onTestFinished(() => void vi.restoreAllMocks());
  const parsed = parseScenario(text);
  if (!parsed.ok) throw new Error(parsed.error);
  return playScenario(parsed.value).match(/BROKEN .*/g) ?? [];
}

test('the real alerts break no rule', () => {
  expect(broken()).toEqual([]);
});

test('a problem without an alert is found', () => {
  vi.spyOn(Teller.prototype, 'due').mockReturnValue([]);
  expect(broken()).toContainEqual(expect.stringMatching(/L16.*NODE_DRAINED/));
});

test('an alert that never ends is found', () => {
  vi.spyOn(hidden, 'isHidden').mockReturnValue(true);
  expect(broken()).toContainEqual(expect.stringMatching(/L16.*NODE_LOST/));
});

test('a broken resource may keep the alert of an unknown one open', () => {
  const text = `cluster disks=0
service web origin=openha resources=2 weak=2 monitor=2s
boot node1
boot node2
run 20s
appear node1 web
run 30s
probe-answers node1 web hang
run 100s
repair-all
die node1 web
run 100s
settled 120s`;
  expect(broken(text)).toEqual([]);
});
