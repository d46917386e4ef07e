/** A file system that is off the table of mounts, and may still be written by this host. */

import {afterEach, beforeEach, describe, expect, it} from 'vitest';
import {canEmulate, EmulatedHost} from '../emulated-host.ts';
import {makeFolder, type Folder} from '../scripts.ts';
import {naming} from '../../naming.ts';

let folder: Folder;
beforeEach(async () => (folder = await makeFolder()));
afterEach(() => folder.remove());

const app = (number: number, start: string): string => `[app#${number}]\nstart = ${start}\n`;

/** `fs#1` on an image that `app#1` makes. */
async function confWith(...scripts: readonly string[]): Promise<string> {
  const {path} = folder;
  const make = `truncate -s 8M ${path}/image && mkfs.ext4 -qF ${path}/image`;
  const apps = [make, ...scripts].map(async (text, index) =>
    app(index + 1, await folder.script(`app${index + 1}`, text)),
  );
  const fs = `[fs#1]\ntype = ext4\ndev = ${path}/image\nmnt = ${path}/mnt\n`;
  return [fs, ...(await Promise.all(apps))].join('');
}

describe.skipIf(!canEmulate)('an unmounted file system', {timeout: 60_000}, () => {
  it('is not down while a container has it, also for the next daemon', async () => {
    const {path} = folder;
    const conf = await confWith(
      `setsid unshare --mount --propagation private sleep 120 >/dev/null 2>&1 &
      echo $! >${path}/pid; until grep -q sleep /proc/$!/comm; do sleep 0.01; done
      # The mounts of a real host outlive its daemon. Else the kernel forgets the path of the image.
      setsid sleep 120 >/dev/null 2>&1 & echo $! >${path}/host`,
      `kill -9 $(cat ${path}/pid); while kill -0 $(cat ${path}/pid); do sleep 0.01; done
      kill $(cat ${path}/host)`,
    );
    const host = new EmulatedHost(folder, 'node1', {programs: {}});
    const before = ['start app#1', 'start fs#1', 'start app#2', 'stop fs#1', 'probe fs#1'];
    const [, , , stopped, seen, again] = await host.driven(conf, ...before, 'stop fs#1');
    const kept = /still mounted in the mount namespace of process \d+ \(sleep\)$/;
    expect(stopped).toMatch(kept);
    expect(seen).toMatch(kept);
    expect(again).toMatch(kept);
    const later = ['probe fs#1', 'start app#3', 'probe fs#1', 'stop fs#1'];
    const [next, ...ended] = await host.driven(conf, ...later);
    expect(next).toMatch(kept);
    expect(ended).toEqual(['done', 'down', 'done']);
  });

  it('is not down while somebody who holds it goes on after a lazy unmount', async () => {
    const {path} = folder;
    const conf = await confWith(
      `exec 9>${path}/mnt/file; sleep 120 >/dev/null 2>&1 & echo $! >${path}/pid
      exec 9>&-; umount -l ${path}/mnt`,
      `kill -9 $(cat ${path}/pid); while kill -0 $(cat ${path}/pid); do sleep 0.01; done`,
    );
    const host = new EmulatedHost(folder, 'node1', {programs: {}});
    const steps = ['start app#1', 'start fs#1', 'start app#2', 'probe fs#1', 'stop fs#1'];
    const after = ['start app#3', 'probe fs#1', 'stop fs#1'];
    const [, , , seen, stopped, ...ended] = await host.driven(conf, ...steps, ...after);
    expect(seen).toEqual(naming(/^unknown busy: /, 'umount -l', /fuser -vm \/dev\/loop\d+/));
    expect(stopped).toMatch(/^failed busy: /);
    expect(ended).toEqual(['done', 'down', 'done']);
  });

  it('is not stopped while the kernel still writes what it has of it', async () => {
    const {path} = folder;
    // What writes to a frozen file system can not be ended, as what waits for a disk that hangs.
    const conf = await confWith(
      [
        `truncate -s 8M ${path}/ice && mkfs.ext4 -qF ${path}/ice && mkdir ${path}/frozen`,
        `mount -o loop ${path}/ice ${path}/frozen && fsfreeze -f ${path}/frozen`,
      ].join(' && '),
      `fsfreeze -u ${path}/frozen`,
    );
    const umount = await folder.script('umount', `/bin/umount "$@" && touch ${path}/frozen/file`);
    const host = new EmulatedHost(folder, 'node1', {programs: {umount: [umount]}});
    const steps = ['start app#1', 'start app#2', 'start fs#1', 'stop fs#1', 'start app#3'];
    const answers = await host.drive(conf, {deadlines: {'stop fs#1': 5_000}}, ...steps);
    expect(answers.map(({kind}) => kind)).toEqual(['done', 'done', 'done', 'unknown', 'done']);
    expect(answers[3]).toMatchObject({lingering: true});
  });
});
