/**
 * The table of the timing rules I1-I16 of docs/reference/rules.md. Each row has the rule's purpose,
 * its formula, and the values for a given configuration. `ha check` prints this table, and the
 * daemon refuses a configuration that breaks a required rule. If a rule can not be computed, its
 * row says why.
 */

import {formatDuration as time} from '../../base/common/duration.ts';
import {fenceMsMax} from './fence-time.ts';
import {ruleIds} from './inequalities.ts';
import type {Inequality, RuleId, TimedConfig} from './inequalities.ts';
import {
  witnessRows,
  deadRows,
  diskDeadRows,
  fenceRows,
  graceRows,
  leaseRows,
  promiseRows,
  stopRows,
  turnedDownRows,
  waitRows,
  watchdogRows,
  type Row,
} from './rule-rows.ts';
import {waitMarginMs} from '../../lease/margins.ts';

/** One timing rule. */
export interface SafetyRule {
  /** The formula of the rule, written as in docs/reference/rules.md. */
  readonly formula: string;
  /** What the rule ensures, for the table in docs/reference/rules.md. */
  readonly protects: string;
  /**
   * `must`: a configuration that violates the rule is refused. `should`: it only causes a warning.
   */
  readonly duty: 'must' | 'should';
  /**
   * Evaluates the formula with the values of this configuration. Returns one row for each link,
   * disk, node or service that the rule applies to. Empty if there is none.
   */
  readonly rows: (config: TimedConfig) => readonly Row[];
  /** Returns the explanation that is printed if the rule is not computed for this configuration. */
  readonly absent: (config: TimedConfig) => string;
}

/**
 * The `rows` function of rules that are never computed, either because they hold by design, or
 * because their formula needs values that are not known.
 */
export const neverComputed = (): readonly Row[] => [];
const because = (why: string) => (): string => why;
const noDisk = because('no shared disk is configured');
const noLink = because('no network heartbeat is configured');
const fenced =
  (why: string) =>
  ({fences}: TimedConfig): string =>
    fences.length === 0 ? 'no fencing is configured' : why;

