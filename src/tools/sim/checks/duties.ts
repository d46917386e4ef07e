/** What the rules with a time limit share: the limit, and what may keep a node from its duty. */

import type {NodeName, ServiceName} from '../../../base/common/ids.ts';
import type {ReasonCode} from '../../../base/common/reasons.ts';
import type {ServiceConfig} from '../../../config/types.ts';
import {isPlain} from '../../../config/options/placement.ts';
import {view} from '../../../engine/index.ts';
import type {Effect} from '../../../state/effects.ts';
import type {World} from '../world.ts';
import type {Contact} from './contact.ts';
import {noteJudged} from './coverage.ts';
import type {Ledger} from './ledger.ts';
import {isExcused, type Excuse, type Report, type Violation} from './rule.ts';

export interface Duty extends Omit<Violation, 'atMs'> {
  /** For how long it may stay open. Default: six dead times and three grace times. */
  readonly limitMs?: number;
  /** The circumstances that the limit assumes. The time starts anew when they change. */
  readonly situation?: string;
}

export const checkEveryMs = 1_000;

/** Asks each second which duties are open, and reports one that has been for too long. */
export function watchDuties(world: World, open: () => readonly Duty[], report: Report): void {
  const {clock} = world;
  const check = (before: ReadonlyMap<string, number>): void => {
    const nowMs = clock.nowMs();
    const {deadMs, graceMs} = world.config.timing;
    const since = new Map<string, number>();
    for (const {limitMs = 6 * deadMs + 3 * graceMs, situation, ...duty} of open()) {
      const key = `${duty.rule}/${duty.node}/${duty.service}/${situation}`;
      noteJudged(duty.rule, checkEveryMs);
      const sinceMs = before.get(key) ?? nowMs;
      if (nowMs - sinceMs > limitMs) report(duty);
      else since.set(key, sinceMs);
    }
    clock.at(nowMs + checkEveryMs, () => check(since));
  };
  clock.at(checkEveryMs, () => check(new Map()));
}

/**
 * Returns the running services that these effects begin to stop for the given reason. A node
 * usually does its duty to stop a service in the very step in which the duty arises, so that
 * `watchDuties` never finds it open. Such a stop counts as a case that the rule has judged. It has
 * no influence on whether the rule is violated.
 */
export function stoppedFor(reason: ReasonCode, effects: readonly Effect[]): readonly ServiceName[] {
  return effects.flatMap((effect) => {
    if (effect.type !== 'record' || effect.entry.kind !== 'transition') return [];
    const {service, data, cause} = effect.entry;
    const stops = data['from'] === 'STARTED' && data['to'] === 'STOPPING';
    return stops && cause.reason === reason ? (service ?? []) : [];
  });
}

export interface AtNode {
  readonly ledger: Ledger;
  readonly node: NodeName;
}

export interface AtService extends AtNode {
  readonly service: ServiceConfig;
}

export const cloned: Excuse<Pick<AtNode, 'ledger'>> = {
  when:
    'Two machines use the same node name, or a node has received heartbeats from both of them ' +
    'within the last `hold_down` plus one dead time.',
  covers: ({ledger}) => ledger.isCloneRemembered(),
};

export const storageFaulty: Excuse<AtNode> = {
  when: "The node's state directory is full or slow.",
  covers: ({ledger, node}) => ledger.world.machine(node).storage.mode !== 'ok',
};

export const oldFiles: Excuse<AtNode> = {
  when: 'The newest configuration is not yet active on all nodes.',
  covers: ({ledger: {world}}) =>
    world.nodes.some((one) => world.configured(one).config !== world.config),
};

export const drained: Excuse<AtNode> = {
  when: 'The node is drained.',
  covers: ({ledger, node}) => ledger.world.machine(node).storage.facts().node.drained !== null,
};

export const unsettled: Excuse<AtNode> = {
  when: 'The node sees a peer that is shutting down, or that has a different configuration.',
  covers: ({ledger, node}) => {
    const engine = ledger.world.daemon(node)?.engine;
    const nodes = engine === undefined ? [] : view(engine, engine.nowMs).nodes;
    if (nodes.some(({configSkew, leaving}) => configSkew || leaving)) return true;
    // The status shows no skew while a change is to end it. That needs the same files on all nodes.
    const isSkewed = [...(engine?.peers.values() ?? [])].some((peer) => peer.isSkewed);
    return isSkewed && ledger.world.hasDifferentFiles;
  },
};

export const notAutomatic: Excuse<AtService> = {
  when: 'The service does not have `orchestrate = ha`.',
  covers: ({service}) => service.orchestrate !== 'ha',
};

export const manualTakeover: Excuse<AtNode> = {
  when: 'The cluster has `takeover = manual`.',
  covers: ({ledger}) => ledger.world.config.takeover !== 'proven',
};

export const tied: Excuse<AtService> = {
  when: 'The service has parents, affinities or a `placement`.',
  covers: ({service}) => !isPlain(service.placement),
};

/** What keeps a node from every duty. */
export const unable: readonly Excuse<AtNode>[] = [
  {
    when: 'The node or the cluster is frozen.',
    covers: ({ledger, node}) => ledger.isNodeFrozen(node),
  },
  storageFaulty,
  cloned,
];

export const outOfStep: readonly Excuse<AtNode>[] = [...unable, oldFiles];

/** True if these nodes have heard each other well for two dead times, and none has an excuse. */
export function areInStep(ledger: Ledger, contact: Contact, nodes: readonly NodeName[]): boolean {
  return nodes.every(
    (node, index) =>
      !isExcused(outOfStep, {ledger, node}) &&
      contact.contactMs(node, nodes.slice(index + 1)) >= 2 * ledger.world.config.timing.deadMs,
  );
}
