/** The code for an address in a container loads only where a file has one. */

import {lazy} from '../../base/common/lazy.ts';

export const insideCode = lazy('the code for addresses in containers', () => import('./inside.ts'));
