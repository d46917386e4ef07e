/** What we rely on of LXC, asked of Debian's own (5.0). */

import {afterAll, beforeAll, describe, expect, it} from 'vitest';
import {EmulatedHost} from '../drivers/emulated-host.ts';
import {canContain, endLxcContainer, makeLxcContainer} from '../drivers/lxc-container.ts';
import {makeFolder, type Folder} from '../drivers/scripts.ts';
import {inNamespace, type Said} from './in-namespace.ts';
import {naming} from '../naming.ts';

/** What is relied on; lines of shell where c1 runs and c2 does not; how they end. */
type Row = readonly [string, string, Partial<Said>];

const inside = (line: string): string => `lxc-attach -n c1 -P "$1" -- sh -c '${line}'`;

const rows: readonly Row[] = [
  ['lxc-attach ends as the program inside ends', inside('exit 7'), {code: 7}],
  ['lxc-attach ends with 128 and the signal that ended it', inside('kill -9 $$'), {code: 137}],
  [
    'lxc-attach names its own source file where it runs nothing',
    'lxc-attach -n c2 -P "$1" -- true',
    {code: 1, stderr: expect.stringMatching(/^lxc-attach: c2: \S*attach\.c: /) as string},
  ],
  ['lxc-stop ends with 2 where it does not run', 'lxc-stop -n c2 -P "$1" -t 1', {code: 2}],
  [
    'lxc-info ends with 1 where there is no such container',
    'lxc-info -n c3 -P "$1" -s -H',
    {code: 1, stderr: "c3 doesn't exist\n"},
  ],
  [
    'lxc-stop ends one that is frozen',
    `lxc-freeze -n c1 -P "$1"; lxc-info -n c1 -P "$1" -s -H
     lxc-stop -n c1 -P "$1" -t 1; lxc-info -n c1 -P "$1" -s -H`,
    {stdout: 'FROZEN\nSTOPPED\n'},
  ],
];

describe.skipIf(!canContain)('LXC', {timeout: 120_000}, () => {
  let folder: Folder;
  beforeAll(async () => {
    folder = await makeFolder();
    await makeLxcContainer(folder.path, 'c1');
    await makeLxcContainer(folder.path, 'c2', {lines: ['lxc.monitor.signal.pdeath = 0']});
    expect(await inNamespace(folder.path, 'lxc-start -d -n c1 -P "$1"')).toMatchObject({code: 0});
  });
  afterAll(async () => {
    for (const name of ['c1', 'c2']) await endLxcContainer(folder.path, name);
    await folder.remove();
  });

  it.each(rows)('%s', async (_, script, expected) => {
    expect(await inNamespace(folder.path, script)).toMatchObject(expected);
  });

  it('says STOPPED of one that goes on without its watcher; we see and end it', async () => {
    const orphan = await folder.script(
      'orphan',
      `pid=$(lxc-info -n c2 -P ${folder.path} -p -H)
       kill -9 $(cut -d ' ' -f 4 /proc/$pid/stat)
       while lxc-info -n c2 -P ${folder.path} -s -H | grep RUNNING; do sleep 0.05; done
       test -e /proc/$pid`,
    );
    const host = new EmulatedHost(folder, 'node1', {programs: {}});
    const place = `name = c2\ncontainer_data_dir = ${folder.path}\n`;
    const container = `[container#0]\ntype = lxc\n${place}`;
    const steps = ['start container#0', 'probe container#0', 'start app#1', 'probe container#0'];
    const [, , , left, , after] = await host.drive(
      `${container}[app#1]\nstart = ${orphan}\n`,
      {},
      ...steps,
      'stop container#0',
      'probe container#0',
    );
    expect(left).toMatchObject({
      state: 'unknown',
      detail: naming(/^c2 /, 'STOPPED', 'init', /pid \d+/, 'running'),
    });
    expect(after).toMatchObject({state: 'down', detail: 'c2 is STOPPED'});
  });
});
