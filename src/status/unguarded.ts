/** Finds services that would stay down if the node on which they run failed now. */

import type {DaemonView} from '../control/daemon-view.ts';
import type {ServiceView} from '../engine/state/view.ts';
import type {ServiceName} from '../kernel/ids.ts';
import {isFailed, isFrozenInstance, isPresent, isRunning, mainInstances} from './model.ts';

/**
 * True if the service runs, and another node should take it over when its node fails. Frozen
 * services are left out, because the status reports a freeze separately.
 */
function isWatched(service: ServiceView): boolean {
  const instances = mainInstances(service);
  if (service.orchestrate !== 'ha' || instances.length < 2) return false;
  return instances.some(isRunning) && !instances.some(isFrozenInstance);
}

/**
 * Finds the services that no node would take over, either for lack of proof or because no other
 * node can run them.
 */
export function unguarded(view: DaemonView): {
  readonly names: readonly ServiceName[];
  /** True if `names` includes every service that should fail over automatically. */
  readonly isAll: boolean;
} {
  const able = new Set<string>(
    view.nodes
      .filter((node) => isPresent(node) && !node.drained && !node.frozen)
      .map(({name}) => name),
  );
  const watched = view.services.filter(isWatched);
  const left = watched.filter(
    (service) =>
      view.takeover.except?.includes(service.name) === true ||
      !mainInstances(service).some(
        (one) => !isRunning(one) && !isFailed(one) && able.has(one.node),
      ),
  );
  return {
    names: left.map(({name}) => name),
    isAll: left.length > 0 && left.length === watched.length,
  };
}
