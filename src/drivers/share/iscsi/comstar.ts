/**
 * COMSTAR, the iSCSI target of Solaris and illumos. stmfadm(8) manages the disks and their access
 * rights. itadm(8) manages the target names. The identity of a disk is stored on its volume.
 */

import type {IscsiShare} from './type.ts';
import {guestPattern, isName, onlyNames, portalOf, type Command} from './server-types.ts';
import type {Look, Seen, Target, TargetServer, Unit} from './server-types.ts';
import {volumeOf} from './trial-names.ts';

interface ComstarSeen extends Seen {
  readonly hasDisk: boolean;
  /**
   * Maps the name of each COMSTAR host group to its members, which are iSCSI clients. A client can
   * be in only one group.
   */
  readonly groups: ReadonlyMap<string, readonly string[]>;
}

const stmf = (...words: readonly string[]): readonly string[] => ['stmfadm', ...words];
const guidOf = ({identity}: IscsiShare): string => identity.naa.toUpperCase();

export const comstar: TargetServer<ComstarSeen> = {
  mayLack: ['serial'],
  lacks(share, {groups}) {
    const {chap, clients, portals} = share;
    if (portals.length > 1)
      return 'several portals; set the key "portals" to the name of one portal group';
    if (chap !== null && clients.includes('ALL')) {
      return 'CHAP when all clients are allowed (chap_file with clients = ALL)';
    }
    for (const [group, members] of groups) {
      const others = members.filter((member) => !clients.includes(member));
      if (others.length === 0 || others.length === members.length) continue;
      return (
        `giving access to only part of a host group. The group ${group} also contains ` +
        `${others.join(' ')}, which the key "clients" does not list`
      );
    }
    return onlyNames(share);
  },
  look,
  async portal(at, {portals: [group]}) {
    if (group === undefined) return portalOf('127.0.0.1');
    const text = await at.ask(['itadm', 'list-tpg', '-v', group]);
    const [, first] = /portals:\s*([^\s,]+)/.exec(text) ?? [];
    if (first === undefined) throw new Error(`the portal group ${group} has no address`);
    return portalOf(first);
  },
  setUp(share, {hasDisk}, guest) {
    const {iqn, device, identity, portals} = share;
    const {serial, vendor, product} = identity;
    const named = {guid: guidOf(share), serial, vid: vendor, pid: product};
    const words = Object.entries(named).flatMap(([key, value]) => ['-p', `${key}=${value}`]);
    // Try `import-lu` first. If that fails, the disk has no COMSTAR metadata yet, so fall back to
    // `create-lu`, but only for a ZFS volume. On any other device, `create-lu` would write its
    // metadata over the data.
    const isVolume = volumeOf(device) !== null;
    const create = isVolume ? {orElse: stmf('create-lu', ...words, device)} : {};
    return [
      ...(hasDisk ? [] : [{argv: stmf('import-lu', device), ...create}]),
      {argv: ['itadm', 'create-target', '-n', iqn, ...portals.flatMap((one) => ['-t', one])]},
      {argv: stmf('offline-target', iqn)},
      {argv: stmf('create-tg', iqn)},
      {argv: stmf('add-tg-member', '-g', iqn, iqn)},
      {argv: stmf('online-target', iqn)},
      ...groupCommands(guest),
      view(share, guest),
    ];
  },
  open(share, {groups}, {guest}) {
    const {iqn, clients, chap} = share;
    const names = clients.filter(isName);
    const proof = (client: string): Command => {
      const words = ['-u', chap!.user, '-S', chap!.file, client];
      const argv = ['itadm', 'create-initiator', ...words];
      return {argv, orElse: ['itadm', 'modify-initiator', ...words]};
    };
    const known = names.map(
      (name) => [...groups].find(([, members]) => members.includes(name))?.[0] ?? null,
    );
    return [
      {argv: stmf('remove-view', '-l', guidOf(share), '-a')},
      {argv: stmf('delete-hg', guest)},
      ...(chap === null ? [] : [{argv: ['itadm', 'modify-target', '-a', 'chap', iqn]}]),
      ...(chap === null ? [] : names.map(proof)),
      ...names.flatMap((name, index) => (known[index] === null ? groupCommands(name) : [])),
      ...[...new Set(names.map((name, index) => known[index] ?? name))].map((group) =>
        view(share, group),
      ),
      ...(clients.includes('ALL') ? [view(share, null)] : []),
    ];
  },
  drop(share, {targets, hasDisk, groups}) {
    const {iqn, clients} = share;
    const own = [...groups.keys()].filter(
      (name) => guestPattern.test(name) || clients.includes(name),
    );
    const hasTarget = targets.some((one) => one.iqn === iqn);
    return [
      ...(hasDisk ? [{argv: stmf('delete-lu', guidOf(share))}] : []),
      ...(hasTarget ? [{argv: ['itadm', 'delete-target', '-f', iqn], mayFail: true}] : []),
      {argv: stmf('delete-tg', iqn), mayFail: true},
      // Deleting a host group fails if another disk still uses the group. That is intended.
      ...own.map((name) => ({argv: stmf('delete-hg', name), mayFail: true})),
    ] as readonly Command[];
  },
};

