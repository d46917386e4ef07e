/**
 * Prevents a configuration change from leaving an old disk or address up on this node.
 *
 * Example: an operator changes the address of a resource that is up. Probes now look for the new
 * address and report "down", so another node could start the service while the old address is still
 * in use here. To prevent this, the resource is reported as unknown until the old address is down.
 * The next stop of the resource also removes the old address.
 */

import type {ResourceConfig} from '../../config/types.ts';
import type {Driver, DriverContext, ProbeOutcome} from '../../failover/types.ts';
import {joinKillTargets, noKillTarget, type KillTarget} from '../../base/common/kill-target.ts';
import {refused, timed} from '../kit/outcome.ts';
import {answer} from '../kit/verdict.ts';
import {begun, restOf} from '../kit/context.ts';
import {traitsOf} from '../traits.ts';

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

  /**
   * Wraps the driver to handle a resource whose configuration was changed while it was up. The
   * wrapper also probes and stops what was started with the old settings, such as the old IP
   * address.
   */
  watch(driver: Driver, own: ResourceConfig): Driver {
    // A reservation is not watched, because it looks up its disks again at every start.
    if (!named.test(own.type) || traitsOf(own).reserves === true || own.encap) return driver;
    return {
      ...driver,
      probe: (resource, context) => this.#probe(driver, resource, context),
      ...(driver.killTarget && {
        killTarget: (resource, context) => this.#killTarget(driver, resource, context),
      }),
      start: (resource, context) =>
        timed(async () => {
          const running = begun(context);
          const left = await this.#leftOf(resource, context);
          return left === null ? driver.start(resource, restOf(running)) : refused(left.detail);
        }),
      stop: (resource, context) =>
        timed(async () => {
          const running = begun(context);

          const former = this.#formerOf(resource, context);
          if (former === null) return driver.stop(resource, context);
          const old = this.#driverOf(former);
          context.log(
            `stopping ${old.label(former)} with the settings from before the configuration change`,
          );
          const outcome = await old.stop(former, restOf(running));
          if (outcome.kind !== 'done') return outcome;
          const seen = await driver.probe(resource, restOf(running));
          return seen.state === 'down' ? outcome : driver.stop(resource, restOf(running));
        }),
    };
  }

  /** Also holds what was started with the old settings. */
  async #killTarget(
    driver: Driver,
    resource: ResourceConfig,
    context: DriverContext,
  ): Promise<KillTarget> {
    const own = (await driver.killTarget?.(resource, context)) ?? noKillTarget;
    const former = this.#formerOf(resource, context);
    if (former === null) return own;
    return joinKillTargets([
      own,
      (await this.#driverOf(former).killTarget?.(former, context)) ?? noKillTarget,
    ]);
  }

  async #probe(
    driver: Driver,
    resource: ResourceConfig,
    context: DriverContext,
  ): Promise<ProbeOutcome> {
    const running = begun(context);
    const seen = await driver.probe(resource, context);
    const key = keyOf(resource, context);
    if (seen.state === 'up') {
      this.#up.set(key, resource);
      return seen;
    }
    const left = await this.#leftOf(resource, restOf(running));
    if (left === null && seen.state === 'down') this.#up.delete(key);
    return left ?? seen;
  }

  /**
   * Checks whether a configuration change has left the old disk or address up, by probing with the
   * old settings. Returns null if nothing is left, otherwise an outcome with the state `unknown`.
   */
  async #leftOf(resource: ResourceConfig, context: DriverContext): Promise<ProbeOutcome | null> {
    const former = this.#formerOf(resource, context);
    if (former === null) return null;
    const old = this.#driverOf(former);
    const seen = await old.probe(former, context);
    if (seen.state === 'down') return null;
    const what = `${old.label(former)} was started before its configuration was changed`;
    return answer(
      'unknown',
      `${what}. It is still ${seen.state} with the old settings. To apply the change, type: ` +
        `ha restart ${context.service.name}`,
      'mismatch',
    );
  }

  #formerOf(resource: ResourceConfig, context: DriverContext): ResourceConfig | null {
    const before = this.#up.get(keyOf(resource, context));
    if (before === undefined) return null;
    const text = this.#textOf(before);
    // Check whether the old settings are still in use by any resource of the service, for example
    // because `fs#1` was only renumbered to `fs#2`. In that case the old disk or address must not
    // be cleaned up.
    const isThere = context.service.resources.some(
      (one) => one.type === before.type && this.#textOf(one) === text,
    );
    return isThere ? null : before;
  }

  /**
   * Returns a fingerprint for detecting configuration changes: the label and the start commands of
   * the resource.
   */
  #textOf(resource: ResourceConfig): string {
    const driver = this.#driverOf(resource);
    return [driver.label(resource), ...driver.describe(resource, 'start')].join('\n');
  }
}

function keyOf({rid}: ResourceConfig, {service}: DriverContext): string {
  return `${service.name}/${rid}`;
}
