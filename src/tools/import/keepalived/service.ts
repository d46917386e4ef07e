/**
 * Converts a vrrp_instance, or a vrrp_sync_group with its instances, to one service with its
 * addresses.
 */

import {isIP} from 'node:net';
import type {Key, PlannedSection, PlannedService} from '../plan.ts';
import type {Statement} from './blocks.ts';
import {healthOf} from './health.ts';
import {notifiesOf} from './notifies.ts';
import {isOwner, isStrict, preferenceOf} from './preference.ts';
import {withRoutes} from './routes.ts';
import {
  named,
  blockOn,
  globalsOf,
  isOn,
  keysFor,
  ownView,
  valueOf,
  type KeepalivedSource,
  type NodeView,
  type Unit,
} from './view.ts';

const addressRemark =
  'Unless the cluster has a lease or fencing, this service has class address. As with VRRP, a ' +
  'node then takes over the addresses without proof that the other node is off, so both nodes ' +
  'might have them if the network is split.';
const scriptedRemark =
  'This service has class exclusive, because it runs scripts when it moves. With this class, a ' +
  'node takes over only with proof that the other node has stopped the service. If the scripts ' +
  'only send notifications, set class = address.';
const acceptRemark =
  'With no_accept or vrrp_strict, keepalived dropped packets that were sent to its addresses. ' +
  'ha does not: add a firewall rule if they are only meant for routing.';

const flag: PlannedSection = {
  name: 'fs#1',
  keys: [['type', 'flag']],
  remarks: [
    'The instance had no address, so a flag file shows which node is active. ha cannot see ' +
      'which node keepalived had chosen: the service starts anew, and runs its scripts.',
  ],
};

export function serviceOf(source: KeepalivedSource, unit: Unit): PlannedService {
  const blocks = [...unit.instances, ...(unit.group === null ? [] : [unit.group])];
  const notifies = notifiesOf(source, blocks);
  const preference = preferenceOf(source, unit);
  const addresses = unit.instances.flatMap((one) => addressesOf(source, one));
  const isScripted = notifies.keys.some(([key]) => /^(?:post_start|on_passive)/.test(key));
  const drops = unit.instances.some((one) => dropsPackets(ownView(source), one));
  const remarks = [
    isScripted || addresses.length === 0 ? scriptedRemark : addressRemark,
    ...preference.remarks,
    ...notifies.remarks,
    ...(drops && addresses.length > 0 ? [acceptRemark] : []),
  ];
  const keys: readonly Key[] = [
    ['nodes', preference.nodes.join(' ')],
    ...preference.keys,
    ...trackKeys(source, unit, addresses),
    ...notifies.keys,
  ];
  const resources = withRoutes(source, unit.instances, addresses).map((section, at) => ({
    ...section,
    name: `ip#${at + 1}`,
  }));
  const sections = [...(resources.length === 0 ? [flag] : resources), ...healthOf(source, unit)];
  return {name: unit.name, sections: [{name: 'DEFAULT', keys, remarks}, ...sections]};
}

function dropsPackets(view: NodeView, instance: Statement): boolean {
  const last = named(instance.body, 'accept', 'no_accept').at(-1)?.words[0];
  if (isOwner(instance)) return false;
  return last === undefined ? isStrict(view, instance) : last === 'no_accept';
}

function addressesOf(source: KeepalivedSource, instance: Statement): readonly PlannedSection[] {
  const {notes, views} = source;
  const blocks = named(instance.body, 'virtual_ipaddress', 'virtual_ipaddress_excluded');
  return blocks
    .flatMap(({body}) => body ?? [])
    .flatMap((entry) => {
      const [written = '', ...words] = entry.words;
      const [address = '', length] = written.split('/');
      const version = isIP(address);
      if (version === 0) {
        notes.missing(entry, `${entry.words.join(' ')}: expected an address`);
        return [];
      }
      const after = (word: string): string | null => words[words.indexOf(word) + 1] ?? null;
      const device = words.includes('dev') ? after('dev') : null;
      const label = words.includes('label') ? after('label') : null;
      const deviceOn = (view: NodeView): string => {
        const own = device ?? interfaceOn(view, instance);
        return label?.startsWith(`${own}:`) === true ? label : own;
      };
      const isLabelKept = views.every((view) => deviceOn(view) === label);
      for (const option of lostOptions(words, isLabelKept)) {
        notes.missing(
          entry,
          `${option}: [ip#N] does not support this option; if you need it, add the address ` +
            'with an [app#N] script',
        );
      }
      if (address.includes(':') && after('preferred_lft') === 'forever') {
        notes.changed(`${address} gets preferred_lft 0: the host's own connections do not use it`);
      }
      const keys: readonly Key[] = [
        ['ipname', address],
        ...keysFor('ipdev', views, deviceOn),
        ['netmask', length ?? (version === 4 ? '32' : '128')],
      ];
      const isVirtual = isOn(instance.body, 'use_vmac') || words.includes('use_vmac');
      const remark =
        'The address uses the MAC of the active node. ' +
        'For a virtual MAC see docs/recipes/routed-addresses.md.';
      return [{name: 'ip', keys, ...(isVirtual ? {remarks: [remark]} : {})}];
    });
}

