/**
 * The upgrade of docs/postgresql.md, and the way back, on real daemons. It begins with Debian's
 * version. `HA_TEST_POSTGRESQL_NEXT` names the folder with the programs of a later one.
 */

import {execFileSync} from 'node:child_process';
import {dirname} from 'node:path';
import {describe, expect} from 'vitest';
import {cutPower, dataFolder, equipment, faultsOf} from '../chaos/postgresql/database.ts';
import {setUp, sql, untilWell} from '../chaos/postgresql/database.ts';
import {hurried, pageSection, recipeSection} from '../chaos/postgresql/set-up.ts';
import {clusterTest} from '../cluster/harness/cluster-test.ts';
import type {Cluster} from '../cluster/harness/cluster.ts';
import {must} from '../cluster/harness/command.ts';
import {waitFor} from '../cluster/harness/wait-for.ts';
import type {Machine} from '../recipes/kit/machine.ts';
import {typeBlocks} from '../recipes/kit/type-blocks.ts';
import {instanceOn} from '../replicas/postgresql/story.ts';

const next = process.env['HA_TEST_POSTGRESQL_NEXT'] ?? '';
const majorOn = (machine: Machine): Promise<string> =>
  sql(machine, `select current_setting('server_version_num')::int / 10000`);

/** Lines of sh that put the programs where a package would. A node has a /tmp of its own. */
async function installing({shared}: Cluster, major: string): Promise<string> {
  const [home, place] = [dirname(next), `/usr/lib/postgresql/${major}`];
  if (home === place) return 'true';
  const isCovered = home.startsWith('/tmp/');
  if (isCovered)
    await must(['sh', '-c', 'cp -al "$0" "$1" || cp -aT "$0" "$1"', home, `${shared}/next`]);
  return `${isCovered ? `mkdir -p ${home}; mount --bind ${shared}/next ${home}` : ''}
    mkdir -p /run/next/files /run/next/work; ln -s ${home} /run/next/files/${major}
    layers=lowerdir=/usr/lib/postgresql,upperdir=/run/next/files,workdir=/run/next/work
    mount -t overlay -o $layers none /usr/lib/postgresql`;
}

describe.skipIf(next === '')('a new major version', () => {
  clusterTest(
    'keeps all commits, can take over, and has a way back',
    equipment,
    async (cluster) => {
      const major = /\) (\d+)/.exec(String(execFileSync(`${next}/pg_ctl`, ['--version'])))![1]!;
      const section = (name: string) =>
        pageSection('docs/postgresql.md', name).map((block) => ({
          ...block,
          text: block.text.replaceAll(/\b18\b/g, major),
        }));
      const install = await installing(cluster, major);
      const database = await setUp(cluster, hurried(recipeSection('Set up'), '3s'), {pauseMs: 500});
      const {machines, clients} = database;
      const [one, two] = machines as [Machine, Machine];
      for (const machine of machines) await machine.type(install);
      await sql(one, 'create table old as select 1');

      const blocks = section('Upgrade');
      const [adopt, start] = blocks.at(-1)!.text.split(/^(?=ha start)/m) as [string, string];
      await typeBlocks(machines, [...blocks.slice(0, -1), {...blocks.at(-1)!, text: adopt}]);
      await waitFor('node2 is known to have no data', async () => {
        return (await instanceOn(two, one)).copy?.word === 'incomplete';
      });
      expect((await instanceOn(one, one)).copy?.newer).toEqual([]);
      await one.type(start);
      await untilWell(database);
      expect(await Promise.all(machines.map(majorOn))).toEqual([major, major]);
      expect(await two.type(`cat ${dataFolder}/PG_VERSION`)).toBe('15\n');
      await sql(one, 'create table new as select 1');
      await cutPower(cluster, one);
      await clients.served(two.node);
      expect(await faultsOf(database)).toEqual([]);
      await one.powerOn();
      await one.type(install);
      await untilWell(database);

      await typeBlocks(machines, section('Go back'));
      await untilWell(database);
      expect(await Promise.all(machines.map(majorOn))).toEqual(['15', '15']);
      const tables = `select to_regclass('old') is null, to_regclass('new') is null`;
      expect(await sql(two, tables)).toBe('f|t');
      expect(clients.overlaps()).toEqual([]);
    },
  );
});
