/**
 * Computes the alarms about another node (a *peer*). Each alarm is added to `current` under a key
 * that identifies it from one heartbeat to the next, such as `silent/node2`.
 *
 * The peer state `silent` means unreachable, and `degraded` means reachable with failed links or
 * disks. *Skew* is a difference between the configurations of two nodes. A peer has *turned away*
 * this node if it does not accept it as a member. A *slot* is the area of a heartbeat disk to which
 * one node writes.
 */

import {whyStaysOff} from '../fencing/switch-on.ts';
import {alarmOf, type Alarm} from '../../base/common/problem-codes.ts';
import {healthOf, lossesOf} from './link-losses.ts';
import {turnedAwayText} from '../../ownership/listening.ts';
import {isExcludedAsDead} from '../../ownership/quorum.ts';
import type {PeerRuntime} from '../../state/peer.ts';
import {isTooOld, isTooOldOnWitness} from '../../state/peer-release.ts';
import type {Engine} from '../../state/state.ts';
import {disqualifiedFor} from '../../ownership/store-trust.ts';
import {slotDoubt} from '../../ownership/slot-trust.ts';
import {agreesOnFiles} from './change-view.ts';
import {tooOldText} from '../../base/common/too-old.ts';

/**
 * Adds the alarms about one peer: its configuration, a duplicate of its name, its slots on the
 * heartbeat disks, its fencing, and the links to it.
 */
export function addPeerAlarms(
  current: Map<string, Alarm>,
  engine: Engine,
  peer: PeerRuntime,
): void {
  const alive = peer.state === 'alive' || peer.state === 'degraded';
  if (peer.greeting === 'turned-away' && !isExcludedAsDead(engine, peer)) {
    const text = `${turnedAwayText(peer)}. No service is started on this node`;
    const remedies = ['systemctl disable --now ha', `ha join ${peer.name}`];
    current.set(`skew/${peer.name}`, alarmOf('CONFIG_SKEW', text, remedies));
    // Skip the other alarms. A peer that rejects this node is unreachable only from here, so the
    // operator must not be advised to confirm it dead.
    return;
  }
  // A reachable peer reports its configuration. For an unreachable one, `isSkewed` says that it may
  // have a different one.
  const mayHaveOtherConfig = alive
    ? !agreesOnFiles(engine, peer)
    : peer.state === 'silent' && peer.isSkewed;
  if (mayHaveOtherConfig && (isTooOld(peer) || isTooOldOnWitness(peer))) {
    current.set(`skew/${peer.name}`, alarmOf('CONFIG_SKEW', tooOldText(peer.name), []));
  } else if (mayHaveOtherConfig) {
    const how =
      peer.configReport === null
        ? `this daemon has had no heartbeat from ${peer.name} yet, ` +
          `and ${peer.name} might have a different configuration`
        : `${peer.name}'s configuration differs from this node's`;
    const text = `${how}. No service is started or taken over automatically`;
    current.set(`skew/${peer.name}`, alarmOf('CONFIG_SKEW', text, ['ha config diff']));
  }
  if (engine.peerView.hasStranger(peer.name, engine.nowMs)) {
    const text = `two machines use the name ${peer.name}. No service starts until this is fixed`;
    current.set(`dup/${peer.name}`, {...duplicateAlarm(text), node: peer.name});
  }
  for (const {id} of engine.config.disks) {
    // A disk is evidently not shared if the peer's slot stayed unchanged (`isStill`) while its
    // network heartbeats arrived.
    const isDisqualified = disqualifiedFor(engine, id, peer) !== null;
    if (!isDisqualified && peer.slots.get(id)?.isStill !== true) continue;
    const text = `${id} cannot be used for leases: ${slotDoubt(engine, peer, id) ?? ''}`;
    const alarm = alarmOf('DISK_NOT_SHARED', text, ['ha hb']);
    current.set(`still/${peer.name}/${id}`, {...alarm, node: peer.name, part: id});
  }
  // A node that has announced maintenance causes no alarm for being unreachable until the announced
  // time has passed.
  if (peer.keepingUntilMs !== null && engine.nowMs < peer.keepingUntilMs) return;
  addFenceAlarm(current, peer);
  const staysOff = whyStaysOff(engine, peer);
  if (staysOff !== null) {
    const alarm = alarmOf('STAYS_OFF', staysOff, ['ha events']);
    current.set(`off/${peer.name}`, {...alarm, node: peer.name});
  }
  if (alive && !peer.fence.lied) addFenceTestAlarms(current, peer);
  if (peer.state === 'silent') {
    const text = `${peer.name} is unreachable`;
    current.set(
      `silent/${peer.name}`,
      alarmOf('PEER_SILENT', text, ['ha hb', `ha confirm-dead ${peer.name} --i-have-checked`]),
    );
  }
  if (peer.state === 'degraded') addLinkAlarm(current, engine, peer);
}

/** Adds the alarm for failed links to a peer that is still reachable. */
function addLinkAlarm(current: Map<string, Alarm>, engine: Engine, peer: PeerRuntime): void {
  const seen = healthOf(engine, peer);
  // Raise no alarm unless a heartbeat has arrived since a link failed, because otherwise the peer
  // itself may be failing.
  if (lossesOf(engine, peer).blamed.length === 0) return;
  // A `held-down` link has been flapping, but works at the moment.
  const good = seen.filter(({state}) => state === 'up' || state === 'held-down').length;
  if (seen.length > 1 && good === 1) {
    const text = `only one of ${seen.length} heartbeat links to ${peer.name} still works`;
    current.set(`jeopardy/${peer.name}`, {
      ...alarmOf('JEOPARDY', text, ['ha hb']),
      node: peer.name,
    });
  } else {
    const text = `${good} of ${seen.length} heartbeat links to ${peer.name} work properly`;
    current.set(`degraded/${peer.name}`, {
      ...alarmOf('DEGRADED', text, ['ha hb']),
      node: peer.name,
    });
  }
}

/**
 * Adds an alarm if fencing the peer has failed, or if the peer sent heartbeats after its fence
 * device had reported it off (`lied`).
 */
function addFenceAlarm(current: Map<string, Alarm>, {name, fence}: PeerRuntime): void {
  if (fence.lied) {
    const text =
      `${name} kept sending heartbeats after its fence device reported "off", ` +
      'so the device cannot be trusted';
    const remedies = ['ha check', `ha fence ${name} --yes`];
    current.set(`lied/${name}`, {...alarmOf('FENCE_LIED', text, remedies), node: name});
  } else if (fence.state === 'failed') {
    const text = `${name} could not be fenced: ${fence.detail}`;
    const remedies = ['ha check', `ha fence ${name} --yes`];
    current.set(`fence/${name}`, {...alarmOf('FENCE_FAILED', text, remedies), node: name});
  }
}

/**
 * Adds an alarm for each fence device that fails its test, even if a takeover could use another
 * proof, such as a lease.
 */
function addFenceTestAlarms(current: Map<string, Alarm>, {name, fence}: PeerRuntime): void {
  for (const {last} of fence.power.tests) {
    if (last === null || last.check.word === 'ready') continue;
    const {about, detail} = last.check;
    const remedies = ['ha check', 'ha daemon reload'];
    const alarm = alarmOf('FENCE_UNSURE', `[${about}]: ${detail}`, remedies);
    current.set(about, {...alarm, node: name, part: about});
  }
}

/** Builds the alarm for two machines that use the same node name. */
export function duplicateAlarm(text: string): Alarm {
  return alarmOf('DUP_NODE', text, ['uname -n', 'ha check']);
}
