/**
 * Wraps the driver of a resource that runs in a container. If the container is down or its state is
 * unknown, the resource has the same state. Otherwise the wrapped driver decides, and its programs
 * run in the container.
 */

import {emptyKillTarget} from '../../base/common/kill-target.ts';
import {answer, begun, done, refused, restOf, timed, unmeasured} from '../kit.ts';
import type {Driver, DriverContext, ProbeOutcome, ResourceConfig} from '../kit.ts';
import {containerOf} from '../kit/enter-container.ts';

export function insideContainer(
  driver: Driver,
  driverOf: (container: ResourceConfig) => Driver,
): Driver {
  const look = async (resource: ResourceConfig, context: DriverContext): Promise<ProbeOutcome> => {
    const container = containerOf(context.service, resource);
    if (container === null) return answer('unknown', 'no container is configured in this service');
    const seen = await driverOf(container).probe(container, context);
    return {...seen, detail: `${container.rid}: ${seen.detail}`};
  };
  const describe: Driver['describe'] = (resource, action) => [
    '# in the container of the service',
    ...driver.describe(resource, action),
  ];
  return {
    ...driver,
    describe,
    // A dry run shows only the generic commands from `describe`. Working out the exact commands
    // would require inspecting devices and files inside the container.
    foresee: async (resource, action) => describe(resource, action),
    // The resource ends with its container.
    killTarget: async () => emptyKillTarget,
    ready: async () => unmeasured('it is inside the container of the service'),
    async probe(resource, context) {
      const running = begun(context);
      const seen = await look(resource, context);
      return seen.state === 'up' ? driver.probe(resource, restOf(running)) : seen;
    },
    start: (resource, context) =>
      timed(async () => {
        const running = begun(context);
        const seen = await look(resource, context);
        if (seen.state !== 'up') return refused(seen.detail);
        return driver.start(resource, restOf(running));
      }),
    stop: (resource, context) =>
      timed(async () => {
        const running = begun(context);
        const seen = await look(resource, context);
        if (seen.state === 'down') return done(seen.detail);
        return driver.stop(resource, restOf(running));
      }),
  };
}
