import {expect} from 'vitest';
import {cutPower, sql, untilSql} from '../../chaos/postgresql/database.ts';
import {recipeSection, withThirdNode} from '../../chaos/postgresql/set-up.ts';
import {waitFor} from '../../cluster/harness/wait-for.ts';
import type {Machine} from '../../recipes/kit/machine.ts';
import {instanceOn, storiesOn} from './story.ts';

const story = storiesOn(withThirdNode(recipeSection('Set up')), {
  nodes: ['node1', 'node2', 'node3'],
});
const awaited =
  "select application_name from pg_stat_replication where sync_state = 'sync' order by 1";

async function untilCheckedAnew(machine: Machine): Promise<void> {
  const beganMs = performance.now();
  await waitFor(`a new check finds ${machine.name} ready`, async () => {
    const passedMs = performance.now() - beganMs;
    const {readiness} = await instanceOn(machine, machine);
    return readiness?.word === 'ready' && (readiness.ageMs ?? Infinity) < passedMs;
  });
}

story(
  'of two standbys, the one with all commits is promoted, and the others follow',
  async (scene) => {
    const {cluster, machines, primary, standby: behind, clients} = scene;
    const whole = machines[2]!;
    expect(await sql(primary, awaited)).toBe('node2\nnode3');
    // The heartbeats have another link.
    await cluster.network.impair({from: behind.name, to: primary.name, link: 0});
    await untilSql(primary, awaited, whole.name);
    await clients.served(primary.node);
    await untilSql(primary, "select pg_read_file('ha-wrote') ~ 'shared'");
    // node3 compares its copy anew once it has heard that. One check may have begun before.
    for (let count = 0; count < 2; count += 1) await untilCheckedAnew(whole);
    await cutPower(cluster, primary);
    await clients.served(whole.node);
    await cluster.network.heal();
    await primary.powerOn();
    await untilSql(whole, awaited, 'node1\nnode2');
  },
);
