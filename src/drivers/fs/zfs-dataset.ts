/**
 * A ZFS file system as a resource of type `fs`. ZFS stores the mount point in the property
 * `mountpoint`, which a start reads but never changes. If the property is `legacy`, the file system
 * is mounted with mount(8) instead of `zfs mount`.
 */

import type {FsResource} from './mount/type.ts';
import {mountCommand} from './commands.ts';
import {commandLine, runQuery, type Act} from '../kit.ts';

export interface Dataset {
  /**
   * True if the file system has `mountpoint=legacy`. It is then mounted with mount(8), and not with
   * `zfs mount`.
   */
  readonly isLegacy: boolean;
}

export function propertiesCommand(device: string): readonly string[] {
  return ['zfs', 'get', '-H', '-p', '-o', 'property,value', 'mountpoint,canmount', device];
}

export function datasetMountCommand({device, options}: FsResource): readonly string[] {
  const words = options.length === 0 ? [] : ['-o', options.join(',')];
  return ['zfs', 'mount', ...words, device];
}

export function describeDataset(resource: FsResource): readonly string[] {
  const legacy = commandLine(mountCommand(resource, resource.device, {loop: false}));
  return [
    commandLine(propertiesCommand(resource.device)),
    commandLine(datasetMountCommand(resource)),
    `# with mountpoint=legacy instead: ${legacy}`,
  ];
}

/**
 * Finds out which command mounts the file system: `zfs mount` or mount(8). Returns an error message
 * if its properties prevent a mount, or if they can not be read.
 */
export async function lookDataset(act: Act<FsResource>): Promise<Dataset | string> {
  const argv = propertiesCommand(act.resource.device);
  const result = await runQuery(act, argv);
  if (typeof result === 'string') return result;
  return judgeDataset(act.resource, parseProperties(result.stdout));
}

/** Parses lines of the form `PROPERTY<TAB>VALUE`. */
export function parseProperties(text: string): ReadonlyMap<string, string> {
  const rows = text.split('\n').map((line) => line.split('\t'));
  return new Map(rows.flatMap(([key, value]) => (key && value ? [[key, value] as const] : [])));
}

export function judgeDataset(
  {device, mountPoint}: Pick<FsResource, 'device' | 'mountPoint'>,
  properties: ReadonlyMap<string, string>,
): Dataset | string {
  const own = properties.get('mountpoint');
  if (own === undefined) return `${device}: "zfs get" did not print the mountpoint property`;
  if (own === 'legacy') return {isLegacy: true};
  if (own !== mountPoint) {
    const command = commandLine(['zfs', 'set', `mountpoint=${mountPoint}`, device]);
    return (
      `${device} has the mountpoint ${own}, but the service needs ${mountPoint}. To change ` +
      `it, run: ${command}`
    );
  }
  if (properties.get('canmount') === 'off') {
    const command = commandLine(['zfs', 'set', 'canmount=noauto', device]);
    return `${device} has canmount=off, so it is never mounted. To change this, run: ${command}`;
  }
  return {isLegacy: false};
}
