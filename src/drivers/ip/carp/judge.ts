/**
 * Decides whether a CARP address on FreeBSD counts as up on this host.
 *
 * The state MASTER is not enough, because CARP may also elect a host on which the service is
 * stopped. So the advskew of the CARP group is checked too: a start sets the configured advskew,
 * and a stop sets the highest one. The address is up only if the group is MASTER and has the
 * configured advskew. Like any other address, it stays up while its interface has no link.
 *
 * A master with any other advskew is only `elected`. The rest of its service decides whether it is
 * adopted or made a backup.
 */

import type {CarpResource} from './type.ts';
import {isWhole, type CarpLine} from '../../../base/host/carp/ifconfig-text.ts';

/** The skew of a passive node. It is the highest one, so CARP prefers every other node. */
export const passiveSkew = 254;

export interface CarpVerdict {
  readonly state: 'up' | 'down' | 'unknown';
  readonly detail: string;
  /**
   * True if the address is down here, but its CARP group does not have the advskew of a passive
   * node (`passiveSkew`). CARP could then elect this host as master although the service is not up
   * here. A stop of the resource sets `passiveSkew` again.
   */
  readonly adrift: boolean;
  readonly elected?: true;
}

/** Returns the state of the resource. `text` is the output of `ifconfig` for the interface. */
export function judgeCarp(
  {address, device, vhid, advskew}: CarpResource,
  {line, text}: {readonly line: CarpLine | null; readonly text: string},
): CarpVerdict {
  const group = `vhid ${vhid} on ${device}`;
  const hasAddress = text.split(/\s+/).includes(address.text);
  const answer = (state: CarpVerdict['state'], detail: string, adrift = false): CarpVerdict => ({
    state,
    detail,
    adrift,
  });
  if (!isWhole(text, device)) {
    return answer('unknown', `ifconfig ${device}: its output cannot be parsed`);
  }
  if (line === null) {
    return hasAddress
      ? answer(
          'unknown',
          `${device} has the address ${address.text}, but no CARP group with vhid ${vhid}`,
        )
      : answer('down', `there is no ${group}`);
  }
  if (line.state === null) return answer('unknown', `ifconfig shows an unknown state for ${group}`);
  if (!hasAddress) return answer('down', `${address.text} is not an address of ${group}`);
  const seen = `${address.text} is ${line.state} for ${group}, advskew ${line.advskew}`;
  if (line.advskew === passiveSkew) {
    return answer(
      'down',
      line.state === 'MASTER'
        ? `${seen}: the service is stopped here, but CARP made this host the master, because ` +
            'no other host answers for the address'
        : seen,
    );
  }
  if (line.advskew !== advskew) {
    const foreign = answer('down', `${seen}, but this daemon did not set that advskew`, true);
    return line.state === 'MASTER' ? {...foreign, elected: true} : foreign;
  }
  // No restart brings a link back. The tracking of the interface moves the service.
  if (line.state === 'INIT') return answer('up', seen);
  return line.state === 'MASTER' ? answer('up', seen) : answer('down', seen, true);
}
