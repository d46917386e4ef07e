/**
 * Converts one line about a system event to a `Hint`. Returns null if the event does not concern a
 * service.
 */

import type {Hint} from '../../kernel/hint.ts';

const devdSystems = new Set(['CARP', 'DEVFS', 'IFNET']);

/**
 * Parses a line from devd(8), such as `!system=CARP subsystem=1@em0 type=MASTER`. The result is the
 * same as if devd(8) had called `ha hook` for this event. Lines about attached and detached
 * hardware (`+`, `-`, `?`) are ignored.
 */
export function hintOfDevd(line: string): Hint | null {
  if (!line.startsWith('!')) return null;
  const values = new Map<string, string>();
  for (const [, key = '', quoted, bare = ''] of line.matchAll(/([\w-]+)=(?:"([^"]*)"|(\S*))/g)) {
    values.set(key, quoted ?? bare);
  }
  const valueOf = (key: string): string => values.get(key) ?? '';
  const system = valueOf('system');
  if (!devdSystems.has(system)) return null;
  const isDevice = system === 'DEVFS';
  const words = isDevice
    ? [system, valueOf('type'), valueOf('cdev')]
    : [system, valueOf('subsystem'), valueOf('type')];
  return {source: 'devd', words};
}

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
  return {source: 'ip', words: ['LINK', link[1]!, hasCarrier ? 'UP' : 'DOWN']};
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
