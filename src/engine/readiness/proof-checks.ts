/** What each means of proof was last seen to do: fence devices, etcd, disks, ping and the guard. */

import {isBlind} from '../../config/times/fence-seen.ts';
import type {DiskConfig, FenceConfig} from '../../config/types.ts';
import type {AgedCheck} from '../../base/common/readiness.ts';
import {isHeld} from '../../ownership/arbiter-right.ts';
import {slotDoubt} from '../../ownership/slot-trust.ts';
import {sectionOf} from '../proof/fence-test.ts';
import {pingText} from '../proof/ping.ts';
import {fencesOf} from '../../state/fences.ts';
import type {PeerRuntime} from '../../state/peer.ts';
import {pingReachable} from '../../state/ping.ts';
import type {Engine} from '../../state/state.ts';
import {believed} from './checks.ts';

/** One check for each level. A device without `status` can not be tested: it is `n/a`. */
export function fenceChecks(engine: Engine, peer: PeerRuntime): readonly AgedCheck[] {
  return fencesOf(engine, peer.name).map((device) => fenceCheck(engine, peer, device));
}

function fenceCheck({nowMs}: Engine, {name, fence}: PeerRuntime, device: FenceConfig): AgedCheck {
  const found = {about: sectionOf(device), ageMs: 0};
  const own = `the fence device of ${name}`;
  if (fence.lied) {
    const detail = `${own} has reported "off" while ${name} kept running`;
    return {...found, word: 'not-ready', detail, remedy: 'ha check', ageMs: nowMs - fence.sinceMs};
  }
  if (isBlind(device)) return {...found, word: 'n/a', detail: `${own} has no status to test`};
  const last = fence.look.tests.find((test) => test.device === device)?.last ?? null;
  if (last === null) return {...found, word: 'unknown', detail: `${own} has not answered yet`};
  return {...believed(last, false), ageMs: nowMs - last.atMs};
}

/** A single lost answer does not count while the lease holds. */
export function arbiterChecks(engine: Engine): readonly AgedCheck[] {
  const {arbiter, config, nowMs} = engine;
  if (config.arbiter === null) return [];
  const {fault, answeredMs, bornMs, write} = arbiter;
  const {id: about, ttlMs} = config.arbiter;
  const found = {about, remedy: 'ha witness check', ageMs: nowMs - (answeredMs ?? bornMs)};
  if (fault !== null && (fault.kind !== 'unreachable' || found.ageMs > ttlMs / 2)) {
    return [{...found, word: 'not-ready', detail: `etcd can not be used: ${fault.detail}`}];
  }
  if (!isHeld(engine)) return [{...found, word: 'unknown', detail: 'it has no lease in etcd yet'}];
  const ageMs = nowMs - write.atMs;
  if (write.fault === null) return [{about, word: 'ready', detail: 'etcd takes writes', ageMs}];
  const word = write.fault.isRefused ? 'not-ready' : 'unknown';
  return [{...found, word, detail: `etcd takes no writes: ${write.fault.detail}`, ageMs}];
}

/** Empty if the peer is known to etcd. A lease that it never had can not expire. */
export function memberChecks(engine: Engine, {name}: PeerRuntime): readonly AgedCheck[] {
  const {arbiter, config, nowMs} = engine;
  if (config.arbiter === null || arbiter.rows.get(name)?.member !== null) return [];
  const detail = `${name} has not had a lease in etcd yet`;
  const ageMs = nowMs - (arbiter.answeredMs ?? nowMs);
  return [{about: config.arbiter.id, word: 'unknown', detail, ageMs}];
}

export function diskChecks(engine: Engine, peer: PeerRuntime): readonly AgedCheck[] {
  return engine.config.disks.map((disk) => diskCheck(engine, peer, disk));
}

function diskCheck(engine: Engine, peer: PeerRuntime, {id, deadMs}: DiskConfig): AgedCheck {
  const {nowMs} = engine;
  const {fault, readMs, writeMs, bornMs} = engine.media.find((medium) => medium.id === id)!;
  const found = {about: id, ageMs: nowMs - Math.min(readMs ?? bornMs, writeMs ?? bornMs)};
  const slot = engine.peerView.health(peer.name, id, nowMs);
  const trust = peer.slots.get(id);
  const doubt = slotDoubt(peer, id);
  const why = fault ?? slot.fault ?? (trust?.isStill === true ? doubt : null);
  if (why !== null) {
    const detail = `the heartbeat disk proves nothing: ${why}`;
    return {...found, word: 'not-ready', detail, remedy: 'ha hb'};
  }
  if (readMs === null || writeMs === null || found.ageMs >= deadMs) {
    return {...found, word: 'unknown', detail: 'the heartbeat disk has not answered yet'};
  }
  if (doubt !== null || (trust?.isCarried !== true && slot.watchedMs === 0)) {
    return {...found, word: 'unknown', detail: `the slot of ${peer.name} has not changed yet`};
  }
  return {...found, word: 'ready', detail: 'the heartbeat disk carries both slots'};
}

/** Empty while the ping targets answer. Otherwise this node may be the one that is cut off. */
export function pingChecks(engine: Engine): readonly AgedCheck[] {
  const targets = engine.config.pings.get(engine.node);
  if (targets === undefined || pingReachable(engine) !== false) return [];
  const detail = pingText(engine, targets);
  return [{about: 'ping', word: 'not-ready', detail, remedy: 'ha hb', ageMs: 0}];
}
