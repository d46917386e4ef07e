/** Says how far the fencing of a node is, what follows a failed stop, and why a device fails. */

import {causeText} from './sentences.ts';
import type {DaemonView} from '../control/daemon-view.ts';
import type {FenceView} from '../../state/view-nodes.ts';
import type {InstanceView} from '../../state/view-services.ts';
import type {LocalInstanceView} from '../../state/view-local-instance.ts';
import type {NodeView} from '../../state/view-nodes.ts';
import type {ServiceView} from '../../state/view-services.ts';
import {proofRank} from '../../base/common/proof.ts';
import {reasons} from '../../base/common/reasons.ts';
import type {Cause} from '../../base/common/words.ts';
import {formatWait, hasOrder, isRunning, mainInstances, movesByItself} from './model.ts';
import {ableNodes} from './readiness.ts';

/** True if no device is left that could switch the node off. */
export function isFenceBroken({fence}: NodeView): boolean {
  const {errors = [], levels = 0, state} = fence ?? {};
  return state !== 'confirmed' && errors.length > 0 && errors.length >= levels;
}

/** For example `node1 will be fenced in 6 s`. Null if this node has nothing of the kind to tell. */
export function fencingText(node: NodeView): string | null {
  const {name, fence} = node;
  if (fence == null || fence.lied || fence.state === 'confirmed') return null;
  if (isFenceBroken(node)) return `${name}'s fence device is not working`;
  if (fence.state === 'failed') return `${name} could not be fenced`;
  if (fence.state === 'pending') return `${name} is being fenced`;
  if (fence.leftMs === undefined) return null;
  return `${name} will be fenced in ${formatWait(fence.leftMs)}`;
}

/** Returns how far the fencing is, if the service waits for one. */
function awaitedFencing(
  view: DaemonView,
  local: LocalInstanceView,
  {reason}: Cause,
): string | null {
  const isOfFence = reason === 'fencing' || reason === 'fence-failed';
  const judged = local.verdicts.find(({verdict}) => isOfFence && verdict.cause.reason === reason);
  const node = view.nodes.find(({name}) => name === judged?.node);
  return node === undefined ? null : fencingText(node);
}

/** Returns the reason for a wait in a few words, for the first line of the status. */
export function waitText(view: DaemonView, local: LocalInstanceView, cause: Cause): string {
  const peer = local.verdicts.find(({verdict}) => verdict.cause.reason === cause.reason)?.node;
  const general = reasons[cause.reason].replace('the other node', (words) => peer ?? words);
  return awaitedFencing(view, local, cause) ?? general;
}

/** Returns the reason for a wait in full. */
export function waitDetail(view: DaemonView, local: LocalInstanceView, cause: Cause): string {
  const fencing = isOnlyUnfenced(local, cause) ? awaitedFencing(view, local, cause) : null;
  return fencing ?? causeText(cause);
}

/** True if the cause of a wait only repeats that a silent node is not fenced yet. */
function isOnlyUnfenced({verdicts}: LocalInstanceView, {reason}: Cause): boolean {
  const {clauses = [], proof = 'P4'} =
    verdicts.find(({verdict}) => verdict.cause.reason === reason)?.verdict ?? {};
  const isMereSilence = proofRank(proof) < proofRank('P2') && clauses.join() === 'D4,D10';
  return reason === 'fencing' || (reason === 'fence-failed' && isMereSilence);
}

/** The confirmation, for each of these silent nodes that no fencing is about to switch off. */
export function confirmCommands(nodes: readonly NodeView[]): readonly string[] {
  const isVain = (node: NodeView): boolean =>
    fencingText(node) === null || isFenceBroken(node) || node.fence?.state === 'failed';
  return nodes.filter(isVain).map(({name}) => `ha confirm-dead ${name} --i-have-checked`);
}

/** What the devices of a node say, unless an alarm beside it does, and what comes next. */
export function deviceSentences({fence}: NodeView, {isAlarmed = false} = {}): readonly string[] {
  if (fence == null || fence.lied || fence.state === 'confirmed') return [];
  const errors = isAlarmed ? [] : (fence.errors ?? []);
  return [
    ...errors.map((error) => `Last error of its fence device: ${error}.`),
    ...(errors.length > 0 ? [repairSentence] : []),
    ...nextTry(fence),
  ];
}

export const repairSentence =
  "Check the fence device's power, network and password. Its password file is read again for " +
  'each attempt.';

function nextTry({state, leftMs, errors}: FenceView): readonly string[] {
  if (state === 'pending') return errors === undefined ? [] : ['Fencing is still in progress.'];
  if (leftMs === undefined) return [];
  return [
    `Fencing will be ${state === 'failed' ? 'retried' : 'attempted'} in ${formatWait(leftMs)}.`,
  ];
}

/** What follows if `service` can not be stopped on `stuck`. Empty if no fencing will come. */
export function fencingSentences(
  view: DaemonView,
  service: ServiceView,
  stuck: string,
): readonly string[] {
  const node = view.nodes.find(({name}) => name === stuck);
  if (node === undefined || node.frozen || node.fence?.lied === true) return [];
  if (node.fence?.state === 'confirmed') return [`${stuck} has been powered off by fencing.`];
  if (node.fence?.state === 'pending' && !isFenceBroken(node))
    return [`${stuck} is being powered off by fencing.`];
  const heirs = heirsOf(view, service, stuck).map((one) => one.node);
  const isHeard = node.state === 'alive' || node.state === 'degraded';
  if (view.fencedIfStuck?.includes(node.name) !== true || !isHeard || heirs.length === 0) return [];
  const isDoubtful = isFenceBroken(node) || node.fence?.state === 'failed';
  const {dampedMs} = node.fence ?? {};
  return [
    `${heirs.join(' or ')} ${isDoubtful ? 'tries to' : 'will'} power ${stuck} off, with ` +
      `everything that runs there, and then start ${service.name}.`,
    ...(dampedMs === undefined
      ? []
      : [
          `The fencing is delayed by ${formatWait(dampedMs)}, because ${stuck} was fenced ` +
            `recently.`,
        ]),
    ...deviceSentences(node, {isAlarmed: node.fence?.state === 'failed'}),
  ];
}

/** The nodes that only wait for the end of the service on `stuck`. */
function heirsOf(view: DaemonView, service: ServiceView, stuck: string): readonly InstanceView[] {
  const main = mainInstances(service);
  const others = main.filter(({node}) => node !== stuck);
  const needsProof = ['exclusive', 'data'].includes(service.serviceClass);
  const isHeld = view.clusterFrozen !== null || view.nodes.some(({configSkew}) => configSkew);
  if (!needsProof || !movesByItself(service) || isHeld) return [];
  if (others.length === main.length || others.some(isRunning)) return [];
  const able = ableNodes(view);
  const waits = ({local}: InstanceView): boolean =>
    local === null || ['peer-stop-failed', 'peer-runs-it'].includes(local.waiting?.reason ?? '');
  return others.filter(
    (one) => able.has(one.node) && one.state === 'STOPPED' && !hasOrder(service, one) && waits(one),
  );
}

/** Leaves out each try of a fence device that has ended like the next one, and a lone level. */
export function withoutRepeatedTries(text: string): string {
  const parts = text.split(/(?=\blevel \d+: )/);
  const gist = (part = ''): string => part.replaceAll(/ after [\d.]+ ?m?s\b|; $/g, '');
  const kept = parts.filter((part, at) => at === 0 || gist(part) !== gist(parts[at + 1])).join('');
  return kept.replace(/(?<=: )level 1: (?!.*\blevel \d+: )/s, '');
}
