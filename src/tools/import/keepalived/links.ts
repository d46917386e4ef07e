/**
 * Creates heartbeat links for the networks that VRRP uses, and an alert that replaces keepalived's
 * email notifications.
 */

import {isIPv4} from 'node:net';
import {dayMs, hourMs, secondMs} from '../../../config/read/spans.ts';
import {formatDuration} from '../../../base/common/duration.ts';
import {firstLinks} from '../links.ts';
import type {Key, PlannedSection} from '../plan.ts';
import type {Statement} from './blocks.ts';
import {interfaceOn} from './service.ts';
import {
  blockOn,
  globalsOf,
  isOn,
  keysFor,
  named,
  numberOf,
  ownView,
  valueOf,
  within,
  type KeepalivedSource,
  type NodeView,
} from './view.ts';

/** Returns the heartbeat links. Instances with the same interface and addresses share a link. */
export function heartbeatsOf(
  source: KeepalivedSource,
  instances: readonly Statement[],
): readonly PlannedSection[] {
  const links = new Map<string, PlannedSection>();
  for (const instance of instances) {
    const addresses = addressKeys(source, instance);
    const interfaces = keysFor('iface', source.views, (view) => interfaceOn(view, instance));
    const isUnicast = addresses.length > 0;
    const keys: readonly Key[] = [
      ['type', isUnicast ? 'unicast' : 'multicast'],
      ...addresses,
      ...interfaces,
    ];
    const link = JSON.stringify(keys);
    if (!links.has(link)) links.set(link, {name: `hb#${links.size + 1}`, keys});
  }
  return firstLinks([...links.values()], source.notes);
}

/**
 * Returns the addresses of the nodes for a unicast link. Empty if the link must use multicast,
 * because keepalived did so or because an address is unknown.
 */
function addressKeys(source: KeepalivedSource, instance: Statement): readonly Key[] {
  const {views, ownNode, isForAll, nodeOfAddress, notes} = source;
  const peers = peersOf(ownView(source), instance);
  if (peers.length === 0) return [];
  const others = views.filter(({node}) => node !== ownNode).map(({node}) => node);
  const found = new Map<string, string>();
  for (const view of isForAll ? views : [ownView(source)]) {
    const body = blockOn(view, instance)?.body ?? null;
    const own = valueOf(body, 'unicast_src_ip') ?? valueOf(body, 'mcast_src_ip');
    if (own !== null && isIPv4(own)) found.set(view.node, own);
  }
  const known = new Set(found.values());
  for (const peer of peers.filter((address) => isIPv4(address) && !known.has(address))) {
    const node = nodeOfAddress.get(peer) ?? (others.length === 1 ? others[0]! : null);
    if (node !== null && !found.has(node)) found.set(node, peer);
  }
  const lacking = views.map(({node}) => node).filter((node) => !found.has(node));
  if (lacking.length === 0) return views.map(({node}) => [`address@${node}`, found.get(node)!]);
  const text =
    `unicast_peer: the address of ${lacking.join(' and ')} is unknown, so the heartbeat uses ` +
    'multicast. To use unicast, set type = unicast in [hb#N] and add address@NODE for each node';
  notes.missing(named(instance.body, 'unicast_peer')[0] ?? instance, text);
  return [];
}

function peersOf(view: NodeView, instance: Statement): readonly string[] {
  const block = blockOn(view, instance);
  return named(block?.body ?? null, 'unicast_peer').flatMap(({body}) =>
    (body ?? []).map(({words}) => words[0] ?? ''),
  );
}

/**
 * Returns all `unicast_peer` addresses that are configured for this node. They are used to look up
 * the names of the other nodes.
 */
export function peerAddresses(view: NodeView): readonly string[] {
  const found = named(view.statements, 'vrrp_instance').flatMap((one) => peersOf(view, one));
  return [...new Set(found)];
}

const trackRemark =
  'If an interface goes down, the service moves after track_delay, and stays if no other node is ' +
  'better. keepalived gave the address up at once.';

/**
 * Returns the keys of [cluster] for the times. `dead` is the time without advertisements after
 * which VRRP counts a node as down.
 */
export function timesOf(
  source: KeepalivedSource,
  instances: readonly Statement[],
): {readonly keys: readonly Key[]; readonly remarks: readonly string[]} {
  if (instances.length === 0) return {keys: [], remarks: []};
  const view = ownView(source);
  const valuesOf = (word: string): readonly (number | null)[] =>
    instances.map(({body}) => numberOf(body, word) ?? numberOf(globalsOf(view), `vrrp_${word}`));
  const silences = valuesOf('down_timer_adverts').map(
    (count, at) => ((count ?? 3) + 1) * (numberOf(instances[at]!.body, 'advert_int') ?? 1),
  );
  const deadMs = within(Math.max(...silences) * secondMs, secondMs, hourMs);
  const dead = formatDuration(deadMs);
  const fastestMs = Math.round(Math.min(...silences) * secondMs);
  if (fastestMs > 0 && fastestMs < Math.round(deadMs)) {
    source.notes.changed(
      `all services fail over after ${dead}, although advert_int gave one of them ` +
        `${formatDuration(fastestMs)}. The cluster has one time for this: "dead" in [cluster]`,
    );
  }
  const refreshes = valuesOf('garp_master_refresh').flatMap((one) => (one ? [one] : []));
  const refreshMs = within(Math.min(...refreshes) * secondMs, secondMs, dayMs);
  const keys: readonly Key[] = [
    ['dead', dead],
    ['track_delay', dead],
    ...(refreshes.length === 0 ? [] : [['announce_interval', formatDuration(refreshMs)] as const]),
  ];
  return {keys, remarks: [trackRemark]};
}

export function alertOf(
  source: KeepalivedSource,
  blocks: readonly Statement[],
): readonly PlannedSection[] {
  const body = globalsOf(ownView(source));
  const receivers = named(body, 'notification_email').flatMap((one) =>
    (one.body ?? []).flatMap(({words}) => words),
  );
  const isWanted =
    isOn(body, 'smtp_alert') ||
    isOn(body, 'smtp_alert_vrrp') ||
    blocks.some((block) => isOn(block.body, 'smtp_alert'));
  if (receivers.length === 0) return [];
  if (!isWanted) {
    for (const one of named(body, 'notification_email')) {
      source.notes.needless(one, 'notification_email', 'no vrrp_instance had smtp_alert');
    }
    return [];
  }
  const [, host = '127.0.0.1', port = '25'] = named(body, 'smtp_server')[0]?.words ?? [];
  const from = valueOf(body, 'notification_email_from');
  const remark =
    'ha sends mail only for persistent faults, not for every state change. To send a test ' +
    'mail, run "ha alert test".';
  return [
    {
      name: 'alert#1',
      keys: [
        ['mail', receivers.join(' ')],
        ...(from === null ? [] : [['from', from] as const]),
        ['smtp', `smtp://${host.includes(':') ? `[${host}]` : host}:${port}`],
      ],
      remarks: [remark],
    },
  ];
}
