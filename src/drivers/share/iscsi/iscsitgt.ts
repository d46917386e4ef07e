/**
 * The older iSCSI target of OpenSolaris and Solaris 10. Its whole configuration is in SMF. The
 * server reads the configuration only when it starts, so it must be restarted after a change.
 * During the restart, the clients of its other disks must wait.
 */

import type {IscsiShare} from './type.ts';
import {guestStem, isName, onlyNames, portalOf, type Command} from './server-types.ts';
import type {Seen, Target, TargetServer} from './server-types.ts';
import {volumeOf} from './trial-names.ts';

interface IscsitgtSeen extends Seen {
  /**
   * The SMF properties, keyed by `GROUP/PROPERTY`. Each property group also has an entry under its
   * own name, with an empty value.
   */
  readonly properties: ReadonlyMap<string, string>;
  readonly blockCount: number;
}

const blockBytes = 512;
const properties: readonly string[] = ['svccfg', '-s', 'iscsitgt'];

export const iscsitgt: TargetServer<IscsitgtSeen> = {
  // The server creates the serial number itself.
  isSilentOn: ['serial'],
  lacks(share) {
    if (volumeOf(share.device) === null) return 'this device; use a ZFS volume';
    if (share.portals.length > 1)
      return 'several portals; set the key "portals" to the number of one portal group';
    if (share.chap !== null) return 'setting a CHAP secret from a file (chap_file)';
    return onlyNames(share);
  },
  async look(at, share) {
    const text = await at.ask([...properties, 'listprop']);
    const rows = text.split('\n').filter((line) => line.trim() !== '');
    const parsed = rows.map((line) => /^(\S+)\s+(\S+)\s*(.*)$/.exec(line));
    const odd = parsed.indexOf(null);
    if (odd >= 0)
      throw new Error(`the output of svccfg has an unknown format: "${rows[odd]!.trim()}"`);
    const known = new Map(parsed.map((row) => [row![1]!, row![3]!.trim().replaceAll('"', '')]));
    const there = targetOf(known, share.iqn);
    const volume = volumeOf(share.device);
    const size = ['zfs', 'get', '-Hpo', 'value', 'volsize', volume ?? ''];
    const bytes = there === null && volume !== null ? Number(await at.ask(size, /./)) : 0;
    return {
      properties: known,
      blockCount: Math.floor(bytes / blockBytes),
      targets: there === null ? [] : [there],
    };
  },
  async portal(at, {portals: [group]}) {
    if (group === undefined) return portalOf('127.0.0.1');
    const text = await at.ask(['iscsitadm', 'list', 'tpgt', '-v', group]);
    const [, address] = /IP Address: (\S+)/.exec(text) ?? [];
    if (address === undefined) throw new Error(`the portal group ${group} has no address`);
    return portalOf(address);
  },
  setUp(share, {blockCount}, guest) {
    const {iqn, lun, device, identity, portals} = share;
    const [target, disk] = groupsOf(share);
    return load([
      ...initiator(guest),
      `addpg ${target} configuration`,
      set(`${target}/iscsi-name`, iqn),
      set(`${target}/alias`, aliasOf(iqn)),
      list(`${target}/acl-list`, [aliasOf(guest)]),
      list(`${target}/lun-list`, [String(lun)]),
      ...(portals.length === 0 ? [] : [list(`${target}/tpgt-list`, portals)]),
      `addpg ${disk} parameter`,
      set(`${disk}/guid`, `0x${identity.naa}`),
      set(`${disk}/vid`, identity.vendor),
      set(`${disk}/pid`, identity.product),
      set(`${disk}/dtype`, 'disk'),
      `setprop ${disk}/size = count: ${blockCount}`,
      set(`${disk}/backing-store`, device),
      set(`${disk}/status`, 'online'),
    ]);
  },
  open(share, seen, {guest}) {
    const [target] = groupsOf(share);
    const names = share.clients.filter(isName);
    const fresh = names.filter((name) => !seen.properties.has(`initiator_${aliasOf(name)}`));
    const access = `${target}/acl-list`;
    return load([
      `delpg initiator_${aliasOf(guest)}`,
      ...fresh.flatMap(initiator),
      share.clients.includes('ALL') ? `delprop ${access}` : list(access, names.map(aliasOf)),
    ]);
  },
  drop(share, seen) {
    const guests = `initiator_${aliasOf(guestStem)}`;
    const own = [...groupsOf(share), ...seen.properties.keys()].filter(
      (name, index) =>
        !name.includes('/') && (index < 2 ? seen.properties.has(name) : name.startsWith(guests)),
    );
    return load([...new Set(own)].map((group) => `delpg ${group}`));
  },
};

/** Converts a name to a valid name for an SMF property group: letters, digits and dashes. */
const aliasOf = (name: string): string => name.toLowerCase().replaceAll(/[^a-z\d]/g, '-');

const groupsOf = ({iqn, lun}: IscsiShare): readonly [string, string] => [
  `target_${aliasOf(iqn)}`,
  `param_${aliasOf(iqn)}_${lun}`,
];

const set = (property: string, value: string): string =>
  `setprop ${property} = astring: "${value}"`;
const list = (property: string, values: readonly string[]): string =>
  `setprop ${property} = astring: (${values.map((value) => `"${value}"`).join(' ')})`;

const initiator = (name: string): readonly string[] => [
  `addpg initiator_${aliasOf(name)} configuration`,
  set(`initiator_${aliasOf(name)}/iscsi-name`, name),
];

const load = (lines: readonly string[]): readonly Command[] => [
  {argv: properties, input: `${lines.join('\n')}\n`},
  {argv: ['svcadm', 'refresh', 'iscsitgt']},
  {argv: ['svcadm', 'restart', 'iscsitgt']},
];

/** Finds a target by its iSCSI name, even if somebody else has created it. */
function targetOf(known: ReadonlyMap<string, string>, iqn: string): Target | null {
  const suffix = '/iscsi-name';
  const [group] =
    [...known].find(
      ([key, value]) => key.startsWith('target_') && key.endsWith(suffix) && value === iqn,
    ) ?? [];
  if (group === undefined) return null;
  const alias = group.slice('target_'.length, -suffix.length);
  const valuesOf = (key: string): readonly string[] =>
    (known.get(`target_${alias}/${key}`) ?? '').split(' ').filter((word) => word !== '');
  const units = [...known].flatMap(([key, device]) => {
    const [, lun] = key.endsWith('/backing-store') ? key.split(`param_${alias}_`) : [];
    if (lun === undefined) return [];
    const of = key.slice(0, key.indexOf('/'));
    const naa = (known.get(`${of}/guid`) ?? '').replace(/^0x/, '').toLowerCase();
    const isOnline = known.get(`${of}/status`) === 'online';
    return [{lun: Number.parseInt(lun, 10), device, naa, isOnline}];
  });
  const access = valuesOf('acl-list');
  const clients = access.map((name) => known.get(`initiator_${name}/iscsi-name`) ?? name);
  return {iqn, units, clients: access.length === 0 ? ['ALL'] : clients};
}
