/** Without a fence device, a primary whose daemon hangs outlives its takeover. */

import {expect} from 'vitest';
import {cutPower, untilSql, untilWell} from '../../chaos/postgresql/database.ts';
import {recipeSection, replaced, unfenced} from '../../chaos/postgresql/set-up.ts';
import {diskPath} from '../../cluster/harness/node.ts';
import type {Machine} from '../../recipes/kit/machine.ts';
import {storiesOn} from './story.ts';

const leased = replaced(recipeSection('Set up'), 'monitor = 2s\n', '$&class = exclusive\n');
const disk = `[hb#3]\ntype = disk\ndevice = ${diskPath}\n\n$&`;
const story = storiesOn(replaced(leased, '[fence#node1]', disk), {disk: 'plain'}, unfenced);

const signal = (machine: Machine, name: string): Promise<string> =>
  machine.type(`kill -${name} $(head -n 1 /run/ha/daemon.pid)`);

story('a daemon that wakes keeps the commits of a successor that has crashed', async (scene) => {
  const {cluster, primary, standby, clients} = scene;
  await signal(primary, 'STOP');
  await clients.served(standby.node);
  await cutPower(cluster, standby);
  await cluster.network.heal();
  await standby.powerOn();
  await untilSql(standby, 'select pg_is_in_recovery()');
  await signal(primary, 'CONT');
  expect((await untilWell(scene)).primary.name).toBe(standby.name);
});
