/**
 * Detects two CARP masters for the same address, by listening to the CARP advertisements on the
 * interfaces of this node. Each probe reads the packets that have arrived since the previous probe.
 */

import type {CarpResource} from './type.ts';
import {CarpListener} from '../../../base/host/carp/listener.ts';
import {readSecret} from '../../../base/host/secret-file.ts';

export class HeardHosts {
  /** One listener for each interface. */
  readonly #listeners = new Map<string, Promise<CarpListener | null>>();
  /** The groups whose passwords were read, as `DEVICE/VHID`. */
  readonly #learned = new Set<string>();
  /** For each interface, the CARP groups (vhids) with new packets that no probe has checked yet. */
  readonly #unread = new Map<string, Set<number>>();

  /**
   * Tells the listener the address and the password of a CARP group. The password is read again
   * each time, because its file may have changed.
   */
  async learn({device, vhid, address, passwordFile}: CarpResource): Promise<void> {
    this.#learned.add(`${device}/${vhid}`);
    const listener = await this.#on(device);
    const secret = passwordFile === null ? null : await readSecret(passwordFile);
    if (listener === null || secret === null || !secret.ok) return;
    listener.know(vhid, {password: secret.text, addresses: [address.bytes]});
  }

  /**
   * Returns a warning if two hosts answer for the address at the same time. Otherwise returns null,
   * also if this host can not receive the packets.
   */
  async rivals(resource: CarpResource): Promise<string | null> {
    const {device, vhid} = resource;
    if (!this.#learned.has(`${device}/${vhid}`)) await this.learn(resource);
    const listener = await this.#on(device);
    if (listener === null) return null;
    const unread = new Set([...(this.#unread.get(device) ?? []), ...listener.take()]);
    this.#unread.set(device, unread);
    if (!unread.delete(vhid)) return null;
    const masters = listener.advertisers.mastersOf(vhid);
    if (masters.length === 0) return null;
    const names = masters.map(({from}) => from).join(' and ');
    const isStrange = masters.some(({isSigned}) => isSigned === false);
    const why = isStrange
      ? 'their passwords or addresses differ'
      : "the two hosts do not receive each other's packets";
    return `two masters: ${names} both answer for vhid ${vhid}, because ${why}`;
  }

  #on(device: string): Promise<CarpListener | null> {
    const known = this.#listeners.get(device);
    if (known !== undefined) return known;
    const opened = CarpListener.open(device).then((one) => (typeof one === 'string' ? null : one));
    this.#listeners.set(device, opened);
    return opened;
  }
}
