/** A node that a change adds, and that has not joined yet. */

import {expect, test} from 'vitest';
import type {ClusterConfig} from '../../src/config/types.ts';
import {nodeName} from '../../src/base/common/ids.ts';
import {Stage} from '../sim/stage.ts';

const node3 = nodeName('node3');

function withoutNode3(config: ClusterConfig): ClusterConfig {
  const others = (nodes: ClusterConfig['nodes']) => nodes.filter((node) => node !== node3);
  const services = config.services.map((one) => ({...one, nodes: others(one.nodes)}));
  return {...config, nodes: others(config.nodes), services, digest: 'a'.repeat(16)};
}

/** A pair that runs `web` on node1, and then lists a third node. */
function grown(shape: string): Stage {
  const stage = new Stage(`cluster nodes=3 ${shape}\nservice web\nboot node1\nboot node2\nrun 1ms`);
  const {config} = stage.engine('node1');
  for (const next of [withoutNode3(config), config]) {
    for (const node of ['node1', 'node2']) stage.tell(node, {type: 'reload', config: next});
    stage.run(20_000);
  }
  return stage;
}

test.each(['', 'disks=0 etcd=yes', 'disks=0 fence=off'])('holds up no takeover: %s', (shape) => {
  const stage = grown(shape);
  expect(stage.view('node2')).toMatchObject({takeover: {possible: true}});
  stage.do('crash node1');
  stage.run(40_000);
  expect(stage.engine('node2').services[0]!.state).toBe('STARTED');
});

test('counts like any other node once it was heard', () => {
  const stage = grown('disks=0');
  expect(stage.view('node2')?.nodes.at(-1)).toMatchObject({state: 'dead', isNew: true});
  stage.do('boot node3');
  stage.run(5_000);
  stage.do('crash node3');
  stage.run(10_000);
  expect(stage.view('node2')?.nodes.at(-1)?.state).toBe('silent');
});

test('a third node that is silent without a proof makes a takeover impossible', () => {
  const stage = new Stage('cluster nodes=3\nservice web\nboot node1\nboot node2\nrun 30s');
  expect(stage.view('node2')?.takeover.possible).toBe(false);
});
