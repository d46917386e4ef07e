/**
 * Converts the `haresources` file of Linux-HA Heartbeat. Each line becomes a service. Heartbeat
 * starts a line's resources from left to right, but understudy starts them in the order of their
 * types (docs/reference/resources.md).
 */

import type {Place} from '../../../config/findings/place.ts';
import {quotedWord} from '../commands.ts';
import type {Notes} from '../notes.ts';
import type {Key, PlannedSection, PlannedService, ServiceNames} from '../plan.ts';

export interface HeartbeatHost {
  /**
   * The scripts in `resource.d`. They have priority over scripts of the same name in `/etc/init.d`.
   */
  readonly scripts: readonly string[];
  readonly folder: string;
  /**
   * Returns the local network interface whose subnet contains the address. If there is none,
   * returns the interface that carries the cluster's heartbeats.
   */
  readonly interfaceOf: (address: string) => string;
}

export interface ResourceLine extends Place {
  readonly words: readonly string[];
}

const storage = /^(?:IPaddr2?|IPv6addr|Filesystem|drbddisk|LVM)$/;

type Draft = Omit<PlannedSection, 'name'> & {readonly family: string};

const statusRemark =
  'When called with "status", the script must exit with 0 if the program is running, and ' +
  'with 3 if the program is stopped.';
const returnRemark =
  'heartbeat moved the service back at once. ha waits for failback_delay, by default one minute.';
const missingWays: Readonly<Record<string, string>> = {
  MailTo: 'add an [alert#N] section instead',
  AudibleAlarm: 'add an [alert#N] section instead',
  SendArp: 'each [ip#N] announces its address itself',
  LinuxSCSI: 'set scsireserv = yes in the service instead',
  ServeRAID: 'add an [app#N] section with a script instead',
};

export function serviceOf(
  line: ResourceLine,
  {
    nodes,
    host,
    notes,
    names,
    failsBack,
  }: {
    readonly nodes: readonly string[];
    readonly host: HeartbeatHost;
    readonly notes: Notes;
    readonly names: ServiceNames;
    readonly failsBack: boolean;
  },
): PlannedService | null {
  const [node = '', ...resources] = line.words;
  const numbers = new Map<string, number>();
  const started: Started[] = [];
  const found = resources.flatMap((resource): readonly PlannedSection[] => {
    const [type = '', ...values] = resource.split('::');
    const way = missingWays[type];
    if (way !== undefined) {
      notes.missing(line, `${type}: ${way}`);
      return [];
    }
    const {family, ...rest} = sectionOf(type, values, host);
    started.push({type, family});
    const broadcast = family === 'ip' ? /\/(?!255\.)(\d+(?:\.\d+){3})$/.exec(resource) : null;
    if (broadcast !== null) {
      notes.missing(
        line,
        `broadcast ${broadcast[1]}: an [ip#N] section cannot set a broadcast address`,
      );
    }
    const number = (numbers.get(family) ?? 0) + 1;
    numbers.set(family, number);
    return [{...rest, name: `${family}#${number}`}];
  });
  if (found.length === 0) return null;
  for (const text of changedOrders(started)) notes.missing(line, text);
  if (!nodes.includes(node)) notes.missing(line, `the preferred node ${node} is not in ha.cf`);
  const order = [...nodes.filter((one) => one === node), ...nodes.filter((one) => one !== node)];
  const named = resources.map((one) => one.split('::')[0]!).filter((one) => !isAddress(one));
  const isNamed = (one: string): boolean => !(one in missingWays) && !storage.test(one);
  const plain = named.find(isNamed);
  const head = {
    name: 'DEFAULT',
    keys: [
      ['nodes', order.join(' ')] as const,
      ['placement', 'nodes order'] as const,
      ...(failsBack ? [['failback', 'auto'] as const] : []),
    ],
    remarks: failsBack ? [returnRemark] : [],
  };
  return {name: names.take(plain ?? `${node}-service`), sections: [head, ...found]};
}

