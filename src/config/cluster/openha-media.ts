/**
 * Converts OpenHA's monitor file to heartbeat links and heartbeat disks.
 *
 * In OpenHA, each line describes how one node sends. Here, one heartbeat covers all nodes, so it is
 * built from a group of lines, one for each node:
 * - Lines that name the same interface or device form a group. If the nodes name it several times,
 *   the first line of each node goes into one group, the second line into the next, and so on.
 * - Network lines are left over if the nodes use different interface names. These lines are grouped
 *   in the same way, by their order in the file.
 *
 * Each kind of heartbeat is numbered separately: `hb#net1`, `hb#unicast1`, `hb#disk1`.
 */

import {diskId, linkId, nodeName, type NodeName} from '../../base/common/ids.ts';
import {diskConfig} from './disk-lease.ts';
import type {DiskDraft, LinkDraft, MediaDraft} from './drafts.ts';
import {quote, type Report} from '../findings/findings.ts';
import type {DiskLine, MonitorLine, NetLine} from '../read/openha-lines.ts';
import type {Endpoint, LinkEnd} from '../types.ts';

export interface OpenhaMediaOptions {
  readonly nodes: readonly string[];
  readonly report: Report;
  /**
   * The timeout for one disk access, ms. A disk gets a
   * shorter timeout if this one does not fit `ioPerDead` times into the disk's dead time (TIMEOUT
   * in the monitor file). The timeout is never shortened below `ioMsMin`.
   */
  readonly ioMs: number;
  readonly clockErrorRatio: number;
}

/** The TTL with which OpenHA sends multicast packets. */
const ttl = 6;
/**
 * The shortest time limit for one disk access, ms. No shared disk answers reliably within a shorter
 * time.
 */
const ioMsMin = 250;
/**
 * How many disk access timeouts must fit into the dead time of a disk. Timing rule I2 requires room
 * for 3 lease renewal intervals, each as long as 2 accesses, plus 2 more accesses: 3 * 2 + 2 = 8.
 */
const ioPerDead = 8;

export function openhaMedia(
  lines: readonly MonitorLine[],
  options: OpenhaMediaOptions,
): MediaDraft {
  const known = lines.filter((line) => isKnownNode(line, options));
  const nets = known.filter((line): line is NetLine => line.kind === 'net');
  const unicasts = known.filter((line): line is NetLine => line.kind === 'unicast');
  const disks = known.filter((line): line is DiskLine => 'device' in line);
  return {
    links: [
      ...netGroups(nets, options).map((group, index) => netLink(group, index + 1, options.report)),
      ...unicastGroups(unicasts, options).map((group, index) => unicastLink(group, index + 1)),
    ],
    disks: completeGroups(disks, (line) => line.device, options).map((group, index) =>
      diskDraft(group, index + 1, options),
    ),
  };
}

/** One line of the monitor file for each node, in the order of the nodes. */
type Group<Line> = ReadonlyMap<NodeName, Line>;

function isKnownNode(line: MonitorLine, options: OpenhaMediaOptions): boolean {
  if (options.nodes.length === 0 || options.nodes.includes(line.node)) return true;
  const message = `${quote(line.node)} is not a node of the cluster`;
  options.report('HA_CONF_UNKNOWN_NODE', line, message);
  return false;
}

/**
 * Groups the lines of the monitor file by the key that `keyOf` returns. A group has at most one
 * line from each node, and can have none from some nodes. If a node has a second line with the same
 * key, that line goes into a second group.
 */
function groupsByKey<Line extends MonitorLine>(
  lines: readonly Line[],
  keyOf: (line: Line) => string,
): readonly Group<Line>[] {
  const groups: {key: string; lines: Map<NodeName, Line>}[] = [];
  for (const line of lines) {
    const node = nodeName(line.node);
    const key = keyOf(line);
    const open = groups.find((group) => group.key === key && !group.lines.has(node));
    if (open === undefined) groups.push({key, lines: new Map([[node, line]])});
    else open.lines.set(node, line);
  }
  return groups.map((group) => group.lines);
}

