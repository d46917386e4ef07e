/**
 * Knows the unit of a resource whose start only hands its work to systemd, as the scripts in
 * /etc/init.d do. The driver of units says what the guard can do with it.
 */

import {existsSync} from 'node:fs';
import type {ResourceConfig} from '../../config/types.ts';
import type {Driver, DriverContext} from '../../failover/types.ts';
import type {KillTarget} from '../../base/common/kill-target.ts';
import type {DriverHost} from '../kit/call.ts';
import {keyOf} from '../kit/resource-groups.ts';
import {factoryOf, loadDrivers} from '../load.ts';
import type {SystemdResource} from '../app/systemd/type.ts';
import {traitsOf} from '../traits.ts';

export interface Order {
  readonly resource: ResourceConfig;
  readonly context: DriverContext;
}

const name = String.raw`(\w[\w:.@-]*?)`;
const starts = [
  String.raw`/etc(?:/rc\.d)?/init\.d/${name}(?:\.sh)? start`,
  String.raw`(?:\S*/)?(?:service|invoke-rc\.d) ${name} start`,
  String.raw`(?:\S*/)?systemctl start ${name}(?:\.service)?`,
].map((one) => new RegExp(`^${one}$`));

/** The unit that this command starts where systemd runs, or null. */
export function unitStartedBy(argv: readonly string[]): string | null {
  const found = starts.map((one) => one.exec(argv.join(' '))?.[1]).find(Boolean);
  return found === undefined ? null : `${found}.service`;
}

export class HandedUnits {
  readonly #host: DriverHost;
  #driver: Driver | undefined;
  /** The resources whose unit was looked at since their last action or probe. */
  readonly #current = new Set<string>();

  constructor(host: DriverHost) {
    this.#host = host;
  }

  expire(order: Order): void {
    this.#current.delete(keyOf(order));
  }

  /** Like `lastKillTarget`, but asks systemd again if the answer has expired. */
  killTarget(order: Order): Promise<KillTarget | null> {
    const isCurrent = this.#current.has(keyOf(order));
    this.#current.add(keyOf(order));
    return this.lastKillTarget(order, !isCurrent);
  }

  /** Null unless the resource has a unit, and that had processes. */
  async lastKillTarget({resource, context}: Order, mustAsk = false): Promise<KillTarget | null> {
    const unit = unitStartedBy(traitsOf(resource).startCommand?.(resource) ?? []);
    // sd_booted(3) looks for this folder.
    if (unit === null || !existsSync('/run/systemd/system')) return null;
    const own: SystemdResource = {...resource, type: 'app.systemd', unit};
    await loadDrivers([own]);
    this.#driver ??= factoryOf(own.type)(this.#host);
    if (mustAsk) await this.#driver.probe(own, context);
    const killTarget = await this.#driver.killTarget?.(own, context);
    return killTarget?.processes === undefined ? null : killTarget;
  }
}
