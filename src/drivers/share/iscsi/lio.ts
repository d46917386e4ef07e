/**
 * LIO, the iSCSI target in the Linux kernel. This driver writes the configuration of LIO directly
 * to files in configfs. It does not use the program `targetcli`, because `targetcli` removes all
 * other targets when it restores a configuration.
 */

import type {IscsiShare} from './type.ts';
import {inTime} from '../../../base/host/in-time.ts';
import {diskPath, naaOf, readTree, type LioSeen} from './lio-tree.ts';
import {isName, onlyNames, portalOf, type Command, type TargetServer} from './server-types.ts';

/**
 * Time limit for reading the state of the kernel's iSCSI target, ms. The kernel normally answers at
 * once, but it can block while it is closing a client's session.
 */
const lookMsMax = 5_000;

/** The vendor and the company id that LIO reports to clients if none are configured. */
const builtIn = {vendor: 'LIO-ORG', company: '001405'} as const;

export const lio: TargetServer<LioSeen> = {
  lacks(share) {
    const {naa} = share.identity;
    if (!naa.startsWith('6')) {
      return 'this NAA identifier; the identifier must begin with 6';
    }
    if (naaOf(naa.slice(1, 7), share.identity.serial) !== naa) {
      const serial = naa.slice(7).replace(/0+$/, '');
      return (
        'setting the serial number independently of the NAA identifier. ' +
        `In the service file, set serial = ${serial}`
      );
    }
    if (/[,\s]/.test(share.device)) return 'devices with a comma or a blank in their path';
    return onlyNames(share);
  },
  async look({root}, share) {
    const name = `configfs ${share.iqn}`;
    const seen = await inTime({name, deadlineMs: lookMsMax, late: null}, () =>
      readTree(root, share),
    );
    if (seen === null)
      throw new Error(`the iSCSI targets cannot be listed: reading ${name} timed out`);
    return seen;
  },
  portal: async (_, {portals}) => portalOf(portals[0] ?? '0.0.0.0'),
  setUp(share, seen, guest) {
    const {iqn, lun, portals} = share;
    const [disk, group] = [diskOf(share, seen), groupOf(share, seen)];
    const plugin = seen.fileBytes === null ? 'target_core_iblock' : 'target_core_file';
    const listens = portals.length === 0 ? ['0.0.0.0:3260'] : portals.map(withPort);
    return [
      {argv: ['modprobe', '-a', 'iscsi_target_mod', plugin]},
      {argv: ['mkdir', '-p', disk, `${seen.base}/iscsi/${iqn}`]},
      ...diskWrites(share, seen, disk),
      {argv: ['mkdir', group]},
      write(`${group}/attrib/authentication`, '0'),
      {argv: ['mkdir', `${group}/lun/lun_${lun}`]},
      {argv: ['ln', '-s', disk, `${group}/lun/lun_${lun}/disk`]},
      {argv: ['mkdir', ...listens.map((portal) => `${group}/np/${portal}`)]},
      ...admit(group, lun, guest),
      write(`${group}/enable`, '1'),
    ];
  },
  open(share, seen, {guest, secret}) {
    const {lun, clients, chap} = share;
    const group = groupOf(share, seen);
    const own = `${group}/acls/${guest}`;
    const proof = (of: string): readonly Command[] =>
      secret === null || chap === null
        ? []
        : [write(`${of}/auth/userid`, chap.user), write(`${of}/auth/password`, secret)];
    const toAll = [
      write(`${group}/attrib/demo_mode_write_protect`, '0'),
      write(`${group}/attrib/cache_dynamic_acls`, '1'),
      ...proof(group),
      write(`${group}/attrib/generate_node_acls`, '1'),
    ];
    return [
      {argv: ['rm', `${own}/lun_${lun}/disk`]},
      {argv: ['rmdir', `${own}/lun_${lun}`, own]},
      ...(secret === null ? [] : [write(`${group}/attrib/authentication`, '1')]),
      ...clients
        .filter(isName)
        .map((client) => client.toLowerCase())
        .flatMap((client) => admit(group, lun, client, proof(`${group}/acls/${client}`))),
      ...(clients.includes('ALL') ? toAll : []),
    ];
  },
  drop(share, seen) {
    const group = groupOf(share, seen);
    return [
      ...(seen.folders.includes(group) ? [write(`${group}/enable`, '0')] : []),
      ...(seen.links.length === 0 ? [] : [{argv: ['rm', ...seen.links]}]),
      ...(seen.folders.length === 0 ? [] : [{argv: ['rmdir', ...seen.folders]}]),
      ...seen.adapters.map((adapter): Command => ({argv: ['rmdir', adapter], mayFail: true})),
    ];
  },
};

/** Writes a file without a shell. dd is used because, unlike tee(1), it does not print the text. */
function write(path: string, input: string): Command {
  return {argv: ['dd', `of=${path}`, 'status=none'], input};
}

const withPort = (portal: string): string =>
  /^(?:\[.+\]|[^:]+):\d+$/.test(portal) ? portal : `${portal}:3260`;

const diskOf = (share: IscsiShare, {base, fileBytes}: LioSeen): string =>
  diskPath(base, share, fileBytes === null ? 'iblock' : 'fileio');

const groupOf = ({iqn}: IscsiShare, {base}: LioSeen): string => `${base}/iscsi/${iqn}/tpgt_1`;

function diskWrites(
  {device, identity}: IscsiShare,
  {fileBytes}: LioSeen,
  disk: string,
): readonly Command[] {
  const {naa, vendor, product, serial} = identity;
  const company = naa.slice(1, 7);
  const control =
    fileBytes === null ? `udev_path=${device}` : `fd_dev_name=${device},fd_dev_size=${fileBytes}`;
  return [
    write(`${disk}/control`, control),
    write(`${disk}/udev_path`, device),
    write(`${disk}/enable`, '1'),
    // Older kernels lack the files `vendor_id` and `company_id`. Write each of them only if its
    // value differs from the kernel's default, so that a configuration with the defaults works on
    // those kernels too.
    ...(vendor === builtIn.vendor ? [] : [write(`${disk}/wwn/vendor_id`, vendor)]),
    write(`${disk}/wwn/product_id`, product),
    ...(company === builtIn.company ? [] : [write(`${disk}/wwn/company_id`, `0x${company}`)]),
    write(`${disk}/wwn/vpd_unit_serial`, serial),
  ];
}

function admit(
  group: string,
  lun: number,
  client: string,
  proof: readonly Command[] = [],
): readonly Command[] {
  const own = `${group}/acls/${client}`;
  return [
    {argv: ['mkdir', own]},
    ...proof,
    {argv: ['mkdir', `${own}/lun_${lun}`]},
    {argv: ['ln', '-s', `${group}/lun/lun_${lun}`, `${own}/lun_${lun}/disk`]},
  ];
}
