/** Asks the mountd of FreeBSD whether it would export for us. */

import {query} from '../../drivers/host/query.ts';
import {listCommand, mountdRemedy, readDaemons} from '../../os/freebsd/mountd.ts';
import type {HostFacts} from '../host-facts.ts';

/** Undefined if nothing is wrong, or if that is not known: only root finds mountd. */
export async function mountdFact(): Promise<HostFacts['mountd']> {
  const daemons = await readDaemons(query);
  if (typeof daemons === 'string') return undefined;
  if (daemons.fault !== null) {
    const note = 'With zfs_enable leave out /etc/exports in the flags. Remove nfsv4_server_only.';
    return {fault: daemons.fault, hint: `Type: ${mountdRemedy}. ${note}`};
  }
  const {fault} = await query(listCommand);
  if (fault === '') return undefined;
  const hint = 'Type: service rpcbind onerestart; service mountd restart';
  return {fault: `showmount gets no answer from mountd: ${fault}`, hint};
}
