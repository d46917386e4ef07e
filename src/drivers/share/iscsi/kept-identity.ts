/**
 * Stores the identity of a disk that is shared over iSCSI (target name, LUN, serial number and so
 * on) as a property of the disk's ZFS dataset. Every copy of the dataset then carries the identity
 * too. A start is refused if the stored identity differs from the one in the service file, or can
 * not be read.
 */

import type {IscsiShare} from './type.ts';
import {call, sentence, succeeded, type Act} from '../../kit.ts';
import {volumeOf} from './trial-names.ts';

export interface Kept {
  readonly dataset: string;
  /** The stored identity. It is `-` if none is stored. */
  readonly value: string;
}

const propertyOf = ({rid}: IscsiShare): string => `ha:lun.${rid.replace('#', '.')}`;

const valueOf = ({iqn, lun, identity}: IscsiShare): string =>
  [iqn, lun, identity.naa, identity.serial, identity.vendor, identity.product].join(' ');

/**
 * Reads the disk's identity from a property of its ZFS dataset. The disk must be a ZFS volume, or
 * an image file on ZFS in a service that uses ZFS replication. Otherwise returns null. A string
 * says that the identity can not be read, or is not that of the service file.
 */
export async function readKept(act: Act<IscsiShare>, from?: string): Promise<Kept | string | null> {
  const {resource, context} = act;
  const {device} = resource;
  const isCopied = context.service.resources.some(({type}) => type === 'task.zfs');
  const asked = from ?? volumeOf(device) ?? (isCopied ? device : null);
  if (asked === null) return null;
  const property = propertyOf(resource);
  const argv = ['zfs', 'get', '-H', '-o', 'name,value', property, asked];
  const result = await call({...act, action: 'status', argv});
  // The disk is not on ZFS, or this version of ZFS can not find the dataset of a path.
  const isElsewhere = /not a ZFS filesystem|invalid dataset name/.test(result.stderr);
  if (result.kind === 'exited' && isElsewhere) return null;
  const [, dataset, value] = /^([^\t]+)\t(.*)$/m.exec(result.stdout) ?? [];
  if (!succeeded(result) || dataset === undefined || value === undefined) {
    return `the stored identity of ${asked} cannot be read: ${sentence('zfs get', result)}`;
  }
  if (value === '-' || value === valueOf(resource)) return {dataset, value};
  const forget = `zfs inherit ${property} ${dataset}`;
  const remedy = `Correct the service file, or remove the stored identity with: ${forget}`;
  return (
    `${dataset} has the stored identity "${value}", but the service file says ` +
    `"${valueOf(resource)}". The fields are IQN, LUN, NAA identifier, serial, vendor and ` +
    `product. ${remedy}`
  );
}

/**
 * Stores the disk's identity in its ZFS dataset, if none is stored there yet. A failure is only
 * logged: clients already see the right identity, and the next start tries again.
 */
export async function keepIdentity(act: Act<IscsiShare>, kept: Kept | null): Promise<void> {
  if (kept?.value !== '-') return;
  const {context} = act;
  const argv = ['zfs', 'set', `${propertyOf(act.resource)}=${valueOf(act.resource)}`];
  const result = await call({...act, action: 'start', argv: [...argv, kept.dataset]});
  if (succeeded(result)) return;
  const why = sentence('zfs set', result);
  context.log(
    `the identity of the disk was not stored in ${kept.dataset}: ${why}. ` +
      'ha will retry when the service next starts',
  );
}
