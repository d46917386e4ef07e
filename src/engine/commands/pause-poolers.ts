/**
 * Prepares a database as the last step before a planned stop. Its driver tries whether the server
 * could be started again, and pauses the connection poolers. Only commands that wait in
 * `engine.preparing` come here, so a stop for safety is never delayed.
 *
 * 1. `beginPause` emits the effect `pause-poolers`, and the command waits for its result.
 * 2. The command is carried out. If a long transaction has blocked the pause, the command is
 *    refused instead, unless the operator has accepted that (`pauseObstacles`).
 * 3. `releasePauses` withdraws the request. The driver then resumes the poolers as soon as the
 *    service runs on some node, which is at once if the command was refused.
 */

import {traitsOf} from '../../drivers/traits.ts';
import {cause, notice} from '../../state/emit.ts';
import type {Input} from '../../state/inputs.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine, Preparation} from '../../state/state.ts';
import {lossOn} from '../placement/ready-nodes.ts';
import {companionsOf} from '../placement/relations.ts';
import {chooseTarget} from '../service/hand-over.ts';
import {stopRefusal} from '../service/stop-conditions.ts';
import {beginPhase, type Move} from './preparations.ts';

/** The time for the driver's trial, checkpoint and logins, besides `pooler_timeout`. */
const marginMs = 15_000;

/** Returns how long the pause of each database of the service may take. */
function pausesMsOf({config}: ServiceRuntime): readonly number[] {
  const enabled = config.resources.filter(({disabled}) => !disabled);
  return enabled.flatMap((one) => traitsOf(one).pauseMs?.(one) ?? []);
}

const hasDatabase = (service: ServiceRuntime): boolean => pausesMsOf(service).length > 0;

/**
 * Begins the pause for a command, and returns false if there is nothing to pause. Otherwise the
 * command waits in `engine.preparing`.
 */
export function beginPause(engine: Engine, move: Move): boolean {
  if (engine.isDryRun || engine.leaving !== 'no') return false;
  if (!engine.services.some(hasDatabase)) return false;
  const services = servicesToStop(engine, move).filter(hasDatabase);
  if (services.length === 0) return false;
  const pausing = [...new Set(services.map(({config}) => config.name))];
  beginPhase(engine, move, 'databases', pausing);
  for (const service of services) {
    const {name} = service.config;
    if (engine.pauses.some((one) => one.service === name)) continue;
    const untilMs = engine.nowMs + Math.max(...pausesMsOf(service)) + marginMs;
    engine.pauses = [...engine.pauses, {service: name, untilMs, result: null}];
    engine.out.push({type: 'pause-poolers', service: name, untilMs});
  }
  return true;
}

/** Returns the services that the command would stop now. A refusal must not hold any client up. */
function servicesToStop(engine: Engine, {command}: Move): readonly ServiceRuntime[] {
  if (command.verb === 'drain' && engine.facts.drained === null) return [];
  const named = engine.services.filter(
    ({state, config}) =>
      state === 'STARTED' && (!('service' in command) || command.service === config.name),
  );
  if (command.verb === 'restart') return named;
  const isForced = command.verb === 'switch' && command.force === true;
  return named.flatMap((service) => {
    if (command.verb === 'switch' && stopRefusal(service, false) !== null) return [];
    const to = command.verb === 'switch' ? command.to : null;
    const target = chooseTarget(engine, service, to, isForced ? 'not-ready' : 'ready');
    if (typeof target !== 'number') return [];
    const group = [service, ...companionsOf(engine, service)];
    const loses = group.some((one) => lossOn(one, service.config.nodes[target]!).length > 0);
    return loses && !isForced && command.acceptsLoss !== true ? [] : group;
  });
}

/** Stores the result of a pause, and passes its warnings on to the operator. */
export function onPoolersPaused(
  engine: Engine,
  {service: name, untilMs, result}: Input & {readonly type: 'poolers-paused'},
): void {
  const pause = engine.pauses.find((one) => one.service === name && one.untilMs === untilMs);
  const service = engine.byName.get(name);
  if (pause === undefined || service === undefined) return;
  engine.pauses = engine.pauses.map((one) => (one === pause ? {...one, result} : one));
  for (const text of [...result.warnings, ...(result.obstacle === null ? [] : [result.obstacle])])
    notice(engine, 'warning', service, cause('pause-failed', text));
  const {warnings, unstartable} = result;
  const ofMove =
    unstartable === undefined
      ? []
      : [`${name} will have no standby on ${engine.node}: ${unstartable}`];
  for (const {id, pausing, command} of engine.preparing) {
    if (id === null || !pausing.includes(name)) continue;
    for (const text of command.verb === 'restart' ? warnings : [...warnings, ...ofMove])
      engine.out.push({type: 'progress', id, text});
  }
}

/** Returns true while the command has to wait for the result of a pause. */
export function isPausing({pauses, byName, nowMs}: Engine, {pausing}: Preparation): boolean {
  return pauses.some(
    ({service, result, untilMs}) =>
      pausing.includes(service) &&
      result === null &&
      nowMs < untilMs &&
      byName.get(service)?.state === 'STARTED',
  );
}

/** Returns why a stop of the service would fail clients although its poolers were to be paused. */
export function pauseObstacles({pauses}: Engine, {config}: ServiceRuntime): readonly string[] {
  return pauses.flatMap(({service, result}) =>
    service === config.name ? (result?.obstacle ?? []) : [],
  );
}

/** Returns why a restart of the service would fail clients, or would leave it stopped. */
export function restartObstacles(engine: Engine, service: ServiceRuntime): readonly string[] {
  const {result} = engine.pauses.find((one) => one.service === service.config.name) ?? {};
  const unstartable = result?.unstartable;
  return unstartable === undefined
    ? pauseObstacles(engine, service)
    : [`it could not be started again, because ${unstartable.replace(/\.$/, '')}`];
}

/** Withdraws each pause for which no command is waiting any more. Called once per turn. */
export function releasePauses(engine: Engine): void {
  if (engine.isDryRun) return;
  for (const pause of engine.pauses) {
    const {service} = pause;
    const isAwaited = engine.preparing.some(({pausing}) => pausing.includes(service));
    // In a group move, a service keeps running until those that depend on it have stopped.
    const isQueued =
      engine.byName.get(service)?.state === 'STARTED' &&
      engine.moves.some(
        ({first, along, isHanded}) => !isHanded && [first, ...along].includes(service),
      );
    if (isAwaited || isQueued) continue;
    engine.pauses = engine.pauses.filter((one) => one !== pause);
    engine.out.push({type: 'release-poolers', service});
  }
}
