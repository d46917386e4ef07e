/** Reads the host id of this host, as ZFS uses it. */

import type {HostId} from '../common/host-id.ts';
import {system, systemOf} from '../os/system.ts';
import {query} from './query.ts';

/** Returns the host id. Tests set `root`, a prefix for the Linux paths. */
export async function hostIdHere(root = '', platform?: string): Promise<HostId> {
  return (platform === undefined ? system : await systemOf(platform)).storage.hostId(root, query);
}
