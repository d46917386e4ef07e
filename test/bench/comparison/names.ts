/** The set-ups and faults of the comparison. The pages find the figures by these names. */

import {names} from '../products/names.ts';

/** The products of one set-up give the same guarantee, and are measured in the same run. */
export const setUps = {
  address: {title: 'no protection', products: [names.understudy, names.keepalived]},
  lease: {title: 'lease', products: [names.understudy]},
  fencing: {title: 'fencing', products: [names.understudy, names.pacemaker]},
  postgresql: {title: 'PostgreSQL, lease', products: [names.understudy, names.patroni]},
} as const;
export type SetUpName = keyof typeof setUps;

export const faults = ['crash', 'panic', 'switchover', 'partition'] as const;
export type Fault = (typeof faults)[number];

export const measures = {gap: 'gap', split: 'split brain', lost: 'lost commits'} as const;

/** The name under which docs/figures.json stores the results of one fault in one set-up. */
export const partOf = (setUp: string, fault: Fault): string => `comparison/${setUp}/${fault}`;

/** The highest acceptable ratio of understudy's gap to that of the other product. */
export const targets: Readonly<Record<SetUpName, Partial<Record<Fault, number>>>> = {
  address: {crash: 0.9, switchover: 0.5},
  lease: {},
  fencing: {crash: 1, panic: 1},
  postgresql: {crash: 0.75, panic: 0.75, switchover: 0.6},
};

export const partitionMs = 12_000;
