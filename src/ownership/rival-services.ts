/**
 * Files in force may give one thing to two services. Both keep running, but the thing gets no
 * second owner: a start treats the rival as another instance of its own service.
 */

import {activeStates, plainStates, type ServiceState} from '../base/common/words.ts';
import {isClusterWide, rivalriesOf, type Rivalry} from '../config/service/rivals.ts';
import {proofNeeded, proofRank} from '../judge/types.ts';
import {hasHeard, isDown} from '../state/claims.ts';
import {cause} from '../state/emit.ts';
import {isAlive, type PeerRuntime} from '../state/peer.ts';
import type {ServiceRuntime} from '../state/service.ts';
import {claimOf, type Engine} from '../state/state.ts';
import {handedBy} from './epoch.ts';
import type {Reading} from './evidence.ts';
import {owedProbe} from './fresh-probe.ts';
import {peersOf} from './instance.ts';
import {passPeer, wayIfOff} from './pass-peers.ts';
import {no, ours, type Refusal} from './refusal.ts';

interface Question {
  readonly engine: Engine;
  readonly service: ServiceRuntime;
  readonly reading: Reading;
}

interface Rival extends Rivalry {
  readonly other: ServiceRuntime;
  /** The other nodes on which it counts. */
  readonly peers: readonly PeerRuntime[];
}

/** Before a start is announced, and until it begins: no rival may run, or be first to start. */
export function unrivalled(question: Question): Refusal | null {
  const {engine, service} = question;
  const isAnnounced = service.state === 'START_READY' || handedBy(engine, service) !== null;
  return firstOf(question, (rival) => {
    const {other} = rival;
    if (other.config.nodes.includes(engine.node)) {
      const isFree = isDown(other.state) || other.state === 'START_READY';
      const here = isFree
        ? owedProbe(other)
        : held(`is ${plainStates(other.state)} on ${engine.node}`);
      if (here !== null) return isClusterWide(rival) ? here : ours(here);
    }
    const there = rival.peers.map((peer) => unproved(question, other, peer)).find(Boolean);
    // If both have announced a start, the first name goes on.
    if (there != null || (isAnnounced && service.config.name < other.config.name)) return there;
    const states = statesOf(rival);
    if (states.some(({state}) => state === 'START_READY')) return held('is about to start');
    const isMoving = isClusterWide(rival) && states.some(({handTo}) => handTo !== 0);
    return isMoving ? {...held('is being moved'), waitMs: engine.config.timing.beatMs} : null;
  });
}

/**
 * The last check before a start. Here EVERY announced start counts: of two nodes that announce at
 * once, at least one learns of the other with its acknowledgement.
 */
export function rivalsYield(question: Question): Refusal | null {
  const {engine, service} = question;
  return firstOf(question, (rival) => {
    const late = rival.peers.find(
      (peer) => isAlive(peer) && !hasHeard(engine, peer, service.announcement.sequence),
    );
    if (late !== undefined)
      return no('unacknowledged', `${late.name} has yet to hear of this start`);
    const isReady = statesOf(rival).some(({state}) => state === 'START_READY');
    return isReady ? held('has yet to withdraw its start') : null;
  });
}

/**
 * For a service that runs here: what is down comes back only if no rival may have it on another
 * node. A rival on this node has found the same thing running, so the two only take turns.
 */
export function unshared(question: Question): Refusal | null {
  const {probe, announcement} = question.service;
  return firstOf(question, ({own, other, peers}) => {
    const isUp = probe?.resources.some(
      ({rid, state}) => rid === own.resource.rid && state === 'up',
    );
    if (isUp === true) return null;
    if ((other.plan ?? other.side) !== null) return held('is busy on this node');
    // While this service held it, no rival could start.
    const mayRun = (peer: PeerRuntime): boolean =>
      announcement.isFound || activeStates.includes(claimOf(other, peer)?.state ?? 'STOPPED');
    return peers
      .filter(mayRun)
      .map((peer) => unproved(question, other, peer))
      .find(Boolean);
  });
}

function firstOf(
  {engine, service}: Question,
  check: (rival: Rival) => Refusal | null | undefined,
): Refusal | null {
  for (const rivalry of rivalriesOf(engine.contests, service.config.name)) {
    const {own, theirs} = rivalry;
    const other = engine.byName.get(theirs.service.name);
    const isWide = isClusterWide(rivalry);
    const meetsHere = own.nodes.includes(engine.node) && theirs.nodes.includes(engine.node);
    if (other === undefined || !(isWide || meetsHere)) continue;
    const refusal = check({...rivalry, other, peers: isWide ? peersOf(engine, other) : []});
    if (refusal == null) continue;
    const what = `${other.config.name} also claims ${own.thing.text}`;
    const {reason, detail} = refusal.cause;
    const text = `${what}${reason === 'claimed-twice' ? ', and' : ':'} ${detail}`;
    return {...refusal, cause: cause(reason, text)};
  }
  return null;
}

/** Why the rival may run on that node, or null. */
function unproved(question: Question, other: ServiceRuntime, peer: PeerRuntime): Refusal | null {
  const {engine, service} = question;
  const state = claimOf(other, peer)?.state ?? 'UNKNOWN';
  if (isAlive(peer) && activeStates.includes(state))
    return held(`is ${plainStates(state)} on ${peer.name}`);
  const passed = passPeer({...question, service: other, peer});
  if (!passed.ok) return passed;
  const proof = passed.judged?.verdict.proof ?? 'P4';
  // A service also runs on the acknowledgements of its own nodes. Only these can rely on its lease.
  // A rival of a class without a lease keeps the thing when its node loses the lease.
  const mayOutlive = needsLease(other)
    ? !other.config.nodes.includes(engine.node)
    : needsLease(service);
  const needed = mayOutlive ? 'P4' : proofNeeded[service.config.serviceClass];
  if (proofRank(proof) >= proofRank(needed)) return null;
  return held(`may run on ${peer.name}, which is silent; ${wayIfOff(peer)}`);
}

function needsLease({config}: ServiceRuntime): boolean {
  return proofRank(proofNeeded[config.serviceClass]) >= proofRank('P2');
}

function statesOf({other, peers}: Rival): readonly {state: ServiceState; handTo: number}[] {
  return [other, ...peers.filter(isAlive).flatMap((peer) => claimOf(other, peer) ?? [])];
}

function held(detail: string): Refusal {
  return no('claimed-twice', detail);
}
