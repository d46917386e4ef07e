/**
 * Expands a DRBD section that has the key `mnt`. Such a section describes a *volume*, which `ha`
 * creates itself, and stands for two resources: the DRBD device and the file system on it.
 */

import {unquote, type IniEntry, type IniSection} from '../../../../config/read/ini.ts';

export const defaultPort = 7789;

/** The port is unique on a node, so it also names the DRBD resource and numbers its device. */
export const volumeDevice = (port: number | string): string => `/dev/drbd${port}`;

/** The keys that belong to the file system. */
const mountKeys = ['mnt', 'mnt_opt', 'user', 'group', 'perm'];

const valueOf = ({entries}: IniSection, name: string): string | undefined => {
  const entry = entries.find(({key}) => key === name);
  return entry && unquote(entry.raw);
};

export function isVolumeSection(section: IniSection): boolean {
  const isDrbd = valueOf(section, 'type')?.toLowerCase() === 'drbd';
  return isDrbd && section.name.startsWith('disk#') && valueOf(section, 'mnt') !== undefined;
}

/** Returns the sections that `section` stands for. `[disk#1]` adds `[fs#1.drbd]`, for example. */
export function withVolumeMount(section: IniSection): readonly IniSection[] {
  if (!isVolumeSection(section)) return [section];
  const {file, line, name, entries} = section;
  const implied = (key: string, raw: string): IniEntry => ({file, line, key, scope: null, raw});
  const port = valueOf(section, 'replication_port') ?? defaultPort;
  const resource = valueOf(section, 'res') === undefined ? [implied('res', `ha${port}`)] : [];
  const mount = [
    implied('type', 'ext4'),
    implied('dev', volumeDevice(port)),
    ...entries.filter(({key}) => mountKeys.includes(key)),
  ];
  return [
    {...section, entries: [...entries, ...resource]},
    {...section, name: `fs#${name.slice('disk#'.length)}.drbd`, entries: mount},
  ];
}
