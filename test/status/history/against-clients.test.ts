/** The downtime in the history is what the clients of the simulated machines have missed. */

import {expect, it} from 'vitest';
import {incidentsOf} from '../../../src/operator/status/history/incidents.ts';
import {Stage} from '../../sim/stage.ts';

const stepMs = 100;

/** Plays the faults 10 s apart. Returns each outage's length for the clients and the history. */
function outagesOf(cluster: string, faults: string): {seenMs: number[]; toldMs: number[]} {
  const stage = new Stage(`${cluster}; boot node1; boot node2; run 40s`.replaceAll('; ', '\n'));
  const seenMs: number[] = [];
  let downMs = 0;
  const watch = (ms: number): void => {
    for (let passedMs = 0; passedMs < ms; passedMs += stepMs) {
      stage.run(stepMs);
      if (stage.serves('web') && downMs > 0) seenMs.push(downMs);
      downMs = stage.serves('web') ? 0 : downMs + stepMs;
    }
  };
  for (const fault of faults.split('; ')) {
    stage.do(fault);
    watch(10_000);
  }
  watch(60_000);
  const outages = incidentsOf(stage.events).flatMap((one) => one.outages);
  return {seenMs, toldMs: outages.map(({awayMs}) => awayMs ?? Infinity)};
}

const web = 'service web monitor=2s start=3s';

it.each([
  [`cluster; ${web}`, 'crash node1'],
  [`cluster; ${web}`, 'die node1 web'],
  [`cluster; ${web}`, 'ha node1 switch web'],
  [`cluster; ${web}`, 'ha node1 shutdown'],
  [`cluster; ${web}`, 'crash node1; boot node1; crash node2'],
  [`cluster dead=5s lease=short; ${web}`, 'panic node1'],
  [`cluster disks=0 etcd=yes; ${web}`, 'crash node1'],
  [`cluster disks=0 fence=off; ${web} class=data`, 'panic node1'],
  [`cluster takeover=manual; ${web}`, 'crash node1; boot node1'],
])('has each outage to within 2 s in "%s" after "%s"', (cluster, faults) => {
  const {seenMs, toldMs} = outagesOf(cluster, faults);
  expect(seenMs.length).toBeGreaterThan(0);
  expect(toldMs).toHaveLength(seenMs.length);
  for (const [index, ms] of seenMs.entries())
    expect(Math.abs(toldMs[index]! - ms)).toBeLessThanOrEqual(2_000);
});
