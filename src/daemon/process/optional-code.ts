/** The parts of the daemon that only some clusters need. `loadCode` loads them. */

import {lazy} from '../../base/common/lazy.ts';

export const etcdCode = lazy('the client for etcd', () => import('../../arbitration/io/etcd.ts'));
export const diskCode = lazy(
  'the code for disks',
  () => import('../../heartbeat/io/disk-client.ts'),
);
export const fenceCode = lazy('the code for fencing', () => import('../../drivers/fence/fence.ts'));
