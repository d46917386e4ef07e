/**
 * Decides whether a service may start on the copy of its node. The copy then becomes the original.
 * If the copy lacks data, the start is refused, because the node with the complete data may return
 * later. An operator or the configuration can accept the loss of this data.
 */

import {formatAge} from '../kernel/duration.ts';
import {formatBytes} from './send-progress.ts';

export interface PromotionFacts {
  /** The service, and the node that is to start it. */
  readonly service: string;
  readonly node: string;
  readonly dataset: string;
  /**
   * True if this dataset is not marked as a replica. It can still be out of date, if the service
   * has since run on another node.
   */
  readonly wasOriginal: boolean;
  /** True if no start has used this dataset, and it has never received a transfer. */
  readonly isUnused?: boolean;
  /** The time of the latest snapshot of the dataset, ms since 1970. */
  readonly asOfMs: number;
  readonly nowMs: number;
  /** True if an operator was told which data is lost, and still gave the command to start. */
  readonly forced: boolean;
  /**
   * True if the configuration allows the loss, and there is proof that the nodes with more data are
   * off.
   */
  readonly allowed: boolean;
  /** The maximum age of the copy for an automatic start, ms. */
  readonly maxDelayMs: number;
}

/**
 * True if a dataset has all of the service's data. An epoch is a counter that grows with each start
 * of the service. `epoch` is that of the current start, and `lastEpoch` that of the newest data in
 * the dataset. If an epoch lies between them, the service has run elsewhere and data is missing.
 */
export function isWhole(epoch: number, lastEpoch: number | null): boolean {
  return lastEpoch !== null && (lastEpoch === epoch || lastEpoch + 1 === epoch);
}

export interface Promotion {
  readonly ok: boolean;
  readonly text: string;
}

export function judgePromotion(facts: PromotionFacts): Promotion {
  const {service, node, asOfMs, nowMs, maxDelayMs} = facts;
  const loss = lossText(facts);
  if (facts.forced) return {ok: true, text: `${loss}; the operator has accepted this loss`};
  const isYoung = nowMs - asOfMs <= maxDelayMs;
  if (facts.allowed && isYoung) return {ok: true, text: `${loss}; auto_takeover allows this loss`};
  const late = facts.allowed
    ? ` (the copy is too old for auto_takeover, whose limit is ${formatAge(maxDelayMs)})`
    : '';
  const whole = `To keep everything: start ${service} where it ran last, then ha switch ${service}`;
  const anyway = `To continue without this data: ha start ${service} --node ${node} --force`;
  return {ok: false, text: `${loss}${late}. ${whole}. ${anyway}`};
}

type Loss = Pick<PromotionFacts, 'dataset' | 'asOfMs' | 'nowMs' | 'wasOriginal' | 'isUnused'>;

/** Says which data would be lost. `bytes` is the estimated loss, or null without an estimate. */
export function lossText(
  {dataset, asOfMs, nowMs, wasOriginal, isUnused = false}: Loss,
  bytes: number | null = null,
): string {
  if (isUnused) {
    return (
      `${dataset} on this node was never used by the service and never received a replica: ` +
      'another node may have the data'
    );
  }
  if (wasOriginal)
    return (
      `${dataset} may lack data: since the service last ran on this node, it may have run on ` +
      'another node'
    );
  const time = new Date(asOfMs).toISOString();
  const age = formatAge(Math.max(0, nowMs - asOfMs));
  const amount = bytes === null ? '' : ` (an estimated ${formatBytes(bytes)})`;
  const missing = `the data written in the last ${age}${amount} is missing`;
  return `${dataset} is a copy as of ${time}: ${missing}`;
}
