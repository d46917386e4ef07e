/**
 * What a resource claims: the things that it holds while it is up. Ownership is of these things,
 * whichever service and section name them today. Like the traits, this stands apart from the
 * declarations, which the daemon does not load.
 *
 * What makes a device, such as a volume group, claims another thing than what writes to it, such as
 * a file system. So one service may mount what another one has brought to the node.
 */

import {digestText} from '../base/common/hash.ts';
import {parseAddress, isLinkLocal} from '../base/common/ip-address.ts';
import {isSecretName} from '../base/common/secret-names.ts';
import {baseDefaults, type ResourceBase} from '../config/declare/base.ts';
import type {ResourceConfig, ResourceOf} from './types.ts';

export interface Thing {
  /** It follows from the files alone, whatever the host has. It is saved, so its form must stay. */
  readonly id: string;
  /** For people: "the address 10.0.0.5". */
  readonly text: string;
  /**
   * - `cluster`: it has one owner in the cluster.
   * - `node`: it has one owner on each node, as a port.
   * - `service`: several services may name it, as a script that tells them apart by name. It has
   *   one owner only when it passes from one service to another.
   */
  readonly scope: 'cluster' | 'node' | 'service';
  /** Set if its name means the same on every machine. `/dev/sdb` and `tank` do not. */
  readonly isUnique?: true;
  /** Set if each node has its own, so that services which never meet may each use one. */
  readonly isOfNode?: true;
  /** Set if not even two sections of one service can have it. */
  readonly isSingle?: true;
  /** Claims with the same value here want the same of the thing, and may share it. */
  readonly sharedAs?: string;
  /** For a program: its file or agent. With other arguments it may still do the same work. */
  readonly program?: string;
  /** The id of a thing that contains it. */
  readonly within?: string;
  /** The path or host name that the host can resolve. */
  readonly name?: string;
  /** What it has resolved it to. That may change, so compare these only within one reading. */
  readonly aliases?: readonly string[];
}

/** What `node` has resolved the names of things to, when it read the files. */
export interface Aliases {
  readonly node: string;
  readonly names: ReadonlyMap<string, readonly string[]>;
}

interface Row<Config> {
  /** The first one says what the resource is. */
  readonly holds: (resource: Config) => readonly Thing[];
  /** Its own fields that take effect while it is up. `all`: a stop has nothing to find. */
  readonly live: 'all' | readonly Exclude<keyof Config, keyof ResourceBase>[];
}

const nothing = {holds: () => [], live: 'all'} as const;

