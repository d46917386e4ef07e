/** What each step from Pacemaker's resources to services reads, and where it reports. */

import type {Notes} from '../notes.ts';
import type {Cib} from './cib.ts';
import type {Differences} from './differences.ts';

export interface Context {
  readonly cib: Cib;
  readonly nodes: readonly string[];
  readonly notes: Notes;
  readonly differences: Differences;
}
