/**
 * Advice for OpenSVC keys that ha does not implement: why the key has no effect, and what to do
 * instead.
 */

import {leftKey, unsupportedKey} from '../language/left-key.ts';

/**
 * The advice for each pattern of keys. If a key matches several patterns, the first one is used.
 */
const rows: readonly (readonly [pattern: RegExp, why: string, hint: string])[] = [
  [
    /(?:^|_)(?:un)?provision(?:$|_)/,
    'ha neither creates nor removes storage',
    'Create the storage before you configure the service.',
  ],
  [
    /_startstandby$/,
    'only a resource with standby = yes starts on a passive node',
    'Move the key to the section of a resource that has standby = yes.',
  ],
  [
    /^pg_|^create_pg$/,
    'ha creates no control groups',
    'Use the limit_* keys of [app#N], or set the limits in a systemd unit and use [systemd#N].',
  ],
  [
    /^autostart_node$/,
    'the first node in the key "nodes" is preferred',
    'No action is needed if autostart_node is the first node in the key "nodes".',
  ],
  [
    /^flex_/,
    'without topology = flex a service runs on one node at a time',
    'For several instances write topology = flex. Otherwise no action is needed.',
  ],
  [
    /^(?:slaves|scale)$/,
    '',
    'Define each instance as a service of its own. Use the key "parents" to set their start order.',
  ],
  [/^stonith$/, '', 'Move the key to [DEFAULT], and add a [fence#NODE] section to cluster.conf.'],
  [
    /^(?:configs|secrets)_environment$/,
    '',
    'Write the key in the section of an application, a task, or a docker or podman container.',
  ],
  [/^encap$/, '', 'Write the key in the section of each resource that runs inside the container.'],
  [
    /^(?:user|group|cwd|environment|retcodes|limit_\w+)$/,
    '',
    'Move the key to a section [app#N] that sets "start", "stop" and "check".',
  ],
  [/^addr$/, 'the address is taken from the key "ipname" or "name"', 'No action is needed.'],
  [
    /^name$/,
    'the device is always named /dev/md/SERVICE.disk.N',
    'To mount the device of [disk#1], write dev = {disk#1.exposed_devs[0]} in the section [fs#N].',
  ],
  [
    /^promote_rw$/,
    '',
    'Move the key to the section of the volume group, pool or file system on these disks.',
  ],
];

export interface Advice {
  /** The reason why the key has no effect, as part of a sentence. Empty if there is only a hint. */
  readonly why: string;
  readonly hint: string;
}

/**
 * Returns why a key has no effect, and what to do instead. `section` is the name of the section
 * with the key.
 */
export function adviceOn(key: string, section: string): Advice | null {
  const left = leftKey(key, section) ?? unsupportedKey(key, section);
  if (left !== null) return left;
  const row = rows.find(([pattern]) => pattern.test(key));
  return row === undefined ? null : {why: row[1], hint: row[2]};
}

/**
 * Maps "SECTION KEY" to the `type` that the section must have for this key. For example, `file` in
 * `[disk#N]` needs `type = loop`.
 */
const typeOfKey = new Map([
  ['disk file', 'loop'],
  ['ip netns', 'netns'],
]);

/**
 * If an unknown key would be valid with another `type`, returns a hint that names this type.
 * Otherwise returns null.
 */
export function typeHint(key: string, section: string): string | null {
  const type = typeOfKey.get(`${section.split('#')[0]} ${key}`);
  return type === undefined
    ? null
    : `This key belongs to another resource type. Write type = ${type}.`;
}
