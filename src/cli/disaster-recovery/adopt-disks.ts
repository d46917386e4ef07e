/**
 * `ha dr adopt FILE` reads the configuration of another iSCSI server, and prints a section
 * [share#N] for each of its disks. The disks keep their identifiers, so that clients recognize
 * them. The other server is not changed.
 */

import {readFile} from 'node:fs/promises';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {printable} from '../../operator/status/text.ts';
import {disksOfComstar} from './adopt-comstar.ts';
import {disksOfCtl} from './adopt-ctl.ts';
import {disksOfLio} from './adopt-lio.ts';
import {disksOfSmf} from './adopt-smf.ts';
import {AdoptFault, type Tell, type ServedDisk} from './adopt-text.ts';
import type {Invocation} from '../command-line/invocation.ts';

const bytesMax = 16 * 1_024 * 1_024;

export async function adopt({world}: Invocation, path: string): Promise<number> {
  const complain = (text: string, line?: number): number => {
    const where = line === undefined ? path : `${path}:${line}`;
    world.stderr.write(`ha: ${printable(where)}: ${printable(text)}\n`);
    return exitCodes.failed;
  };
  let text: string;
  try {
    text = await readFile(path, 'utf8');
  } catch (error) {
    return complain(`the file can not be read: ${(error as NodeJS.ErrnoException).code}`);
  }
  if (text.length > bytesMax) return complain('the file is too long to be an iSCSI configuration');
  const disks = read(text, (line, said) => void complain(said, line));
  if (disks instanceof AdoptFault) return complain(disks.message, disks.line);
  if (disks === null) {
    const known = 'the output of "targetcli saveconfig FILE" or "svccfg export iscsitgt"';
    const others = 'a ctl.conf, or the output of stmfadm';
    return complain(`unknown file format; use ${known}, ${others}`);
  }
  if (disks.length === 0) return complain('this configuration exports no disk over iSCSI');
  const names = new Set<string>();
  for (const [index, disk] of disks.entries()) {
    const {iqn = '', lun = ''} = disk;
    const isTaken = names.has(iqn);
    names.add(iqn);
    if (isTaken) {
      const why =
        'ha gives each disk its own target. This disk shared a target with another disk, ' +
        `so it gets the new target ${printable(iqn)}.${lun}. ` +
        'The clients of this disk must also log in to the new target';
      world.stderr.write(`share#${index + 1}: ${printable(iqn)}.${lun}: ${why}\n`);
    }
    const keys = Object.entries({...disk, iqn: isTaken ? `${iqn}.${lun}` : iqn}).filter(
      ([, value]) => value !== '',
    );
    const lines = keys.map(([key, value]) => `${key} = ${printable(value)}`);
    world.stdout.write(`[share#${index + 1}]\ntype = iscsi\n${lines.join('\n')}\n\n`);
  }
  world.stderr.write(
    'If a node at another site needs different values for dev, clients or portals, ' +
      'add dev@NODE, clients@NODE or portals@NODE to the section.\n',
  );
  if (disks.some((disk) => disk['chap_file'] !== undefined)) {
    world.stderr.write(
      'CHAP secrets are not copied. ' +
        'Write each secret into the file that chap_file names, with mode 0600.\n',
    );
  }
  return exitCodes.done;
}

/** Returns null if the format of the text is unknown. */
function read(text: string, tell: Tell): readonly ServedDisk[] | AdoptFault | null {
  try {
    return (
      disksOfLio(text) ?? disksOfSmf(text) ?? disksOfCtl(text, tell) ?? disksOfComstar(text, tell)
    );
  } catch (error) {
    if (error instanceof AdoptFault) return error;
    throw error;
  }
}
