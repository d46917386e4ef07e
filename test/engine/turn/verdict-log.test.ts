/** The journal has what was judged of a silent node, also where nothing came of it. */

import {describe, expect, it} from 'vitest';
import type {ClusterConfig} from '../../../src/config/types.ts';
import type {Effect, RecordEntry} from '../../../src/state/effects.ts';
import {replayVerdict} from '../../../src/operator/forecast/replay.ts';
import {judgedBurst, judgedEveryMs} from '../../../src/base/common/limits.ts';
import {serviceName} from '../../../src/base/common/ids.ts';
import {Desk, clusterConfig, exchange, link, node1, node2, serviceConfig} from '../rig.ts';

/** node2 after node1, which runs the service, has just fallen silent. */
function standby(config: ClusterConfig): Desk {
  const owner = new Desk(config, {node: node1});
  const desk = new Desk(config, {node: node2});
  owner.probe('up');
  desk.probe('down');
  for (let nowMs = 0; nowMs <= 6_000; nowMs += 100) {
    owner.runUntil(nowMs);
    desk.runUntil(nowMs);
    exchange(owner, desk);
    exchange(desk, owner);
  }
  expect(desk.state()).toBe('STOPPED');
  desk.effects.splice(0);
  return desk;
}

const entries = (effects: readonly Effect[]): readonly RecordEntry[] =>
  effects.flatMap((effect) =>
    effect.type === 'record' && effect.entry.kind === 'judged' ? [effect.entry] : [],
  );
const said = (desk: Desk): readonly string[] =>
  entries(desk.effects).map(({data, cause}) => `${String(data['decision'])} ${cause.reason}`);

/** Its own cable comes loose and sits again, for long enough that silence counts once more. */
function flutter(desk: Desk, times: number): void {
  for (let time = 0; time < times; time += 1) {
    desk.give({type: 'link-state', link, fault: 'no carrier'});
    desk.runUntil(desk.nowMs + 100);
    desk.give({type: 'link-state', link, fault: null});
    desk.runUntil(desk.nowMs + 6_000);
  }
}

describe('what was judged of a silent node', () => {
  it('is recorded once for each change, with the question, and never again while it stands', () => {
    const desk = standby(clusterConfig({serviceClass: 'exclusive'}));
    for (let minute = 0; minute < 10; minute += 1) {
      desk.runUntil(desk.nowMs + 60_000);
      desk.probe('down'); // it is looked at again
    }
    expect(said(desk)).toEqual(['refuse peer-not-proven-dead']);
    const [entry] = entries(desk.effects);
    expect(entry!.data).toMatchObject({
      over: 'node1',
      class: 'exclusive',
      services: ['web'],
      servicesTotal: 1,
      leftOut: 0,
    });
    const record = JSON.parse(JSON.stringify({...entry, seq: 1, at: ''}));
    expect(replayVerdict(record)).toMatchObject({outcome: 'same', today: {decision: 'refuse'}});
  });

  it('is the last that its turn asks for, so that no beat and no start waits for it', () => {
    const desk = standby(clusterConfig({serviceClass: 'address'}));
    desk.runUntil(desk.nowMs + 8_000);
    expect(desk.state()).toBe('STARTING');
    const turn = desk.effects.findIndex((effect) => effect.type === 'run-plan');
    const kinds = desk.effects.map((effect) =>
      effect.type === 'record' ? effect.entry.kind : effect.type,
    );
    const at = kinds.indexOf('judged');
    expect(at).toBeGreaterThan(turn);
    expect(kinds.slice(at - 1, at + 1)).toEqual(['send', 'judged']);
  });

  it('is recorded again each time the node falls silent', () => {
    const config = clusterConfig({serviceClass: 'exclusive'});
    const owner = new Desk(config, {node: node1});
    const desk = new Desk(config, {node: node2});
    owner.probe('up');
    desk.probe('down');
    const talk = (untilMs: number): void => {
      for (; desk.nowMs < untilMs;) {
        owner.runUntil(desk.nowMs + 100);
        desk.runUntil(desk.nowMs + 100);
        exchange(owner, desk);
        exchange(desk, owner);
      }
    };
    talk(6_000);
    desk.effects.splice(0);
    for (const untilMs of [30_000, 60_000]) {
      desk.runUntil(untilMs - 10_000);
      owner.runUntil(untilMs - 10_000);
      talk(untilMs);
    }
    expect(said(desk)).toEqual(['refuse peer-not-proven-dead', 'refuse peer-not-proven-dead']);
  });

  it('is damped where it flutters, and what was left out is counted', () => {
    const desk = standby(clusterConfig({serviceClass: 'exclusive'}));
    desk.runUntil(desk.nowMs + 8_000);
    desk.effects.splice(0);
    const sinceMs = desk.nowMs;
    flutter(desk, 50);
    const records = entries(desk.effects);
    const earned = Math.floor((desk.nowMs - sinceMs) / judgedEveryMs);
    expect(new Set(said(desk)).size).toBe(3);
    // One of them was for the silence itself.
    expect(records.length).toBeGreaterThan(judgedBurst);
    expect(records.length).toBeLessThanOrEqual(judgedBurst - 1 + earned);
    expect(records[0]!.data['leftOut']).toBe(0);
    const leftOut = records.reduce((sum, {data}) => sum + Number(data['leftOut']), 0);
    expect(leftOut + records.length).toBeGreaterThan(2 * 50);
    expect(leftOut + records.length).toBeLessThanOrEqual(3 * 50);
  });

  it('names the services of the class that both nodes may run', () => {
    const own = serviceConfig({name: serviceName('own'), nodes: [node2]});
    const mail = serviceConfig({name: serviceName('mail'), serviceClass: 'exclusive'});
    const other = serviceConfig({name: serviceName('other'), serviceClass: 'address'});
    const config = clusterConfig({serviceClass: 'exclusive'});
    const desk = standby({...config, services: [...config.services, own, mail, other]});
    desk.runUntil(desk.nowMs + 8_000);
    const [entry] = entries(desk.effects);
    expect(entry!.data).toMatchObject({services: ['web', 'mail'], servicesTotal: 2});
  });

  it('is said once it can be written down', () => {
    const desk = standby(clusterConfig({serviceClass: 'exclusive'}));
    desk.give({type: 'storage-state', failed: true, detail: 'full'});
    desk.runUntil(desk.nowMs + 8_000);
    expect(said(desk)).toEqual([]);
    desk.give({type: 'storage-state', failed: false, detail: ''});
    desk.runUntil(desk.nowMs + 1_000);
    expect(said(desk)).toEqual(['refuse peer-not-proven-dead']);
  });
});