/**
 * Groups the heartbeat lines of the OpenHA file by `keyOf`, and returns only the groups that have a
 * line for every node. For each other group, it reports which nodes have no line.
 */
function completeGroups<Line extends MonitorLine>(
  lines: readonly Line[],
  keyOf: (line: Line) => string,
  options: OpenhaMediaOptions,
): readonly Group<Line>[] {
  const complete: Group<Line>[] = [];
  for (const group of groupsByKey(lines, keyOf)) {
    const missing = options.nodes.filter((node) => !group.has(nodeName(node)));
    if (missing.length === 0) complete.push(group);
    else reportMissing([...group.values()], missing, options.report);
  }
  return complete;
}

/**
 * Groups the network lines of an OpenHA configuration into heartbeats. A heartbeat needs one line
 * from each node. If every node has a line for the same interface name, those lines form a
 * heartbeat. The remaining lines are grouped by their order in the file.
 */
function netGroups(
  lines: readonly NetLine[],
  options: OpenhaMediaOptions,
): readonly Group<NetLine>[] {
  const groups = groupsByKey(lines, (line) => line.iface);
  const whole = groups.filter((group) => group.size === options.nodes.length);
  const rest = groups.filter((group) => group.size !== options.nodes.length);
  const left = rest.flatMap((group) => [...group.values()]);
  left.sort((first, second) => first.line - second.line);
  return [...whole, ...completeGroups(left, () => '', options)].sort(
    (first, second) => firstLine(first) - firstLine(second),
  );
}

/**
 * Combines the lines of unicast heartbeats. In a cluster of three or more nodes these lines are
 * refused, because a line does not say which of the other nodes gets the heartbeats.
 */
function unicastGroups(
  lines: readonly NetLine[],
  options: OpenhaMediaOptions,
): readonly Group<NetLine>[] {
  if (options.nodes.length <= 2) return netGroups(lines, options);
  for (const line of lines) {
    const count = options.nodes.length;
    const message = `unicast lines work only with two nodes, but the cluster has ${count}`;
    const hint =
      'Replace these lines with an [hb#N] section in cluster.conf. In it, write type = unicast, ' +
      'and address@NODE = ADDRESS for each node.';
    options.report('HA_CONF_MONITOR_LINE', line, message, hint);
  }
  return [];
}

function firstLine(group: Group<MonitorLine>): number {
  return Math.min(...[...group.values()].map((line) => line.line));
}

function reportMissing(
  lines: readonly MonitorLine[],
  missing: readonly string[],
  report: Report,
): void {
  const line = lines[0]!;
  const message = `this heartbeat has no line for ${missing.join(' and ')}; each node needs one`;
  report('HA_CONF_LINK_INCOMPLETE', line, message, `Write "${lineToWrite(lines, missing[0]!)}".`);
}

function lineToWrite(lines: readonly MonitorLine[], node: string): string {
  const line = lines[0]!;
  const timeout = line.deadMs / 1_000;
  if (!('device' in line)) {
    const {kind, iface, port} = line;
    const address = kind === 'net' ? line.address : 'ADDRESS-OF-THE-OTHER-NODE';
    return [node, kind, iface, address, Math.min(65_535, port + 1), timeout].join(' ');
  }
  const blocks = lines.map((other) => ('block' in other ? other.block : 0));
  return [node, line.kind, line.device, Math.max(...blocks) + 64, timeout].join(' ');
}

function placesOf<Line extends MonitorLine>(group: Group<Line>): LinkDraft['places'] {
  return new Map([...group].map(([node, {file, line}]) => [node, {file, line}]));
}

function deadMsOf(group: Group<MonitorLine>): number {
  return Math.max(...[...group.values()].map((line) => line.deadMs));
}

