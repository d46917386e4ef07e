/** The interface that both CARP backends implement: the FreeBSD kernel and ucarp. */

import type {CarpResource} from './type.ts';
import type {Driver} from '../../../failover/types.ts';

export type CarpWays = Pick<
  Driver<CarpResource>,
  'describe' | 'probe' | 'ready' | 'killTarget' | 'start' | 'stop'
>;
