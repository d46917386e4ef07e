/**
 * Generates random runs in which a parent or a partner fails, and can start nowhere for longer than
 * the services that need it may run on. The other runs rarely end such a service while all nodes
 * are in stable contact, so they give the rules L13 and L18 little to judge.
 */

import {Chance} from '../../base/common/chance.ts';
import {withRelatives} from './relatives.ts';
import type {Schedule, TimedAction} from './schedule.ts';
import {defaultService, defaultShape} from './shape.ts';
import {calmOf, nodesOf, quietMs} from './swarm.ts';

/** By this time the services run, and the nodes are in stable contact. */
const settledMs = 20_000;
/** A retry restarts the time limit of L13 and L18, so the retry delay has to outgrow it. */
const failedMs = 130_000;

export function drawParentFailure(
  seed: number,
  options: {readonly nodes: number | null},
): Schedule {
  const service = 's1';
  const shape = withRelatives(seed, {
    ...defaultShape,
    nodes: options.nodes ?? 2,
    links: 1,
    services: [{...defaultService, name: service, restarts: 0}],
  });
  const nodes = nodesOf(shape);
  const atMs = settledMs + new Chance(seed ^ 0x0a7e_0000).between(0, 5_000);
  const quietFromMs = atMs + failedMs;
  const actions: TimedAction[] = [
    ...nodes.map((node): TimedAction => ({atMs: 0, action: {verb: 'boot', node}})),
    ...nodes.flatMap((node): TimedAction[] => [
      {atMs, action: {verb: 'script', node, service, action: 'start', mode: 'fail'}},
      {atMs, action: {verb: 'die', node, service}},
    ]),
    ...calmOf(quietFromMs, nodes, null),
  ];
  return {seed, shape, actions, quietFromMs, endMs: quietFromMs + quietMs};
}
