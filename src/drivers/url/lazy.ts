/** The built-in checks load only where a file has a `check_url`. */

import {lazy} from '../../base/common/lazy.ts';

export const urlCode = lazy('the code for check_url', () => import('./layers.ts'));
