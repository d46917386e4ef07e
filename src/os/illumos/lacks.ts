/** What `ha check` refuses on illumos and Solaris. */

import type {Lack} from '../../kernel/lack.ts';
import {onlyOnLinux} from '../parts/lacks.ts';

export const lacks: readonly Lack[] = [
  ...onlyOnLinux,
  {types: ['ip.carp'], reason: 'it has no CARP', hint: 'Use a plain [ip#N] section.'},
];
