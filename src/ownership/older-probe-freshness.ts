/**
 * Compatibility with nodes that run the previous version of understudy. After a freeze, each node
 * asks the others to probe the service again, but the previous version ignores this request. So
 * this file infers from such a node's heartbeats that it has probed the service. There are two
 * signs:
 * - The node reports a different state than before. `tellsOfLook` lists the exceptions.
 * - The node has reported STOPPED for so long that a regular probe must have run. This sign is not
 *   used while another node reports the service as running, because the previous version then hides
 *   its probe results.
 */

import type {Frame} from '../heartbeat/types.ts';
import type {NodeName} from '../base/common/ids.ts';
import type {ServiceState} from '../base/common/words.ts';
import {claimsToRun} from '../state/claims.ts';
import type {PeerRuntime} from '../state/peer.ts';
import type {ServiceRuntime} from '../state/service.ts';
import type {Engine} from '../state/state.ts';

type Kind = 'unknown' | 'down' | 'frozen' | 'up';

const kinds: Readonly<Record<ServiceState, Kind>> = {
  UNKNOWN: 'unknown',
  STOPPED: 'down',
  START_READY: 'down',
  START_FAILED: 'down',
  FROZEN_STOP: 'frozen',
  STARTING: 'up',
  STARTED: 'up',
  STOPPING: 'up',
  STOP_FAILED: 'up',
  FROZEN_START: 'up',
};

/**
 * In the previous version of understudy, the probe interval of a stopped service is this many times
 * as long as that of a running one.
 */
const restingProbeFactor = 6;
/**
 * A node acknowledges a probe request within this many dead times. If it does not, it is assumed to
 * run the previous version.
 */
const hearingDeads = 2;

/**
 * True if we can infer from the peer's heartbeats that it has probed the service since we asked for
 * a probe. This is for a peer that runs the previous version of ha, which does not acknowledge such
 * requests.
 */
export function hasLookedUnasked(
  engine: Engine,
  service: ServiceRuntime,
  word: {
    readonly peer: PeerRuntime;
    readonly claim: Frame['claims'][number];
    readonly heard: number;
  },
): boolean {
  const {peer, claim, heard} = word;
  const {askedSequence, saidSince} = service.look;
  const last = saidSince.get(peer.name);
  if (last !== undefined && tellsOfLook(kinds[last.state], kinds[claim.state])) return true;
  if (askedSequence === 0 || heard < askedSequence) return false;
  const isOpen = claim.state === 'STOPPED' && wouldTell(engine, service, peer);
  const sinceMs = isOpen && last !== undefined ? last.sinceMs : engine.nowMs;
  saidSince.set(peer.name, {state: claim.state, sinceMs});
  return engine.nowMs - sinceMs >= lookedAfterMs(engine, service);
}

/**
 * True if the change of the peer's reported state from `from` to `to` proves that the peer has
 * probed the service. Every change proves this, except two: a change to UNKNOWN, and the freezing
 * of a stopped service.
 */
function tellsOfLook(from: Kind, to: Kind): boolean {
  return from !== to && to !== 'unknown' && !(from === 'down' && to === 'frozen');
}

/**
 * True if we can trust a report of STOPPED from a peer that runs the previous version. That version
 * does not always report that its probe has found the service running. It does so if:
 * - the peer receives our heartbeats, and
 * - no other node reports the service as running.
 */
function wouldTell(engine: Engine, service: ServiceRuntime, peer: PeerRuntime): boolean {
  if (peer.hearsQuestions || !peer.proven) return false;
  for (const other of engine.peers.values()) {
    if (other !== peer && claimsToRun(service, other)) return false;
  }
  return runsHere(service) || (service.state !== 'STARTED' && service.state !== 'STARTING');
}

/**
 * True if a probe since the end of the freeze has found the service running here. So nobody has
 * moved it away by hand.
 */
function runsHere({state, look, probe}: ServiceRuntime): boolean {
  return state === 'STARTED' && !look.isOwed && probe?.state === 'up';
}

/**
 * A peer with the previous version ignores probe requests, so we must wait for its next regular
 * probe. Returns how many ms the peer must keep reporting STOPPED until that probe must have run.
 * The wait is short if our own probe has found the service running here. Otherwise it is Infinity
 * in two cases:
 * - The service has no regular probes.
 * - Its class is `data`. The peer may go on reporting STOPPED after a probe without a clear result,
 *   although the service runs there. That risk is too high for this class.
 */
function lookedAfterMs({config}: Engine, service: ServiceRuntime): number {
  const {monitorMs, serviceClass, resources} = service.config;
  const hearingMs = hearingDeads * config.timing.deadMs;
  if (runsHere(service)) return hearingMs;
  if (monitorMs === 0 || serviceClass === 'data') return Infinity;
  const lookMs = Math.max(0, ...resources.map(({probeMs}) => probeMs));
  return restingProbeFactor * monitorMs + 2 * lookMs + hearingMs;
}

/**
 * True if this node is waiting for the peer's next regular probe (see `lookedAfterMs`), because the
 * peer reports STOPPED and its version ignores probe requests.
 */
export function isAwaitedByTime(
  engine: Engine,
  service: ServiceRuntime,
  {name, hearsQuestions}: {readonly name: NodeName; readonly hearsQuestions: boolean},
): boolean {
  const isQuiet = service.look.saidSince.get(name)?.state === 'STOPPED';
  return !hearsQuestions && isQuiet && lookedAfterMs(engine, service) < Infinity;
}
