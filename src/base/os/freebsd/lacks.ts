/** What `ha check` refuses on FreeBSD. */

import type {Lack} from '../../common/lack.ts';
import {onlyOnLinux} from '../parts/lacks.ts';

export const lacks: readonly Lack[] = [...onlyOnLinux];