const rows: {readonly [Type in ResourceConfig['type']]: Row<ResourceOf<Type>>} = {
  'script': {holds: ({script}) => [command([script, 'start'])], live: ['checkScript', 'probe']},
  'ip': {
    holds: (ip) => [address(ip.name, ip.device)],
    live: ['routes', 'rules', 'checkCarrier', 'holds', 'leavesClients', 'claim', 'stored'],
  },
  'ip.carp': {
    holds: (carp) => [
      address(carp.address.text, carp.device),
      named('CARP group', `${carp.vhid} on ${carp.device}`),
    ],
    live: [],
  },
  'ip.netns': {
    // The ports that it exposes are among the options of its container.
    holds: ({plug, joined, container}) => [
      plug === null
        ? named('network', `${joined?.network} of ${container}`, 'service')
        : address(plug.name, plug.device),
    ],
    live: [],
  },
  'sync.hp3par': {
    holds: ({here}) => [unique('remote copy group', `${here.group} of ${here.array}`)],
    live: 'all',
  },
  'sync.symclone': {
    holds: ({symid, pairs, group}) =>
      (group?.clones ?? pairs.map((pair) => pair.target)).map((clone) =>
        unique('clone', `${clone.padStart(5, '0')} of ${symid}`),
      ),
    live: 'all',
  },
  'sync.symsrdfs': {holds: ({group}) => [named('device group', group)], live: 'all'},
  'disk.scsireserv': {
    holds: ({devices, below}) =>
      [
        ...devices.map(device),
        ...below.map((one) => {
          if (one.kind === 'device') return device(one.path);
          return one.kind === 'array' ? raid(one.uuid) : named(one.kind, one.name);
        }),
      ].map(({id, text, name: _name, within: _within, ...rest}) => ({
        ...rest,
        id: `reservation of ${id}`,
        text: `the reservation of ${text}`,
      })),
    // The scheme lists the nodes.
    live: ['scheme', 'preemptAbort'],
  },
  'disk.loop': {holds: ({file}) => [device(file)], live: []},
  'disk.vg': {holds: ({name}) => [volumeGroup(name)], live: []},
  'disk.lv': {holds: ({group, name}) => [volume(group, name)], live: []},
  'disk.md': {
    holds: ({uuid, members}) => (uuid === null ? members.map(device) : [raid(uuid)]),
    live: ['degraded'],
  },
  'disk.crypt': {
    holds: (crypt) => [device(crypt.device), single('mapping', `/dev/mapper/${crypt.name}`)],
    live: ['keyFile'],
  },
  'disk.raw': {holds: ({devices}) => devices.map(device), live: ['user', 'group', 'mode']},
  'disk.zpool': {
    holds: ({name}) => [named('pool', name)],
    live: ['devices', 'multihost', 'statMs'],
  },
  'disk.hast': {
    holds: ({names}) => names.map((name) => named('HAST resource', name)),
    live: ['workerMs'],
  },
  'disk.drbd': {
    holds: ({name, volumePort: port}) => [
      named('DRBD resource', name),
      ...ports(port === undefined ? [] : [`${port}:${port}`]),
    ],
    live: ['connectMs', 'below', 'autoTakeover', 'ownAddress', 'peerAddress'],
  },
  'fs.flag': {holds: ({name}) => [named('flag', name, 'service')], live: []},
  'fs.directory': {
    holds: ({path}) => [named('folder', normal(path), 'service')],
    live: ['user', 'group', 'mode'],
  },
  'fs.volume': {
    holds: ({path}) => [named('folder', normal(path), 'service')],
    live: ['user', 'group', 'mode', 'name', 'folders', 'isLocal', 'staysBehind'],
  },
  'fs': {holds: mount, live: ['statMs', 'owner']},
  'fs.origin': {holds: ({copy}) => [named('original of the dataset', copy.src)], live: 'all'},
  'fs.subvolume': {
    holds: ({copy: {src}}) => [named('original of the subvolume', `${src.label}:${src.path}`)],
    live: 'all',
  },
  'fs.handover': nothing,
  'share.nfs': {
    holds: ({path, clients}) => clients.map(({client}) => nfsExport(path, client)),
    live: [],
  },
  'share.iscsi': {
    holds: (share) => [target(share.iqn), device(share.device)],
    live: ['clientsElsewhere', 'chap'],
  },
  'container.lxc': {
    holds: ({name, folder}) => [
      ofNode('LXC container', folder === null ? name : normal(`${folder}/${name}`)),
    ],
    live: ['ping'],
  },
  'container.image': {
    holds: ({name, options, detach}) =>
      detach ? [ofNode('container', name), ...ports(published(options))] : [],
    live: ['remove'],
  },
  'app.simple': {
    holds: ({start, runAs}) => [command(start, runAs)],
    live: ['check', 'retcodes', 'kill'],
  },
  'app': {
    holds({start, stop, launchers, runAs}) {
      if (launchers !== null) return [named('directory of launchers', launchers, 'service')];
      const words = start ?? stop;
      return words === null ? [] : [command(words, runAs)];
    },
    live: ['check', 'retcodes', 'keepsCopy'],
  },
  'app.ocf': {holds: ofAgent, live: ['checkLevel', 'unpromoted']},
  'app.systemd': {holds: ({unit}) => [ofNode('unit', unit)], live: []},
  'app.rc': {holds: ({service}) => [ofNode('rc.d service', service)], live: []},
  'app.postgresql': {
    holds: ({data, port}) => [dataFolder(data), ...ports([`${port}:${port}`])],
    live: [
      'addresses',
      'byName',
      'carried',
      'slotLimit',
      'passwordFile',
      'replicationUser',
      'staysOnSite',
      'readReplicas',
      'synchronousStrict',
      'physicalSlots',
      'fetchCommand',
      'poolers',
    ],
  },
  'task': nothing,
  'task.container': nothing,
  'task.rsync': nothing,
  'task.zfs': nothing,
  'task.btrfs': nothing,
  'task.snapshot': nothing,
};

