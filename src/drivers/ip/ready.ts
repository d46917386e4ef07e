/** Checks an interface for the drivers of addresses, with one list for all services. */

import {networkInterfaces} from 'node:os';
import type {IpResource} from './address/type.ts';
import {parseAddress, sameNetwork} from '../../base/common/ip-address.ts';
import {ready, unknown, unlessProvided, withTools, type Act, type Readiness} from '../kit.ts';
import {recentReads} from '../kit/shared-read.ts';
import type {Interface} from '../kit/network/interfaces.ts';
import {listCommand, readInterfaces} from '../kit/network/read-interfaces.ts';
import {system} from '../../base/os/system.ts';

const recentInterfaces = recentReads(readInterfaces);

export function interfaceReady(
  act: Act,
  judge: (interfaces: readonly Interface[]) => Readiness | Promise<Readiness>,
): Promise<Readiness> {
  return withTools(act, listCommand.slice(0, 1), async () => {
    const interfaces = await recentInterfaces();
    if (typeof interfaces === 'string') return unknown(interfaces);
    return unlessProvided(act, await judge(interfaces));
  });
}

const recentlyRunning = recentReads(async () => networkInterfaces());

/**
 * Recognizes the usual case without a program: on Linux, Node.js lists only interfaces that are up
 * and have carrier. Null in all other cases.
 */
export async function plainlyReady(act: Act<IpResource>): Promise<Readiness | null> {
  if (system.network.files === null) return null;
  const {device, address, prefix} = act.resource;
  const own = (await recentlyRunning())[device];
  if (own === undefined || address === null) return null;
  const isAround = ({cidr}: (typeof own)[number]): boolean => {
    const [text = '', bits] = cidr?.split('/') ?? [];
    const other = parseAddress(text);
    const isNetwork = other !== null && Number(bits) < address.bytes.length * 8;
    return isNetwork && sameNetwork(other, address, Number(bits));
  };
  if (prefix === null && !own.some(isAround)) return null;
  return withTools(act, listCommand.slice(0, 1), async () =>
    ready(`${device} is up and has carrier`),
  );
}
