/** After a disk error, the kernel may shut a file system down and leave it mounted. */

import {expect, it, onTestFinished} from 'vitest';
import {canEmulate, EmulatedHost} from '../emulated-host.ts';
import {makeFolder} from '../scripts.ts';

it.skipIf(!canEmulate)(
  'a file system that was shut down is unfit, and works again after a stop and a start',
  async () => {
    const folder = await makeFolder();
    onTestFinished(() => folder.remove());
    const [disk, mountPoint] = [`${folder.path}/disk`, `${folder.path}/mounted`];
    const make = await folder.script('make', `truncate -s 320M ${disk} && mkfs.xfs -q ${disk}`);
    const spoil = await folder.script('spoil', `xfs_io -x -c shutdown ${mountPoint}`);
    const conf =
      `[fs#1]\ntype = xfs\ndev = ${disk}\nmnt = ${mountPoint}\n` +
      `[app#1]\nstart = ${make}\n[app#2]\nstart = ${spoil}\n`;
    const host = new EmulatedHost(folder, 'node1', {programs: {}});
    const fault = ['start app#1', 'start fs#1', 'start app#2', 'probe fs#1'];
    const repair = ['stop fs#1', 'start fs#1', 'probe fs#1', 'stop fs#1'];
    const answers = await host.drive(conf, {}, ...fault, ...repair);
    expect(answers.slice(fault.length - 1)).toMatchObject([
      {state: 'unknown', unfit: true},
      {kind: 'done'},
      {kind: 'done'},
      {state: 'up'},
      {kind: 'done'},
    ]);
  },
  60_000,
);
