/** A real file system whose device can no longer be found by the name that the file has. */

import {afterEach, beforeEach, describe, expect, it} from 'vitest';
import {canEmulate, EmulatedHost} from '../emulated-host.ts';
import {makeFolder, type Folder} from '../scripts.ts';

let folder: Folder;
beforeEach(async () => (folder = await makeFolder()));
afterEach(() => folder.remove());

describe.skipIf(!canEmulate)('a mount whose device has lost its link', {timeout: 60_000}, () => {
  const app = (number: number, start: string): string => `[app#${number}]\nstart = ${start}\n`;

  it('is still ours where it was, and is unmounted; else nobody can tell whose it is', async () => {
    const {path} = folder;
    const prepare = [
      `truncate -s 8M ${path}/image`,
      `mkfs.ext4 -qF ${path}/image`,
      `ln -s ${path}/image ${path}/by-id`,
    ];
    const conf = [
      `[fs#1]\ntype = ext4\ndev = ${path}/by-id\nmnt = ${path}/mnt\n`,
      app(1, await folder.script('prepare', prepare.join(' && '))),
      app(2, await folder.script('lose', `rm ${path}/by-id`)),
      app(3, await folder.script('mount', `mount -o loop ${path}/image ${path}/mnt`)),
    ].join('');
    const steps = ['start app#1', 'start fs#1', 'probe fs#1', 'start app#2', 'probe fs#1'];
    const more = ['stop fs#1', 'probe fs#1', 'start app#3', 'probe fs#1', 'stop fs#1'];
    const answers = await new EmulatedHost(folder, 'node1', {programs: {}}).driven(
      conf,
      ...steps,
      ...more,
    );
    expect(answers.slice(0, -2).join(' ')).toBe('done done up done up done down done');
    expect(answers.at(-2)).toMatch(/^unknown mismatch: .*\/dev\/loop\d+/);
    expect(answers.at(-1)).toMatch(/^failed mismatch: .*\/dev\/loop\d+/);
  });
});