const groupCommands = (name: string): readonly Command[] => [
  {argv: stmf('create-hg', name)},
  {argv: stmf('add-hg-member', '-g', name, name)},
];

function view(share: IscsiShare, group: string | null): Command {
  const to = group === null ? [] : ['-h', group];
  const words = ['-n', String(share.lun), '-t', share.iqn, ...to, guidOf(share)];
  return {argv: stmf('add-view', ...words)};
}

async function look(at: Look, share: IscsiShare): Promise<ComstarSeen> {
  const {iqn} = share;
  const listed = await at.ask(['itadm', 'list-target']);
  if (listed !== '' && !listed.startsWith('TARGET NAME')) {
    throw new Error(`the output of itadm has an unknown format: "${listed.slice(0, 60).trim()}"`);
  }
  const hasTarget = listed.split('\n').some((line) => line.split(/\s/)[0] === iqn);
  const disk = blocksOf(await at.ask(stmf('list-lu', '-v')), 'LU Name').get(guidOf(share)) ?? null;
  const groups = membersOf(await at.ask(stmf('list-hg', '-v')));
  if (!hasTarget && disk === null) return {targets: [], hasDisk: false, groups};
  const views = blocksOf(
    await at.ask(stmf('list-view', '-l', guidOf(share)), /not found|no views/i),
    'View Entry',
  );
  const mine = [...views.values()].filter((one) => ['All', iqn].includes(one['Target group']!));
  const clients = mine.flatMap((one) =>
    one['Host group'] === 'All' ? ['ALL'] : (groups.get(one['Host group']!) ?? []),
  );
  const units = mine.slice(0, 1).map((one): Unit => ({
    lun: Number(one['LUN']),
    device: disk?.['Data File'] ?? '',
    naa: share.identity.naa,
    isOnline: disk?.['Operational Status'] === 'Online',
  }));
  // If the target exists, check whether ha has created it. ha puts each of its targets into a
  // target group that has the same name as the target.
  const isOurs =
    !hasTarget ||
    membersOf(await at.ask(stmf('list-tg', '-v')))
      .get(iqn)
      ?.includes(iqn) === true;
  const byHand: Unit = {lun: 0, device: 'created by hand', naa: null, isOnline: true};
  const there: Target = {iqn, units: isOurs ? units : [...units, byHand], clients};
  return {targets: [there], hasDisk: disk !== null, groups};
}

/**
 * Parses `key: value` lines into blocks. A line whose key equals `first` begins a new block, and
 * the value in that line becomes the block's name in the returned map.
 */
function blocksOf(text: string, first: string): Map<string, Readonly<Record<string, string>>> {
  const blocks = new Map<string, Record<string, string>>();
  let block: Record<string, string> = {};
  for (const line of text.split('\n')) {
    const [, key = '', value = ''] = /^\s*(.+?)\s*: ?(.*)$/.exec(line) ?? [];
    if (key === first) blocks.set(value.trim(), (block = {}));
    else if (key !== '') block[key] = value.trim();
  }
  return blocks;
}

function membersOf(text: string): Map<string, readonly string[]> {
  const groups = new Map<string, readonly string[]>();
  for (const block of text.split(/^(?:Host|Target) Group: /m).slice(1)) {
    const [name = '', ...rest] = block.split('\n');
    groups.set(
      name,
      rest.flatMap((line) => /^\s+Member: (.+)$/.exec(line)?.[1] ?? []),
    );
  }
  return groups;
}
