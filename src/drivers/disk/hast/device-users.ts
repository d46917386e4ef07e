/**
 * Finds out whether a file system or a pool uses a HAST device. Demoting a device that is in use
 * would lose the data that is not flushed yet.
 */

/** The output of the programs that list device users. Empty if a program is not installed. */
export interface UserTexts {
  /**
   * The output of `mount` without arguments. Its lines have a similar form on FreeBSD and on Linux.
   */
  readonly mounts: string;
  /** The output of `zpool status`. */
  readonly pools: string;
  /** The output of `glabel status -s`. Its lines have a label, a status and the labelled device. */
  readonly labels?: string;
}

/** The labelled device for each label, both without `/dev/`. */
type Labels = ReadonlyMap<string, string>;

/** Returns a message for each mount or pool that uses one of the devices. */
export function usersOf(devices: readonly string[], texts: UserTexts): readonly string[] {
  const labels = new Map<string, string>();
  for (const line of (texts.labels ?? '').split('\n')) {
    const [label = '', , component = ''] = line.trim().split(/\s+/);
    if (component !== '') labels.set(label, component);
  }
  return devices.flatMap((device) => {
    const mounted = mountPointOf(device, texts.mounts, labels);
    const pool = poolOf(device, texts.pools, labels);
    return [
      ...(mounted === null ? [] : [`hast/${device} is mounted on ${mounted}`]),
      ...(pool === null ? [] : [`hast/${device} is in the pool ${pool}`]),
    ];
  });
}

function mountPointOf(device: string, text: string, labels: Labels): string | null {
  for (const line of text.split('\n')) {
    const match = /^(\S+) on (.+?) (?:type |\()/.exec(line);
    if (isOn(device, match?.[1], labels)) return match![2]!;
  }
  return null;
}

/**
 * True if `path` is the device itself, a partition of it (`disk1p2`, `disk1s1a`), or a device on
 * top of it (`disk1.eli`). The path may also be a label of one of these, such as `ufs/data`.
 */
function isOn(device: string, path: string | undefined, labels: Labels): boolean {
  const given = (path ?? '').replace(/^\/dev\//, '');
  return isPartOf(unlabelled(given, labels, labels.size), `hast/${device}`);
}

/** True if `name` is the device `whole`, a partition of it, or a device on top of it. */
function isPartOf(name: string, whole: string): boolean {
  return name.startsWith(whole) && /^(?:[ps]\d+)*[a-h]?(?:\.\w+)*$/.test(name.slice(whole.length));
}

/**
 * Resolves a GEOM label in a device name. For example, if `gpt/tank` is a label of `hast/disk1`,
 * then `gpt/tank.eli` becomes `hast/disk1.eli`. Labels can be nested, so this repeats up to
 * `leftMax` times.
 */
function unlabelled(name: string, labels: Labels, leftMax: number): string {
  const [label] = [...labels.keys()]
    .filter((one) => isPartOf(name, one))
    .toSorted((one, other) => other.length - one.length);
  if (label === undefined || leftMax === 0) return name;
  return unlabelled(`${labels.get(label)!}${name.slice(label.length)}`, labels, leftMax - 1);
}

/**
 * Returns the pool that uses the device, or null. `zpool status` shows the device as `hast/disk1`
 * or `/dev/hast/disk1`, depending on the version of ZFS.
 */
function poolOf(device: string, text: string, labels: Labels): string | null {
  let pool: string | null = null;
  for (const line of text.split('\n')) {
    pool = /^\s*pool: (\S+)/.exec(line)?.[1] ?? pool;
    if (isOn(device, /^\s+(\S+)/.exec(line)?.[1], labels)) return pool ?? '(name unknown)';
  }
  return null;
}
