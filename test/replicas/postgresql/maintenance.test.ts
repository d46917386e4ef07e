/** Planned work on real daemons: the minor upgrade of docs/postgresql.md, and moves that ask. */

import {expect} from 'vitest';
import {exitCodes} from '../../../src/base/common/exit-codes.ts';
import {cutPower, sql, untilWell} from '../../chaos/postgresql/database.ts';
import {pageSection, recipeSection} from '../../chaos/postgresql/set-up.ts';
import {naming} from '../../naming.ts';
import {storiesOn, untilStatus} from './story.ts';

const story = storiesOn(recipeSection('Set up'));

story('a minor upgrade restarts each server with its new program', async (scene) => {
  const {machines, primary} = scene;
  const since = () =>
    Promise.all(machines.map((one) => sql(one, 'select pg_postmaster_start_time()')));
  // The machines have no newer package. It would replace the program like this.
  const install = 'p=/usr/lib/postgresql/15/bin/postgres; cp -p $p $p.new; mv $p.new $p';
  const [packages, restart] = pageSection('docs/postgresql.md', 'Install a minor');
  expect(packages!.text).toContain('apt');
  const own = 'b=/usr/lib/postgresql/15/bin; cp -a $b /var/lib/bin; mount --bind /var/lib/bin $b';
  for (const machine of machines) await machine.type(own);
  await primary.type('ha restart db');
  await untilWell(scene);
  const before = await since();
  for (const machine of machines) await machine.type(install);
  await untilStatus(primary, ({alarms}) => alarms.some(({code}) => code === 'RESTART_PENDING'));
  await primary.type(restart!.text);
  await untilWell(scene);
  expect((await since()).filter((one) => before.includes(one))).toEqual([]);
});

story(
  'a planned move asks before it loses a logical slot, and a takeover does not',
  async (scene) => {
    const {machines, primary, standby, clients} = scene;
    for (const machine of machines) await sql(machine, 'alter system set wal_level = logical');
    await primary.type('ha restart db');
    await untilWell(scene);
    const make = (name: string) =>
      `select pg_create_logical_replication_slot('${name}', 'pgoutput')`;
    const said = (command: string) => primary.type(`${command} 2>&1 </dev/null || echo "exit $?"`);
    await sql(primary, make('feed'));
    const refusal = naming('feed', '--yes', `exit ${exitCodes.unsafe}`);
    expect(await said('ha switch db')).toEqual(refusal);
    expect(await said('ha switch db --dry-run')).toEqual(naming('feed', 'pg_ctl promote'));
    expect(await said('ha drain')).toEqual(refusal);
    await primary.type('ha undrain');
    expect((await untilWell(scene)).primary).toBe(primary);
    expect(await said('ha switch db --yes')).toEqual(naming('feed'));
    expect((await untilWell(scene)).primary).toBe(standby);

    await sql(standby, make('other'));
    await untilStatus(primary, (status) => JSON.stringify(status).includes('slot other'));
    await cutPower(scene.cluster, standby);
    await clients.served(primary.node);
    await standby.powerOn();
  },
);
