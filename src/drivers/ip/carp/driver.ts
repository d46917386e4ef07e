/**
 * An address that CARP manages. On FreeBSD, CARP is a part of the kernel. On other systems, the
 * program ucarp does the same. In both cases the daemon decides which node answers for the address.
 * If CARP elects a different node as master, the service still does not count as up there.
 */

import type {CarpResource} from './type.ts';
import type {Hint} from '../../../base/common/hint.ts';
import {defineDriver, type DefinedDriver, type DriverHost} from '../../kit.ts';
import {concernsAddress} from '../../kit/network/interfaces.ts';
import {platformHere} from '../../kit/platform.ts';
import {createKernelCarp} from './kernel-carp.ts';
import {createUcarp} from './ucarp.ts';

export function createCarpDriver(host: DriverHost): DefinedDriver<CarpResource> {
  const isFreebsd = (host.platform ?? platformHere()) === 'freebsd';
  return defineDriver(host, {
    type: 'ip.carp',
    label: ({address, vhid, device}) => `${address.text} vhid ${vhid}@${device}`,
    heed: concerns,
    ...(isFreebsd ? createKernelCarp(host) : createUcarp(host)),
  });
}

/**
 * True if a system event may affect this CARP address. Such events look like `carp 1@em0 MASTER`,
 * `devd CARP 1@em0 MASTER`, or on older systems `devd IFNET carp0 LINK_UP`. The event `devd CARP
 * failover master` names no group, so it matches every address.
 */
function concerns(resource: CarpResource, hint: Hint): boolean {
  const {vhid, device} = resource;
  if (concernsAddress(resource, hint)) return true;
  const isCarp = hint.source === 'carp' || hint.source === 'devd';
  const names = [`${vhid}@${device}`, device, 'failover'];
  return isCarp && hint.words.some((word) => names.includes(word));
}
