/**
 * Keeps a service from being started twice after a freeze. During the freeze, an operator may have
 * moved the service by hand, so the states that the nodes report may be wrong.
 *
 * When the freeze ends, the node asks all others to probe the service again. The code calls this
 * request a "question". The node does not start the service until every living node has answered
 * with a probe that began after the request. Each node that learns of the end of the freeze sends
 * such a request too. A request stays open until all of the service's nodes have answered, even
 * across a restart of the daemon.
 */

import type {Frame, LookNumber} from '../../heartbeat/types.ts';
import {hashName} from '../../base/common/hash.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {announceService} from '../../state/claims.ts';
import {persistChanged} from '../../state/emit.ts';
import type {LookRuntime, ServiceRuntime} from '../../state/service.ts';
import type {PeerRuntime} from '../../state/peer.ts';
import {requestProbe} from './plans.ts';
import {markDirty} from '../../state/state.ts';
import type {Engine} from '../../state/state.ts';

/**
 * The id of a probe request consists of two one-byte counters: `lifts` counts the freezes that have
 * ended, and `asks` counts the requests. Each counter runs from 1 to this value.
 */
const countMax = 0xfe;
const liftStep = 0x100;
/**
 * A node answers a probe request with this value, instead of the request's number, while its probe
 * has not finished.
 */
const notYet = 0xffff;

/** How many ms to wait before repeating a probe that gave no clear result. */
const againMs = 5_000;

/**
 * Creates a service's state for probe requests. If the previous daemon left a request unanswered
 * (`unlooked`), that request is sent again.
 */
export function createLook(
  {nowMs, hash}: Pick<Engine, 'nowMs' | 'hash'>,
  unlooked: boolean,
): LookRuntime {
  const count = unlooked ? 1 : 0;
  const question = count * liftStep + count;
  return {
    question,
    lifts: count,
    asks: count,
    askedMs: nowMs,
    answeredBy: new Set(),
    asked: new Map(),
    liftsOf: new Map(),
    isOwed: unlooked,
    owedMs: nowMs,
    dueMs: nowMs,
    isThawed: false,
    told: unlooked ? [{node: hash, number: question}] : [],
    faults: [],
  };
}

/**
 * Call this when a freeze or drain has ended here, or a failure was cleared. All nodes are then
 * asked to probe the service again.
 */
export function noteLift(engine: Engine, service: ServiceRuntime): void {
  const {look} = service;
  look.lifts = (look.lifts % countMax) + 1;
  look.isThawed = true;
  ask(engine, service);
}

/** Asks every node for a new probe. Earlier probes do not count any more. */
export function ask(engine: Engine, service: ServiceRuntime): void {
  const {look} = service;
  look.asks = (look.asks % countMax) + 1;
  look.question = look.lifts * liftStep + look.asks;
  look.askedMs = engine.nowMs;
  look.answeredBy.clear();
  oweLook(engine, service);
  tell(engine, service);
  closeIfAnswered(engine, service);
  persistChanged(engine, service);
}

/**
 * Records that this node must probe the service again, for example after a freeze. The result of a
 * probe that is already running is discarded, because that probe may have seen the service as it
 * was before the request.
 */
function oweLook(engine: Engine, service: ServiceRuntime): void {
  const {look} = service;
  look.isOwed = true;
  look.owedMs = look.dueMs = engine.nowMs;
  if (service.probing) service.looksAnew = true;
  markDirty(engine, service);
}

/**
 * Starts the probe that `oweLook` has asked for, as soon as no other probe or action is running.
 * Called before each decision about the service.
 */
export function tendLook(engine: Engine, service: ServiceRuntime): void {
  const {look, probing, plan, leftover} = service;
  if (!look.isOwed || probing || plan !== null || leftover !== null) return;
  if (engine.nowMs < look.dueMs) return;
  look.dueMs = engine.nowMs + againMs;
  requestProbe(engine, service);
}

/**
 * Returns when the service's pending probe is due. Returns Infinity if no probe is pending, or if
 * the probe must wait, for example for a running start or stop.
 */
