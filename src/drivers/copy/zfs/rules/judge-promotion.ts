/**
 * Decides whether a node's replica may be promoted, so that the service can start on it. If the
 * replica lacks data, the start is refused, because the node with the complete data may come back.
 * An operator or the configuration can override this by accepting the data loss.
 */

import {formatAge} from '../../../../base/common/duration.ts';
import {formatBytes} from '../../../../base/common/size.ts';

export interface PromotionFacts {
  /** The service, and the node on which it would start. */
  readonly service: string;
  readonly node: string;
  readonly dataset: string;
  /**
   * True if the dataset is not marked as a replica, so it was the primary at some time. It can
   * still be out of date, if the service has since run on another node.
   */
  readonly wasOriginal: boolean;
  /**
   * True if the service has never started on this dataset, and nothing was ever replicated to it.
   */
  readonly isUnused?: boolean;
  /** The time of the latest snapshot of the dataset, ms since 1970. */
  readonly asOfMs: number;
  readonly nowMs: number;
  /** True if an operator has accepted the data loss and forced the start. */
  readonly forced: boolean;
  /**
   * True if the configuration (`auto_takeover`) allows a start with data loss, and there is proof
   * that the nodes with newer data are off.
   */
  readonly allowed: boolean;
  /** The service starts automatically only if the replica is at most this many ms old. */
  readonly maxDelayMs: number;
}

/**
 * True if a dataset has all of the service's data. The epoch goes up with each start of the
 * service. `epoch` belongs to the current start, and `lastEpoch` to the run that wrote the newest
 * data in the dataset. If `lastEpoch` is more than one behind, the service has run on another node
 * in between, and the dataset lacks the data from that run.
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
    ? ` (the replica is too old for auto_takeover: sync_max_delay is ${formatAge(maxDelayMs)})`
    : '';
  const whole =
    `To keep all data, start ${service} on the node where it last ran, ` +
    `then run: ha switch ${service}`;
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
      `${dataset} on this node was never used by the service, and nothing was replicated to it: ` +
      "the service's data might be on another node"
    );
  }
  if (wasOriginal)
    return (
      `${dataset} might be out of date: the service might have run on another node more ` +
      'recently than on this node'
    );
  const time = new Date(asOfMs).toISOString();
  const age = formatAge(Math.max(0, nowMs - asOfMs));
  const amount = bytes === null ? '' : ` (an estimated ${formatBytes(bytes)})`;
  const missing = `the data written in the last ${age}${amount} is missing`;
  return `${dataset} is a replica as of ${time}: ${missing}`;
}
