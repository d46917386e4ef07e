/** The random runs that the gate always plays (docs/internals/safety-evidence.md). */

import type {RuleId} from '../../src/tools/sim/checks/index.ts';

export interface SeedRange {
  readonly from: number;
  readonly count: number;
  /** The rules that must have something to judge in these seeds. Every rule is in some range. */
  readonly judges: readonly RuleId[];
}

/** Storms, workdays and losses. Every 14 consecutive seeds go through all kinds of proof. */
export const ordinarySeeds: readonly SeedRange[] = [
  {from: 1, count: 14, judges: ['S1', 'S2', 'S3', 'S4', 'S5', 'S6', 'S7', 'S8', 'S9', 'S10', 'L3']},
  {from: 15, count: 14, judges: ['S12', 'S15', 'S16', 'S17', 'L1', 'L2', 'L4', 'L5', 'L16', 'X3']},
  {from: 29, count: 14, judges: ['S13', 'S18', 'L8', 'L9', 'L11', 'L23', 'L24']},
  // Few runs move a service to the other site or for its clients, fail back, or reset a node.
  {from: 454, count: 1, judges: ['S14']},
  {from: 687, count: 1, judges: ['L10']},
  {from: 695, count: 1, judges: ['L15']},
  {from: 747, count: 1, judges: ['S11']},
];

/** The other kinds of run. Those from ten million on have the short lease. */
export const specialSeeds: readonly SeedRange[] = [
  {from: 2_000_002, count: 2, judges: ['S20', 'S21', 'L13', 'L17', 'L18']},
  {from: 3_000_000, count: 10, judges: ['L6']},
  {from: 4_000_000, count: 10, judges: ['S22']},
  {from: 5_000_000, count: 10, judges: ['S19', 'S23', 'L19', 'L20']},
  {from: 5_304_554, count: 1, judges: ['S23']},
  {from: 5_800_000, count: 10, judges: ['S23', 'S25', 'L25']},
  {from: 5_960_000, count: 6, judges: ['S23', 'L20']},
  {from: 5_980_000, count: 6, judges: ['S23', 'L20']},
  {from: 6_000_000, count: 10, judges: ['S1', 'S22', 'S23']},
  {from: 7_000_000, count: 27, judges: ['S24', 'L21', 'L22']},
  {from: 13_000_000, count: 10, judges: ['S17', 'L6']},
  {from: 15_900_000, count: 10, judges: ['S23']},
  {from: 16_000_000, count: 10, judges: ['S1', 'S22', 'S23']},
];
