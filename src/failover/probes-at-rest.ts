/**
 * Stores the result of the last regular probe of each service, until an action changes the service.
 * If that probe found a resource down, a start does not need to probe the resource again. This
 * saves much time when a thousand services start at once.
 */

import type {ServiceConfig} from '../config/types.ts';
import type {ResourceId, ServiceName} from '../base/common/ids.ts';
import type {ProbeOutcome, ServiceProbe} from './types.ts';

/**
 * The maximum age of a regular probe result that a start may reuse, ms. This is 1.5 times the usual
 * probe interval of a stopped service.
 */
const countsMsMax = 90_000;

interface Seen {
  readonly service: ServiceConfig;
  readonly sinceMs: number;
  /** The result of the probe. Null while the first probe is running. */
  readonly probe: ServiceProbe | null;
}

export class ProbesAtRest {
  readonly #seen = new Map<ServiceName, Seen>();

  /**
   * Call this when a probe of the service begins. It returns a callback that stores the result. The
   * previous result stays valid until then, so that a slow probe does not delay a takeover. The
   * callback has no effect if `forget` is called while the probe runs.
   */
  begin(service: ServiceConfig, nowMs: number): (probe: ServiceProbe) => void {
    const seen: Seen = {service, sinceMs: nowMs, probe: null, ...this.#seen.get(service.name)};
    this.#seen.set(service.name, seen);
    return (probe) => {
      if (this.#seen.get(service.name) === seen)
        this.#seen.set(service.name, {service, sinceMs: nowMs, probe});
    };
  }

  /**
   * Returns the result of the resource's last probe, if that result is "down" and still valid.
   * Otherwise returns null, and the resource must be probed.
   */
  down(service: ServiceConfig, rid: ResourceId, nowMs: number): ProbeOutcome | null {
    const seen = this.#seen.get(service.name);
    // Ignore the stored result if it is too old, or if the configuration has changed since the
    // probe: the resource may now have a different script.
    if (seen?.service !== service || nowMs - seen.sinceMs > countsMsMax) return null;
    const found = seen.probe?.resources.find((one) => one.rid === rid);
    const isDown = found?.state === 'down' && found.verifiable && found.adrift !== true;
    return isDown ? found : null;
  }

  /** Call this when an action has changed the service. */
  forget(service: ServiceName): void {
    this.#seen.delete(service);
  }
}
