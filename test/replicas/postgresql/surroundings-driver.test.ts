/** What the start of a package does for the server. */

import {readFile, stat, writeFile} from 'node:fs/promises';
import {expect, test} from 'vitest';
import {canRun, major, World} from '../../drivers/postgresql/nodes.ts';

test.skipIf(!canRun)('the server gets its folders, variables and options', async () => {
  const world = await World.of(1);
  const one = world.nodes[0]!;
  const run = `${one.root}/run/postgresql`;
  const hasStatistics = Number(await readFile(`${one.data}/PG_VERSION`, 'utf8')) < 15;
  await one.configure(`unix_socket_directories = '${run}, "${one.root}/lib/more sockets"'
external_pid_file = '${run}/pids/main.pid'
lc_messages = 'C.UTF-8'
${hasStatistics ? `stats_temp_directory = '${run}/main.pg_stat_tmp'` : ''}`);
  await writeFile(`${one.root}/environment`, `# Keys\nKEY = 'it''s $HOME' # of the archive\n`);
  await writeFile(`${one.root}/pg_ctl.conf`, `pg_ctl_options = '-o --work_mem=7MB'\n`);
  await world.begin();

  const shown = await one.sql(
    'create table said (line text)',
    `copy said from program 'echo "$KEY|$LANG|$LC_ALL|$HOME|$PG_OOM_ADJUST_FILE"'`,
    'table said',
  );
  expect(shown).toBe(`it's $HOME|C.UTF-8||/var/lib/postgresql|/proc/self/oom_score_adj`);
  expect(await one.sql('show work_mem')).toBe('7MB');
  expect(await readFile(`${run}/pids/main.pid`, 'utf8')).toMatch(/^\d+\n$/);
  if (hasStatistics) expect((await stat(`${run}/main.pg_stat_tmp`)).mode & 0o777).toBe(0o750);
});

const long = `sockets, ${'and more '.repeat(7)}sockets`;

// Version 13 has no abstract sockets.
test
  .skipIf(!canRun)
  .each([
    ['.', '.'],
    [`"${long}", .`, '.'],
    ['', '.'],
    ...(major >= 14 ? [[`@ha-test-${process.pid}-NODE, run`, 'run']] : []),
  ])('a pair runs with unix_socket_directories = %j', async (setting, folder) => {
  const world = await World.of(2);
  for (const node of world.nodes) {
    await node.configure(`unix_socket_directories = '${setting.replace('NODE', node.name)}'`);
    node.socket = `${node.data}/${folder}`;
  }
  await world.begin();
  expect(await world.nodes[1]!.sql('select pg_is_in_recovery()')).toBe('t');
});
