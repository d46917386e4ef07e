/**
 * Keeps the host's own IPv4 addresses ahead of the service addresses on each interface.
 *
 * Linux uses the oldest suitable address as the source of outgoing connections. When a DHCP client
 * removes the host's address and adds it again, a service address becomes the oldest. The host's
 * connections would then come from that address, and break when the service moves.
 */

import type {ServiceName} from '../../../base/common/ids.ts';
import {sameNetwork} from '../../../base/common/ip-address.ts';
import {apart} from '../../../base/host/faults.ts';
import type {Interface, InterfaceAddress} from '../../../base/os/parts/interfaces.ts';
import type {Announcer} from '../../kit/network/announce.ts';
import {isCoveredOn} from '../../kit/network/interfaces.ts';
import {addressTable} from '../../kit/network/read-interfaces.ts';

/** The events of one reconfiguration of an interface are gathered for this long, ms. */
const gatherMs = 100;
/** The pause before the next attempt while this node may not touch an address, ms. */
const retryMs = 2_000;

interface Owner {
  readonly service: ServiceName;
  readonly device: string;
  readonly label: string | null;
}

export class SourceOrder {
  readonly #announcer: Pick<Announcer, 'mayHold' | 'warn'>;
  readonly #ofServices: ReadonlySet<string>;
  /** The service addresses that are up, by their text. */
  readonly #owners = new Map<string, Owner>();
  #isCheckPlanned = false;
  #isListening = false;

  constructor(announcer: Pick<Announcer, 'mayHold' | 'warn'>, ofServices: ReadonlySet<string>) {
    this.#announcer = announcer;
    this.#ofServices = ofServices;
  }

  /** Notes the result of a probe. The order may already have been wrong before this daemon. */
  probed(address: string, owner: Owner | null): void {
    if (owner === null) return void this.#owners.delete(address);
    const known = this.#owners.get(address);
    // Two services may share an address, of which only one runs.
    const isKept = known !== undefined && this.#announcer.mayHold(known.service);
    if (isKept && known.service !== owner.service) return;
    this.#owners.set(address, owner);
    if (known === undefined) this.#checkIn(gatherMs);
  }

  #checkIn(ms: number): void {
    if (this.#owners.size === 0 || this.#isCheckPlanned) return;
    this.#isCheckPlanned = true;
    setTimeout(() => {
      this.#isCheckPlanned = false;
      apart('checking the order of addresses', () => this.#check());
    }, ms).unref();
  }

  async #check(): Promise<void> {
    const table = await addressTable();
    if (table === null) return;
    if (!this.#isListening)
      this.#isListening = table.listen(() => this.#checkIn(gatherMs)) !== null;
    for (const on of table.interfaces() ?? []) {
      for (const held of aheadOfHost(on, this.#ofServices)) {
        const {address, prefix} = held;
        const owner = this.#owners.get(address.text);
        if (owner?.device !== on.name || on.index === null) continue;
        if (!this.#announcer.mayHold(owner.service)) {
          this.#checkIn(retryMs);
          continue;
        }
        const isCovered = isCoveredOn(on, held, this.#ofServices);
        const place = {address, prefix, device: on.name, label: owner.label, isCovered};
        const fault = table.moveToEnd(on.index, place);
        const outcome =
          fault === null
            ? "so it was moved behind the host's own address"
            : `and could not be moved behind the host's own address (${fault})`;
        this.#announcer.warn(
          `${owner.service}: ${address.text} had become the preferred source address of ` +
            `${on.name}, ${outcome}`,
        );
      }
    }
  }
}

/**
 * Returns the service addresses that are older than the host's first address in their network. For
 * one that lies outside the host's networks, the host's first address on the interface counts.
 */
function aheadOfHost(on: Interface, ofServices: ReadonlySet<string>): readonly InterfaceAddress[] {
  const all = on.addresses.filter(({address}) => address.family === 4);
  const own = all.filter(({address}) => !ofServices.has(address.text));
  return all.filter((held, at) => {
    if (!ofServices.has(held.address.text)) return false;
    const first = own.find((one) => sameNetwork(one.address, held.address, one.prefix)) ?? own[0];
    return first !== undefined && at < all.indexOf(first);
  });
}
