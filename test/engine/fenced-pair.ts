/** Two desks whose nodes can switch each other off. */

import type {FenceConfig} from '../../src/config/types.ts';
import {clusterConfig, Desk, exchange, node1, node2} from './rig.ts';

export const fences: readonly FenceConfig[] = [
  {
    node: node2,
    level: 1,
    method: {kind: 'command', off: ['/opt/off'], status: ['/opt/status']},
    action: 'off',
    timeoutMs: 10_000,
    retries: 0,
    delayMs: null,
    place: {file: 'cluster.conf', line: 1},
  },
];
export const bothFences = [...fences, {...fences[0]!, node: node1}];
export const agent = {
  kind: 'agent',
  agent: 'fence_test',
  parameters: new Map<string, string>(),
  passwordFile: null,
} as const;
export const service = {nodes: [node2, node1]};

export function talk(one: Desk, two: Desk, untilMs: number): void {
  for (let nowMs = one.nowMs; nowMs <= untilMs; nowMs += 200) {
    for (const desk of [one, two]) desk.runUntil(nowMs);
    exchange(one, two);
    exchange(two, one);
  }
}

interface Desks {
  readonly one: Desk;
  readonly two: Desk;
}

/** They have heard each other until then, and node2 runs the service. */
export function met(settings: ReturnType<typeof clusterConfig>, untilMs: number): Desks {
  const one = new Desk(settings);
  const two = new Desk(settings, {node: node2});
  for (const desk of [one, two]) desk.probe('down');
  talk(one, two, 4_000);
  two.finish('done');
  two.probe('up');
  talk(one, two, untilMs);
  return {one, two};
}

/** For long enough to know all of each other; from now on nothing passes between them. */
export function lost(change: Parameters<typeof clusterConfig>[0]['change'] = {}): Desks {
  const fenced = {fences: bothFences, ...change};
  return met(clusterConfig({serviceClass: 'data', service, change: fenced}), 20_000);
}

/** Fences node2 by order. Unlike a confirmation, that leaves the desk bound to its lease. */
export function fenceOff(desk: Desk): void {
  desk.command({verb: 'fence', node: node2});
  const report = {off: true, detail: 'as told', level: 1, durationMs: 1};
  desk.give({type: 'fence-result', node: node2, attempt: 1, report});
}
