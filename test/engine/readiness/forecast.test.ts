/** All nodes show the forecast of the node that would take over, in simulated clusters. */

import {expect, it} from 'vitest';
import {liveTimeline} from '../../../src/cli/config/live-timeline.ts';
import type {DaemonView} from '../../../src/operator/control/daemon-view.ts';
import {headline} from '../../../src/operator/status/headline.ts';
import {formatWait} from '../../../src/operator/status/model.ts';
import {slowestText} from '../../../src/operator/status/unguarded.ts';
import {Stage} from '../../sim/stage.ts';

/** node1 runs the service. */
function calm(cluster: string, service: string, nodes = ['node1', 'node2']): Stage {
  const boots = nodes.map((node) => `boot ${node}`).join('\n');
  return new Stage(`cluster ${cluster}\nservice web ${service}\n${boots}\nrun 30s`);
}

function play(stage: Stage, lines: string): void {
  for (const line of lines.split('\n')) {
    const seconds = /^run (\d+)s$/.exec(line)?.[1];
    if (seconds === undefined) stage.do(line);
    else stage.run(Number(seconds) * 1_000);
  }
}

const forecastOn = (stage: Stage, node: string) => stage.view(node)!.services[0]!.forecast;
const levels = (stage: Stage): readonly string[] =>
  ['node1', 'node2'].map((node) => headline(stage.view(node) as DaemonView, null).level);

const fenceOnly = 'disks=0 fence=off';
const fenceNode1 = 'pause node1\nrun 40s\nboot node1\nrun 30s';
/** web returns to node1 without an operator's command. */
const fallBack = 'ha node2 drain\nrun 10s\nha node2 undrain\nrun 10s';

it('shows the forecast of the successor on the active node and on a third one', () => {
  const nodes = ['node1', 'node2', 'node3'];
  const stage = calm('nodes=3 disks=1 fence=off', 'class=exclusive', nodes);
  const [first, ...others] = nodes.map((node) => forecastOn(stage, node));
  expect(first).toMatchObject({by: 'node2', dampedMs: 0});
  expect(others).toEqual([first, first]);
  play(stage, 'ha node2 drain\nrun 5s');
  expect(nodes.map((node) => forecastOn(stage, node)?.by)).toEqual(['node3', 'node3', 'node3']);
});

it('adds the starts of the successor, or else those of the active node, on every node', () => {
  const stage = calm('disks=1 fence=off', 'class=exclusive');
  const startsOn = (): unknown => ['node1', 'node2'].map((one) => forecastOn(stage, one)?.startMs);
  const webOn = (node: string) => stage.engine(node).services[0]!;
  expect([webOn('node1').startTimes.ownMs.length, webOn('node2').startTimes.ownMs.length]).toEqual([
    1, 0,
  ]);
  webOn('node1').startTimes.ownMs = [5_000, 90_000, 4_000];
  stage.run(3_000);
  expect(startsOn()).toEqual([5_000, 5_000]);
  webOn('node2').startTimes.ownMs = [70_000];
  stage.run(3_000);
  expect(startsOn()).toEqual([70_000, 70_000]);
  const view = stage.view('node1') as DaemonView;
  expect(slowestText(view)).toContain(formatWait(view.takeover.usualMs! + 70_000));
});

it('remembers the measured starts after a restart of the daemon', () => {
  const stage = calm('disks=1 fence=off', 'class=exclusive');
  const startsMs = stage.engine('node1').services[0]!.startTimes.ownMs;
  play(stage, 'ha node1 switch web\nrun 10s\ncrash node1\nrun 5s\nboot node1\nrun 30s');
  expect(startsMs).toHaveLength(1);
  expect(stage.engine('node1').services[0]!.startTimes.ownMs).toEqual(startsMs);
});

it('is not OK on any node while damping would delay the fencing', () => {
  const stage = calm(fenceOnly, 'class=data');
  const before = forecastOn(stage, 'node1')!;
  play(stage, `${fenceNode1}\n${fallBack}`);
  expect(levels(stage)).toEqual(['UNPROTECTED', 'UNPROTECTED']);
  const view = stage.view('node1') as DaemonView;
  expect(view.takeover.damping).toMatchObject({delays: 'fencing', of: 'node1'});
  expect(view.takeover.usualMs).toBeGreaterThan(before.usualMs + 60_000);
  const [checked] = liveTimeline(stage.engine('node1').config, new Set(), view).services;
  expect(checked).toMatchObject({usualMs: view.takeover.usualMs, worstMs: view.takeover.worstMs});
  stage.run(view.takeover.damping!.leftMs + 3_000);
  expect(levels(stage)).toEqual(['OK', 'OK']);
});

it('ends the damping when an operator switches the service back', () => {
  const stage = calm(fenceOnly, 'class=data');
  play(stage, `${fenceNode1}\nha node2 switch web\nrun 20s`);
  expect([stage.view('node1')!.services[0]!.owner, ...levels(stage)]).toEqual([
    'node1',
    'OK',
    'OK',
  ]);
});

it('exempts one fencing during a drill from damping, but not a second one', () => {
  const stage = calm(fenceOnly, 'class=data');
  stage.tell('node2', {type: 'drill', forMs: 600_000});
  play(stage, `${fenceNode1}\n${fallBack}`);
  expect(levels(stage)).toEqual(['OK', 'OK']);
  play(stage, `${fenceNode1}\n${fallBack}`);
  expect(levels(stage)).toEqual(['UNPROTECTED', 'UNPROTECTED']);
});
