/**
 * A problem can leave the list without being over: its node is no longer heard, another try is
 * under way, or a new daemon has not looked yet. Unknown is no all-clear.
 */

import {isOfAbsence} from '../../base/common/outage.ts';
import {meaningOf} from '../../base/common/problem-codes.ts';
import type {DaemonView} from '../control/daemon-view.ts';
import type {FlexView, ServiceView} from '../../state/view-services.ts';
import {isMoving, isPresent, isRestingOnPurpose, isRunning} from './model.ts';
import {wordFor} from './readiness.ts';
import {settleMs} from './serving.ts';
import {isProtected} from './unguarded.ts';

export interface Former {
  readonly code: string;
  readonly service: string | null;
  readonly node: string | null;
  /** The node that has seen the problem, if this node has not. */
  readonly seenBy?: string | undefined;
  /** True if this very daemon has seen it. */
  readonly isFound?: boolean;
}

/**
 * True if the view can not show that a problem, which it no longer lists, is over. `mute` are the
 * living nodes that answer no questions.
 */
export function isHidden(view: DaemonView, former: Former, mute: readonly string[]): boolean {
  const {code, node, seenBy, isFound} = former;
  const {ends} = meaningOf(code);
  if (ends === 'seen') return false;
  const involved = view.nodes.filter(({name, local}) => local || name === node || name === seenBy);
  const isBlind =
    involved.some(
      (one) => !isPresent(one) || (one.local && !isFound && one.stateAgeMs < settleMs),
    ) || mute.some((name) => name === seenBy || (name === node && ends === 'run'));
  if (former.service === null) return isBlind || lastsInCluster(view, code);
  const service = view.services.find(({name}) => name === former.service);
  return service !== undefined && lastsInService(service, former, isBlind);
}

function lastsInCluster(view: DaemonView, code: string): boolean {
  const {arbiter: witness, nodes} = view;
  if (code === 'UNPROTECTED') return !isProtected(view);
  const {ends} = meaningOf(code);
  if (ends === 'arbiter') return witness?.state === 'failed';
  const isAlone = nodes.length > 1 && nodes.filter(isPresent).length === 1;
  return isAlone && ends === 'peer';
}

function lastsInService(service: ServiceView, {code, node}: Former, isBlind: boolean): boolean {
  const {instances, flex} = service;
  const isAway = !instances.some(isRunning) && !isRestingOnPurpose(service);
  if (isOfAbsence(code)) return isAway;
  if (/^(?:BELOW|ABOVE)_/.test(code)) return isAway || (flex !== undefined && mayMiss(flex, code));
  if (code === 'FROZEN') return service.frozen;
  if (code === 'DUAL_ACTIVE') return instances.some(({state}) => state === 'UNKNOWN');
  const there = instances.find((one) => one.node === node);
  if (there === undefined) return false;
  if (meaningOf(code).ends === 'run') {
    const isReplaced = flex === undefined || (!isRunning(there) && flex.up >= flex.target);
    if (isReplaced && instances.some((one) => one !== there && isRunning(one))) return false;
    // A fault becomes an alarm only after several probes.
    const isSuspect = code.startsWith('RESOURCE_') && there.local?.faults !== undefined;
    return isAway || isBlind || (isSuspect && isRunning(there));
  }
  if (code === 'RESTART_PENDING') return isBlind;
  if (isRunning(there)) return false;
  if (code === 'NO_STANDBY') return (there.role?.word ?? 'standby') !== 'standby';
  const isUnready = code === 'NOT_READY' && (wordFor(service, there) ?? 'ready') !== 'ready';
  return isBlind || isUnready || isMoving(there) || (code === 'START_FAILED' && isAway);
}

/** An instance that is only starting has not ended the lack. */
function mayMiss({up, unknown, min, max, target}: FlexView, code: string): boolean {
  if (code === 'ABOVE_MAX') return up + unknown > max;
  return up > 0 && up < (code === 'BELOW_MIN' ? min : target);
}
