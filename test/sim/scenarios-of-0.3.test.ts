/** A scenario of release 0.3 could give a node an older release. It is still played. */

import {expect, test} from 'vitest';
import {parseScenario, playScenario} from '../../src/tools/sim/scenario.ts';
import {naming} from '../naming.ts';

function play(cluster: string, action: string): readonly string[] {
  const lines = [cluster, 'service web', 'boot node1', 'boot node2', 'run 20s', action];
  const scenario = parseScenario([...lines, 'crash node1', 'run 60s'].join('\n'));
  if (!scenario.ok) throw new Error(scenario.error);
  return playScenario(scenario.value)
    .split('\n')
    .filter((line) => line !== action);
}

test.each([
  ['cluster old=2', 'upgrade node2', ['node2']],
  ['cluster old=1+2', 'speaks node2 older', ['node1', 'node2']],
  ['cluster', 'speaks node1 older', ['node1']],
])('"%s" with "%s" is played with this release, and says so', (cluster, action, nodes) => {
  const remarks = nodes.map((node) => naming(node, 'this release'));
  expect(play(cluster, action)).toEqual([...remarks, ...play('cluster', '# nothing')]);
});
