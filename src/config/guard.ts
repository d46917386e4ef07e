/** What the configuration alone tells about the guard's hold on a service (docs/safety.md). */

import type {ResourceConfig, ServiceConfig} from './types.ts';

/**
 * - `always`: the guard can end the resource.
 * - `measured`: it can if the running resource has processes that the daemon knows.
 * - `never`: only the resource's own stop or a reset ends it.
 */
export type Reach = 'always' | 'measured' | 'never';

const reaches: Readonly<Partial<Record<ResourceConfig['type'], Reach>>> = {
  'ip': 'always',
  'ip.carp': 'always',
  'fs.flag': 'always',
  'fs.directory': 'always',
  'fs.volume': 'always',
  'fs.handover': 'always',
  'fs.origin': 'always',
  'fs.subvolume': 'always',
  'task.rsync': 'always',
  'task.zfs': 'always',
  'task.btrfs': 'always',
  'task.snapshot': 'always',
  'app.simple': 'always',
  'container.image': 'always',
  'container.lxc': 'always',
  'ip.netns': 'measured',
  'script': 'measured',
  'app': 'measured',
  'app.ocf': 'measured',
  'app.rc': 'measured',
  'app.systemd': 'measured',
};

export function reachOf({type}: ResourceConfig): Reach {
  return reaches[type] ?? 'never';
}

/**
 * The resources that must have ended when the lease ends. Standby resources run on every node, and
 * what is inside a container ends with it.
 */
export function leasedResources({resources}: ServiceConfig): readonly ResourceConfig[] {
  return resources.filter(
    ({disabled, starts, standby, encap, tags}) =>
      !disabled && starts && !standby && !encap && !tags.includes('noaction'),
  );
}
