/** Scenarios for the exceptions to rule S6, which forbids actions during a freeze. */

import {up, type Need} from './need.ts';

const freezeAndStop = 'ha node1 freeze --node; run 2s; ha node1 stop web';

export const freezes: readonly Need[] = [
  {
    exception: 'The action resumes a suspended service',
    scenario:
      `cluster; service web addresses=1; ${up}; cut * *>*; disk node1 * eio; disk node2 * eio; ` +
      'run 12s; ha node1 freeze --node; heal * *>*; disk node1 * ok; disk node2 * ok; run 10s',
  },
  {
    exception: 'An operator has requested the stop, or',
    scenario:
      `cluster; service web; ${up}; ha node1 freeze-start web; run 2s; ha node1 freeze-stop web; ` +
      'run 5s',
  },
  {
    exception: 'Only the node is frozen, not the service',
    scenario: `cluster; service web; ${up}; ${freezeAndStop}; run 5s`,
  },
  {
    exception: 'The lease expires before all other nodes have acknowledged',
    scenario:
      `cluster; service web suspend=0; ${up}; cut * *>*; disk node1 * eio; ` +
      'ha node1 freeze --node; run 15s',
  },
  {
    // The guard's stop fails, and the next daemon sees the service only after the freeze.
    exception: 'The guard began the stop before',
    scenario:
      `cluster; service web suspend=0 loose=1; ${up}; script node1 web stop fail; pause node1; ` +
      'run 4500ms; probe-answers node1 web hang; kill-daemon node1; start-daemon node1; run 1s; ' +
      'ha node1 freeze --node; run 10s; probe-answers node1 web ok; run 15s',
  },
  {
    exception: 'An operator has requested the takeover',
    scenario:
      `cluster; service web; ${up}; ha node1 freeze --node; run 2s; crash node1; run 10s; ` +
      'ha node2 confirm-dead node1; run 5s; ha node2 takeover web; run 10s',
  },
  {
    exception: 'has not learned of the freeze',
    scenario:
      `cluster; service web; ${up}; cut * *>*; disk node1 * eio; ha node1 freeze --node; run 1s; ` +
      'crash node1; run 20s',
  },
];
