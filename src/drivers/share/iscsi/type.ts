/**
 * `[share#N]` with `type = iscsi`: a disk that is exported to clients over iSCSI.
 *
 * Every node presents the disk with the same ID and serial number. Some clients store these in
 * their configuration, and would lose the disk if a takeover changed them.
 */

import {digestText} from '../../../base/common/hash.ts';
import {limits} from '../../../base/common/limit-table.ts';
import {targetPrograms} from '../../../base/common/target-programs.ts';
import {quote} from '../../../config/findings/findings.ts';
import {
  defineType,
  type Fields,
  type Reading,
  type Resource,
  type ResourceKind,
} from '../../../config/declare/kind.ts';
import {key} from '../../../config/read/key.ts';
import type {Settings} from '../../../config/read/settings.ts';
import {plainWords} from '../../../config/read/words.ts';

/** The identity of a disk, as clients see it. It must not change. */
export interface LunIdentity {
  /**
   * The disk ID in SCSI's NAA format: 32 lower-case hexadecimal digits. The first digit is normally
   * 6, which SPC-4 calls "IEEE Registered Extended". An ID that comes from Solaris' old iSCSI
   * server, iscsitgt, begins with 0.
   */
  readonly naa: string;
  readonly serial: string;
  readonly vendor: string;
  readonly product: string;
}

/** The supported iSCSI servers. Each one has its own file in drivers/share. */
export const iscsiServers = ['tgt', 'lio', 'ctld', 'comstar', 'iscsitgt'] as const;
export type IscsiServer = (typeof iscsiServers)[number];

export interface IscsiShare extends Resource<
  'share.iscsi',
  Pick<typeof keys, 'dev' | 'iqn' | 'lun' | 'server'>
> {
  readonly identity: LunIdentity;
  /** The clients that may connect: addresses, initiator names, or `ALL`. */
  readonly clients: readonly string[];
  /** The values of the key `clients` on the service's other nodes. */
  readonly clientsElsewhere: readonly string[];
  /** Addresses on which the disk is served, or the name of a portal group. Empty: all addresses. */
  readonly portals: readonly string[];
  /** The CHAP user name and password file for client logins. Null if clients need no password. */
  readonly chap: {readonly user: string; readonly file: string} | null;
}

const keys = {
  dev: key.path('The device or file to serve, such as `/dev/zvol/tank/lun0`.', {
    scoped: true,
    required: '/dev/zvol/tank/lun0',
    field: 'device',
  }),
  iqn: key.word('The name of the target. No other disk may use this target.', {
    ownOnly: true,
    required: 'iqn.2026-01.net.example:lun0',
  }),
  lun: key.integer(
    'The logical unit number. VMware requires the number that the disk had when it was ' +
      'formatted. `tgt` does not support 0.',
    {range: [0, 255], default: 1, ownOnly: true},
  ),
  clients: key.text('The clients that may log in: IP addresses, initiator names, or `ALL`.', {
    scoped: true,
    ownOnly: true,
    required: '192.0.2.5 192.0.2.6',
  }),
  chap_file: key.path(
    'A file whose only line is the CHAP secret, which has 12 to 255 characters. The file must ' +
      'have mode 0600.',
    {scoped: true, ownOnly: true},
  ),
  chap_user: key.word('The CHAP user name.', {
    otherwise: 'the name of the service',
    scoped: true,
    ownOnly: true,
  }),
  portals: key.text(
    'Where the target listens. Give addresses for `lio`, and a portal group for `ctld`, ' +
      '`comstar` and `iscsitgt`.',
    {otherwise: 'all addresses', scoped: true, ownOnly: true},
  ),
  server: key.choice('The iSCSI target software that serves the disk.', {
    choices: iscsiServers,
    otherwise: 'the one that is installed',
    scoped: true,
  }),
  naa: key.word(
    "The disk's NAA identifier: 32 hexadecimal digits that begin with 6, or with 0 if " +
      '`iscsitgt` created the disk. VMware requires that it never changes.',
    {otherwise: 'computed', ownOnly: true},
  ),
  serial: key.word("The disk's serial number, with at most 32 characters.", {
    otherwise: '`naa` from its 8th digit on',
    ownOnly: true,
  }),
  vendor: key.word('The vendor name that the disk reports, with at most 8 characters.', {
    ownOnly: true,
    default: 'HA',
  }),
  product: key.word('The product name that the disk reports, with at most 16 characters.', {
    ownOnly: true,
    default: 'VOLUME',
  }),
};

/**
 * Maximum lengths of the texts that identify a disk. The answer to a SCSI INQUIRY has fixed lengths
 * for the vendor and the product (SPC-4, 6.4.2).
 */
const charsMax = {serial: 32, vendor: 8, product: 16} as const;
/**
 * The first digits of a generated disk ID: 6 for the NAA format, then a vendor number. This project
 * has no vendor number, so it uses that of the Linux iSCSI server (LIO).
 */
const organisation = '6001405';
const iqnPattern = /^(?:iqn\.\d{4}-\d\d\.[a-z0-9.-]+(?::[\w.:-]+)?|eui\.[0-9a-f]{16})$/i;
const clientPattern =
  /^(?:ALL|[\d.]+(?:\/\d+)?|[\da-f:]+(?:\/\d+)?|iqn\.[\w.:-]+|eui\.[\da-f]{16})$/i;
