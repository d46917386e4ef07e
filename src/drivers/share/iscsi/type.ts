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
import type {KeyTable} from '../../../config/read/key-spec.ts';
import type {commonKeys, ResourceBase} from '../../../config/resources/base.ts';
import {defineKind, type ReadOptions, type ResourceDraft} from '../../../config/resources/kind.ts';
import {reportMissing} from '../../../config/resources/missing-key.ts';
import type {Values} from '../../../config/resources/values.ts';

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

export interface IscsiShare extends ResourceBase {
  readonly type: 'share.iscsi';
  /** Absolute path of a device or a file. */
  readonly device: string;
  /** Name of the target. */
  readonly iqn: string;
  readonly lun: number;
  readonly identity: LunIdentity;
  /** The clients that may connect: addresses, initiator names, or `ALL`. */
  readonly clients: readonly string[];
  /** The values of the key `clients` on the service's other nodes. */
  readonly clientsElsewhere: readonly string[];
  /** The iSCSI server. If null, the server that is installed on this host is used. */
  readonly server: IscsiServer | null;
  /** Addresses on which the disk is served, or the name of a portal group. Empty: all addresses. */
  readonly portals: readonly string[];
  /** The CHAP user name and password file for client logins. Null if clients need no password. */
  readonly chap: {readonly user: string; readonly file: string} | null;
}

export const iscsiKeys = {
  type: {type: 'choice', choices: ['iscsi'], fallback: '-'},
  dev: {type: 'path', fallback: '-', scoped: true},
  iqn: {type: 'word', fallback: '-', ownOnly: true},
  lun: {type: 'integer', min: 0, max: 255, fallback: '1', ownOnly: true},
  clients: {type: 'text', fallback: '-', scoped: true, ownOnly: true},
  chap_file: {type: 'path', fallback: '-', scoped: true, ownOnly: true},
  chap_user: {type: 'word', fallback: 'name of the service', scoped: true, ownOnly: true},
  portals: {type: 'text', fallback: 'all addresses', scoped: true, ownOnly: true},
  server: {type: 'choice', choices: iscsiServers, fallback: 'the installed one', scoped: true},
  naa: {type: 'word', fallback: 'computed', ownOnly: true},
  serial: {type: 'word', fallback: '`naa` from its 8th digit on', ownOnly: true},
  vendor: {type: 'word', fallback: '`HA`', ownOnly: true},
  product: {type: 'word', fallback: '`VOLUME`', ownOnly: true},
} as const satisfies KeyTable;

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

export const iscsiShareKind = defineKind<IscsiShare, typeof iscsiKeys>({
  type: 'share.iscsi',
  sections: [{section: 'share', types: ['iscsi']}],
  holdsData: true,
  keys: iscsiKeys,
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

type IscsiValues = Values<typeof iscsiKeys & typeof commonKeys>;

function readIscsi(
  values: IscsiValues,
  base: ResourceBase,
  options: ReadOptions,
): ResourceDraft<IscsiShare> | null {
  const [device, iqn, text] = [values.get('dev'), values.get('iqn'), values.get('clients')];
  if (device === null) reportMissing(values, 'dev', '/dev/zvol/tank/lun0', options);
  if (iqn === null) reportMissing(values, 'iqn', 'iqn.2026-01.net.example:lun0', options);
  if (text === null) reportMissing(values, 'clients', '192.0.2.5 192.0.2.6', options);
  if (device === null || iqn === null || text === null) return null;
  const [clients, portals] = [wordsOf(text), wordsOf(values.get('portals'))];
  const identity = identityOf(values, options);
  const fault = faultOf({iqn, clients, portals, identity});
  if (fault !== null) {
    const message = `"${fault.key}" must ${fault.message}`;
    options.report('HA_CONF_BAD_VALUE', values.placeOf(fault.key), message, fault.hint);
    return null;
  }
  const file = values.get('chap_file');
  const others = options.nodes.filter((node) => node !== options.node);
  const resource: IscsiShare = {
    ...base,
    type: 'share.iscsi',
    device,
    iqn: iqn.toLowerCase(),
    lun: values.get('lun') ?? 1,
    identity,
    clients,
    clientsElsewhere: others.flatMap((node) => wordsOf(values.on(node).get('clients'))),
    server: values.get('server'),
    portals,
    chap: file === null ? null : {user: values.get('chap_user') ?? options.service, file},
  };
  return {resource, startOrder: null, stopOrder: null};
}

const wordsOf = (text: string | null): readonly string[] =>
  (text ?? '').split(/\s+/).filter((word) => word !== '');

function identityOf(values: IscsiValues, options: ReadOptions): LunIdentity {
  const written = values.get('naa')?.toLowerCase();
  const naa = written?.replace(/^naa\./, '') ?? computed(values, options);
  return {
    naa,
    // The disk must have the same ID (`naa`) on every kind of iSCSI server. The Linux server (LIO)
    // has no setting for the ID: it builds the ID from a 7-digit prefix and the serial number. So
    // the default serial number is `naa` without its first 7 digits, and LIO rebuilds `naa` from
    // it.
    serial: values.get('serial') ?? (naa.slice(7).replace(/0+$/, '') || '0'),
    vendor: values.get('vendor') ?? 'HA',
    product: values.get('product') ?? 'VOLUME',
  };
}

interface Fault {
  readonly key: keyof typeof iscsiKeys;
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
  for (const key of ['serial', 'vendor', 'product'] as const) {
    const value = identity[key];
    if (/^[\w.:-]+$/.test(value) && value.length <= charsMax[key]) continue;
    const most = charsMax[key];
    const message = `consist of at most ${most} letters and digits, but is ${quote(value)}`;
    const valid = value.replaceAll(/[^\w.:-]/g, '_').slice(0, most);
    return {key, message, hint: `Write ${key} = ${valid}. The characters _ . : - are allowed too.`};
  }
  return null;
}

/** Generates a disk ID (NAA) that is unique within the cluster, and the same on every node. */
function computed({name}: IscsiValues, {cluster, service}: ReadOptions): string {
  return `${organisation}${digestText(`${cluster}/${service}/${name}`)}`.padEnd(32, '0');
}