function rowOf({type}: ResourceConfig): Row<ResourceConfig> {
  return rows[type] as Row<ResourceConfig>;
}

/** What it holds when it is up, even if it is disabled now. */
export function thingsOf(
  resource: ResourceConfig,
  {aliases}: {readonly aliases?: Aliases},
): readonly Thing[] {
  const {tags, standby, encap, part} = resource;
  if (tags.includes('noaction')) return [];
  const things = rowOf(resource).holds(resource);
  if (part === 'primary') return things.slice(0, 1).map(primaryOf);
  const isOwn = standby || tags.includes('local') || tags.includes('clone');
  // Two services may both want a program or a mount to be up on every node.
  const shared = standby && part === undefined && {sharedAs: things[0]?.id ?? ''};
  return things.map((thing): Thing => {
    if (encap && !thing.id.startsWith('address ')) {
      return {id: `inside ${thing.id}`, text: `${thing.text} in a container`, scope: 'service'};
    }
    const found = aliases?.names.get(thing.name ?? '');
    const scope = isOwn && thing.scope === 'cluster' ? 'node' : thing.scope;
    return {...thing, ...shared, scope, ...(found && {aliases: found})};
  });
}

/** The fields that say how a resource is handled, and not what it is. */
const handling: readonly string[] = [
  ...Object.keys(baseDefaults).filter((field) => field !== 'encap' && field !== 'standby'),
  'rid',
  'place',
  'startMs',
  'stopMs',
  'digestStopMs',
  'probeMs',
  'repair',
  'checkUrl',
  'checkSend',
  'checkExpect',
  'readyCommand',
  'leftovers',
  'promoteRw',
  'isShared',
  'isCompared',
];

/** The fields that may be absent in a resource that holds nothing. */
const seldom = ['stored', 'joins'];

/**
 * The fields whose change takes effect while the resource is up. All others say how it is found and
 * stopped, so they stay as they were at its start.
 */
export function liveFields(resource: ResourceConfig): readonly string[] {
  const {live, holds} = rowOf(resource);
  const isLive =
    live === 'all' || resource.tags.includes('noaction') || holds(resource).length === 0;
  const own = isLive ? [...Object.keys(resource), ...seldom] : [];
  return [...new Set([...handling, ...own, ...(live === 'all' ? [] : (live as string[]))])];
}

// The kinds of things. An id is the kind and the name.

function named(kind: string, name: string, scope: Thing['scope'] = 'cluster'): Thing {
  return {id: `${kind} ${name}`, text: `the ${kind} ${name}`, scope};
}

function unique(kind: string, name: string): Thing {
  return {...named(kind, name), isUnique: true};
}

function single(kind: string, name: string): Thing {
  return {...named(kind, name, 'node'), isSingle: true};
}

function ofNode(kind: string, name: string): Thing {
  return {...named(kind, name), isOfNode: true};
}

/**
 * One script often serves several sections, and tells them apart by a variable, the user or the
 * folder. Arguments and variables may hold a secret, so people see only the program.
 */
function command(words: readonly string[], runAs?: ResourceOf<'app'>['runAs']): Thing {
  const {user = null, cwd = null, environment = []} = runAs ?? {};
  const variables = [...environment].map(([name, value]) => `${name}=${value}`).sort();
  const setting = [...(user ? [`user ${user}`] : []), ...(cwd ? [`cwd ${cwd}`] : []), ...variables];
  const how = setting.length === 0 ? '' : ` with ${digestText(JSON.stringify(setting))}`;
  const thing = named('command', words[0] ?? '', 'service');
  return {...thing, id: `command ${JSON.stringify(words)}${how}`, program: `program ${words[0]}`};
}

function primaryOf({id, text}: Thing): Thing {
  const scope = id.startsWith('agent ') ? 'service' : 'cluster';
  return {id: `primary of ${id}`, text: `the primary of ${text}`, scope};
}

