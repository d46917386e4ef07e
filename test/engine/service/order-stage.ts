/** A simulated cluster whose starts and stops are read in their order. */

import {expect} from 'vitest';
import {Stage} from '../../sim/stage.ts';

/** Boots the nodes, and lets the services start. */
export function running(services: readonly string[], cluster = 'nodes=2'): Stage {
  const nodes = Array.from({length: Number(/nodes=(\d)/.exec(cluster)![1])}, (_, at) => at + 1);
  const lines = [
    ...services.map((one) => `service ${one}`),
    ...nodes.map((one) => `boot node${one}`),
  ];
  return new Stage([`cluster links=1 ${cluster}`, ...lines, 'run 15s'].join('\n'));
}

/**
 * The actions since the last call: `-web@2` is a stop on node2, `+web@2` a start. `&` marks one
 * that began while another was running.
 */
export function actions(stage: Stage): string {
  expect(stage.broken).toEqual([]);
  const open = new Set<string>();
  return stage.records
    .splice(0)
    .flatMap(({kind, node, service, data}) => {
      const name = `${service}@${node.slice(-1)}`;
      if (kind === 'plan-end') open.delete(name);
      if (kind !== 'plan') return [];
      open.add(name);
      return `${open.size > 1 ? '&' : ''}${data['kind'] === 'stop' ? '-' : '+'}${name}`;
    })
    .join(' ');
}

/** The actions that follow these lines of a scenario. A number lets so many seconds pass. */
export function after(stage: Stage, ...steps: readonly (string | number)[]): string {
  actions(stage);
  for (const step of steps) {
    if (typeof step === 'number') stage.run(step * 1_000);
    else stage.do(step);
  }
  return actions(stage);
}
