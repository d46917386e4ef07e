/**
 * The iSCSI target of FreeBSD. ctld(8) reads ctl.conf(5), and the kernel serves the disks
 * (ctladm(8)). Each disk that ha manages has a block in ctl.conf, between two marker comments.
 * Lines outside these blocks are never changed.
 */

import type {IscsiShare} from './type.ts';
import {isName, portalOf, type Command} from './server-types.ts';
import type {Look, Portal, Seen, Target, TargetServer} from './server-types.ts';

interface CtldSeen extends Seen {
  /**
   * `file` is the path of ctl.conf, and `text` is its content. If ctld is not running, the blocks
   * that ha has written into the file are stale, so `text` leaves them out.
   */
  readonly file: string;
  readonly text: string;
}

const serialCharsMax = 16;

export const ctld: TargetServer<CtldSeen> = {
  lacks({identity, portals}) {
    if (identity.serial.length > serialCharsMax) {
      return `a serial number of more than ${serialCharsMax} characters (serial = ...)`;
    }
    return portals.length > 1
      ? 'several portals; set the key "portals" to the name of one portal group'
      : null;
  },
  look,
  async portal(at, {portals: [group]}) {
    return group === undefined ? portalOf('127.0.0.1') : listenOf(await textOf(at), group);
  },
  setUp: (share, seen, guest) =>
    replace(seen, withLines(seen.text, share.iqn, lines(share, [guest], null))),
  open: (share, seen, {secret}) =>
    replace(seen, withLines(seen.text, share.iqn, lines(share, share.clients, secret))),
  drop: (share, seen) => replace(seen, without(seen.text, share.iqn)),
};

const begin = '# ha: begin ';
const end = '# ha: end ';

function lines(
  {iqn, lun, device, identity, portals, chap}: IscsiShare,
  clients: readonly string[],
  secret: string | null,
): string {
  const {naa, serial, vendor, product} = identity;
  const allowed = clients
    .filter((client) => client !== 'ALL')
    .map((client) => `\t${isName(client) ? 'initiator-name' : 'initiator-portal'} "${client}"`);
  return [
    `${begin}${iqn}`,
    `auth-group "ha:${iqn}" {`,
    secret === null ? '\tauth-type "none"' : `\tchap "${chap!.user}" "${secret}"`,
    ...allowed,
    '}',
    `target "${iqn}" {`,
    `\tauth-group "ha:${iqn}"`,
    ...portals.map((group) => `\tportal-group "${group}"`),
    `\tlun ${lun} {`,
    `\t\tpath "${device}"`,
    `\t\tserial "${serial}"`,
    `\t\toption "naa" "0x${naa}"`,
    `\t\toption "vendor" "${vendor}"`,
    `\t\toption "product" "${product}"`,
    '\t}',
    '}',
    `${end}${iqn}`,
    '',
  ].join('\n');
}

/** Removes one disk's block from ctl.conf. If `iqn` is null, removes all blocks that ha wrote. */
function without(text: string, iqn: string | null): string {
  const kept: string[] = [];
  let isInside = false;
  for (const line of text.split('\n')) {
    if (line.startsWith(begin) && (iqn === null || line === `${begin}${iqn}`)) isInside = true;
    if (!isInside) kept.push(line);
    if (line.startsWith(end)) isInside = false;
  }
  return kept.join('\n');
}

/**
 * Removes a disk's block from the text of ctl.conf, and appends the new block `own`. If the
 * remaining text does not end with a newline, one is added before the new block.
 */
function withLines(text: string, iqn: string, own: string): string {
  return `${without(text, iqn).replace(/[^\n]$/, '$&\n')}${own}`;
}

/**
 * Returns the commands that replace ctl.conf and reload ctld. The file contains secrets, so it is
 * never readable for other users, not even while it is being written.
 */
function replace({file}: CtldSeen, text: string): readonly Command[] {
  const fresh = `${file}.ha`;
  return [
    {argv: ['install', '-m', '600', '/dev/null', fresh]},
    {argv: ['dd', `of=${fresh}`, 'status=none'], input: text},
    {argv: ['mv', fresh, file]},
    {argv: ['service', 'ctld', 'onereload'], orElse: ['service', 'ctld', 'onestart']},
  ];
}

const pathOf = ({root}: Look): string => `${root}/etc/ctl.conf`;
const textOf = (at: Look): Promise<string> => at.ask(['cat', pathOf(at)], /No such file/);

async function look(at: Look, share: IscsiShare): Promise<CtldSeen> {
  const written = await textOf(at);
  const disks = await at.ask(['ctladm', 'devlist', '-x']);
  if (!disks.includes('<ctllunlist>')) {
    throw new Error(`the output of ctladm has an unknown format: "${disks.slice(0, 60).trim()}"`);
  }
  const state = await at.ask(['service', 'ctld', 'onestatus'], /is not running/);
  // If ctld is not running, any blocks that ha wrote into ctl.conf are left over from a crash. Drop
  // them. Otherwise starting ctld for one disk would also export all those other disks.
  const text = state === '' ? without(written, null) : written;
  const units = disks.split(/<lun id=/).flatMap((block) => {
    const [, lun] = valueOf(block, 'ctld_name').split(`${share.iqn},lun,`);
    if (lun === undefined) return [];
    const naa = valueOf(block, 'naa').replace(/^0x/, '').toLowerCase();
    return [{lun: Number(lun), device: valueOf(block, 'file'), naa, isOnline: true}];
  });
  // Detect a target that has our target's name but was added to ctl.conf by hand. Our block would
  // define that target a second time, and ctld would reject the file. To prevent the start, report
  // a dummy disk: the driver refuses to start if the target serves any disk other than the
  // configured one.
  const name = share.iqn.replaceAll('.', String.raw`\.`);
  if (new RegExp(`^\\s*target\\s+"?${name}"?\\s*\\{`, 'm').test(without(written, share.iqn))) {
    units.push({
      lun: 0,
      device: 'unknown (the target was added to ctl.conf by hand)',
      naa: '',
      isOnline: true,
    });
  }
  const own = written.slice(written.indexOf(`${begin}${share.iqn}\n`));
  const clients = own
    .slice(0, own.indexOf('\n}'))
    .split('\n')
    .flatMap((line) => /^\tinitiator-(?:name|portal) "(.+)"$/.exec(line)?.[1] ?? []);
  const there: Target = {
    iqn: share.iqn,
    units,
    clients: clients.length === 0 ? ['ALL'] : clients,
  };
  return {file: pathOf(at), text, targets: units.length === 0 ? [] : [there]};
}

/** Returns the value of `<key>value</key>` in the XML output of ctladm. */
function valueOf(block: string, key: string): string {
  const [, value = ''] = new RegExp(`<${key}>(.*?)</${key}>`).exec(block) ?? [];
  return value.replaceAll('&lt;', '<').replaceAll('&gt;', '>').replaceAll('&amp;', '&');
}

function listenOf(text: string, group: string): Portal {
  const name = group.replaceAll('.', String.raw`\.`);
  const block = new RegExp(`^portal-group\\s+"?${name}"?\\s*\\{([^}]*)\\}`, 'm').exec(text)?.[1];
  const [, address] = /\blisten\s+"?([^\s"]+)/.exec(block ?? '') ?? [];
  if (address === undefined)
    throw new Error(`ctl.conf has no portal-group ${group} with a listen address`);
  return portalOf(address);
}
