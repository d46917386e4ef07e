import {expect} from 'vitest';
import {cutPower, sql, unblock, untilSql} from '../../chaos/postgresql/database.ts';
import {recipeSection, withThirdNode} from '../../chaos/postgresql/set-up.ts';
import {waitFor} from '../../cluster/harness/wait-for.ts';
import type {Machine} from '../../recipes/kit/machine.ts';
import {storiesOn} from './story.ts';

const story = storiesOn(withThirdNode(recipeSection('Set up')), {
  nodes: ['node1', 'node2', 'node3'],
});
const names = 'show synchronous_standby_names';
const eitherOf = (machines: readonly Machine[]): string =>
  `ANY 1 (${machines.map(({name}) => `"${name}"`).join(', ')})`;

story('the only standby that may take over fetches what the other has more', async (scene) => {
  const {cluster, machines, primary, standby: behind, clients} = scene;
  const whole = machines[2]!;
  await untilSql(primary, names, eitherOf([behind, whole]));
  await whole.type(`ha drain ${whole.name}`);
  // The WAL is dropped on both networks, because the standby would otherwise change to the other.
  const sources = [0, 1].map((link) => `10.50.${link}.${primary.node.number}`);
  const rule = `ip saddr {${sources.join()}} tcp sport 5432 drop`;
  const input = `table inet blocked { chain in { type filter hook input priority 0; ${rule}; }; }`;
  await behind.node.must(['nft', '-f', '-'], {input});
  await sql(primary, 'create table late ()');
  expect(await sql(behind, "select to_regclass('late') is null")).toBe('t');
  expect(await sql(primary, names)).toBe(eitherOf([behind, whole]));
  await cutPower(cluster, primary);
  await clients.served(behind.node);
  expect(await sql(behind, 'select count(*) from late')).toBe('0');
  await cluster.network.heal();
  await unblock(behind);
  await whole.type('ha undrain');
  await primary.powerOn();
  await untilSql(behind, names, eitherOf([primary, whole]));
});

story('after the loss of a standby, the other one takes over alone', async (scene) => {
  const {cluster, machines, primary, standby: lost, clients} = scene;
  const last = machines.find((one) => one !== primary && one !== lost)!;
  await cutPower(cluster, lost);
  await untilSql(primary, names, `1 ("${last.name}")`);
  await waitFor(`${last.name} has saved that it is the only copy`, async () => {
    const saved = await last.type('cat /var/lib/ha/facts*.log');
    return saved.match(/"copies":\[.*?\]/g)?.at(-1) === `"copies":["${last.name}"]`;
  });
  await cutPower(cluster, primary);
  await clients.served(last.node);
  await cluster.network.heal();
  for (const machine of [primary, lost]) await machine.powerOn();
});
