/**
 * X3: after a step, evaluating all services again changes nothing.
 *
 * A step evaluates only the services that its input may have affected. If it overlooks one, or if a
 * service lacks a timer for a condition that depends on time, the engine reacts late. This check
 * evaluates every service on a copy of the engine, at the time of the step, and compares the copy
 * with the original. The run itself is not affected.
 */

import {copyEngine} from '../../../engine/copy-engine.ts';
import {reviewDirty} from '../../../engine/step.ts';
import {TurnEvidence} from '../../../ownership/evidence.ts';
import {markAllDirty, type Engine} from '../../../state/state.ts';
import type {Observer, Turn} from '../observer.ts';
import {noteJudged} from './coverage.ts';
import type {Report} from './rule.ts';

/**
 * The fields of a service that do not hold a decision. They say how and when it was evaluated,
 * explain its wait in words that may contain a countdown, or remember an effect that was sent.
 */
const bookkeeping: ReadonlySet<string> = new Set([
  '.actor',
  '.dirty',
  '.dueMs',
  '.verdicts',
  '.waiting.detail',
  '.failback.status.cause.detail',
  '.ready.expected',
]);

/**
 * The timers that an evaluation may set relative to the current time, as in "check again in one
 * second". Each evaluation postpones them, so only an earlier time shows a missing wake-up.
 */
const timers: ReadonlySet<string> = new Set([
  '.waitUntilMs',
  '.relativesDueMs',
  '.failback.reviewMs',
]);
/** By how much rounding can change a timer that is computed from a remaining time. */
const roundingMs = 1;

interface Difference {
  /** The field, such as `.waiting.reason`. */
  readonly path: string;
  readonly before: unknown;
  readonly after: unknown;
}

export class Settled implements Observer {
  readonly #report: Report;
  readonly #stride: number;
  #turnCount = 0;

  /** The check examines one in `stride` steps. */
  constructor(report: Report, stride: number) {
    this.#report = report;
    this.#stride = stride;
  }

  onTurn({node, engine, input}: Turn): void {
    this.#turnCount += 1;
    if (this.#turnCount < this.#stride || !hasFinished(engine)) return;
    this.#turnCount = 0;
    noteJudged('X3');
    const copy = evaluatedCopyOf(engine);
    const lead = `after a step for the input ${input.type}, another evaluation`;
    for (const [index, service] of engine.services.entries()) {
      const found = findDifference({path: '', before: service, after: copy.services[index]});
      if (found === null) continue;
      const [before, after] = [found.before, found.after].map((one) => JSON.stringify(one));
      const state = `${service.state} (${service.waiting?.reason ?? 'not waiting'})`;
      const text = `${lead} in ${state} changes service${found.path} from ${before} to ${after}`;
      return this.#report({rule: 'X3', node, service: service.config.name, kind: found.path, text});
    }
    const kind = copy.out[0]?.type;
    if (kind === undefined) return;
    const text = `${lead} causes the effect ${JSON.stringify(copy.out[0])}`;
    this.#report({rule: 'X3', node, service: null, kind, text});
  }
}

/** False if the engine may not act now, or has left work for a step that follows at once. */
function hasFinished(engine: Engine): boolean {
  return !engine.stall.isDraining && engine.selfFenceCause === null && engine.dueMs > engine.nowMs;
}

/** Returns a copy of the engine in which each service has been evaluated. */
function evaluatedCopyOf(engine: Engine): Engine {
  const copy = copyEngine(engine);
  markAllDirty(copy);
  const reading = new TurnEvidence(copy);
  for (let left = copy.services.length; left > 0;) left -= reviewDirty(copy, reading).length;
  return copy;
}

/** Compares two values deeply, and returns the first difference that matters, or null. */
function findDifference(pair: Difference): Difference | null {
  const {path, before, after} = pair;
  if (Object.is(before, after) || isPostponed(pair)) return null;
  if (!isObject(before) || !isObject(after)) return pair;
  const [one, other] = [contentOf(before), contentOf(after)];
  for (const key of new Set([...keysOf(one), ...keysOf(other)])) {
    const inner = `${path}.${key}`;
    if (bookkeeping.has(inner)) continue;
    const values = {before: Reflect.get(one, key), after: Reflect.get(other, key)};
    const found = findDifference({path: inner, ...values});
    if (found !== null) return found;
  }
  return null;
}

function isPostponed({path, before, after}: Difference): boolean {
  if (typeof before !== 'number' || typeof after !== 'number') return false;
  return timers.has(path) && after >= before - roundingMs;
}

function isObject(value: unknown): value is object {
  return typeof value === 'object' && value !== null;
}

/** Turns a map or a set into an object with enumerable fields. */
function contentOf(value: object): object {
  if (value instanceof Map) return Object.fromEntries(value);
  return value instanceof Set ? [...value] : value;
}

/** Returns the fields of an object. A class shows its private fields through its getters. */
function keysOf(value: object): readonly string[] {
  const prototype: object = Object.getPrototypeOf(value);
  if (prototype === Object.prototype || Array.isArray(value)) return Object.keys(value);
  const getters = Object.getOwnPropertyNames(prototype).filter(
    (key) => Object.getOwnPropertyDescriptor(prototype, key)?.get !== undefined,
  );
  return [...Object.keys(value), ...getters];
}
