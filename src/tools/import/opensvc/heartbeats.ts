/** Converts the heartbeats in OpenSVC's cluster.conf to our sections. */

import type {IniSection} from '../../../config/read/ini.ts';
import {parseDuration} from '../../../base/common/duration.ts';
import {keyLines, valueOn, type IniView} from '../ini-view.ts';
import {changed, missing, type ImportNote} from '../types.ts';

export interface Surroundings {
  readonly nodes: readonly string[];
  /** The IPv4 address of each node. Nodes without a known address are left out. */
  readonly addresses: ReadonlyMap<string, string>;
}

export interface Part {
  readonly lines: readonly string[];
  readonly notes: readonly ImportNote[];
}

const numbersMax = 254;

export function convertHeartbeats(file: IniView, around: Surroundings): Part {
  const written = file.family('hb');
  const numbers = numbersFor(written.map(({name}) => name));
  const parts = written.map(({section}, at) => convert(section, numbers[at]!, around));
  if (written.length > 0) {
    return {
      lines: parts.flatMap(({lines}) => lines),
      notes: parts.flatMap(({notes}) => notes),
    };
  }
  const text =
    'no heartbeat was configured in OpenSVC, so the import added [hb#1], which uses multicast; ' +
    'add a second network or a disk';
  return {lines: ['[hb#1]', 'type = multicast', ''], notes: [changed(text)]};
}

/**
 * Returns the N of `[hb#N]` for each of OpenSVC's heartbeat sections. If the name after the `#` is
 * a valid number, that number is kept. Any other name gets the lowest number that is unused.
 */
function numbersFor(names: readonly string[]): readonly number[] {
  const isNumber = (name: string): boolean => /^[1-9]\d{0,2}$/.test(name);
  const taken = new Set(names.filter(isNumber).map(Number));
  return names.map((name) => {
    if (isNumber(name) && Number(name) <= numbersMax) return Number(name);
    let free = 1;
    while (taken.has(free)) free += 1;
    taken.add(free);
    return free;
  });
}

function convert(section: IniSection, number: number, around: Surroundings): Part {
  const type = valueOn(section, 'type', null)?.toLowerCase() ?? '';
  const head = [`[hb#${number}]`, `type = ${type}`];
  const dead = deadLines(section);
  const only = valueOn(section, 'nodes', null);
  const notes =
    only === null ? [] : [changed(`[${section.name}] now connects all nodes, not only ${only}`)];
  if (type === 'unicast') {
    const part = unicast(section, number, around);
    return {lines: [...head, ...part.lines, ...dead, ''], notes: [...notes, ...part.notes]};
  }
  if (type === 'multicast') {
    const lines = [...interfaceLines(section, around), ...groupLines(section)];
    return {lines: [...head, ...lines, ...dead, ''], notes};
  }
  if (type === 'disk') {
    const device = keyLines('device', around.nodes, (node) => valueOn(section, 'dev', node));
    const text =
      `the disk of [${section.name}] will be written in ha's format, which OpenSVC cannot read: ` +
      'stop OpenSVC on all nodes before the first ha daemon starts';
    return {lines: [...head, ...device, ''], notes: [...notes, changed(text)]};
  }
  const text =
    `[${section.name}] ${type ? `type = ${type} is not supported` : 'does not set a type'}: ` +
    'use a network or a shared disk for this heartbeat';
  return {lines: [], notes: [missing(text)]};
}

/**
 * Converts a unicast heartbeat. understudy needs the IP address of each node, whereas OpenSVC can
 * also look it up by name. So if the section gives no IPv4 address for a node, the address is taken
 * from `around.addresses`.
 */
function unicast(section: IniSection, number: number, around: Surroundings): Part {
  const unknown: string[] = [];
  const addresses = keyLines('address', around.nodes, (node) => {
    const written = valueOn(section, 'addr', node) ?? '';
    if (/^\d+\.\d+\.\d+\.\d+$/.test(written) && written !== '0.0.0.0') return written;
    const name = written === '' || written === '0.0.0.0' ? node : written;
    const found = around.addresses.get(name);
    if (found === undefined) unknown.push(node);
    return found ?? null;
  });
  const lines = [...addresses, ...interfaceLines(section, around)];
  const text = `[${section.name}] uses UDP instead of TCP: allow UDP in the firewalls`;
  const who = unknown.join(' and ');
  const lost = `the address of ${who} is unknown: set address@NODE in [hb#${number}]`;
  return {lines, notes: [changed(text), ...(unknown.length === 0 ? [] : [changed(lost)])]};
}

function interfaceLines(section: IniSection, {nodes}: Surroundings): readonly string[] {
  return keyLines('iface', nodes, (node) => valueOn(section, 'intf', node));
}

/** Keeps OpenSVC's multicast group, because the network may not allow any other group. */
function groupLines(section: IniSection): readonly string[] {
  const group = valueOn(section, 'addr', null);
  return group === null ? [] : [`group = ${group}`];
}

/** Converts `timeout` to `dead`. A plain number means seconds. Empty if there is no timeout. */
function deadLines(section: IniSection): readonly string[] {
  const written = valueOn(section, 'timeout', null);
  if (written === null) return [];
  const text = /^\d+$/.test(written) ? `${written}s` : written;
  return parseDuration(text) === null ? [] : [`dead = ${text}`];
}
