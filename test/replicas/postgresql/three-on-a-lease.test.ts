/** Three PostgreSQL nodes fail over on a witness's lease alone, through one named standby. */

import {expect} from 'vitest';
import {cutPower, setArp, sql, untilSql, untilWell} from '../../chaos/postgresql/database.ts';
import {recipeSection, withThirdNode} from '../../chaos/postgresql/set-up.ts';
import {withLeaseAlone} from '../../chaos/postgresql/stages.ts';
import {waitFor} from '../../cluster/harness/wait-for.ts';
import type {Machine} from '../../recipes/kit/machine.ts';
import {callsOf, storiesOn} from './story.ts';
import {joinNodes} from '../../cluster/kit/dialogue.ts';

const story = storiesOn(
  withThirdNode(recipeSection('Set up')),
  {nodes: ['node1', 'node2', 'node3'], bmcs: false},
  (timed, cluster) => withLeaseAlone(cluster, timed),
);

/** Waits until commits wait for this standby alone, and it has saved the record that says so. */
async function untilNamed(primary: Machine, standby: Machine): Promise<void> {
  await untilSql(primary, 'show synchronous_standby_names', `1 ("${standby.name}")`);
  await waitFor(`${standby.name} has saved that it is named`, async () => {
    const saved = await standby.type('cat /var/lib/ha/facts*.log');
    return saved.match(/"copies":\[.*?\]/g)?.at(-1) === `"copies":["${standby.name}"]`;
  });
}

story('the primary names the first standby that could take over', async (scene) => {
  const {cluster, machines, primary, standby: first, clients} = scene;
  const second = machines[2]!;
  await untilNamed(primary, first);
  expect(await second.type('ha explain db')).toContain(`${first.name} takes db over`);
  await first.type('ha drain');
  await untilNamed(primary, second);
  await first.type('ha undrain');
  await untilNamed(primary, first);
  await cutPower(cluster, first);
  await untilNamed(primary, second);
  await clients.served(primary.node);
  await cluster.network.heal();
  await first.powerOn();
  await untilNamed(primary, first);
});

story(
  'the named standby replaces a paused primary, and the other needs no clone',
  async (scene) => {
    const {cluster, machines, primary, standby: named, clients} = scene;
    const other = machines[2]!;
    await untilNamed(primary, named);
    const clones = callsOf(other, 'pg_basebackup');
    await setArp(cluster, primary, false);
    clients.notePause(primary.node);
    await primary.node.freeze();
    await clients.served(named.node);
    await setArp(cluster, primary, true);
    primary.node.thaw();
    clients.noteAwake(primary.node);
    expect((await untilWell(scene)).primary).toBe(named);
    expect(callsOf(other, 'pg_basebackup')).toBe(clones);
  },
);

story('a switchover first names its target', async (scene) => {
  const {machines, primary, clients} = scene;
  const target = machines[2]!;
  await primary.type(`ha switch db --to ${target.name}`);
  await clients.served(target.node);
  await untilWell(scene);
  await target.type('ha switch db --to node1');
});

story('a read replica is never waited for or promoted, and leaves no slot', async (scene) => {
  const {cluster, machines, primary, standby, clients} = scene;
  const replica = machines[2]!;
  await primary.type(`ha node add ${replica.name} --replica`);
  await untilWell(scene);
  const refused = await primary.node.exec(['ha', 'switch', 'db', '--to', replica.name]);
  expect(refused.stderr).toContain('read_replicas');
  await cutPower(cluster, standby);
  await untilSql(primary, 'show synchronous_standby_names', '');
  await clients.served(primary.node);
  expect(
    await sql(primary, 'select application_name, sync_state from pg_stat_replication'),
  ).toContain(`${replica.name}|async`);
  await cluster.network.heal();
  await standby.powerOn();
  await untilWell(scene);
  await primary.type(`ha node remove ${replica.name} --yes`);
  for (const one of [primary, standby]) {
    const slots = `select count(*) from pg_replication_slots where slot_name ~ '${replica.name}'`;
    await untilSql(one, slots, '0');
  }
  expect(await primary.type('cat /etc/ha/db.conf')).not.toContain(replica.name);
  // The end of a story expects every machine to be a node.
  await primary.type(`ha node add ${replica.name} --replica`);
  await replica.type('rm -rf /var/lib/ha/* /etc/ha/*');
  await joinNodes(primary.node, replica.node, {unknown: false});
  await replica.type('systemctl start ha');
});
