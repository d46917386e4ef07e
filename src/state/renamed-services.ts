/**
 * Translates between the current name of a renamed service and the name under which it was started
 * on this host. Cgroups, flag files, containers, the deadlines of the guard (the process that
 * enforces the lease), and scripts that read `HA_SERVICE` are all tied to the name with which the
 * service was started. So a renamed service keeps its old name on this host until it is down
 * (`startedAs`).
 *
 * The engine and the other nodes use only the new name. The runner, which executes starts and
 * stops, the drivers and the guard see only the old one. The engine's inputs and effects are
 * translated as they pass between the two.
 */

import type {ServiceConfig} from '../config/types.ts';
import type {LeaseRequestTimes, DeadlineMessage, GuardReport} from '../guard/types.ts';
import type {ServiceName} from '../base/common/ids.ts';
import type {ServiceRuntime} from './service.ts';
import type {Engine} from './state.ts';
import type {Effect} from './effects.ts';
import type {Input} from './inputs.ts';

/** Caches the translated configurations, because their users treat a new object as a change. */
const hostConfigs = new WeakMap<ServiceConfig, Map<ServiceName, ServiceConfig>>();

/** Returns the configuration with which the service's resources are probed and stopped. */
export function hostConfigOf({config, startedAs}: ServiceRuntime): ServiceConfig {
  if (startedAs === null) return config;
  const {name, triggers} = startedAs;
  // The cache is also keyed by name, because simulated nodes share one configuration object, and
  // may have started the service under different names.
  const known = hostConfigs.get(config) ?? hostConfigs.set(config, new Map()).get(config)!;
  if (!known.has(name)) {
    known.set(name, {...config, name, ...(triggers && {triggers}), current: config});
  }
  return known.get(name)!;
}

/** Returns the service that the runner or the guard means by this name. */
export function serviceOnHost(engine: Engine, name: ServiceName): ServiceRuntime | undefined {
  // A renamed service that still runs under this name wins over a service that now has the name.
  const renamed = engine.byOldName.get(name);
  if (renamed?.startedAs?.name === name) return renamed;
  return engine.byName.get(name) ?? renamed;
}

/** Returns the current name of the service that the runner or the guard knows as `name`. */
export function currentNameOf(engine: Engine, name: ServiceName): ServiceName {
  return serviceOnHost(engine, name)?.config.name ?? name;
}

/** Translates a service name, in either direction. */
type Translate = (name: ServiceName) => ServiceName;

/** Translates the service names in an input to the names that the engine uses. */
export function fromHost(engine: Engine, input: Input): Input {
  if (engine.byOldName.size === 0) return input;
  const translate: Translate = (name) => currentNameOf(engine, name);
  if (input.type === 'guard') return {...input, report: reportWithNames(input.report, translate)};
  if (input.type === 'plan-progress')
    return {...input, progress: translated(input.progress, translate)};
  return 'service' in input ? translated(input, translate) : input;
}

/** Returns the guard's report with every service name translated by `translate`. */
export function reportWithNames(report: GuardReport, translate: Translate): GuardReport {
  if (report.kind === 'kill-targets') return translated(report, translate);
  if (report.kind === 'news') return {...report, news: translated(report.news, translate)};
  if (report.kind === 'failed') return report;
  if (report.kind === 'recovered') {
    const {saved} = report;
    if (saved === null) return report;
    const deadlines = saved.deadlines.map((one) => translated(one, translate));
    return {...report, saved: {...saved, deadlines}};
  }
  return {...report, found: report.found.map((one) => translated(one, translate))};
}

/** Translates the service names in the effects to the names under which they were started. */
export function toHost(engine: Engine, effects: readonly Effect[]): readonly Effect[] {
  if (engine.byOldName.size === 0) return effects;
  const translate: Translate = (name) => engine.byName.get(name)?.startedAs?.name ?? name;
  return effects.map((effect) => effectWithNames(effect, translate));
}

/** Returns the effect with its service names translated, if it goes to the runner or the guard. */
function effectWithNames(effect: Effect, translate: Translate): Effect {
  const {type} = effect;
  if (type === 'probe' || type === 'abort-plan') return translated(effect, translate);
  if (type === 'check-ready' || type === 'expect-start') return translated(effect, translate);
  if (type === 'run-plan') return {...effect, plan: translated(effect.plan, translate)};
  if (type === 'adopt') {
    return {
      ...effect,
      from: translated(effect.from, translate),
      to: translated(effect.to, translate),
    };
  }
  return type === 'guard'
    ? {...effect, order: directiveWithNames(effect.order, translate)}
    : effect;
}

/** Returns a message to the guard with every service name translated. */
function directiveWithNames(message: DeadlineMessage, translate: Translate): DeadlineMessage {
  const {terms, resumed, released, ...rest} = message;
  return {
    // This makes the compiler reject any new list field, because it could hold names to translate.
    ...(rest satisfies Record<string, number | boolean | LeaseRequestTimes>),
    terms: terms.map((term) => ({...term, services: term.services.map(translate)})),
    ...(resumed && {resumed: resumed.map(translate)}),
    released: released === 'others' ? released : released.map(translate),
  };
}

/** Returns a copy of `value` with its field `service` translated. */
function translated<Value extends {readonly service: ServiceName}>(
  value: Value,
  translate: Translate,
): Value {
  return {...value, service: translate(value.service)};
}
