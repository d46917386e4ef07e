/** Scenarios for the exceptions to the rules against split brain. */

import {up, type Need} from './need.ts';

export const splitBrain: readonly Need[] = [
  {
    exception: 'has class `address` or `none`, and the nodes cannot reach each other',
    scenario: `cluster disks=0; service web class=address; ${up}; cut * *>*; run 30s`,
  },
];
