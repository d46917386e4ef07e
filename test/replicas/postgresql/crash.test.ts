/** PostgreSQL ends or is replaced on a node that lives. */

import {expect} from 'vitest';
import {dataFolder, untilWell} from '../../chaos/postgresql/database.ts';
import {recipeSection} from '../../chaos/postgresql/set-up.ts';
import {partBlocks} from '../../recipes/kit/blocks.ts';
import {callsOf, daemonLogOf, storiesOn, untilWarns} from './story.ts';

const anew = partBlocks('docs/migration.md#patroni').find(
  ({section}) => section === 'Reinitialize a standby',
);
const story = storiesOn(recipeSection('Set up'));
const kill = `kill -KILL $(head -n 1 ${dataFolder}/postmaster.pid)`;
const typo = '/etc/postgresql/15/main/conf.d/typo.conf';

story('a primary that is killed goes on where it is', async (scene) => {
  await scene.primary.type(kill);
  await scene.clients.served(scene.primary.node);
  expect((await untilWell(scene)).primary).toBe(scene.primary);
});

story('a standby is made anew as the page for users of Patroni says', async (scene) => {
  const {standby} = scene;
  const before = callsOf(standby, 'pg_basebackup');
  await standby.type(anew!.text);
  await untilWell(scene);
  expect(callsOf(standby, 'pg_basebackup')).toBe(before + 1);
});

story('a primary that does not start again is replaced', async ({primary, standby, clients}) => {
  await primary.type(`ha restart db; until ha status --check; do sleep 1; done`);
  await primary.type(`echo 'no such line' >${typo}; ${kill}`);
  await clients.served(standby.node);
  await untilWarns(standby);
  await primary.type(`rm ${typo}`);
});

story('a node whose daemon is killed during a promotion becomes ready again', async (scene) => {
  const {machines, primary, standby} = scene;
  const script = `[ -e /run/die ] || exit 0
    kill -KILL $(head -n 1 /run/ha/daemon.pid); mv /run/die /run/died`;
  for (const machine of machines) await machine.type(`echo '${script}' >/run/die.sh`);
  await primary.type(`ha config set db --kw 'ip#1.post_start=/bin/sh /run/die.sh'; ha apply`);
  await untilWell(scene);
  await standby.type('touch /run/die');
  await Promise.all([
    primary.type('ha switch db || :'),
    standby.type('until [ -e /run/died ]; do sleep 0.1; done; systemctl start ha'),
  ]);
  expect((await untilWell(scene)).primary).toBe(primary);
  expect(daemonLogOf(standby)).toContain('STOPPING -> START_FAILED');
});

story('with restarts = 0 a primary that is killed is replaced', async (scene) => {
  await scene.primary.type('ha config set db --kw restarts=0; ha apply');
  await untilWell(scene);
  await scene.primary.type(kill);
  await scene.clients.served(scene.standby.node);
});
