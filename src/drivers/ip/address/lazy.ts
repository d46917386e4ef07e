/** The code for routes and rules loads only where a file has one. */

import {lazy} from '../../../base/common/lazy.ts';

export const routeCode = lazy('the code for routes', () => import('./routes/layer.ts'));
