/**
 * Checks rule L15: failback never moves a service back and forth. It goes only to an earlier node,
 * and only after the service has run here for the delay. Without an operator each further one waits
 * twice as long, and there are at most three.
 */

import type {Command} from '../../../state/commands.ts';
import type {RecordEntry} from '../../../state/effects.ts';
import type {NodeName, ServiceName} from '../../../base/common/ids.ts';
import type {Observer, Turn} from '../observer.ts';
import type {DurableEffect} from '../storage.ts';
import {noteJudged} from './coverage.ts';
import {isExcused, type Excuse, type Report} from './rule.ts';

const failbacksMax = 3;
/** The longest that doubling makes a delay. */
const doubledMsMax = 3_600_000;
/** The clock of a node may run slightly fast. */
const clockShare = 0.998;
/** The longest move of the random clusters, with the services that move along. */
const moveMs = 40_000;
/** After these commands the count may begin anew. */
const mending: readonly Command['verb'][] = [
  'clear',
  'switch',
  'start',
  'takeover',
  'freeze-start',
  'stop',
  'drain',
  'shutdown',
];

export const failingBack: Excuse<{readonly failbackAgeMs: number}> = {
  when: `A failback of the service began less than ${moveMs / 1_000} s before the run ended.`,
  covers: ({failbackAgeMs}) => failbackAgeMs < moveMs,
};

export class Failbacks implements Observer {
  readonly #report: Report;
  /** Both by `node/service`. */
  readonly #counts = new Map<string, number>();
  readonly #startedMs = new Map<string, number>();
  readonly #movedMs = new Map<ServiceName | null, number>();

  constructor(report: Report) {
    this.#report = report;
  }

  isMoving(service: ServiceName | null, atMs: number): boolean {
    const failbackAgeMs = atMs - (this.#movedMs.get(service) ?? -Infinity);
    return isExcused([failingBack], {failbackAgeMs});
  }

  onAsked(_node: NodeName, _id: number, {verb}: Command): void {
    if (mending.includes(verb)) this.#counts.clear();
  }

  onStateReplaced(): void {
    this.#counts.clear();
  }

  /** A failback that is not on the disk has stopped nothing. */
  onDurable(node: NodeName, effect: DurableEffect): void {
    if (effect.type !== 'record') return;
    const {kind, cause, service} = effect.entry;
    if (kind !== 'transition' || cause.reason !== 'failback') return;
    const key = `${node}/${service}`;
    this.#counts.set(key, (this.#counts.get(key) ?? 0) + 1);
  }

  onDecision(turn: Turn): void {
    for (const effect of turn.effects) {
      if (effect.type !== 'record') continue;
      const {kind, cause, service, data} = effect.entry;
      if (kind === 'transition' && data['to'] === 'STARTED') {
        this.#startedMs.set(`${turn.node}/${service}`, turn.atMs);
      }
      if (cause.reason !== 'failback') continue;
      this.#movedMs.set(service, turn.atMs);
      if (kind !== 'command') continue;
      noteJudged('L15');
      const text = this.#faultOf(turn, effect.entry);
      if (text !== null) this.#report({rule: 'L15', node: turn.node, service, text});
    }
  }

  #faultOf({node, atMs, engine}: Turn, {service: name, data}: RecordEntry): string | null {
    const service = engine.config.services.find((one) => one.name === name);
    if (service?.failback === undefined) return 'a service without the key has failed back';
    const {to} = data['command'] as {readonly to: NodeName};
    const {nodes, placement, failback} = service;
    const isListed = placement.policy === 'last start' || placement.policy === 'nodes order';
    if (isListed && nodes.indexOf(to) > nodes.indexOf(node)) {
      return `the service has failed back to ${to}, which comes later in its nodes`;
    }
    const count = this.#counts.get(`${node}/${name}`) ?? 0;
    if (count >= failbacksMax) return `the service has failed back ${count + 1} times in a row`;
    const leastMs = Math.max(
      failback.delayMs,
      Math.min(doubledMsMax, failback.delayMs * 2 ** count),
    );
    const ranMs = Math.round(atMs - (this.#startedMs.get(`${node}/${name}`) ?? 0));
    return ranMs >= leastMs * clockShare
      ? null
      : `failback number ${count + 1} came only ${ranMs} ms after the start of the service`;
  }
}
