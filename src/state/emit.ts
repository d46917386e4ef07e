/**
 * Helpers that add the engine's decisions (effects) to the output list. The daemon carries them out
 * in list order, so a journal record must be added BEFORE the decision that it describes.
 */

import type {Cause, ServiceState} from '../base/common/words.ts';
import type {ReasonCode} from '../base/common/reasons.ts';
import {factsOf} from './facts.ts';
import {countInstances} from './instances.ts';
import type {ServiceRuntime} from './service.ts';
import type {Engine} from './state.ts';
import type {Answer} from './commands.ts';
import type {NoticeLevel, RecordEntry} from './effects.ts';

/** Builds a `Cause` from a reason code and a message. */
export const cause = (reason: ReasonCode, detail: string): Cause => ({reason, detail});

/** Adds a record to the journal. */
export function record(engine: Engine, entry: Omit<RecordEntry, 'node' | 'atMs'>): void {
  engine.out.push({
    type: 'record',
    entry: {...entry, node: engine.node, atMs: engine.nowMs},
  });
}

/** Adds a message to the log. */
export function notice(
  engine: Engine,
  level: NoticeLevel,
  service: ServiceRuntime | null,
  why: Cause,
): void {
  engine.out.push({type: 'notice', level, service: service?.config.name ?? null, cause: why});
}

/** Writes a state change to the journal and to the log. */
export function recordTransition(
  engine: Engine,
  service: ServiceRuntime,
  change: {readonly from: ServiceState; readonly to: ServiceState; readonly cause: Cause},
): void {
  const {from, to} = change;
  // For a clone (`flex`), which runs on several nodes at once, also record the nodes on which it is
  // up. Their journals may be missing when someone later asks whether the clone was unavailable.
  const clone = service.config.flex && {upOn: countInstances(engine, service).up};
  record(engine, {
    kind: 'transition',
    service: service.config.name,
    cause: change.cause,
    data: {from, to, epoch: service.epoch, owner: service.owner, ...clone},
  });
  const isFailure = to === 'START_FAILED' || to === 'STOP_FAILED';
  const level = isFailure ? (isOnlyWarning(service, change) ? 'warning' : 'alarm') : 'info';
  notice(engine, level, service, {
    reason: change.cause.reason,
    detail: `${from} -> ${to}: ${change.cause.detail}`,
  });
}

/**
 * True for a change to START_FAILED that is logged as a warning instead of an alarm. There are two
 * cases: the start was only refused for now, because a precondition was not met, or the start has
 * failed again after an earlier failure was already reported.
 */
function isOnlyWarning(
  {retry}: ServiceRuntime,
  {to, cause: why}: {readonly to: ServiceState; readonly cause: Cause},
): boolean {
  if (to !== 'START_FAILED') return false;
  return why.reason === 'not-possible-now' || (retry.failures?.pauses ?? 0) > 1;
}

/**
 * Asks the daemon to save the service's state, if it has changed. Decisions that are added to the
 * output list after this call are carried out after the write, unless `isUnawaited` is set.
 */
export function persistChanged(
  engine: Engine,
  service: ServiceRuntime,
  options: {readonly isUnawaited?: true} = {},
): void {
  const facts = factsOf(service, engine.bootId);
  const text = JSON.stringify(facts);
  if (text === service.persisted) return;
  service.persisted = text;
  engine.storedFacts.set(service.config.name, facts);
  engine.out.push({type: 'persist-service', service: service.config.name, facts, ...options});
}

/**
 * Sends the final answer to the client that is waiting for command `id`. `unrecorded` says what the
 * client is told if the command's journal record cannot be written (see the effect `reply`).
 */
export function reply(
  engine: Engine,
  id: number,
  final: Answer,
  options: {readonly unrecorded?: 'refuse' | 'same'} = {},
): void {
  engine.out.push({type: 'reply', id, answer: final, ...options});
}

/** Builds the answer to a command from an exit code and a message. */
export function answer(exit: number, text: string): Answer {
  return {exit, text, askNode: null};
}