const withValue = 'dev label scope peer brd broadcast preferred_lft track_group'.split(' ');
/**
 * Address options that need no warning. Either the importer converts them, or they only ask for
 * what ha does by default.
 */
const plainOption = /^(?:dev .*|use_vmac|scope global|preferred_lft forever)$/;

/** Returns the address options that `[ip#N]` does not support, each with its value. */
function lostOptions(words: readonly string[], isLabelKept: boolean): readonly string[] {
  const options: string[] = [];
  for (let at = 0; at < words.length; at += 1) {
    const word = words[at]!;
    options.push(withValue.includes(word) ? `${word} ${words[(at += 1)] ?? ''}` : word);
  }
  return options.filter(
    (one) => !plainOption.test(one) && !(isLabelKept && one.startsWith('label ')),
  );
}

/** Returns the interface that an instance uses on a node. */
export function interfaceOn(view: NodeView, instance: Statement): string {
  const {body} = blockOn(view, instance) ?? instance;
  return valueOf(body, 'interface') ?? valueOf(globalsOf(view), 'default_interface') ?? 'eth0';
}

/**
 * Returns the key that says which interfaces ha watches for the service. By default these are the
 * interfaces of its addresses. keepalived also watches the one that carries its advertisements.
 */
function trackKeys(
  source: KeepalivedSource,
  {instances, group}: Unit,
  addresses: readonly PlannedSection[],
): readonly Key[] {
  const tracked = trackedInterfaces(source, [...instances, ...(group === null ? [] : [group])]);
  const usedOn = ({node}: NodeView): readonly string[] =>
    addresses
      .flatMap(({keys}) => keys.filter(([key]) => key === 'ipdev' || key === `ipdev@${node}`))
      .map(([, value]) => value.split(':')[0]!);
  const watchedOn = (view: NodeView): readonly string[] => {
    const primaries = (isTracked: boolean): readonly string[] =>
      instances
        .filter(({body}) => isOn(body, 'dont_track_primary') !== isTracked)
        .map((one) => interfaceOn(view, one));
    const used = usedOn(view).filter((name) => !primaries(false).includes(name));
    return [...new Set([...used, ...primaries(true), ...tracked])];
  };
  const {views} = source;
  if (views.every((view) => watchedOn(view).length === 0)) return [['track', 'no']];
  const isUsual = (view: NodeView): boolean =>
    [...new Set(usedOn(view))].join(' ') === watchedOn(view).join(' ');
  if (views.every(isUsual)) return [];
  return keysFor('track_interface', views, (view) => watchedOn(view).join(' ') || null);
}

/** Reads lines such as `eth0 weight 5 reverse` or `eth0 eth1`. */
function trackedInterfaces(
  {notes}: KeepalivedSource,
  blocks: readonly Statement[],
): readonly string[] {
  const lists = blocks.flatMap(({body}) => named(body, 'track_interface'));
  return lists
    .flatMap(({body}) => body ?? [])
    .flatMap((entry) => {
      const {words} = entry;
      const at = words.indexOf('weight');
      if (at < 0) return words;
      const line = `track_interface ${words.join(' ')}`;
      if (words.includes('reverse')) {
        notes.missing(entry, `${line}: not imported; add a [track#N] that fails while it is up`);
        return [];
      }
      const way = 'ha ignores the weight, and moves the service if this interface is down';
      if (Number(words[at + 1]) !== 0) notes.missing(entry, `${line}: ${way}`);
      return words.slice(0, at);
    });
}
