/**
 * The configurations with which the runner and the guard work: those of the configured services, of
 * removed ones that may still have to be stopped, and of renamed ones under their old name.
 */

import type {ClusterConfig, ServiceConfig} from '../../config/types.ts';
import {asStarted, currentNameOf, forGuard, onHost, type Engine} from '../../engine/index.ts';
import type {ServiceName} from '../../base/common/ids.ts';
import type {StopInstructions} from '../../guard/stop-helper.ts';

export interface KnownServices {
  /** `name` is the name that the runner knows. */
  readonly get: (name: ServiceName) => ServiceConfig | undefined;
  readonly values: () => Iterable<ServiceConfig>;
  /** The service as the guard must end it. */
  readonly held: (name: ServiceName) => StopInstructions | undefined;
  /** A configured service as its drivers must see it. */
  readonly asStarted: (service: ServiceConfig) => ServiceConfig;
  /** A report of the runner, with the name that the operator knows. */
  readonly renamed: <Report extends {readonly service: ServiceName}>(report: Report) => Report;
  readonly apply: (config: ClusterConfig) => void;
}

export function knownServices(first: ClusterConfig, engine: () => Engine | null): KnownServices {
  const known = new Map(first.services.map((service) => [service.name, service]));
  const find = (name: ServiceName, view: typeof onHost): StopInstructions | undefined => {
    const live = engine();
    return live === null ? undefined : view(live, name);
  };
  /** The engine's `nodes` include former ones, so its configuration is taken only if it must be. */
  const choose = (own: ServiceConfig | undefined, engines: ServiceConfig | undefined) =>
    engines === undefined || engines.resources === own?.resources ? own : engines;
  return {
    held: (name) => find(name, forGuard),
    get: (name) => choose(known.get(name), find(name, onHost)?.config),
    values: () => engine()?.services.map(({config}) => config) ?? known.values(),
    asStarted(service) {
      const live = engine();
      return live === null ? service : choose(service, asStarted(live, service))!;
    },
    renamed(report) {
      const live = engine();
      return live === null ? report : {...report, service: currentNameOf(live, report.service)};
    },
    apply({services}) {
      for (const service of services) known.set(service.name, service);
    },
  };
}
