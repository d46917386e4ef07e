/**
 * Reads the disks of COMSTAR, the iSCSI target of illumos and Solaris 11. COMSTAR has no
 * configuration file that ha can read. So the user writes the output of several COMSTAR commands
 * into one file (docs/reference/resources.md).
 */

import {AdoptFault, type Tell, type ServedDisk} from './adopt-text.ts';

/** The part of the output about one disk, view entry, group or target. */
interface Block {
  readonly name: string;
  readonly line: number;
  readonly rows: Map<string, string[]>;
  /** A disk's "view entries": COMSTAR's rules for which hosts may access the disk. */
  readonly views: Block[];
}

type Kind = 'LU Name' | 'Host Group' | 'Target Group' | 'View Entry' | 'target';
type Printed = Readonly<Record<Kind, Block[]>>;

/**
 * Returns a [share#N] section for each combination of disk and target. Null if the text is not from
 * COMSTAR.
 */
export function disksOfComstar(text: string, tell: Tell): readonly ServedDisk[] | null {
  if (!/^LU Name: /m.test(text)) return null;
  const printed = blocksOf(text);
  return printed['LU Name'].flatMap((disk) => {
    const [count = '0'] = disk.rows.get('View Entry Count') ?? [];
    if (disk.views.length === 0 && count === '0')
      tell(disk.line, 'this disk is not exported to any host, so it gets no [share#N] section');
    else if (disk.views.length === 0) {
      const command = `stmfadm list-view -l ${disk.name}`;
      throw new AdoptFault(disk.line, `add the output of "${command}" below this disk's entry`);
    }
    return disk.views.flatMap((view) =>
      targetsOf(view, printed).map((iqn) => diskOf({disk, view, iqn}, printed, tell)),
    );
  });
}

function blocksOf(text: string): Printed {
  const printed: Printed = {
    'LU Name': [],
    'Host Group': [],
    'Target Group': [],
    'View Entry': [],
    'target': [],
  };
  let block: Block | null = null;
  for (const [index, row] of text.split('\n').entries()) {
    const [, target] = /^((?:iqn|eui)\.\S+)\s+\S+\s+\d+\s*$/.exec(row) ?? [];
    const [, key = '', value = ''] = /^\s*(.+?)\s*:\s*(.*?)\s*$/.exec(row) ?? [];
    const kind = target === undefined ? key : 'target';
    if (!Object.hasOwn(printed, kind)) {
      block?.rows.set(key, [...(block.rows.get(key) ?? []), value]);
      continue;
    }
    block = {name: target ?? value, line: index + 1, rows: new Map(), views: []};
    printed[kind as Kind].push(block);
    if (kind !== 'View Entry') continue;
    const disk = printed['LU Name'].at(-1);
    if (disk === undefined) {
      const message =
        'no disk is listed before this view entry: add the output of "stmfadm list-lu -v" above it';
      throw new AdoptFault(block.line, message);
    }
    disk.views.push(block);
  }
  return printed;
}

const valueOf = ({rows}: Block, key: string): string => {
  const [value = ''] = rows.get(key) ?? [];
  return value === 'not set' ? '' : value;
};

/**
 * Returns the members of a group. `kind` is `tg` for a group of targets and `hg` for a group of
 * hosts, as in the commands of COMSTAR.
 */
function membersOf(view: Block, name: string, groups: readonly Block[], kind: 'tg' | 'hg') {
  const group = groups.find((one) => one.name === name);
  if (group !== undefined) return group.rows.get('Member') ?? [];
  const message = `the group ${name} is missing: add the output of "stmfadm list-${kind} -v"`;
  throw new AdoptFault(view.line, message);
}

function targetsOf(view: Block, printed: Printed): readonly string[] {
  const group = valueOf(view, 'Target group');
  if (group !== 'All') return membersOf(view, group, printed['Target Group'], 'tg');
  if (printed.target.length > 0) return printed.target.map(({name}) => name);
  throw new AdoptFault(
    view.line,
    'this file does not list any target: add the output of "itadm list-target -v"',
  );
}

function diskOf(
  {disk, view, iqn}: {readonly disk: Block; readonly view: Block; readonly iqn: string},
  printed: Printed,
  tell: Tell,
): ServedDisk {
  const hosts = valueOf(view, 'Host group');
  const clients = hosts === 'All' ? ['ALL'] : membersOf(view, hosts, printed['Host Group'], 'hg');
  const target = printed.target.find(({name}) => name === iqn);
  const [portals = ''] = target === undefined ? [] : valueOf(target, 'tpg-tags').split(/[\s,]/);
  if (target !== undefined && valueOf(target, 'auth').startsWith('chap')) {
    tell(
      target.line,
      'the clients of this target log in with CHAP: ' +
        'add the keys "chap_user" and "chap_file" to its [share#N] section',
    );
  }
  return {
    server: 'comstar',
    dev: valueOf(disk, 'Data File'),
    iqn,
    lun: valueOf(view, 'LUN'),
    clients: clients.join(' '),
    portals: portals === 'default' ? '' : portals,
    naa: disk.name.toLowerCase(),
    serial: valueOf(disk, 'Serial Num'),
    vendor: valueOf(disk, 'Vendor ID'),
    product: valueOf(disk, 'Product ID'),
  };
}
