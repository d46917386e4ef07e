/** A simulated cluster in which node1 runs `web`, and what its nodes say of it. */

import {Stage} from '../sim/stage.ts';

/** `lines` are played after the service has started. */
export function running(cluster: string, serviceClass: string, lines: readonly string[]): Stage {
  const count = Number(/nodes=(\d)/.exec(cluster)?.[1] ?? 2);
  const boots = Array.from({length: count}, (_, index) => `boot node${index + 1}`);
  const head = [`cluster ${cluster}`, `service web class=${serviceClass}`];
  return new Stage([...head, ...boots, 'run 20s', ...lines].join('\n'));
}

export function stateOn(stage: Stage, node: string): string {
  const instances = stage.view(node)?.services[0]?.instances ?? [];
  return instances.find(({local}) => local !== null)?.state ?? 'off';
}

/** How often the node has begun to stop the service. */
export function stopsOn({records}: Stage, node: string): number {
  return records.filter((one) => one.node === node && one.data['to'] === 'STOPPING').length;
}