export function lookDueMs({look, probing, plan, leftover}: ServiceRuntime): number {
  return look.isOwed && !probing && plan === null && leftover === null ? look.dueMs : Infinity;
}

/** Call this when a probe has ended and the state of the service was updated. */
export function noteLooked(engine: Engine, service: ServiceRuntime): void {
  const {look} = service;
  if (!look.isOwed) return;
  look.isOwed = look.isThawed = false;
  for (const [node, {number}] of look.asked) look.asked.set(node, {number, answered: true});
  tell(engine, service);
  markDirty(engine, service);
}

/**
 * Handles one service's probe requests and responses in a peer's heartbeat. `heard` is the sequence
 * number of the last heartbeat that the peer has received from us.
 */
export function hearLooks(
  engine: Engine,
  service: ServiceRuntime,
  word: {
    readonly peer: PeerRuntime;
    readonly claim: Frame['claims'][number];
    readonly heard: number;
  },
): void {
  const {peer, claim, heard} = word;
  hearQuestion(engine, service, word);
  const {look} = service;
  if (look.question === 0 || look.answeredBy.has(peer.name)) return;
  if (numberOf(claim.looks, engine.hash) !== look.question || heard === 0) return;
  look.answeredBy.add(peer.name);
  // The peer has now answered our probe request. If the restart of a failed resource was waiting
  // for that answer, probe again on this node, because only a probe result triggers a restart.
  const isDead = service.state === 'STARTED' && service.waiting?.reason === 'waiting-for-probe';
  if (isDead) service.nextProbeMs = engine.nowMs;
  markDirty(engine, service);
  closeIfAnswered(engine, service);
}

function hearQuestion(
  engine: Engine,
  service: ServiceRuntime,
  {peer, claim}: {readonly peer: PeerRuntime; readonly claim: Frame['claims'][number]},
): void {
  const {look} = service;
  const number = numberOf(claim.looks, peer.hash);
  const known = look.asked.get(peer.name)?.number ?? 0;
  if (number === known) return;
  if (number === 0) {
    look.asked.delete(peer.name);
    tell(engine, service);
    return;
  }
  look.asked.set(peer.name, {number, answered: false});
  tell(engine, service);
  const lifts = Math.floor(number / liftStep);
  const isLift = lifts !== 0 && lifts !== look.liftsOf.get(peer.name);
  if (isLift) look.liftsOf.set(peer.name, lifts);
  if (isLift) ask(engine, service);
  else oweLook(engine, service);
}

/**
 * Forgets a peer's probe requests after its daemon has restarted. The new daemon numbers its
 * requests from 1 again.
 */
export function forgetLooks(engine: Engine, node: NodeName): void {
  for (const {look} of engine.services) {
    look.asked.delete(node);
    look.liftsOf.delete(node);
  }
}

/**
 * Treats all probe requests for the service as answered. Call this when an operator confirms that
 * the service is stopped on all nodes. This is the way out if a probe never gives a clear result.
 */
export function confirmLooks(engine: Engine, service: ServiceRuntime): void {
  for (const node of service.config.nodes) service.look.answeredBy.add(node);
  closeIfAnswered(engine, service);
  noteLooked(engine, service);
}

function closeIfAnswered(engine: Engine, service: ServiceRuntime): void {
  const {look, config} = service;
  const others = config.nodes.filter((node) => engine.peers.has(node));
  if (look.question === 0 || !others.every((node) => look.answeredBy.has(node))) return;
  look.question = 0;
  tell(engine, service);
  persistChanged(engine, service);
}

function numberOf(looks: readonly LookNumber[], node: number): number {
  return looks.find((one) => one.node === node)?.number ?? 0;
}

function tell(engine: Engine, service: ServiceRuntime): void {
  const {look} = service;
  const answers = [...look.asked].map(([node, {number, answered}]) => ({
    node: hashName(node),
    number: answered ? number : notYet,
  }));
  const own = look.question === 0 ? [] : [{node: engine.hash, number: look.question}];
  look.told = [...own, ...answers];
  announceService(engine, service);
}
