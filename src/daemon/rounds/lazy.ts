/** The code for commands to several instances. It loads with a clone or a promotable resource. */

import {lazy} from '../../base/common/lazy.ts';

export const roundCode = lazy('the code for commands to instances', async () => ({
  ...(await import('./clone-requests.ts')),
  ...(await import('./standby-restart.ts')),
}));
