/** The interface that both CARP backends implement: the FreeBSD kernel and ucarp. */

import type {CarpResource} from './type.ts';
import type {Ways} from '../../kit.ts';

export type CarpWays = Pick<
  Ways<CarpResource>,
  'describe' | 'probe' | 'ready' | 'killTarget' | 'start' | 'stop'
>;
