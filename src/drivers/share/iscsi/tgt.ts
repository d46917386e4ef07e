/** tgt, an iSCSI target for Linux that runs as a normal program: https://github.com/fujita/tgt. */

import type {IscsiShare} from './type.ts';
import {isName, portalOf, type Seen, type Target, type TargetServer} from './server-types.ts';
import type {Command, Unit} from './server-types.ts';

interface TgtTarget extends Target {
  readonly tid: number;
  /** The names of tgt's CHAP accounts. */
  readonly accounts: readonly string[];
}

export interface TgtSeen extends Seen {
  readonly targets: readonly TgtTarget[];
}

const admin = (op: string, mode: string, ...words: readonly string[]): readonly string[] => [
  'tgtadm',
  '--lld',
  'iscsi',
  '--op',
  op,
  '--mode',
  mode,
  ...words,
];

export const tgt: TargetServer<TgtSeen> = {
  lacks({lun, portals, clients}) {
    if (lun === 0) return 'a disk at lun 0: configure another lun';
    if (portals.length > 0) return 'the key "portals": tgt cannot set listen addresses per target';
    // Refuse a `clients` list that mixes addresses and initiator names, because its meaning depends
    // on the tgt version. Some versions admit a client that matches either an address or a name.
    // Others require both.
    const isMixed = clients.some(isName) && !clients.every(isName);
    return isMixed
      ? 'safely mixing addresses and names in "clients": use only addresses, or only names'
      : null;
  },
  look: async (at) => ({targets: parseTargets(await at.ask(admin('show', 'target')))}),
  async portal(at) {
    const text = await at.ask(admin('show', 'portal'));
    const [, address] = /^Portal: (\S+),\d+$/m.exec(text) ?? [];
    if (address === undefined) throw new Error('tgt does not listen on any address');
    return portalOf(address);
  },
  setUp(share, seen, guest) {
    const tid = tidOf(share, seen);
    const {naa, serial, vendor, product} = share.identity;
    const unit = ['--tid', tid, '--lun', String(share.lun)];
    const params = `scsi_id=${naa},scsi_sn=${serial},vendor_id=${vendor},product_id=${product}`;
    return [
      {argv: admin('new', 'target', '--tid', tid, '-T', share.iqn)},
      // The flag `sync` makes tgtd write to the disk before it acknowledges a write. Without the
      // flag, acknowledged data could still be in this host's memory only.
      {argv: admin('new', 'logicalunit', ...unit, '-b', share.device, '--bsoflags', 'sync')},
      {argv: admin('update', 'logicalunit', ...unit, '--params', params)},
      {argv: access('bind', tid, guest)},
    ];
  },
  open(share, seen, {guest, secret}) {
    const tid = tidOf(share, seen);
    return [
      {argv: access('unbind', tid, guest)},
      ...accountOf(share, seen, secret),
      ...share.clients.map((client) => ({argv: access('bind', tid, client)})),
    ];
  },
  drop({iqn, chap}, {targets}) {
    const own = targets.filter((one) => one.iqn === iqn);
    const user = chap?.user ?? '';
    const isLast = !targets.some((one) => one.iqn !== iqn && one.accounts.includes(user));
    const forgets = isLast && own.some(({accounts}) => accounts.includes(user));
    return [
      ...own.map(({tid}) => ({
        argv: admin('delete', 'target', '--force', '--tid', String(tid)),
      })),
      ...(forgets ? [{argv: admin('delete', 'account', '--user', user), mayFail: true}] : []),
    ] as readonly Command[];
  },
};

function tidOf({iqn}: IscsiShare, {targets}: TgtSeen): string {
  const there = targets.find((one) => one.iqn === iqn)?.tid;
  return String(there ?? Math.max(0, ...targets.map(({tid}) => tid)) + 1);
}

/**
 * Builds the command that grants (`bind`) or revokes (`unbind`) a client's access to a target.
 * `client` is an initiator name or an address.
 */
function access(op: 'bind' | 'unbind', tid: string, client: string): readonly string[] {
  return admin(op, 'target', '--tid', tid, isName(client) ? '-Q' : '-I', client);
}

/**
 * Returns the commands that create the CHAP account and bind it to the target. tgt can not change
 * the secret of an account, so an existing account is deleted first, unless another target uses it.
 *
 * tgt accepts the secret only on the command line, where other users of this host can briefly see
 * it.
 */
function accountOf(share: IscsiShare, seen: TgtSeen, secret: string | null): readonly Command[] {
  const {chap, iqn} = share;
  if (chap === null || secret === null) return [];
  const {user} = chap;
  const isShared = seen.targets.some((one) => one.iqn !== iqn && one.accounts.includes(user));
  const added = {argv: admin('new', 'account', '--user', user, '--password', secret)};
  return [
    ...(isShared ? [] : [{argv: admin('delete', 'account', '--user', user), mayFail: true}]),
    {...added, isSecret: true, ...(isShared ? {mayFail: true} : {})},
    {argv: admin('bind', 'account', '--tid', tidOf(share, seen), '--user', user)},
  ] as readonly Command[];
}

/**
 * Parses the output of `tgtadm --op show --mode target`. Throws an error if the text has another
 * form.
 */
export function parseTargets(text: string): readonly TgtTarget[] {
  if (text.trim() !== '' && !/^Target \d+: \S/.test(text)) {
    throw new Error(`the output of tgtadm has an unknown format: "${text.slice(0, 60).trim()}"`);
  }
  return text.split(/^(?=Target \d+: )/m).flatMap((block) => {
    const [, tid, iqn] = /^Target (\d+): (\S+)/.exec(block) ?? [];
    if (tid === undefined || iqn === undefined) return [];
    const [disks = '', others = ''] = block.split(/^ {4}Account information:$/m);
    const [accounts = '', clients = ''] = others.split(/^ {4}ACL information:$/m);
    // A target that is not ready accepts no clients, for example while it is being removed. So its
    // disks count as offline.
    const isReady = /^ {8}State: ready$/m.test(block);
    const units = disks
      .split(/^ {8}LUN: /m)
      .slice(1)
      .map(parseUnit)
      .map((unit) => ({...unit, isOnline: unit.isOnline && isReady}));
    return [
      {
        tid: Number(tid),
        iqn,
        // LUN 0 is the target's controller and not a disk, so it is left out.
        units: units.filter(({lun}) => lun !== 0),
        clients: linesOf(clients),
        accounts: linesOf(accounts),
      },
    ];
  });
}

const linesOf = (text: string): readonly string[] =>
  text
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '');

function parseUnit(text: string): Unit {
  const valueOf = (key: string): string =>
    new RegExp(`^ {12}${key}: *(.*)$`, 'm').exec(text)?.[1]?.trim() ?? '';
  return {
    lun: Number.parseInt(text, 10),
    naa: valueOf('SCSI ID'),
    device: valueOf('Backing store path'),
    isOnline: valueOf('Online') === 'Yes',
  };
}
