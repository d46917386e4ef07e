/** What a metric is made of. */

import type {DaemonView} from '../control/daemon-view.ts';

export type Labels = Readonly<Record<string, string>>;
export interface Sample {
  readonly labels: Labels;
  readonly value: number;
}

export interface Metric {
  readonly name: string;
  readonly type: 'gauge' | 'counter' | 'summary';
  /** The HELP text: the metric's meaning and unit. */
  readonly help: string;
  readonly samples: (view: DaemonView) => readonly Sample[];
}

export const one = (value: number, labels: Labels = {}): readonly Sample[] => [{labels, value}];
export const flag = (yes: boolean): number => (yes ? 1 : 0);
export const seconds = (ms: number): number => Math.round(ms) / 1_000;
