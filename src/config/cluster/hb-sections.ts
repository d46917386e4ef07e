/** Reads the sections `[hb#N]` of cluster.conf. */

import {diskId, linkId, nodeName, type NodeName} from '../../base/common/ids.ts';
import {familyOf, isLinkLocal} from '../../base/common/ip-address.ts';
import {ipv6GroupOf} from '../read/address-values.ts';
import {bucketKeys, readBucket} from './bucket.ts';
import {diskConfig} from './disk-lease.ts';
import type {DiskDraft, LinkDraft, MediaDraft} from './drafts.ts';
import {quote, type Report} from '../findings/findings.ts';
import type {IniSection} from '../read/ini.ts';
import type {KeyTable} from '../read/key-spec.ts';
import {diskKeys, multicastKeys, unicastKeys} from '../keys.ts';
import {slotBlocksMax} from '../findings/limits.ts';
import {isLoopback} from './openha-media.ts';
import {nearest} from '../read/nearest.ts';
import type {Place} from '../findings/place.ts';
import {readSection, type Section} from '../section/section.ts';
import type {LinkEnd} from '../types.ts';

export interface HbOptions {
  readonly nodes: readonly string[];
  readonly report: Report;
  /** The dead time of links without the key `dead`. */
  readonly deadMs: number;
  /** The default timeout for one disk access, ms. */
  readonly ioMs: number;
  readonly clockErrorRatio: number;
}

/**
 * The default UDP port of heartbeat N. Each heartbeat has its own port, so that several heartbeats
 * can use the same address.
 */
function portDefault(number: number): number {
  return 10_000 + number - 1;
}

export function hbSections(sections: readonly IniSection[], options: HbOptions): MediaDraft {
  const links: LinkDraft[] = [];
  const disks: DiskDraft[] = [];
  for (const section of sections) {
    const number = sectionNumber(section, options.report);
    if (number === null) continue;
    switch (typeOf(section, options.report)) {
      case 'multicast':
        links.push(multicastLink(section, number, options));
        break;
      case 'unicast':
        links.push(...unicastLink(section, number, options));
        break;
      case 'disk':
        disks.push(...disk(section, options));
        break;
      case 'bucket':
        disks.push(...readBucket(section.name, sectionOf(section, bucketKeys, options), options));
        break;
      case null:
        break;
    }
  }
  return {links, disks};
}

/**
 * Returns N of `[hb#N]`. N must be from 1 to 254, because it is also the last byte of the default
 * multicast group.
 */
function sectionNumber(section: IniSection, report: Report): number | null {
  const match = /^hb#([1-9]\d{0,2})$/.exec(section.name);
  const number = match === null ? 0 : Number(match[1]);
  if (number >= 1 && number <= 254) return number;
  const message = `expected [hb#1] to [hb#254], found ${quote(`[${section.name}]`)}`;
  report('HA_CONF_BAD_VALUE', section, message, 'Number the heartbeats, beginning with 1.');
  return null;
}

type HbType = 'multicast' | 'unicast' | 'disk' | 'bucket';

/** Reads only `type`, because the other keys depend on the type. */
function typeOf(section: IniSection, report: Report): HbType | null {
  const entries = section.entries.filter((entry) => entry.key === 'type');
  const keys = {type: multicastKeys.type};
  const type = readSection({...section, entries}, keys, {report, nodes: []}).get('type');
  if (type === null && entries.length === 0) {
    // The key `type` is missing, perhaps because it is misspelt. Look for a similar key here,
    // because the usual check for misspelt keys does not run on a section without a type.
    const slip = section.entries.find((entry) => nearest(entry.key, ['type']) !== null);
    const found = slip === undefined ? '' : `; ${quote(slip.key)} may be a misspelling`;
    const message = `[${section.name}] lacks the key "type"${found}`;
    const hint = 'Write type = multicast, unicast, disk or bucket.';
    report('HA_CONF_MISSING_KEY', slip ?? section, message, hint);
  }
  return type;
}

/** Reads all keys except `type`, which was already read. */
function sectionOf<Keys extends KeyTable>(
  section: IniSection,
  keys: Keys,
  options: HbOptions,
): Section<Keys> {
  const entries = section.entries.filter((entry) => entry.key !== 'type' || entry.scope !== null);
  return readSection({...section, entries}, keys, options);
}

function everyNode<Value>(
  options: HbOptions,
  valueOf: (node: NodeName, rank: number) => Value,
): ReadonlyMap<NodeName, Value> {
  const entries = options.nodes.map((name, rank): [NodeName, Value] => [
    nodeName(name),
    valueOf(nodeName(name), rank),
  ]);
  return new Map(entries);
}

function multicastLink(section: IniSection, number: number, options: HbOptions): LinkDraft {
  const values = sectionOf(section, multicastKeys, options);
  const seats = everyNode(options, (node) => seatOf(values, node, options.report));
  const isIpv6 = [...seats.values()].some(({address}) => familyOf(address ?? '') === 6);
  const group = values.get('group') ?? (isIpv6 ? ipv6GroupOf(number) : `239.192.71.${number}`);
  checkFamily(values, {seats, leader: group}, options.report);
  const endpoints = [{address: group, port: values.get('port') ?? portDefault(number)}];
  const ends = everyNode(options, (node): LinkEnd => {
    return {...seats.get(node)!, listen: endpoints, sendTo: endpoints};
  });
  const onLoopback = [...ends.values()].every((end) => isLoopback(end.iface));
  return {
    places: everyNode(options, () => values.placeOf('group')),
    inheritsDead: values.get('dead') === null,
    config: {
      id: linkId(section.name),
      kind: 'multicast',
      deadMs: values.get('dead') ?? options.deadMs,
      ttl: values.get('ttl'),
      loopback: values.get('loopback') ?? (onLoopback && ends.size > 0),
      ends,
      place: values.place,
    },
  };
}