interface Started {
  readonly type: string;
  readonly family: string;
}

/**
 * Warns about resources whose start order changes with the import. Linux-HA Heartbeat starts
 * resources in the order in which they are listed. understudy always starts disks, then file
 * systems, then applications. So a script that assembles the RAID for a file system, for example,
 * would run too late: it is imported as an application, and starts after the mount.
 */
function changedOrders(started: readonly Started[]): readonly string[] {
  const rankOf = ({family}: Started): number => ['disk', 'fs', 'app'].indexOf(family);
  const ranked = started.filter((one) => rankOf(one) >= 0);
  return ranked.flatMap((one, at) => {
    const later = ranked.slice(at + 1).find((other) => rankOf(other) < rankOf(one));
    if (later === undefined) return [];
    const way =
      `If ${one.type} must start first, configure it as a [disk#N] section, ` +
      `or run it as the pre_start command of ${later.type}`;
    return [
      `heartbeat started ${one.type} before ${later.type}, but ha starts them in the opposite ` +
        `order. ${way}`,
    ];
  });
}

const isAddress = (text: string): boolean =>
  /^[\d.]+(?:\/|$)|^[\da-f]*:[\da-f:]+(?:\/|$)/i.test(text);

function sectionOf(type: string, values: readonly string[], host: HeartbeatHost): Draft {
  const [first = '', second = '', third = '', fourth = ''] = values;
  if (isAddress(type)) return addressOf(type, host);
  if (/^IPaddr2?$/.test(type)) return addressOf(first, host);
  // The arguments were split at `::`, which also occurs in IPv6 addresses. So join them again.
  if (type === 'IPv6addr') return addressOf(values.join('::'), host);
  if (type === 'Filesystem') {
    const all: readonly Key[] = [
      ['type', third],
      ['dev', first.replace(/^-L/, 'LABEL=').replace(/^-U/, 'UUID=')],
      ['mnt', second],
      ['mnt_opt', fourth],
    ];
    const keys = all.filter(([, value]) => value !== '');
    return {family: 'fs', keys};
  }
  if (type === 'drbddisk')
    return {
      family: 'disk',
      keys: [
        ['type', 'drbd'],
        ['res', first],
      ],
    };
  if (type === 'LVM') {
    return {
      family: 'disk',
      keys: [
        ['type', 'vg'],
        ['name', first.replace(/^\/dev\//, '')],
      ],
    };
  }
  const isOwn = host.scripts.includes(type);
  const script = isOwn ? `${host.folder}/resource.d/${type}` : `/etc/init.d/${type}`;
  const words = [script, ...values].map(quotedWord).join(' ');
  const verbs = {start: 'start', stop: 'stop', check: 'status'};
  const keys: readonly Key[] =
    values.length === 0
      ? [['script', script], ...Object.keys(verbs).map((key): Key => [key, 'yes'])]
      : Object.entries(verbs).map(
          // The key has two values: the full command for the configuration file, and a short form
          // for the terminal. The short form omits the script's arguments, which may contain a
          // password.
          ([key, verb]): Key => [key, `${words} ${verb}`, `${script} ... ${verb}`],
        );
  return {family: 'app', keys, remarks: [statusRemark]};
}

/** Reads `ADDRESS/LENGTH/INTERFACE:LABEL/BROADCAST`. Only the address is required. */
function addressOf(text: string, host: HeartbeatHost): Draft {
  const [address = '', ...rest] = text.split('/');
  const length = rest.find((part) => /^\d+$/.test(part) || part.startsWith('255.'));
  const device = rest.find((part) => /^[a-z]/i.test(part));
  const remark = 'haresources does not name the interface, so ipdev is a guess. Check it.';
  return {
    family: 'ip',
    keys: [
      ['ipname', address],
      ['ipdev', device ?? host.interfaceOf(address)],
      ...(length === undefined ? [] : [['netmask', length] as const]),
    ],
    ...(device === undefined ? {remarks: [remark]} : {}),
  };
}
