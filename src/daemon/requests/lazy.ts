/** The code that only `--dry-run` needs. */

import {lazy} from '../../base/common/lazy.ts';

export const dryRunCode = lazy('the code for --dry-run', async () => ({
  ...(await import('../../engine/rehearse.ts')),
  ...(await import('./plan-answer.ts')),
}));