function unicastLink(
  section: IniSection,
  number: number,
  options: HbOptions,
): readonly LinkDraft[] {
  const values = sectionOf(section, unicastKeys, options);
  const seats = everyNode(options, (node) => seatOf(values, node, options.report));
  const own = everyNode(options, (node) => {
    const {address} = seats.get(node)!;
    if (!values.has('address', node)) missing(section, `address@${node}`, options.report);
    return {address: address ?? '', port: values.get('port', node) ?? portDefault(number)};
  });
  if ([...own.values()].some((end) => end.address === '')) return [];
  checkFamily(values, {seats, leader: [...own.values()][0]?.address ?? ''}, options.report);
  const ends = everyNode(options, (node): LinkEnd => {
    const end = own.get(node)!;
    const others = [...own].filter(([other]) => other !== node).map(([, other]) => other);
    const {iface} = seats.get(node)!;
    return {iface, address: end.address, listen: [end], sendTo: others};
  });
  const config = {
    id: linkId(section.name),
    kind: 'unicast' as const,
    deadMs: values.get('dead') ?? options.deadMs,
    ttl: 1,
    loopback: false,
    ends,
    place: values.place,
  };
  const places = everyNode(options, (node) => values.placeOf('address', node));
  return [{config, places, inheritsDead: values.get('dead') === null}];
}

type Seat = Pick<LinkEnd, 'iface' | 'address'>;

interface SeatValues {
  get(key: keyof Seat, node: NodeName): string | null;
  placeOf(key: 'address', node: NodeName): Place;
}

/**
 * The interface and the address of a node. The scope of a link-local address becomes the interface,
 * because the other nodes reach that address through interfaces of their own.
 */
function seatOf(values: SeatValues, node: NodeName, report: Report): Seat {
  const [address = null, scope = null] = values.get('address', node)?.split('%') ?? [];
  const iface = values.get('iface', node) ?? scope;
  if (scope !== null && scope !== iface) {
    const message = `the address of ${node} is on ${scope}, but its "iface" is ${iface}`;
    report('HA_CONF_BAD_VALUE', values.placeOf('address', node), message, 'Name one interface.');
  }
  return {iface, address};
}

/** Checks that all addresses of a link are of the family of `leader`, and have their interface. */
function checkFamily(
  values: SeatValues,
  {seats, leader}: {readonly seats: ReadonlyMap<NodeName, Seat>; readonly leader: string},
  report: Report,
): void {
  for (const [node, {iface, address}] of seats) {
    const place = values.placeOf('address', node);
    if (address !== null && familyOf(address) !== familyOf(leader)) {
      const message = `one link cannot use both ${leader} and ${address}`;
      report('HA_CONF_BAD_VALUE', place, message, 'Use either IPv4 or IPv6 in each [hb#N].');
      return;
    }
    const needsOne = address === null ? familyOf(leader) === 6 : isLinkLocal(address);
    if (iface !== null || !needsOne) continue;
    const message = `${address ?? leader} needs the key "iface" for ${node}`;
    report('HA_CONF_MISSING_KEY', place, message, 'Write iface = eth0.');
    return;
  }
}

function missing(section: IniSection, key: string, report: Report): void {
  const message = `[${section.name}] lacks the key "${key}"`;
  report('HA_CONF_MISSING_KEY', section, message, `Write ${key} = ...`);
}

function disk(section: IniSection, options: HbOptions): readonly DiskDraft[] {
  const values = sectionOf(section, diskKeys, options);
  const devices = everyNode(options, (node) => {
    const device = values.get('device', node);
    if (!values.has('device', node)) missing(section, `device@${node}`, options.report);
    return device ?? '';
  });
  const slots = slotsOf(section, values, options);
  if (slots === null || [...devices.values()].includes('')) return [];
  const config = diskConfig(
    {id: diskId(section.name), device: devices, slotBlock: slots, place: values.place},
    {
      ioMs: values.get('io') ?? options.ioMs,
      renewMs: values.get('renew'),
      leaseMs: values.get('lease'),
      deadMs: values.get('dead'),
      slotBlocks: values.get('slot_blocks'),
    },
    options.clockErrorRatio,
  );
  const places = everyNode(options, (node): Place => values.placeOf('slot', node));
  return [{config, places}];
}

/**
 * Returns the slot of every node. If the section has no key `slot`, the slots follow each other in
 * the order of the nodes.
 */
function slotsOf(
  section: IniSection,
  values: Section<typeof diskKeys>,
  options: HbOptions,
): ReadonlyMap<NodeName, number> | null {
  const blocks = values.get('slot_blocks') ?? slotBlocksMax;
  if (!section.entries.some((entry) => entry.key === 'slot')) {
    return everyNode(options, (_, rank) => rank * blocks);
  }
  const slots = everyNode(options, (node) => values.get('slot', node) ?? -1);
  const without = [...slots.keys()].filter((node) => !values.has('slot', node));
  for (const node of without) missing(section, `slot@${node}`, options.report);
  return [...slots.values()].includes(-1) ? null : slots;
}
