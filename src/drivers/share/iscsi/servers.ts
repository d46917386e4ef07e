/** The supported iSCSI servers, and how to find out which one this host has. */

import type {IscsiServer, IscsiShare} from './type.ts';
import {system} from '../../../base/os/system.ts';
import type {DriverHost} from '../../kit.ts';
import {recentChecks} from '../../../base/host/recent-checks.ts';
import {comstar} from './comstar.ts';
import {ctld} from './ctld.ts';
import {iscsitgt} from './iscsitgt.ts';
import {lio} from './lio.ts';
import type {TargetServer} from './server-types.ts';
import {tgt} from './tgt.ts';

export const servers: Readonly<Record<IscsiServer, TargetServer>> = {
  tgt,
  lio,
  ctld,
  comstar,
  iscsitgt,
};

/** Returns this host's iSCSI server, or an error message if there is none. */
export async function serverFor(
  {server}: IscsiShare,
  {programs}: DriverHost,
): Promise<TargetServer | string> {
  if (server !== null) return servers[server];
  const known = system.storage.iscsiServers;
  for (const [name, program] of known) {
    const {ok} = await recentChecks.check(programs?.[program] ?? program);
    if (ok) return servers[name];
  }
  const names = known.map(([, program]) => program).join(', ');
  return `this host has no iSCSI server (looked for: ${names})`;
}
