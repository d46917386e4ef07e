/** Checks in /sys whether an interface is up and has carrier (Linux). */

import {readFile} from 'node:fs/promises';
import type {CarrierFault} from '../parts/network.ts';

export const interfacesFolder = '/sys/class/net';

export async function carrierOf(iface: string, folder = interfacesFolder): Promise<CarrierFault> {
  try {
    const text = await readFile(`${folder}/${iface}/carrier`, 'latin1');
    return text.startsWith('0') ? `no carrier on ${iface}` : null;
  } catch (error) {
    const {code} = error as NodeJS.ErrnoException;
    // If the interface is down, its file exists but can not be read.
    if (code === 'EINVAL') return `${iface} is down`;
    return code === 'ENOENT' ? `no interface ${iface}` : undefined;
  }
}
