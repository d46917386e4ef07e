/** Parses what LVM and the device-mapper report about a volume group. It runs no command itself. */

import {parseJson} from '../../base/common/fields.ts';
import type {MappedDevice} from '../../base/os/linux/block-devices.ts';

export interface VolumeGroup {
  readonly tags: readonly string[];
  readonly volumes: number;
}

export function reportCommand(name: string): readonly string[] {
  return ['vgs', '--reportformat', 'json', '-o', 'vg_name,vg_tags,lv_count', name];
}

/** Parses `vgs --reportformat json`. Null if the text does not contain this group. */
export function parseReport(text: string, name: string): VolumeGroup | null {
  const found = rowsOf(text, 'vg').find((group) => group['vg_name'] === name);
  const [tags, count] = [found?.['vg_tags'], found?.['lv_count']];
  if (typeof tags !== 'string' || typeof count !== 'string' || !/^\d+$/.test(count)) return null;
  return {tags: tagsOf(tags), volumes: Number(count)};
}

/** The command that lists the devices of a volume group, even if the group is not active. */
export function physicalsCommand(name: string): readonly string[] {
  return ['vgs', '--reportformat', 'json', '-o', 'vg_name,pv_name', name];
}

/** Returns the paths of the group's devices. A missing device appears as `[unknown]`. */
export function parsePhysicals(text: string, name: string): readonly string[] {
  return rowsOf(text, 'vg').flatMap((row) => {
    const device = row['pv_name'];
    return row['vg_name'] === name && typeof device === 'string' ? [device] : [];
  });
}

export interface LogicalVolume {
  readonly tags: readonly string[];
  /** The tags of the volume group. */
  readonly groupTags: readonly string[];
}

export function volumeCommand(path: string): readonly string[] {
  return ['lvs', '--reportformat', 'json', '-o', 'vg_name,lv_name,lv_tags,vg_tags', path];
}

/** Parses `lvs --reportformat json`. Null if the text does not contain this volume. */
export function parseVolume(
  text: string,
  wanted: {readonly group: string; readonly name: string},
): LogicalVolume | null {
  const found = rowsOf(text, 'lv').find(
    (row) => row['vg_name'] === wanted.group && row['lv_name'] === wanted.name,
  );
  const [tags, groupTags] = [found?.['lv_tags'], found?.['vg_tags']];
  if (typeof tags !== 'string' || typeof groupTags !== 'string') return null;
  return {tags: tagsOf(tags), groupTags: tagsOf(groupTags)};
}

function tagsOf(text: string): readonly string[] {
  return text.split(',').filter((tag) => tag !== '');
}

type Fields = Readonly<Record<string, unknown>>;

/**
 * Returns the rows about volume groups (`vg`) or logical volumes (`lv`) from all parts of a report.
 * Empty if the text is not an LVM report.
 */
export function rowsOf(text: string, kind: 'vg' | 'lv'): readonly Fields[] {
  const report = (parseJson(text) as {report?: unknown} | null | undefined)?.report;
  return Array.isArray(report) ? report.flatMap((part) => listIn(part, kind)) : [];
}

function listIn(part: unknown, kind: string): readonly Fields[] {
  const list = isFields(part) ? part[kind] : [];
  return Array.isArray(list) ? list.filter(isFields) : [];
}

function isFields(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null;
}

/** The volumes of a group that are active on this node. */
export function activeVolumes(devices: readonly MappedDevice[], group: string): readonly string[] {
  const prefix = `${group.replaceAll('-', '--')}-`;
  return devices
    .filter(({name, uuid}) => {
      const isOurs = name.startsWith(prefix) && uuid.startsWith('LVM-');
      // Skip other groups whose names begin with ours. The device-mapper doubles each dash inside a
      // name, so `a--b-c` is volume `c` of group `a-b`, and not a volume of group `a`.
      return isOurs && !name.startsWith('-', prefix.length);
    })
    .map(({name}) => name.slice(prefix.length).replaceAll('--', '-'));
}

/** The active volumes with mapped partitions. kpartx gives those the uuid `partN-UUID`. */
export function partitionedVolumes(
  devices: readonly MappedDevice[],
  group: string,
): readonly string[] {
  const below = new Set(devices.map(({uuid}) => /^part\d+-(.+)$/.exec(uuid)?.[1]));
  const partitioned = devices.filter(({uuid}) => below.has(uuid));
  return activeVolumes(partitioned, group);
}

export interface TagVerdict {
  /**
   * Tags of other nodes of the service. A start removes them, so that this node is the only owner.
   */
  readonly foreign: readonly string[];
  /** Tags that may belong to a host outside of the service. */
  readonly strange: readonly string[];
  readonly isOurs: boolean;
}

/**
 * Returns the arguments for each call of `vgchange` or `lvchange` that the action needs. Returns an
 * error message if this node is not allowed to use the group or volume.
 */
export function changesFor(
  {foreign, strange, isOurs}: TagVerdict,
  action: 'start' | 'stop',
  node: string,
): readonly (readonly string[])[] | string {
  const own = `@${node}`;
  if (action === 'stop') return [['-a', 'n'], ...(isOurs ? [['--deltag', own]] : [])];
  if (strange.length > 0) {
    return (
      `is tagged ${strange.join(' ')}, which is not a node of this service. Another host ` +
      'might be using the storage'
    );
  }
  return [
    ...foreign.map((tag) => ['--deltag', `@${tag}`]),
    ...(isOurs ? [] : [['--addtag', own]]),
    ['-a', 'y'],
  ];
}

/**
 * The LVM tag that marks the operating system's volume groups. `judgeTags` takes every other tag
 * for a host name.
 */
const localTag = 'local';

/**
 * Classifies LVM tags by owner: this node, another node of the service, or an unknown host. A node
 * reserves storage with the tag `@NAME`, but LVM drops the `@`, so a host's tag looks like any
 * other tag. To be safe, every tag except `local` is therefore taken for a host name.
 */
export function judgeTags(
  tags: readonly string[],
  who: {readonly own: string; readonly nodes: readonly string[]},
): TagVerdict {
  const others = tags.filter((tag) => tag !== who.own && tag !== localTag);
  return {
    foreign: others.filter((tag) => who.nodes.includes(tag)),
    strange: others.filter((tag) => !who.nodes.includes(tag)),
    isOurs: tags.includes(who.own),
  };
}

/** Returns the commands that a dry run shows for the action. */
export function foreseenCommands(
  found: {readonly tags: TagVerdict; readonly isUp: boolean},
  action: 'start' | 'stop',
  {program, name, node}: {readonly program: string; readonly name: string; readonly node: string},
): readonly string[] {
  // If the group or volume is up, list the start commands as if this node's tag were gone. A real
  // start would come after a stop, which removes the tag, but a dry run stops nothing.
  const isLeft = action === 'start' && found.isUp;
  const tags = isLeft ? {...found.tags, isOurs: false} : found.tags;
  const changes = changesFor(tags, action, node);
  return typeof changes === 'string'
    ? [`# refused: ${name} ${changes}`]
    : changes.map((words) => [program, ...words, name].join(' '));
}