export const safetyRules: Readonly<Record<RuleId, SafetyRule>> = {
  I1: {
    formula: 'dead >= 3h + d + S',
    protects: 'a node does not look dead even after three lost heartbeats and a brief stall',
    duty: 'must',
    rows: deadRows,
    absent: noLink,
  },
  I2: {
    formula: 'dead >= 3R + 2D',
    protects:
      'a node does not look dead even if two of its disk heartbeats are written late and read late',
    duty: 'must',
    rows: diskDeadRows,
    absent: noDisk,
  },
  I3: {
    formula: 'L >= R + 6D',
    protects: 'a lease stays valid even if three renewals in a row time out',
    duty: 'must',
    rows: leaseRows,
    absent: noDisk,
  },
  I4: {
    formula: 'L - T_stop >= R + 2D',
    protects:
      'a service has time to stop before its lease expires, and one slow lease renewal does not ' +
      'force it to stop',
    duty: 'should',
    rows: stopRows,
    absent: ({disks, witness}) =>
      disks.length === 0 && witness === null
        ? 'no shared disk or witness is configured'
        : 'no service needs a lease',
  },
  I5: {
    formula: 'W (1 - r) >= (L + 2T) (1 + r) + 1s',
    protects:
      'a takeover waits until the failed node has stopped its services or has been reset by its ' +
      'watchdog (without a watchdog, T is 0)',
    duty: 'must',
    rows: waitRows,
    absent: because('no shared disk or witness is configured'),
  },
  I6: {
    formula: 'T - T/3 >= S',
    protects: 'a short stall of the daemon does not make the watchdog reset a healthy node',
    duty: 'must',
    rows: watchdogRows,
    absent: because('no watchdog is configured'),
  },
  I7: {
    formula: 'G >= 2h + d + S',
    protects:
      'a node waits for two heartbeats before it starts a service, to see whether ' +
      'another node is about to start the same service',
    duty: 'must',
    rows: graceRows,
    absent: because(''),
  },
  I8: {
    formula: 'W (1 - r) >= L (1 + r)',
    protects: 'if a node loses quorum, it stops its services before another node starts them',
    duty: 'must',
    rows: turnedDownRows,
    absent: because('this cluster does not use quorum as its lease'),
  },
  I9: {
    formula: 'T_fence >= sum of delay + timeout x tries',
    protects: 'a takeover waits long enough for all fencing attempts',
    duty: 'must',
    rows: neverComputed,
    absent: (config) =>
      fenced(`a takeover waits for all fencing attempts, ${time(longestFenceMs(config))} at most`)(
        config,
      ),
  },
  I10: {
    formula: 'boot + W before the first action',
    protects:
      'a fenced node that reboots quickly does not start services before its peer has learned ' +
      'that the fencing succeeded',
    duty: 'must',
    rows: neverComputed,
    absent: fenced(
      'a peer that has not sent a heartbeat yet is fenced only with quorum, in a cluster of ' +
        '3+ nodes (see startup_fencing)',
    ),
  },
  I11: {
    formula: 'fence delay >= T_skew + T_fence',
    protects: 'two nodes do not fence each other',
    duty: 'should',
    rows: fenceRows,
    absent: fenced(''),
  },
  I12: {
    formula: 'TTL >= R + 2 x timeout',
    protects: 'a lease on the witness stays valid even if two requests in a row time out',
    duty: 'must',
    rows: witnessRows,
    absent: because('no witness is configured'),
  },
  I13: {
    formula: 'dead >= 3h + 2d + S',
    protects:
      'a healthy node renews its promise not to take over (an acknowledged heartbeat) before ' +
      'that promise expires',
    duty: 'must',
    rows: promiseRows,
    absent: noLink,
  },
  I14: {
    formula: 'W - L - 2T >= T_cmd',
    protects:
      'after a node was reset, its pending disk writes finish before another node takes over',
    duty: 'should',
    rows: neverComputed,
    absent: ({disks, watchdogs}) =>
      disks.length > 0 && watchdogs.size > 0
        ? `the storage gets ${time(waitMarginMs)} to finish pending writes; ` +
          `ha cannot check that this is enough`
        : 'applies only if both a disk lease and a watchdog are configured',
  },
  I15: {
    formula: 'window >= 2 x skew',
    protects: 'a clock adjustment does not make a healthy node look unreachable',
    duty: 'must',
    rows: neverComputed,
    absent: because('heartbeats are ordered by counters, not by the wall clock'),
  },
  I16: {
    formula: 'D > T_path',
    protects: 'a multipath failover does not look like a failed disk',
    duty: 'should',
    rows: neverComputed,
    absent: ({disks}) =>
      disks.length === 0
        ? 'no shared disk is configured'
        : `disk I/O times out after ${time(longestAccessMs(disks))}; ` +
          `ha cannot check that multipath fails over before then`,
  },
};

function longestFenceMs(config: TimedConfig): number {
  return Math.max(...config.fences.map(({node}) => fenceMsMax(config, node)));
}

function longestAccessMs(disks: TimedConfig['disks']): number {
  return Math.max(...disks.map(({ioMs}) => ioMs));
}

/** All timing rules that apply, in the order of their numbers. */
export function inequalities(config: TimedConfig): readonly Inequality[] {
  return ruleIds.flatMap((id) => {
    const {formula, duty, rows} = safetyRules[id];
    return rows(config).map((row): Inequality => {
      const slackMs = Math.round((row.leftMs - row.rightMs) * 1_000) / 1_000;
      const holds = slackMs >= 0;
      const status = holds ? 'OK' : duty === 'must' ? 'REFUSED' : 'WARN';
      return {id, formula, ...row, slackMs, holds, status};
    });
  });
}

/** A rule that is not computed for this configuration, and the reason why not. */
export interface AbsentRule {
  readonly id: RuleId;
  readonly why: string;
}

export function absentRules(config: TimedConfig): readonly AbsentRule[] {
  return ruleIds
    .filter((id) => safetyRules[id].rows(config).length === 0)
    .map((id) => ({id, why: safetyRules[id].absent(config)}));
}
