/**
 * Reads the nodes' readiness reports, for placement and for switchovers. Each passive node
 * regularly checks whether it could start a service, and announces the result (its `word`) in its
 * heartbeats: `ready`, `unknown`, `behind` or `not-ready`. For a promotable resource it also
 * announces a `bid`, which holds its promotion score.
 *
 * A report has further flags:
 * - `isUnproved`: the node could accept a switchover, but could not take over after a failure.
 * - `isFresh`: the checks began after another node asked for new ones, as it does before a
 *   switchover.
 * - `hasFailed`: the service has failed on that node, and nothing shows that the cause is gone.
 */

import type {NodeName} from '../../base/common/ids.ts';
import {
  canBlockSwitchover,
  readyWords,
  weakestOf,
  type ReadinessReport,
  type ReadyWord,
} from '../../base/common/readiness.ts';
import {lastOwner} from '../../ownership/epoch.ts';
import {heardChecks} from '../../state/readiness.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';

/**
 * Returns a node's readiness report, or null if the node runs no checks or has not reported yet.
 */
export function readyOn(
  engine: Engine,
  {ready}: ServiceRuntime,
  node: NodeName,
): ReadinessReport | null {
  return node === engine.node ? ready.sent : (ready.heard.get(node)?.report ?? null);
}

/** Returns the promotion score of the node's instances, or null if it has reported none. */
function scoreOn({ready}: ServiceRuntime, node: NodeName): number | null {
  return ready.election?.bids.get(node)?.score ?? null;
}

/** Returns true if the node has reported that its instance must not be promoted. */
export function isBarredOn({ready}: ServiceRuntime, node: NodeName): boolean {
  const bid = ready.election?.bids.get(node);
  return bid?.isFinal === true && bid.isBarred;
}

/**
 * Sorts the nodes by promotion score, the highest first. Nodes with equal scores keep their order.
 */
export function byScore(service: ServiceRuntime, nodes: readonly NodeName[]): readonly NodeName[] {
  return nodes.toSorted(
    (one, other) => (scoreOn(service, other) ?? 0) - (scoreOn(service, one) ?? 0),
  );
}

/**
 * Returns those of the nodes `able` that are best prepared for a start. For a promotion, these are
 * the ones that share the highest score.
 */
export function bestPreparedNodes(
  engine: Engine,
  service: ServiceRuntime,
  able: readonly NodeName[],
): readonly NodeName[] {
  const bids = service.ready.election?.bids;
  if (bids === undefined) return readiest(engine, service, able);
  // A node takes part only if it may be promoted, and has measured its score after the last primary
  // was gone (`isFinal`).
  const bidding = able.filter((node) => bids.get(node)?.isFinal && !isBarredOn(service, node));
  const ranked = byScore(service, readiest(engine, service, bidding));
  return ranked.filter((node) => scoreOn(service, node) === scoreOn(service, ranked[0]!));
}

/**
 * Filters out the nodes that are behind or not ready, provided that some node is ready. The last
 * owner is always kept, because it has the newest data. Nothing is filtered for a service's very
 * first start, because that start does not wait for the checks.
 */
export function readiest(
  engine: Engine,
  service: ServiceRuntime,
  able: readonly NodeName[],
): readonly NodeName[] {
  const owner = lastOwner(engine, service);
  const wordOn = (node: NodeName): string => {
    const report = readyOn(engine, service, node);
    return report?.isUnproved === true ? 'not-ready' : (report?.word ?? 'unknown');
  };
  // The epoch is 0 until the service's first start.
  if (service.epoch === 0 || !able.some((node) => wordOn(node) === 'ready')) return able;
  return able.filter((node) => node === owner || ['ready', 'unknown'].includes(wordOn(node)));
}

/**
 * The reason why a peer is not ready. `detail` is null until the peer's check results are known.
 */
export interface Unready {
  readonly word: ReadyWord;
  readonly detail: string | null;
}

/**
 * Returns why a peer is not ready, or null if it is ready or runs no checks. While this node is
 * asking for a fresh check, an older "ready" does not count.
 */
export function unreadyOn(
  {nowMs}: Engine,
  {ready}: ServiceRuntime,
  node: NodeName,
): Unready | null {
  // `asks` is true while a switchover from this node is waiting for fresh checks. With scheduled
  // replication it also waits for `transfers`, which are either still in progress or have ended
  // with a list of faults.
  const {transfers, asks} = ready;
  if (asks && transfers !== null) {
    if ('progress' in transfers) return {word: 'behind', detail: transfers.progress};
    const fault = transfers.faults.find((one) => one.node === node);
    if (fault !== undefined) return {word: 'not-ready', detail: fault.text};
  }
  const heard = ready.heard.get(node);
  if (heard === undefined) return null;
  const {word, isFresh} = heard.report;
  if (word === 'ready') {
    return asks && !isFresh ? {word: 'unknown', detail: 'its check has not ended'} : null;
  }
  // Give the worst of the checks that matter for a switchover as the reason.
  const why = weakestOf(heardChecks(heard, nowMs).filter(canBlockSwitchover));
  return {word, detail: why === null ? null : `${why.about}: ${why.detail}`};
}

/**
 * Returns a sentence that says why the peer is not an acceptable target, or null if it is. `worst`
 * is the worst readiness that the caller accepts, in the order `ready`, `unknown`, `behind`,
 * `not-ready`.
 *
 * `isLeaving` means that this node would not take the service back if the start failed there, as
 * during a drain. A peer on which the service has failed before is then refused too, unless the
 * caller accepts `not-ready`.
 */
export function unreadyText(
  engine: Engine,
  service: ServiceRuntime,
  asked: {readonly node: NodeName; readonly worst: ReadyWord; readonly isLeaving?: boolean},
): string | null {
  const {node, worst, isLeaving = engine.facts.drained !== null} = asked;
  const {name} = service.config;
  if (isLeaving && worst !== 'not-ready' && readyOn(engine, service, node)?.hasFailed === true) {
    return `${name} has failed on ${node} (when that is mended: ha clear ${name} --node ${node})`;
  }
  const found = unreadyOn(engine, service, node);
  if (found === null || readyWords.indexOf(found.word) <= readyWords.indexOf(worst)) return null;
  const what = {
    'ready': 'is ready',
    'unknown': 'may not be ready',
    'behind': 'is behind',
    'not-ready': 'is not ready',
  }[found.word];
  return `${node} ${what} (${found.detail ?? `to see why: ha status ${name} --node ${node}`})`;
}

/**
 * Returns a warning if a move to `node` would lose something even though that node is ready. The
 * result is a list with one sentence or none.
 */
export function lossOn({ready, config: {name}}: ServiceRuntime, node: NodeName): readonly string[] {
  const heard = ready.heard.get(node);
  if (heard?.report.loses !== true) return [];
  const what = heard.checks.flatMap(({loses}) => loses ?? []).join('; ');
  return [`a move of ${name} to ${node} loses ${what || `what "ha status ${name}" names`}`];
}
