/** The code for the witness, which only a cluster with a witness loads. */

import {lazy} from '../../base/common/lazy.ts';

export const etcdCode = lazy('the client for etcd', async () => ({
  ...(await import('../../arbitration/io/witness-client.ts')),
  ...(await import('../migration/witness-entries.ts')),
}));
