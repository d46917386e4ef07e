import {expect} from 'vitest';
import {cutPower, sql, untilSql} from '../../chaos/postgresql/database.ts';
import {recipeSection, withThirdNode} from '../../chaos/postgresql/set-up.ts';
import {instanceOn, storiesOn} from './story.ts';

const story = storiesOn(withThirdNode(recipeSection('Set up')), {
  nodes: ['node1', 'node2', 'node3'],
});
const awaited =
  "select application_name from pg_stat_replication where sync_state = 'sync' order by 1";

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
    const readiness = async () => (await instanceOn(whole, whole)).readiness?.word;
    await untilSql(primary, "select pg_read_file('ha-wrote') ~ 'shared'");
    await expect.poll(readiness).toBe('ready');
    await cutPower(cluster, primary);
    await clients.served(whole.node);
    await cluster.network.heal();
    await primary.powerOn();
    await untilSql(whole, awaited, 'node1\nnode2');
  },
);
