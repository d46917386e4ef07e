/**
 * Checks rule L9: a start that keeps failing is not retried too often. Within any ten minutes, a
 * service may enter START_FAILED on a node only as often as the configured retry delays allow. The
 * count is reset by a command, by a daemon restart, or by the fencing of another node.
 */

import {retryDefaults} from '../../../config/declare/deadlines.ts';
import type {NodeName, ServiceName} from '../../../base/common/ids.ts';
import type {RetryDelays} from '../../../config/types.ts';
import type {DaemonEvent, Observer, Turn} from '../observer.ts';
import type {World} from '../world.ts';
import {noteJudged} from './coverage.ts';
import type {Report} from './rule.ts';

const windowMs = 600_000;

export class Retries implements Observer {
  readonly #world: World;
  readonly #report: Report;
  readonly #mostOf = new Map<ServiceName, number>();
  readonly #failedMs = new Map<string, number[]>();

  constructor(world: World, report: Report) {
    this.#world = world;
    this.#report = report;
    for (const {name, retry, repairDelays} of world.firstConfig.services) {
      // `most` is how often the service is allowed to reach START_FAILED within `windowMs`. Both
      // failed and refused starts lead to that state, and usually the delays of `retry` apply to
      // both. Otherwise the two counts are added: a failed start is retried after a fixed delay or
      // never, and a refused start with growing delays.
      const {startRetries, retryDelayMs} = retry;
      const failures = startRetries === 'never' ? 1 : 1 + Math.ceil(windowMs / retryDelayMs);
      const most =
        startRetries === 'never' || repairDelays !== undefined
          ? failures + pausesWithin(repairDelays ?? retry, retryDefaults.startRetries)
          : pausesWithin(retry, startRetries);
      this.#mostOf.set(name, most);
    }
  }

  onDaemon(node: NodeName, event: DaemonEvent): void {
    if (event === 'up' || event === 'down') this.#forget(`${node}/`);
  }

  onFenceEnd(node: NodeName): void {
    this.#forget(`${node}/`);
  }

  onAsked(): void {
    this.#failedMs.clear();
  }

  onDecision({node, effects, atMs}: Turn): void {
    for (const effect of effects) {
      if (effect.type !== 'record' || effect.entry.kind !== 'transition') continue;
      const {service, data} = effect.entry;
      const isFailure = data['to'] === 'START_FAILED' && data['from'] !== 'UNKNOWN';
      if (isFailure && service !== null) this.#count(node, service, atMs);
    }
  }

  #forget(prefix: string): void {
    for (const key of this.#failedMs.keys()) if (key.startsWith(prefix)) this.#failedMs.delete(key);
  }

  #count(node: NodeName, service: ServiceName, atMs: number): void {
    noteJudged('L9');
    const key = `${node}/${service}`;
    const times = (this.#failedMs.get(key) ?? []).filter((one) => one > atMs - windowMs);
    times.push(atMs);
    this.#failedMs.set(key, times);
    if (times.length <= this.#mostOf.get(this.#world.firstName(service))!) return;
    const text = `the service failed to start ${times.length} times within ten minutes`;
    this.#report({rule: 'L9', node, service, text});
  }
}

/**
 * Returns the limit for failed starts within ten minutes. It first counts the attempts that fit
 * into that time when the retry delay doubles after each failure. The limit is twice this count,
 * because a correct daemon can try more often: it resets the delay after a period without failures,
 * and it keeps a separate delay for refused starts.
 */
function pausesWithin({retryDelayMs, retryDelayMaxMs}: RetryDelays, startRetries: number): number {
  let pauses = 0;
  for (let [sumMs, nextMs] = [0, retryDelayMs]; sumMs < windowMs; pauses += 1) {
    sumMs += nextMs;
    nextMs = Math.min(retryDelayMaxMs, 2 * nextMs);
  }
  return 2 * (1 + startRetries + pauses);
}
