/** The events of links, addresses and disks. */

import type {Hint} from '../../common/hint.ts';
import type {EventSource} from '../parts/events.ts';
import {addressTable} from './address-table.ts';

/** Hears of changes of links and addresses without a program. */
async function listenToLinks(tell: (hint: Hint) => void): Promise<(() => void) | null> {
  return (await addressTable())?.listen((hint) => hint !== null && tell(hint)) ?? null;
}

export const events: readonly EventSource[] = [
  {argv: ['ip', '-o', 'monitor', 'link', 'address'], hintOf: hintOfIp, listen: listenToLinks},
  {argv: ['udevadm', 'monitor', '--kernel', '--subsystem-match=block/disk'], hintOf: hintOfUdev},
];

/**
 * Parses a line from `ip -o monitor link address`: `Deleted 3: eth0    inet 192.0.2.9/32 scope
 * ...`.
 */
export function hintOfIp(line: string): Hint | null {
  const address = /^(?:Deleted )?\d+: (\S+)\s+inet6? ([0-9a-f.:]+)/.exec(line);
  if (address !== null) return {source: 'ip', words: ['ADDRESS', address[1]!, address[2]!]};
  const link = /^(?:Deleted )?\d+: ([^:@\s]+)(?:@\S+)?: <([^>]*)>/.exec(line);
  if (link === null) return null;
  const hasCarrier = link[2]!.split(',').includes('LOWER_UP') && !line.startsWith('Deleted');
  // A port also names its bridge or bond.
  const master = / master (\S+)/.exec(line)?.slice(1) ?? [];
  return {source: 'ip', words: ['LINK', link[1]!, hasCarrier ? 'UP' : 'DOWN', ...master]};
}

/**
 * Parses a line from `udevadm monitor`: `KERNEL[17163.6] remove /devices/pci0000:00/.../sdb
 * (block)`. A new disk below /devices/virtual is ignored, because usually the start of a service
 * has created it. Examples are loop devices and volumes.
 */
export function hintOfUdev(line: string): Hint | null {
  const [, what = '', path = ''] =
    /^KERNEL\[[\d.]+\] (add|remove)\s+(\/\S+) \(block\)$/.exec(line) ?? [];
  const disk = path.slice(path.lastIndexOf('/') + 1);
  const isOurs = what === 'add' && path.startsWith('/devices/virtual/');
  return disk === '' || isOurs ? null : {source: 'udev', words: [what, disk]};
}
