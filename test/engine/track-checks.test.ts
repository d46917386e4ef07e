/** `[track#N]` and the commands for the roles, on two engines that hear each other. */

import {describe, expect, it} from 'vitest';
import type {TrackCheck} from '../../src/config/options/track-checks.ts';
import type {ServiceConfig} from '../../src/config/types.ts';
import {view} from '../../src/engine/index.ts';
import type {RunCommand} from '../../src/state/effects.ts';
import {clusterConfig, Desk, freeze, node1, node2, run, web} from './rig.ts';
import {asDaemon} from '../../src/base/common/run-as.ts';

const check: TrackCheck = {
  id: 'track#1',
  check: ['/bin/probe'],
  intervalMs: 1_000,
  timeoutMs: 1_000,
  failures: 3,
  successes: 2,
  required: false,
  runAs: asDaemon,
};
const preferred = {trackChecks: [check]};
const required = {trackChecks: [{...check, required: true}]};
const on = {passive: ['/bin/p'], fault: ['/bin/f'], shutdown: ['/bin/s'], timeoutMs: 60_000};

/** A node whose commands, probes, starts and stops end at once. */
class Node {
  readonly desk: Desk;
  /** Its commands for roles, its starts, its stops and its exit. */
  readonly done: string[] = [];
  fails = false;
  /** Commands with this name do not end. */
  hangs = '';
  readonly hanging: RunCommand[] = [];

  constructor(desk: Desk) {
    this.desk = desk;
  }

  serve(): void {
    const {desk} = this;
    for (const effect of desk.effects.splice(0)) {
      if (effect.type === 'probe') desk.probe(desk.state() === 'STARTED' ? 'up' : 'down');
      if (effect.type === 'exit') this.done.push('exit');
      if (effect.type !== 'run-command') continue;
      if (effect.kind === 'role') this.done.push(effect.name);
      if (effect.name === this.hangs) this.hanging.push(effect);
      else this.end(effect);
    }
    if (desk.state() !== 'STARTING' && desk.state() !== 'STOPPING') return;
    this.done.push(desk.state() === 'STARTING' ? 'start' : 'stop');
    desk.finish('done');
  }

  end({id, kind}: RunCommand): void {
    const fault = kind === 'check' && this.fails ? 'exit code 7' : null;
    this.desk.give({type: 'command-result', service: web, id, fault});
  }
}

function pairOf(service: Partial<ServiceConfig>) {
  const config = clusterConfig({serviceClass: 'none', service});
  const one = new Node(new Desk(config, {node: node1}));
  const two = new Node(new Desk(config, {node: node2}));
  for (const {desk} of [one, two]) desk.probe('down');
  /** Returns the states of the service afterwards. */
  const live = (ms: number): string => {
    for (const endMs = one.desk.nowMs + ms; one.desk.nowMs < endMs;) {
      run([one.desk, two.desk], 100);
      for (const node of [one, two]) node.serve();
    }
    return `${one.desk.state()} ${two.desk.state()}`;
  };
  return {one, two, live};
}

const [first, second, nowhere] = ['STARTED STOPPED', 'STOPPED STARTED', 'STOPPED STOPPED'];

describe('a check that is not required', () => {
  it('leaves the service up if it fails on all nodes, until one node is better', () => {
    const {one, two, live} = pairOf(preferred);
    one.fails = two.fails = true;
    expect(live(60_000)).toBe(first);
    expect(one.done).toEqual(['start']);
    const {alarms} = view(one.desk.engine, one.desk.nowMs);
    expect(alarms.map(({code}) => code)).toContain('CLIENTS_CUT_OFF');
    two.fails = false;
    expect(live(10_000)).toBe(second);
  });

  it('decides where the service starts', () => {
    const {one, live} = pairOf(preferred);
    one.fails = true;
    expect(live(15_000)).toBe(second);
    expect(one.done).toEqual([]);
  });

  it('moves the service as soon after many moves as hold_down says', () => {
    const {one, two, live} = pairOf(preferred);
    live(15_000);
    Object.assign(one.desk.engine.byName.get(web)!.reach, {moves: 12, movedMs: one.desk.nowMs});
    one.fails = true;
    expect(live(30_000)).toBe(first);
    expect(live(40_000)).toBe(second);
    expect(two.done).toEqual(['start']);
  });
});

describe('a required check', () => {
  it('counts only failures in a row', () => {
    const {one, live} = pairOf(required);
    live(15_000);
    for (const fails of [true, false, true, false]) {
      one.fails = fails;
      expect(live(2_000)).toBe(first);
    }
    one.fails = true;
    expect(live(4_000)).toBe(second);
  });

  it('stops the service everywhere, which returns after enough successes', () => {
    const {one, two, live} = pairOf(required);
    live(15_000);
    one.fails = two.fails = true;
    expect(live(20_000)).toBe(nowhere);
    expect(two.desk.engine.byName.get(web)!.ready.sent?.word).toBe('not-ready');
    two.fails = false;
    expect(live(1_000)).toBe(nowhere);
    expect(live(3_000)).toBe(second);
  });

  it('stops nothing during a freeze', () => {
    const {one, live} = pairOf(required);
    live(15_000);
    one.desk.command({verb: 'freeze', scope: {kind: 'node'}, freeze});
    one.fails = true;
    expect(live(20_000)).toBe(first);
  });

  it('holds the start back until it has a result, and is asked again if that is lost', () => {
    const {one, live} = pairOf(required);
    one.hangs = 'track#1';
    expect(live(10_000)).toBe(nowhere);
    expect(one.hanging).toHaveLength(1);
    one.hangs = '';
    expect(live(20_000)).toBe(first);
  });
});

describe('the commands for the roles', () => {
  it('run once on each node that comes up, and the start waits for them', () => {
    const {one, two, live} = pairOf({on});
    one.hangs = 'on_passive';
    expect(live(20_000)).toBe(nowhere);
    one.end(one.hanging[0]!);
    expect(live(5_000)).toBe(first);
    expect([one.done, two.done]).toEqual([['on_passive', 'start'], ['on_passive']]);
  });

  it('follow a fault and its end', () => {
    const {one, live} = pairOf({on, ...required});
    live(15_000);
    one.fails = true;
    live(10_000);
    one.fails = false;
    live(10_000);
    expect(one.done).toEqual(['on_passive', 'start', 'stop', 'on_fault', 'on_passive']);
  });

  it('count a lost carrier as a fault, and wait for the end of a freeze', () => {
    const {two, live} = pairOf({on, track: {devices: ['eth1'], usesPing: false, delayMs: 5_000}});
    live(15_000);
    two.desk.command({verb: 'freeze', scope: {kind: 'node'}, freeze});
    two.desk.give({type: 'interfaces', words: [{device: 'eth1', fault: 'no carrier'}]});
    live(5_000);
    expect(two.done).toEqual(['on_passive']);
    two.desk.command({verb: 'unfreeze', scope: {kind: 'node'}});
    live(5_000);
    expect(two.done).toEqual(['on_passive', 'on_fault']);
  });

  it('end before the daemon does', () => {
    const {one, live} = pairOf({on});
    live(15_000);
    one.hangs = 'on_shutdown';
    one.desk.command({verb: 'shutdown', keep: false, keepMs: 0});
    expect(live(5_000)).toBe(second);
    expect(one.done.slice(2)).toEqual(['stop', 'on_shutdown']);
    one.end(one.hanging[0]!);
    live(5_000);
    expect(one.done.at(-1)).toBe('exit');
  });
});
