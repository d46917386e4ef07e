/** The code for routes and rules, and that for providers, loads only where a file has one. */

import {lazy} from '../../../base/common/lazy.ts';

export const routeCode = lazy('the code for routes', () => import('./routes/layer.ts'));
export const claimCode = lazy('the code for providers', () => import('./claim/claims.ts'));
