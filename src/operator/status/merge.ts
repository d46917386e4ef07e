/**
 * Combines the states of resources into the state of their service, with the same table as OpenSVC.
 * `n/a` changes nothing, and `warn` overrides every other state. The order of the states does not
 * matter.
 */

import {assert} from '../../base/common/assert.ts';

/**
 * The possible states of a resource or a group of resources. The last two are for standby
 * resources.
 */
export const treeStates = ['up', 'down', 'warn', 'n/a', 'stdby up', 'stdby down'] as const;
export type TreeState = (typeof treeStates)[number];

/**
 * One-letter codes for the states, used in the table `sums`:
 * - `U`: up
 * - `D`: down
 * - `W`: warn
 * - `S`: standby up
 * - `s`: standby down
 * - `A`: both standby and normal resources are up (shown as `up`)
 * - `B`: standby resources are up, and normal resources are down (shown as `stdby up`)
 */
type Code = 'U' | 'D' | 'W' | 'S' | 's' | 'A' | 'B';

const order = 'UDWSsAB';
/**
 * The lookup table for combining two states. The first state selects the row, and the second
 * selects the column; the columns are listed in `order`. For example, U combined with D gives W.
 */
const sums: Readonly<Record<Code, string>> = {
  U: 'UWWAWAW',
  D: 'WDWBsWB',
  W: 'WWWWWWW',
  S: 'ABWSWAB',
  s: 'WsWWsWW',
  A: 'AWWAWAW',
  B: 'WBWBWWB',
};

const codeOf: Readonly<Record<Exclude<TreeState, 'n/a'>, Code>> = {
  'up': 'U',
  'down': 'D',
  'warn': 'W',
  'stdby up': 'S',
  'stdby down': 's',
};

const shown: Readonly<Record<Code, TreeState>> = {
  U: 'up',
  D: 'down',
  W: 'warn',
  S: 'stdby up',
  s: 'stdby down',
  A: 'up',
  B: 'stdby up',
};

/** Combines any number of states. Returns `n/a` if there are none. */
export function mergeStates(states: readonly TreeState[]): TreeState {
  let sum: Code | null = null;
  for (const state of states) {
    if (state === 'n/a') continue;
    const code = codeOf[state];
    sum = sum === null ? code : addCodes(sum, code);
  }
  return sum === null ? 'n/a' : shown[sum];
}

function addCodes(left: Code, right: Code): Code {
  const sum = sums[left][order.indexOf(right)];
  assert(sum !== undefined, `no combined state for ${left} and ${right}`);
  return sum as Code;
}

/**
 * Returns the overall state of a service on one node, following OpenSVC's documentation. `avail` is
 * the combined state of the service's resources. If it is `up` or `warn`, it is merged with the
 * states of the heartbeats (`hb`) and of replication (`sync`). Otherwise `avail` is returned
 * unchanged, and is one of these:
 * - `down` if the service is stopped
 * - `n/a` if the service has no resources on the node
 * - `stdby up` or `stdby down` if it has only standby resources there
 */
export function overallState(groups: {
  readonly avail: TreeState;
  readonly sync: TreeState;
  readonly hb: TreeState;
}): TreeState {
  if (groups.avail !== 'up' && groups.avail !== 'warn') return groups.avail;
  const sync = groups.sync === 'up' || groups.sync === 'n/a' ? 'n/a' : 'warn';
  return mergeStates([groups.avail, groups.hb, sync]);
}
