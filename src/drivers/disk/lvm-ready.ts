/** Finds the disks of a volume group or a logical volume, for their checks of readiness. */

import {call, notReady, unknown, type Act, type Readiness} from '../kit.ts';
import {parsePhysicals, physicalsCommand} from './volume-group.ts';

/** The answer if LVM has given no report. Only its own "not found" is certain. */
export function unreported(fault: string): Readiness {
  const isAbsent = /: exit code 5 /.test(fault);
  return isAbsent ? notReady(fault, 'pvscan --cache') : unknown(fault);
}

/** Empty if LVM does not name the disks. */
export async function disksOfGroup(
  act: Act,
  group: string,
): Promise<readonly string[] | Readiness> {
  const {stdout} = await call({...act, action: 'status', argv: physicalsCommand(group)});
  const disks = parsePhysicals(stdout, group);
  // A mirrored volume, or one on the other disks, may still start.
  return disks.includes('[unknown]') ? unknown(`a disk of ${group} is missing`) : disks;
}