function address(written: string, iface: string): Thing {
  const text = parseAddress(written)?.text;
  if (text === undefined) {
    const name = written.toLowerCase();
    return {...unique('address', name), name};
  }
  return isLinkLocal(text) ? named('address', `${text}%${iface}`) : unique('address', text);
}

/** Names of udev that come from the disk or from its content. A label is often used again. */
const uniquePath = /^\/dev\/(?:disk\/by-(?:id|uuid|partuuid)|gptid|diskid|ufsid)\//;
/** The device-mapper doubles each dash inside the name of a group or volume. */
const mappedVolume = /^\/dev\/mapper\/((?:[^-/]|--)+)-((?:[^-/]|--)+)$/;

/** A device or an image file to which the resource writes. */
function device(written: string): Thing {
  const name = normal(written);
  const [, group, lv] = mappedVolume.exec(name.replace('/disk/by-id/dm-name-', '/mapper/')) ?? [];
  const path = lv === undefined ? name : `/dev/${group}/${lv}`.replaceAll('--', '-');
  const whole = /^(\/dev\/disk\/by-(?:id|path)\/.+)-part\d+$|^(\/dev\/(?:s|v|xv)d[a-z]+)\d+$/.exec(
    path,
  );
  return {
    id: `device ${path}`,
    text: `the ${name.startsWith('/dev/') ? 'device' : 'file'} ${name}`,
    scope: 'cluster',
    name,
    ...(uniquePath.test(path) && {isUnique: true}),
    ...(whole && {within: `device ${whole[1] ?? whole[2]}`}),
  };
}

function volumeGroup(name: string): Thing {
  return named('volume group', name);
}

function volume(group: string, name: string): Thing {
  return {...named('volume', `${group}/${name}`), within: volumeGroup(group).id};
}

function raid(uuid: string): Thing {
  return unique('array', uuid);
}

function target(iqn: string): Thing {
  return unique('iSCSI target', iqn.toLowerCase());
}

function nfsExport(path: string, client: string): Thing {
  return named('export', `of ${normal(path)} to ${client}`, 'node');
}

function dataFolder(path: string): Thing {
  const name = normal(path);
  return {...ofNode('data directory', name), isSingle: true, name};
}

/** File systems that many nodes may mount at once, or that each node has for itself. */
const sharedTypes = /^(?:tmpfs|bind|none|nfs4?|cifs|smbfs|ceph|glusterfs|gfs2|ocfs2)$/;

type Mounted = Pick<ResourceOf<'fs'>, 'device' | 'mountPoint' | 'options'> & {
  readonly fsType: string;
};

function mount(fs: Mounted): readonly Thing[] {
  const point = single('mount point', normal(fs.mountPoint));
  const isReadOnly = fs.options.findLast((one) => one === 'ro' || one === 'rw') === 'ro';
  if (isReadOnly || sharedTypes.test(fs.fsType)) {
    const what = named('mount', `of ${fs.device} on ${normal(fs.mountPoint)}`, 'service');
    const replayed = mayReplay(fs) ? [{...device(fs.device), sharedAs: 'read-only'}] : [];
    return [what, {...point, sharedAs: what.id}, ...replayed];
  }
  return [fs.fsType === 'zfs' ? named('dataset', fs.device) : device(fs.device), point];
}

/** File systems that have no journal, or whose pool has it. */
const plainTypes = /^(?:iso9660|cd9660|udf|squashfs|erofs|cramfs|ext2|vfat|msdosfs|exfat|ufs|zfs)$/;

/** Linux replays the journal in a read-only mount too, and so writes to the device. */
function mayReplay({fsType, options}: Pick<Mounted, 'fsType' | 'options'>): boolean {
  const isSkipped = options.some((one) =>
    /^(?:noload|norecovery|(?:rescue=)?nologreplay)$/.test(one),
  );
  return !isSkipped && !plainTypes.test(fsType) && !sharedTypes.test(fsType);
}

