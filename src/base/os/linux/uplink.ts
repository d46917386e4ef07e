/**
 * Checks whether an interface is physically connected to the network. For a virtual interface, its
 * own carrier is not enough: a bridge has carrier if any port does, even the port of a virtual
 * machine, and a bond without link monitoring always has carrier. So if the interface is built on
 * physical network cards, at least one of them must have carrier too.
 */

import {access, readdir} from 'node:fs/promises';
import type {CarrierFault} from '../parts/network.ts';
import {carrierOf, interfacesFolder} from './carrier.ts';

/**
 * How many levels of stacked interfaces are searched for network cards. This is enough for bridge,
 * VLAN, bond and card, with one level to spare.
 */
const depthMax = 5;

export async function uplinkOf(device: string, folder = interfacesFolder): Promise<CarrierFault> {
  const own = await carrierOf(device, folder);
  if (own !== null) return own;
  const cards = await cardsBelow(device, folder, depthMax);
  const seen = await Promise.all(cards.map((name) => carrierOf(name, folder)));
  const isOut = seen.length > 0 && seen.every((fault) => typeof fault === 'string');
  return isOut ? `${seen.join(', ')} (used by ${device})` : null;
}

/**
 * Returns the physical network cards on which a virtual interface is built, such as the members of
 * a bond. `device` itself is never in the list, because the caller has already checked its carrier.
 */
async function cardsBelow(device: string, folder: string, depth: number): Promise<string[]> {
  if (depth === 0) return [];
  const entries = await readdir(`${folder}/${device}`).catch(() => []);
  const lower = entries.flatMap((entry) => /^lower_(.+)$/.exec(entry)?.[1] ?? []);
  const below = await Promise.all(
    lower.map(async (name) => {
      const isCard = await access(`${folder}/${name}/device`).then(
        () => true,
        () => false,
      );
      return isCard ? [name] : cardsBelow(name, folder, depth - 1);
    }),
  );
  return [...new Set(below.flat())];
}
