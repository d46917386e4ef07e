/** Checks that there are enough heartbeats, and that they do not conflict with each other. */

import type {NodeName} from '../../base/common/ids.ts';
import type {ClusterDraft} from '../draft.ts';
import type {DiskDraft, LinkDraft} from '../cluster/drafts.ts';
import type {Report} from '../findings/findings.ts';
import type {Place} from '../findings/place.ts';
import type {LinkEnd} from '../types.ts';

export function checkMedia(draft: ClusterDraft, report: Report): void {
  checkCount(draft, report);
  checkEndpoints(draft.media.links, report);
  checkSlots(draft.media.disks, report);
}

function checkCount(draft: ClusterDraft, report: Report): void {
  const {links, disks} = draft.media;
  if (draft.config.nodes.length < 2 || links.length + disks.length > 1) return;
  const only = links[0] ?? disks[0];
  if (only === undefined) {
    report('HA_CONF_NO_LINK', draft.place, 'no heartbeat is configured; configure at least two');
  } else {
    const message = `${only.config.id} is the only heartbeat; configure at least two`;
    report('HA_CONF_SINGLE_LINK', only.config.place, message);
  }
}

interface Use {
  readonly link: LinkDraft;
  readonly node: NodeName;
  /** The `ADDRESS:PORT` on which the node receives. */
  readonly name: string;
}

/** Reports two links with the same address and port. Each would receive the other's heartbeats. */
function checkEndpoints(links: readonly LinkDraft[], report: Report): void {
  const owners = new Map<string, string>();
  const told = new Set<string>();
  for (const {link, node, name} of links.flatMap(usesOf)) {
    const {id, place} = link.config;
    const owner = owners.get(`${node} ${name}`) ?? id;
    owners.set(`${node} ${name}`, owner);
    if (owner === id || told.has(`${owner} ${id} ${name}`)) continue;
    told.add(`${owner} ${id} ${name}`);
    const found = `${id} and ${owner} both use ${name}`;
    const message = `${found}, but each heartbeat needs its own address or port`;
    report('HA_CONF_DUPLICATE_ENDPOINT', link.places.get(node) ?? place, message);
  }
  for (const link of links) if (link.config.kind === 'unicast') checkTwins(link, report);
  checkCopies(links, report);
}

/**
 * Reports a unicast link that may need the same address and port as a multicast link, so that one
 * of the two would not work. This can happen because a multicast link binds its port on two
 * addresses: the group address, and the address of its interface.
 */
function checkCopies(links: readonly LinkDraft[], report: Report): void {
  const groups = links.filter(({config}) => config.kind === 'multicast' && !config.loopback);
  for (const {config, places} of links) {
    if (config.kind !== 'unicast') continue;
    for (const [node, end] of config.ends) {
      const group = groups.find((one) => mayMeet(one.config.ends.get(node), end));
      if (group === undefined) continue;
      const port = end.listen[0]!.port;
      const message =
        `${config.id} and ${group.config.id} both use port ${port}, ` +
        `possibly on the same address`;
      const hint =
        `Give ${config.id} another port, or set "iface" in both sections if they use different ` +
        'interfaces.';
      report('HA_CONF_DUPLICATE_ENDPOINT', places.get(node) ?? config.place, message, hint);
      break;
    }
  }
}

/**
 * True if a node's multicast endpoint (`group`) and its unicast endpoint (`own`) might bind the
 * same address and port. If `group` has only an interface name, its address is not known here. The
 * addresses are then assumed to be equal, unless `own` names a different interface.
 */
function mayMeet(group: LinkEnd | undefined, own: LinkEnd): boolean {
  if (group === undefined || (group.iface === null && group.address === null)) return false;
  if (!group.listen.some(({port}) => own.listen.some((end) => end.port === port))) return false;
  if (group.address !== null) return own.listen.some(({address}) => address === group.address);
  return own.iface === null || own.iface === group.iface;
}

function usesOf(link: LinkDraft): readonly Use[] {
  return [...link.config.ends].flatMap(([node, end]) =>
    end.listen.map(({address, port}) => ({link, node, name: `${address}:${port}`})),
  );
}

/**
 * Reports an error if two nodes of a unicast link are configured to listen on the same address and
 * port. Each node needs its own address or port.
 */
function checkTwins(link: LinkDraft, report: Report): void {
  const owners = new Map<string, NodeName>();
  for (const {node, name} of usesOf(link)) {
    const owner = owners.get(name) ?? node;
    owners.set(name, owner);
    if (owner === node) continue;
    const rule = 'each node needs its own address or port';
    const message = `${node} and ${owner} both use ${name}, but ${rule}`;
    report('HA_CONF_DUPLICATE_ENDPOINT', link.places.get(node) ?? link.config.place, message);
  }
}

interface Slot {
  readonly owner: string;
  readonly device: string;
  readonly first: number;
  /** The number of the first block after the slot. */
  readonly end: number;
  readonly place: Place;
}

/**
 * Reports disk heartbeat slots that overlap. (A slot is the area of the disk that one node writes.)
 * Whether two slots are on the same disk is judged by the device path. Paths can differ between
 * nodes, so the check runs once with each node's paths.
 */
function checkSlots(disks: readonly DiskDraft[], report: Report): void {
  const told = new Set<string>();
  const readers = new Set(disks.flatMap((disk) => [...disk.config.device.keys()]));
  for (const reader of readers) {
    const slots = disks.flatMap((disk) => slotsOf(disk, reader));
    slots.sort((left, right) => compare(left.device, right.device) || left.first - right.first);
    for (const [index, slot] of slots.entries()) {
      const before = slots[index - 1];
      if (before === undefined || before.device !== slot.device) continue;
      if (slot.first >= before.end || told.has(`${before.owner} ${slot.owner}`)) continue;
      told.add(`${before.owner} ${slot.owner}`);
      reportOverlap(before, slot, report);
    }
  }
}

function slotsOf(disk: DiskDraft, reader: NodeName): readonly Slot[] {
  const {config} = disk;
  return [...config.slotBlock].map(([node, first]) => ({
    owner: `${node} in ${config.id}`,
    device: config.device.get(reader) ?? '',
    first,
    end: first + config.slotBlocks,
    place: disk.places.get(node) ?? config.place,
  }));
}

function reportOverlap(before: Slot, slot: Slot, report: Report): void {
  const later = slot.place.line >= before.place.line ? slot : before;
  const range = ({first, end, owner}: Slot): string =>
    `${owner} (${end - first === 1 ? `block ${first}` : `blocks ${first} to ${end - 1}`})`;
  const found = `${range(before)} and ${range(slot)}`;
  const message = `two heartbeat areas (slots) overlap on ${slot.device}: ${found}`;
  const hint =
    `Move one slot to block ${Math.max(before.end, slot.end)} or higher, ` +
    `or reduce slot_blocks.`;
  report('HA_CONF_SLOT_OVERLAP', later.place, message, hint);
}

function compare(left: string, right: string): number {
  if (left === right) return 0;
  return left < right ? -1 : 1;
}
