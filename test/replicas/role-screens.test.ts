/** What an operator sees of a real PostgreSQL with its standby, and a drill with it. */

import {expect} from 'vitest';
import {cutPower, equipment, setUp, untilWell} from '../chaos/postgresql/database.ts';
import {hurried, recipeSection} from '../chaos/postgresql/set-up.ts';
import {clusterTest} from '../cluster/harness/cluster-test.ts';
import {waitFor} from '../cluster/harness/wait-for.ts';
import {askView} from '../cluster/kit/status.ts';

clusterTest('each node shows roles and lag, and a drill promotes', equipment, async (cluster) => {
  const database = await setUp(cluster, hurried(recipeSection('Set up'), '3s'), {pauseMs: 200});
  const {primary, standby} = await untilWell(database);
  for (const {node} of [primary, standby]) {
    await waitFor(`${node.name} knows both roles`, async () => {
      const {instances} = (await askView(node)).services[0]!;
      expect(Object.fromEntries(instances.map((one) => [one.node, one.role]))).toMatchObject({
        [primary.name]: {word: 'primary'},
        [standby.name]: {word: 'standby', lag: {bytes: expect.any(Number) as number}},
      });
      return true;
    });
  }

  const argv = ['ha', 'drill', '--power-off', primary.name, '--yes', '--save', '/run/drill.json'];
  const drill = await standby.node.start(argv, 'drill');
  await waitFor(
    'somebody is asked for',
    () => drill.hasEnded() || drill.output().includes('by hand'),
  );
  await cutPower(cluster, primary);
  expect(await drill.ended, drill.output()).toBe(0);
  expect(drill.output()).toContain(`as forecast  db: ${primary.name} -> ${standby.name}`);
});
