/** The events of devd(8). */

import type {Hint} from '../../common/hint.ts';
import type {EventSource} from '../parts/events.ts';

export const events: readonly EventSource[] = [{pipe: '/var/run/devd.pipe', hintOf: hintOfDevd}];

const devdSystems = new Set(['CARP', 'DEVFS', 'IFNET']);

/**
 * Parses a line from devd(8), such as `!system=CARP subsystem=1@em0 type=MASTER`. The result is the
 * same as if devd(8) had called `ha hook` for this event. Lines about attached and detached
 * hardware (`+`, `-`, `?`) are ignored.
 */
export function hintOfDevd(line: string): Hint | null {
  if (!line.startsWith('!')) return null;
  const values = new Map<string, string>();
  const pairs = line.matchAll(/(?<![\w-])([\w-]+)=(?:"([^"]*)"|(\S*))/g);
  for (const [, key = '', quoted, bare = ''] of pairs) {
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
