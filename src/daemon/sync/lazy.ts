/** Loads the code of copies and of tasks once a configuration has one. */

import type {ClusterConfig, ServiceConfig} from '../../config/types.ts';
import {lazy} from '../../base/common/lazy.ts';
import {loadTasks} from '../tasks/create-tasks.ts';
import {isDataCopy} from '../../drivers/traits.ts';

export const copyFenceCode = lazy('the code for DRBD', () => import('./copy-fence.ts'));
export const replicasCode = lazy('the code for copies', () => import('./replicas.ts'));
/** This code is loaded for `ha sync`, for `postsync`, or if a service's files have a schedule. */
export const filesCode = lazy('the code for ha sync', async () => ({
  ...(await import('./postsync.ts')),
  ...(await import('./send-files.ts')),
}));

export function hasReplicas({resources, filesCopy}: ServiceConfig): boolean {
  const isTimed = filesCopy !== null && filesCopy.schedule.entries.length > 0;
  return isTimed || resources.some((one) => isDataCopy(one) || one.type.startsWith('sync.'));
}

/** Call this before the configuration goes in force, so that no takeover waits for code. */
export async function loadCopies(config: Pick<ClusterConfig, 'services'>): Promise<void> {
  if (config.services.some(hasReplicas)) await Promise.all([replicasCode.load(), filesCode.load()]);
  const resources = config.services.flatMap((service) => service.resources);
  if (resources.some(({type}) => type === 'disk.drbd')) await copyFenceCode.load();
  await loadTasks(config);
}
