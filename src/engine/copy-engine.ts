/**
 * Copies the engine with its state, for a dry run of a command. Parts that never change are shared
 * with the original.
 */

import {createActor} from 'xstate';
import {serviceMachine, type ServiceActor} from '../fsm/service-machine.ts';
import type {ServiceIntent} from '../fsm/types.ts';
import type {ServiceRuntime} from '../state/service.ts';
import type {Engine} from '../state/state.ts';
import {startActor} from './service/machine.ts';

/** Returns a copy of the engine that can be changed without affecting the original. */
export function copyEngine(engine: Engine): Engine {
  // A configuration is only ever replaced, so it can be shared even if it is not frozen.
  const shared = [engine.config, ...engine.services.map(({config}) => config)];
  const copy = copyOf(engine, new Map(shared.map((part) => [part, part]))) as Engine;
  copy.services.forEach((service, index) => {
    copyActor(service, engine.services[index]!.actor, copy.intents);
  });
  return copy;
}

/**
 * Copies a service's state machine lazily, on first use, because a command affects only a few
 * services.
 */
function copyActor(service: ServiceRuntime, from: ServiceActor, intents: ServiceIntent[]): void {
  let made: ServiceActor | null = null;
  const make = (): ServiceActor => {
    const snapshot = from.getPersistedSnapshot();
    const actor = createActor(serviceMachine, {snapshot, input: {frozen: null, failed: null}});
    return startActor(actor, intents);
  };
  Object.defineProperty(service, 'actor', {
    get: () => (made ??= make()),
    set: (actor: ServiceActor) => {
      made = actor;
    },
  });
}

/**
 * Makes a deep copy. `known` maps each object that was already copied to its copy, so shared
 * references stay shared.
 */
function copyOf(value: unknown, known: Map<object, unknown>): unknown {
  if (typeof value !== 'object' || value === null || Object.isFrozen(value)) return value;
  const seen = known.get(value);
  if (seen !== undefined) return seen;
  const inner = (one: unknown): unknown => copyOf(one, known);
  if (Array.isArray(value)) {
    const copy: unknown[] = [];
    known.set(value, copy);
    for (const one of value) copy.push(inner(one));
    return copy;
  }
  if (value instanceof Map) {
    const copy = new Map<unknown, unknown>();
    known.set(value, copy);
    for (const [key, one] of value) copy.set(key, inner(one));
    return copy;
  }
  if (value instanceof Set) return new Set(value);
  if (Object.getPrototypeOf(value) !== Object.prototype) {
    // Private fields cannot be read from here, so a class with mutable state provides its own
    // `copy` method. An instance without that method is shared with the original.
    return (value as {copy?(): unknown}).copy?.() ?? value;
  }
  const copy: Record<string, unknown> = {};
  known.set(value, copy);
  for (const [key, one] of Object.entries(value)) copy[key] = inner(one);
  return copy;
}
