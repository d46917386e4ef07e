/** The names and the carrier of interfaces, from the kernel's files or else from a program. */

import type {CarrierFault, Interface} from '../os/parts/network.ts';
import {system} from '../os/system.ts';
import {ask} from './query.ts';

/** All who look within this time share one run of the program, ms. */
const sharedMs = 450;
const {network} = system;
let last: {endMs: number; readonly list: Promise<readonly Interface[] | null>} | null = null;

function listed(): Promise<readonly Interface[] | null> {
  const nowMs = performance.now();
  if (last !== null && nowMs < last.endMs) return last.list;
  const list = ask(network.listCommand).then((text) =>
    text === null ? null : network.parseList(text),
  );
  last = {endMs: nowMs + sharedMs, list};
  return list;
}

/** Call this when an interface may have changed. The next look then runs the program anew. */
export function forgetInterfaces(): void {
  last = null;
}

/** Includes those without an address, which Node.js omits. Null if this is unknown. */
export async function interfaceNames(): Promise<readonly string[] | null> {
  return network.files?.names() ?? (await listed())?.map(({name}) => name) ?? null;
}

export function readCarrier(iface: string): Promise<CarrierFault> {
  return network.files?.carrier(iface) ?? lookInList(iface);
}

export function readUplink(device: string): Promise<CarrierFault> {
  return network.files?.uplink(device) ?? lookInList(device);
}

async function lookInList(iface: string): Promise<CarrierFault> {
  const interfaces = await listed();
  return interfaces === null ? undefined : carrierIn(interfaces, iface);
}

export function carrierIn(interfaces: readonly Interface[], iface: string): CarrierFault {
  const on = interfaces.find(({name}) => name === iface.split(':')[0]);
  if (on === undefined) return `no interface ${iface}`;
  if (!on.isUp) return `${iface} is down`;
  if (on.hasCarrier === null) return undefined;
  return on.hasCarrier ? null : `no carrier on ${iface}`;
}
