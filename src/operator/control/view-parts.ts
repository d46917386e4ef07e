/**
 * Selects a part of the status. Most requests concern one service, and the whole status of a large
 * cluster has tens of megabytes.
 */

import type {ServiceView} from '../../state/view-services.ts';
import type {DaemonView} from './daemon-view.ts';

/**
 * Reduces the status to the service named `about`, with all its details. If `about` is null, the
 * result has all services, but without their details.
 */
export function narrowView(view: DaemonView, about: string | null, allAlarms = false): DaemonView {
  const part = partsOfView(view)(about);
  return allAlarms ? {...part, alarms: view.alarms} : part;
}

/**
 * Returns a function that extracts one service's part from the status. The status is indexed once,
 * so calling the function for many services is cheap.
 */
export function partsOfView(view: DaemonView): (about: string | null) => DaemonView {
  const services = new Map<string, ServiceView>(view.services.map((one) => [one.name, one]));
  const alarms = byService(view.alarms);
  const tasks = byService(view.tasks ?? []);
  const copies = byService(view.copies ?? []);
  const {resources = {}} = view;
  return (about) => {
    if (about === null) {
      const bare = view.services.map(withoutParts);
      return {...view, services: bare, resources: {}, tasks: [], copies: []};
    }
    const service = services.get(about);
    return {
      ...view,
      services: service === undefined ? [] : [service],
      alarms: alarms(about),
      resources: Object.hasOwn(resources, about) ? {[about]: resources[about]!} : {},
      tasks: tasks(about),
      copies: copies(about),
    };
  };
}

/**
 * Returns a function that selects the entries for one service, and the entries that belong to no
 * service. They keep their original order.
 */
function byService<T extends {readonly service?: string}>(
  all: readonly T[],
): (name: string) => readonly T[] {
  const said = new Map<string | undefined, {readonly at: number; readonly one: T}[]>();
  for (const [at, one] of all.entries()) {
    const known = said.get(one.service);
    if (known === undefined) said.set(one.service, [{at, one}]);
    else known.push({at, one});
  }
  const general = said.get(undefined) ?? [];
  return (name) =>
    [...general, ...(said.get(name) ?? [])]
      .toSorted((left, right) => left.at - right.at)
      .map(({one}) => one);
}

function withoutParts(service: ServiceView): ServiceView {
  const instances = service.instances.map((one) =>
    one.local === null ? one : {...one, local: {...one.local, probe: null, verdicts: []}},
  );
  return {...service, instances};
}
