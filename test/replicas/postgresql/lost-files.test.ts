/** The directory of one database disappears. The pair uses the password that `ha` derives. */

import {expect} from 'vitest';
import {sql, untilSql, untilWell, type Roles} from '../../chaos/postgresql/database.ts';
import {recipeSection, replaced} from '../../chaos/postgresql/set-up.ts';
import type {Machine} from '../../recipes/kit/machine.ts';
import {storiesOn, untilStatus} from './story.ts';

const story = storiesOn(replaced(recipeSection('Set up'), /^.*db\.password.*\n/gm, ''));

/** Creates a database that both nodes have, and returns the path of its directory. */
async function create({primary, standby}: Roles, name: string): Promise<string> {
  await primary.type(`runuser -u postgres -- createdb ${name}`);
  const path = `select current_setting('data_directory') || '/base/' || oid from pg_database
    where datname = '${name}'`;
  await untilSql(standby, `select count(*) from (${path}) found`, '1');
  await sql(primary, 'checkpoint');
  return sql(primary, path);
}

const opens = (machine: Machine, name: string): Promise<string> =>
  machine.type(`runuser -u postgres -- psql -XAtc 'select 1' ${name}`);

story('the primary gives way to its standby, and is cloned from it', async (scene) => {
  const {primary, standby} = scene;
  await primary.type(`rm -r ${await create(scene, 'shop')}`);
  await untilSql(standby, 'select pg_is_in_recovery()', 'f');
  expect((await untilWell(scene)).primary).toBe(standby);
  for (const machine of scene.machines) expect(await opens(machine, 'shop')).toContain('1');
});

story('a new cluster key changes the password, and replication continues', async (scene) => {
  const verifier = "select rolpassword from pg_authid where rolname = 'ha_replica'";
  const before = await sql(scene.primary, verifier);
  await scene.primary.type('ha key change --yes');
  await untilSql(scene.standby, `select (${verifier}) <> '${before}'`, 't');
  await untilWell(scene);
  await scene.primary.type('ha switch db --wait=90s');
  expect((await untilWell(scene)).primary).toBe(scene.standby);
});

story('a loss on both nodes is reported, and moves nothing', async (scene) => {
  const {primary, machines} = scene;
  const path = await create(scene, 'blog');
  await Promise.all(machines.map((machine) => machine.type(`rm -r ${path}`)));
  await untilStatus(primary, ({summary}) => /^NOT_SERVING.* blog /.test(summary));
  await primary.type('runuser -u postgres -- dropdb blog');
  expect((await untilWell(scene)).primary).toBe(primary);
});
