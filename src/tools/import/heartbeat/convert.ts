/**
 * Creates our files from `ha.cf` and `haresources`, the configuration files of Linux-HA Heartbeat.
 */

import {formatDuration, parseDuration} from '../../../base/common/duration.ts';
import {unicastLinks, unknownNetwork, type Network} from '../links.ts';
import type {Notes} from '../notes.ts';
import {ServiceNames, type Key, type Plan, type PlannedSection} from '../plan.ts';
import {serviceOf, type HeartbeatHost, type ResourceLine} from './resources.ts';

export interface HeartbeatSource {
  readonly path: string;
  /** The lines of ha.cf (`settings`) and of haresources (`resources`), split into words. */
  readonly settings: readonly ResourceLine[];
  readonly resources: readonly ResourceLine[];
  readonly nodes: readonly string[];
  /** The node to which each known address belongs. */
  readonly nodeOfAddress: ReadonlyMap<string, string>;
  readonly host: HeartbeatHost;
  readonly notes: Notes;
}

const read =
  'node bcast mcast ucast ping ping_group deadtime watchdog auto_failback nice_failback'.split(' ');
const daemon = 'these settings only concern the old heartbeat daemon';
const settingsOfDaemon =
  'keepalive warntime initdead udpport baud debugfile logfile use_logd logfacility debug ' +
  'apiauth deadping hopfudge rtprio realtime msgfmt coredumps conn_logd_time compression ' +
  'compression_threshold uuidfrom traditional_compression hbgenmethod cluster ' +
  'auth memreserve log_badpack syslogmsgfmt max_rexmit_delay crm_daemon_dir ' +
  'crmd_spawns_pengine env';
const needless = new Map(settingsOfDaemon.split(' ').map((word) => [word, daemon]));
const ways: Readonly<Record<string, string>> = {
  hbaping: 'list the addresses of your routers in a [ping] section instead',
  mcast6: 'add an [hb#N] section with type = multicast, this interface and this IPv6 group',
  ucast6: 'add an [hb#N] section with type = unicast and the IPv6 address of each node',
  serial: 'ha does not support serial heartbeats: use a second network, or a shared disk',
  stonith: 'add a [fence#NODE] section with an agent from the fence-agents package',
  stonith_host: 'add a [fence#NODE] section with an agent from the fence-agents package',
  respawn: 'run the program from a systemd unit instead',
  autojoin: 'to add a node, use "ha invite" and "ha join"',
  crm: 'Pacemaker managed the resources: import them with "ha import pacemaker CIB-FILE"',
  pacemaker: 'Pacemaker managed the resources: import them with "ha import pacemaker CIB-FILE"',
};

export function planOf(source: HeartbeatSource): Plan {
  const {path, settings, resources, nodes, host, notes} = source;
  for (const line of settings) {
    const [word = ''] = line.words;
    const isOff =
      /^(?:crm|pacemaker)$/.test(word) && /^(?:no|off|false)$/i.test(line.words[1] ?? '');
    const why = needless.get(word);
    if (read.includes(word) || isOff) continue;
    if (why !== undefined) notes.needless(line, word, why);
    else notes.missing(line, `${word}: ${ways[word] ?? 'unknown setting'}`);
  }
  const names = new ServiceNames();
  const services = resources.flatMap((line) => {
    const service = serviceOf(line, {nodes, host, notes, names, failsBack: failsBack(settings)});
    return service === null ? [] : [service];
  });
  const dead = settings.find(({words}) => words[0] === 'deadtime');
  const deadMs = parseDuration(dead?.words[1] ?? '');
  if (dead !== undefined && (deadMs ?? 0) < 1_000) {
    notes.missing(
      dead,
      `${dead.words.join(' ')}: this value is invalid or less than 1s, so ha uses its default ` +
        'dead time',
    );
  }
  const keys: readonly Key[] = [
    ['name', 'ha'],
    ['nodes', nodes.join(' ')],
    ...(deadMs === null || deadMs < 1_000 ? [] : [['dead', formatDuration(deadMs)] as const]),
  ];
  const cluster = [{name: 'cluster', keys}, ...linksOf(source), ...othersOf(settings)];
  return {source: path, cluster, services, notes: notes.list()};
}

/** By default heartbeat failed back. `nice_failback on` is the older way to turn that off. */
function failsBack(settings: readonly ResourceLine[]): boolean {
  const [auto] = valuesOf(settings, 'auto_failback').at(-1) ?? [];
  const [nice = 'off'] = valuesOf(settings, 'nice_failback').at(-1) ?? [];
  const off = /^(?:off|no|n|false|0)$/i;
  return auto === undefined ? off.test(nice) : !off.test(auto);
}

function valuesOf(lines: readonly ResourceLine[], word: string): readonly (readonly string[])[] {
  return lines.filter(({words}) => words[0] === word).map(({words}) => words.slice(1));
}

function linksOf(source: HeartbeatSource): readonly PlannedSection[] {
  const {settings, nodes, nodeOfAddress, notes} = source;
  const groups = valuesOf(settings, 'mcast');
  const multicast = [
    ...valuesOf(settings, 'bcast').flatMap((devices) => devices.map((device) => [device])),
    ...groups.map(([device = '', group = '']) => [device, group]),
  ];
  const networks = new Map<string, Map<string, string>>();
  for (const [device = '', address = ''] of valuesOf(settings, 'ucast')) {
    const network = networks.get(device) ?? new Map<string, string>();
    const node = nodeOfAddress.get(address);
    if (node !== undefined) network.set(node, address);
    networks.set(device, network);
  }
  const known = unicastLinks([...networks.values()] satisfies readonly Network[], nodes, notes);
  const unknown = [...networks].filter(([, network]) => nodes.some((node) => !network.has(node)));
  const remark =
    'Not all node addresses on this network are known, so this link uses multicast, not ucast.';
  const sections = [
    ...known,
    ...multicast.map(([iface = '', group = '']) => ({
      name: '',
      keys: [
        ['type', 'multicast'] as const,
        ['iface', iface] as const,
        ...(group === '' ? [] : [['group', group] as const]),
      ],
    })),
    ...unknown.map(([iface]) => ({
      name: '',
      keys: [['type', 'multicast'] as const, ['iface', iface] as const],
      remarks: [remark],
    })),
  ];
  if (sections.length === 0) return [unknownNetwork];
  return sections.map((section, at) => ({...section, name: `hb#${at + 1}`}));
}

function othersOf(settings: readonly ResourceLine[]): readonly PlannedSection[] {
  const targets = [
    ...valuesOf(settings, 'ping').flat(),
    ...valuesOf(settings, 'ping_group').flatMap(([, ...group]) => group),
  ];
  const [device] = valuesOf(settings, 'watchdog').flat();
  return [
    ...(targets.length === 0
      ? []
      : [{name: 'ping', keys: [['targets', [...new Set(targets)].join(' ')] as const]}]),
    ...(device === undefined ? [] : [{name: 'watchdog', keys: [['device', device] as const]}]),
  ];
}