/** The values of `-p` and `--publish` among the options of `docker run`. */
function published(options: readonly string[]): readonly string[] {
  if (options.some((word) => /^--net(?:work)?=(?:none|host)$/.test(word))) return [];
  return options.flatMap((word, at) =>
    word === '-p' || word === '--publish'
      ? options.slice(at + 1, at + 2)
      : (/^(?:--publish=|-p=?)(.+)$/.exec(word)?.slice(1) ?? []),
  );
}

/** A port does not say what listens on it: two resources that claim it need not be the same. */
export function isPort({id}: Thing): boolean {
  return id.startsWith('port ');
}

/** Each has the form `[ADDRESS:]HOST_PORT:PORT[/PROTOCOL]`. Others name no port of the host. */
function ports(mappings: readonly string[]): readonly Thing[] {
  return mappings.flatMap((text) => {
    const [, at = '', port, protocol = 'tcp'] =
      /^(?:(.*):)?([1-9][\d-]*):[\d-]+(?:\/(\w+))?$/.exec(text) ?? [];
    if (port === undefined) return [];
    const everywhere = single('port', `${port}/${protocol}`);
    if (at === '' || at === '0.0.0.0') return [everywhere];
    return [{...single('port', `${port}/${protocol} of ${at}`), within: everywhere.id}];
  });
}

/** Removes `.`, and double and trailing slashes. */
function normal(path: string): string {
  return path.replaceAll(/\/(?:\.?\/)+/g, '/').replace(/(?<=.)\/$/, '');
}

/** What well-known agents hold, by the parameter that names it. `get` gives '' if absent. */
const agents: Readonly<
  Record<string, readonly [string, (value: string, get: (name: string) => string) => Thing[]]>
> = {
  'IPaddr': ['ip', (ip, get) => [address(ip, get('nic'))]],
  'IPaddr2': ['ip', (ip, get) => [address(ip, get('nic'))]],
  'IPv6addr': ['ipv6addr', (ip, get) => [address(ip, get('nic'))]],
  'Filesystem': ['device', agentMount],
  'LVM': ['volgrpname', (name) => [volumeGroup(name)]],
  'LVM-activate': ['vgname', agentVolume],
  'ZFS': ['pool', (name) => [named('pool', name)]],
  'drbd': ['drbd_resource', (name) => [named('DRBD resource', name)]],
  'exportfs': ['directory', (path, get) => [nfsExport(path, get('clientspec'))]],
  'iSCSITarget': ['iqn', (iqn) => [target(iqn)]],
  'mysql': ['datadir', (path) => [dataFolder(path)]],
  'pgsql': ['pgdata', (path) => [dataFolder(path)]],
  'VirtualDomain': ['config', (path) => [named('virtual machine of', normal(path))]],
};

/** Any other agent may tell its services apart by name, as a script does. */
function ofAgent({provider, agent, parameters}: ResourceOf<'app.ocf'>): readonly Thing[] {
  const get = (name: string): string => parameters.get(name) ?? '';
  const [key, things] = (Object.hasOwn(agents, agent) && agents[agent]) || ['', () => []];
  const known = get(key) === '' ? [] : things(get(key), get);
  if (known.length > 0) return known;
  const given = [...parameters].filter(([name]) => !isSecretName(name));
  const thing = named('agent', `${provider}:${agent}`, 'service');
  const words = given.map(([name, value]) => `${name}=${JSON.stringify(value)}`).sort();
  return [{...thing, id: [thing.id, ...words].join(' '), program: thing.id}];
}

function agentMount(written: string, get: (name: string) => string): Thing[] {
  const path = written
    .replace(/^(?:-U *|UUID=)/, '/dev/disk/by-uuid/')
    .replace(/^(?:-L *|LABEL=)/, '/dev/disk/by-label/');
  const options = get('options').split(',');
  const fsType = options.includes('bind') || /^[^/]+:\//.test(written) ? 'bind' : get('fstype');
  return [...mount({device: path, mountPoint: get('directory'), fsType, options})];
}

function agentVolume(group: string, get: (name: string) => string): Thing[] {
  if (get('activation_mode') === 'shared') return [];
  return [get('lvname') === '' ? volumeGroup(group) : volume(group, get('lvname'))];
}
