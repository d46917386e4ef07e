/**
 * Handles a resource whose disk, address or name was changed in the configuration while it was up.
 * A probe with the new settings does not find the old disk or address. So the old one could stay up
 * on this node while another node starts the service. To prevent this, the state of the resource is
 * unknown until a stop has also stopped the old disk or address.
 */

import type {ResourceConfig} from '../config/types.ts';
import type {Driver, DriverContext, ProbeOutcome} from '../failover/types.ts';
import {withRest} from './call.ts';
import {refused, timed} from './outcome.ts';
import {answer} from './verdict.ts';

type DriverOf = (resource: ResourceConfig) => Driver;

/**
 * The resource types that are watched for configuration changes: those that manage an address, a
 * disk or another object on this host. Scripts are not watched, so that an operator can fix a
 * script while its application is running.
 */
const named = /^(?:ip|disk|fs|share|container)\b/;

export class ChangedResources {
  readonly #driverOf: DriverOf;
  /** For each resource of each service, the settings with which it was last up. */
  readonly #up = new Map<string, ResourceConfig>();

  constructor(driverOf: DriverOf) {
    this.#driverOf = driverOf;
  }

  /** Wraps the driver so that it also probes and stops what was started with the old settings. */
  watch(driver: Driver, {type, encap}: ResourceConfig): Driver {
    // `disk.scsireserv` is not watched, because it looks up its disks again at every start.
    if (!named.test(type) || type === 'disk.scsireserv' || encap) return driver;
    return {
      ...driver,
      probe: (resource, context) => this.#probe(driver, resource, context),
      start: (resource, context) =>
        timed(async () => {
          const sinceMs = performance.now();
          const left = await this.#leftOf(resource, context);
          return left === null
            ? driver.start(resource, withRest(context, sinceMs))
            : refused(left.detail);
        }),
      stop: (resource, context) =>
        timed(async () => {
          const sinceMs = performance.now();
          const rest = (): DriverContext => withRest(context, sinceMs);
          const former = this.#formerOf(resource, context);
          if (former === null) return driver.stop(resource, context);
          const old = this.#driverOf(former);
          context.log(
            `stopping ${old.label(former)} with the settings from before the configuration change`,
          );
          const outcome = await old.stop(former, rest());
          if (outcome.kind !== 'done') return outcome;
          const seen = await driver.probe(resource, rest());
          return seen.state === 'down' ? outcome : driver.stop(resource, rest());
        }),
    };
  }

  async #probe(
    driver: Driver,
    resource: ResourceConfig,
    context: DriverContext,
  ): Promise<ProbeOutcome> {
    const sinceMs = performance.now();
    const seen = await driver.probe(resource, context);
    const key = keyOf(resource, context);
    if (seen.state === 'up') {
      this.#up.set(key, resource);
      return seen;
    }
    const left = await this.#leftOf(resource, withRest(context, sinceMs));
    if (left === null && seen.state === 'down') this.#up.delete(key);
    return left ?? seen;
  }

  /** Returns the state of the resource with its old settings. Null if it is down. */
  async #leftOf(resource: ResourceConfig, context: DriverContext): Promise<ProbeOutcome | null> {
    const former = this.#formerOf(resource, context);
    if (former === null) return null;
    const old = this.#driverOf(former);
    const seen = await old.probe(former, context);
    if (seen.state === 'down') return null;
    const what = `${old.label(former)} was started before its configuration was changed`;
    return answer(
      'unknown',
      `${what}, and is still ${seen.state}. To apply the change, type: ` +
        `ha restart ${context.service.name}`,
    );
  }

  #formerOf(resource: ResourceConfig, context: DriverContext): ResourceConfig | null {
    const before = this.#up.get(keyOf(resource, context));
    if (before === undefined) return null;
    const text = this.#textOf(before);
    // If the section was only renumbered, for example from `fs#1` to `fs#2`, another resource now
    // has the old settings. That resource manages the old disk or address, so nothing is left
    // behind.
    const isThere = context.service.resources.some(
      (one) => one.type === before.type && this.#textOf(one) === text,
    );
    return isThere ? null : before;
  }

  /**
   * Returns the resource's label and start commands. If this text changes, the resource's
   * configuration counts as changed.
   */
  #textOf(resource: ResourceConfig): string {
    const driver = this.#driverOf(resource);
    return [driver.label(resource), ...driver.describe(resource, 'start')].join('\n');
  }
}

function keyOf({rid}: ResourceConfig, {service}: DriverContext): string {
  return `${service.name}/${rid}`;
}
