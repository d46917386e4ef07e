/**
 * The name under which this host knows a service. What runs is tied to the name with which it was
 * started: cgroups, flags, containers, the holds of the guard, and scripts that tell services apart
 * by `HA_SERVICE`. So a renamed service keeps its old name here until it is down (`startedAs`).
 *
 * The engine and the other nodes use only the new name. The runner, the drivers and the guard see
 * only the old one. Inputs and effects are translated on their way.
 */

import type {ServiceConfig} from '../config/types.ts';
import type {Ask, GuardOrder, GuardReport} from '../guard/types.ts';
import type {ServiceName} from '../base/common/ids.ts';
import type {ServiceRuntime} from './service.ts';
import type {Engine} from './state.ts';
import type {Effect, Input} from './types.ts';

/** Users of a configuration take a new object for a change, so each is made only once. */
const made = new WeakMap<ServiceConfig, Map<ServiceName, ServiceConfig>>();

/** The configuration with which the resources of the service are probed and stopped. */
export function hostConfigOf({config, startedAs}: ServiceRuntime): ServiceConfig {
  if (startedAs === null) return config;
  const {name, triggers} = startedAs;
  // Simulated nodes share their configuration, and may have started under different names.
  const known = made.get(config) ?? made.set(config, new Map()).get(config)!;
  if (!known.has(name)) {
    known.set(name, {...config, name, ...(triggers && {triggers}), current: config});
  }
  return known.get(name)!;
}

/** The service that the runner or the guard means by this name. */
export function serviceOnHost(engine: Engine, name: ServiceName): ServiceRuntime | undefined {
  const renamed = engine.byOldName.get(name);
  if (renamed?.startedAs?.name === name) return renamed;
  return engine.byName.get(name) ?? renamed;
}

export function engineName(engine: Engine, name: ServiceName): ServiceName {
  return serviceOnHost(engine, name)?.config.name ?? name;
}

type Names = (name: ServiceName) => ServiceName;

export function fromHost(engine: Engine, input: Input): Input {
  if (engine.byOldName.size === 0) return input;
  const names: Names = (name) => engineName(engine, name);
  if (input.type === 'guard') return {...input, report: reportWithNames(input.report, names)};
  if (input.type === 'plan-progress') return {...input, progress: named(input.progress, names)};
  return 'service' in input ? named(input, names) : input;
}

export function reportWithNames(report: GuardReport, names: Names): GuardReport {
  if (report.kind === 'kill-targets') return named(report, names);
  if (report.kind === 'news') return {...report, news: named(report.news, names)};
  if (report.kind === 'failed') return report;
  if (report.kind === 'recovered') {
    const {saved} = report;
    if (saved === null) return report;
    const deadlines = saved.deadlines.map((one) => named(one, names));
    return {...report, saved: {...saved, deadlines}};
  }
  return {...report, found: report.found.map((one) => named(one, names))};
}

export function toHost(engine: Engine, effects: readonly Effect[]): readonly Effect[] {
  if (engine.byOldName.size === 0) return effects;
  const names: Names = (name) => engine.byName.get(name)?.startedAs?.name ?? name;
  return effects.map((effect) => effectWithNames(effect, names));
}

function effectWithNames(effect: Effect, names: Names): Effect {
  const {type} = effect;
  if (type === 'probe' || type === 'abort-plan') return named(effect, names);
  if (type === 'check-ready' || type === 'expect-start') return named(effect, names);
  if (type === 'run-plan') return {...effect, plan: named(effect.plan, names)};
  if (type === 'adopt') {
    return {...effect, from: named(effect.from, names), to: named(effect.to, names)};
  }
  return type === 'guard' ? {...effect, order: orderWithNames(effect.order, names)} : effect;
}

function orderWithNames(order: GuardOrder, names: Names): GuardOrder {
  const {terms, resumed, released, ...rest} = order;
  return {
    // The compiler refuses a new list here, which could have names too.
    ...(rest satisfies Record<string, number | boolean | Ask>),
    terms: terms.map((term) => ({...term, services: term.services.map(names)})),
    ...(resumed && {resumed: resumed.map(names)}),
    released: released === 'others' ? released : released.map(names),
  };
}

function named<Value extends {readonly service: ServiceName}>(value: Value, names: Names): Value {
  return {...value, service: names(value.service)};
}