function netLink(group: Group<NetLine>, number: number, report: Report): LinkDraft {
  const places = placesOf(group);
  const endpoints = new Map([...group].map(([node, {address, port}]) => [node, {address, port}]));
  warnShared(group, report);
  warnUneven(group, report);
  const ends = [...group].map(([node, line]): [NodeName, LinkEnd] => [
    node,
    {
      iface: line.iface,
      address: null,
      listen: unique([...endpoints].filter(([other]) => other !== node).map(([, end]) => end)),
      sendTo: [endpoints.get(node)!],
    },
  ]);
  return {
    places,
    config: {
      id: linkId(`hb#net${number}`),
      kind: 'multicast',
      deadMs: deadMsOf(group),
      ttl,
      loopback: [...group.values()].every((line) => isLoopback(line.iface)),
      ends: new Map(ends),
      place: [...places.values()][0]!,
    },
  };
}

/** The loopback interface is lo on Linux and lo0 on FreeBSD. */
export function isLoopback(iface: string | null): boolean {
  return iface !== null && /^lo\d*$/.test(iface);
}

function unique(endpoints: readonly Endpoint[]): readonly Endpoint[] {
  const seen = new Map(endpoints.map((end) => [`${end.address}:${end.port}`, end]));
  return [...seen.values()];
}

function warnShared(group: Group<NetLine>, report: Report): void {
  const first = new Map<string, NetLine>();
  for (const line of group.values()) {
    const name = `${line.address}:${line.port}`;
    const earlier = first.get(name);
    if (earlier === undefined) first.set(name, line);
    else {
      const found = `the same multicast group and port as the node in line ${earlier.line}`;
      const message = `${line.node} sends to ${found}`;
      report('HA_CONF_SHARED_ENDPOINT', line, message);
    }
  }
}

function warnUneven(group: Group<NetLine>, report: Report): void {
  const [first, ...others] = group.values();
  for (const line of others) {
    if (line.iface === first!.iface) continue;
    const message =
      `this line uses ${line.iface}, but line ${first!.line} uses ` +
      `${first!.iface} for the same heartbeat`;
    report('HA_CONF_LINK_UNEVEN', line, message);
  }
}

/**
 * Creates a unicast heartbeat from OpenHA's configuration lines, one for each node. A node's line
 * gives only the address that it sends to. So the address on which it listens is taken from its
 * peer's line.
 */
function unicastLink(group: Group<NetLine>, number: number): LinkDraft {
  const places = placesOf(group);
  const ends = [...group].map(([node, line]): [NodeName, LinkEnd] => {
    const others = [...group].filter(([other]) => other !== node).map(([, other]) => other);
    const listen = others.map(({address, port}) => ({address, port}));
    return [
      node,
      {
        iface: line.iface,
        address: listen[0]?.address ?? null,
        listen,
        sendTo: [{address: line.address, port: line.port}],
      },
    ];
  });
  return {
    places,
    config: {
      id: linkId(`hb#unicast${number}`),
      kind: 'unicast',
      deadMs: deadMsOf(group),
      ttl: 1,
      loopback: false,
      ends: new Map(ends),
      place: [...places.values()][0]!,
    },
  };
}

function diskDraft(group: Group<DiskLine>, number: number, options: OpenhaMediaOptions): DiskDraft {
  const places = placesOf(group);
  const deadMs = deadMsOf(group);
  const fittingMs = Math.max(ioMsMin, Math.floor(deadMs / ioPerDead));
  const config = diskConfig(
    {
      id: diskId(`hb#disk${number}`),
      device: new Map([...group].map(([node, line]) => [node, line.device])),
      slotBlock: new Map([...group].map(([node, line]) => [node, line.block])),
      place: [...places.values()][0]!,
    },
    {
      ioMs: Math.min(options.ioMs, fittingMs),
      renewMs: null,
      leaseMs: null,
      deadMs,
      slotBlocks: null,
    },
    options.clockErrorRatio,
  );
  return {config, places};
}