/** An address with or without a port, or the name of a portal group. */
const portalPattern = /^(?:\[[\da-f:]+\](?::\d+)?|[\w.-]+(?::\d+)?)$/i;
const clientsMax = limits.service.iscsiClients.most;
const portalsMax = limits.service.iscsiPortals.most;

export const iscsiShareKind: ResourceKind<IscsiShare> = defineType({
  type: 'share.iscsi',
  holdsData: true,
  keys,
  read: readIscsi,
  needs: ({server, chap}, {facts: {platform = 'linux'}}) => ({
    secrets: chap === null ? [] : [chap.file],
    ...(server === null
      ? {anyProgram: targetPrograms(platform).map(([, program]) => program)}
      : {programs: programsOf[server]}),
  }),
  digest: ({iqn, lun, identity}) => [iqn, lun, ...Object.values(identity)],
});

const programsOf: Readonly<Record<IscsiServer, readonly string[]>> = {
  tgt: ['tgtadm'],
  lio: ['modprobe'],
  ctld: ['ctld', 'ctladm'],
  comstar: ['stmfadm', 'itadm'],
  iscsitgt: ['iscsitadm', 'svccfg', 'svcadm'],
};

function readIscsi(
  settings: Settings<typeof keys>,
  reading: Reading<typeof keys>,
): Fields<IscsiShare> | null {
  const {device, iqn, lun, server, chapFile: file, chapUser} = settings;
  const [clients, portals] = [plainWords(settings.clients), plainWords(settings.portals)];
  const identity = identityOf(settings, reading);
  const fault = faultOf({iqn, clients, portals, identity});
  if (fault !== null) {
    return reading.refuse(fault.key, {...fault, message: `"${fault.key}" must ${fault.message}`});
  }
  const others = reading.nodes.filter((node) => node !== reading.node);
  return {
    device,
    iqn: iqn.toLowerCase(),
    lun,
    identity,
    clients,
    clientsElsewhere: others.flatMap((node) => plainWords(reading.values.on(node).get('clients'))),
    server,
    portals,
    chap: file === null ? null : {user: chapUser ?? reading.service, file},
  };
}

function identityOf(settings: Settings<typeof keys>, reading: Reading<typeof keys>): LunIdentity {
  const naa = settings.naa?.toLowerCase().replace(/^naa\./, '') ?? computed(reading);
  return {
    naa,
    // The disk must have the same ID (`naa`) on every kind of iSCSI server. The Linux server (LIO)
    // has no setting for the ID: it builds the ID from a 7-digit prefix and the serial number. So
    // the default serial number is `naa` without its first 7 digits, and LIO rebuilds `naa` from
    // it.
    serial: settings.serial ?? (naa.slice(7).replace(/0+$/, '') || '0'),
    vendor: settings.vendor,
    product: settings.product,
  };
}

interface Fault {
  readonly key: keyof typeof keys;
  readonly message: string;
  readonly hint: string;
}

function faultOf({
  iqn,
  clients,
  portals,
  identity,
}: Pick<IscsiShare, 'iqn' | 'clients' | 'portals' | 'identity'>): Fault | null {
  if (!iqnPattern.test(iqn)) {
    const hint = 'Write iqn = iqn.2026-01.net.example:lun0.';
    return {key: 'iqn', message: `be the name of an iSCSI target, but is ${quote(iqn)}`, hint};
  }
  const odd = clients.find((word) => !clientPattern.test(word));
  if (odd !== undefined || clients.length === 0 || clients.length > clientsMax) {
    const found = odd === undefined ? `${clients.length} entries` : quote(odd);
    const hint = 'Example: clients = 192.0.2.5. To allow every client, write clients = ALL.';
    const message = `list 1 to ${clientsMax} addresses or initiator names, but contains ${found}`;
    return {key: 'clients', message, hint};
  }
  const oddPortal = portals.find((word) => !portalPattern.test(word));
  if (oddPortal !== undefined || portals.length > portalsMax) {
    const found = oddPortal === undefined ? `${portals.length} entries` : quote(oddPortal);
    const hint = 'Write portals = 192.0.2.1 192.0.2.2:3260, or the name of a portal group.';
    return {
      key: 'portals',
      message: `list up to ${portalsMax} addresses, but contains ${found}`,
      hint,
    };
  }
  if (!/^[06][\da-f]{31}$/.test(identity.naa)) {
    const hint =
      'Use the disk ID that an iSCSI client shows, such as naa.600144f0c49b910000004cbd12340abc.';
    const message = `be 32 hexadecimal digits beginning with 6 or 0, but is ${quote(identity.naa)}`;
    return {key: 'naa', message, hint};
  }
  for (const name of ['serial', 'vendor', 'product'] as const) {
    const value = identity[name];
    if (/^[\w.:-]+$/.test(value) && value.length <= charsMax[name]) continue;
    const most = charsMax[name];
    const message = `consist of at most ${most} letters and digits, but is ${quote(value)}`;
    const valid = value.replaceAll(/[^\w.:-]/g, '_').slice(0, most);
    const hint = `Write ${name} = ${valid}. The characters _ . : - are allowed too.`;
    return {key: name, message, hint};
  }
  return null;
}

/** Generates a disk ID (NAA) that is unique within the cluster, and the same on every node. */
function computed({cluster, service, values: {name}}: Reading<typeof keys>): string {
  return `${organisation}${digestText(`${cluster}/${service}/${name}`)}`.padEnd(32, '0');
}
