/**
 * Reproduces the output of OpenHA's commands `service` and `hb` byte for byte, so that existing
 * scripts keep working. docs/reference/openha.md describes what is printed for states that OpenHA
 * does not have.
 */

import type {DaemonView} from '../control/daemon-view.ts';
import type {MediumView} from '../../state/view-nodes.ts';
import type {ServiceView} from '../../state/view-services.ts';
import {padTo, printable} from './text.ts';

/**
 * One line of OpenHA's `monitor` file, which configures the heartbeats. Each line names a sending
 * node. On that node, `hb -s` shows a sender for the line. On all other nodes it shows a receiver.
 */
export interface OpenhaLine {
  /** The node that sends these heartbeats. All other nodes receive them. */
  readonly node: string;
  /** The id of the `[hb#N]` section that corresponds to this line. */
  readonly medium: string;
  /** `eth0:239.131.50.10:1234` or `/dev/sdb:0`. */
  readonly label: string;
}

/** Returns the output of `service -s`. */
export function openhaServices(view: DaemonView): string {
  const lines = view.services.map((service) => {
    const instances = namedInstances(service).map(
      ({role, node, state}) => `\t${role}: ${node}, ${state}\n`,
    );
    return `Service: ${printable(service.name)}\n${instances.join('')}`;
  });
  return `${view.services.length} service(s) defined:\n${lines.join('')}`;
}

/** Returns the output of `service -s -c`, with columns of 16, 16, 14, 16 and 14 characters. */
export function openhaColumns(view: DaemonView): string {
  const rows = view.services.map((service) => {
    const [primary, secondary] = namedInstances(service);
    return [
      service.name,
      primary?.node ?? '',
      primary?.state ?? '',
      secondary?.node ?? '',
      secondary?.state ?? '',
    ];
  });
  const widths = [16, 16, 14, 16, 14];
  return [['service', 'prinode', 'pristate', 'secnode', 'secstate'], ...rows]
    .map((row) => `${row.map((cell, column) => padTo(cell, widths[column]!)).join(' ')}\n`)
    .join('');
}

/** Returns the output of `service -i NAME`. */
export function openhaInfo(view: DaemonView, service: ServiceView): string {
  const [primary, secondary] = namedInstances(service);
  const roles = [
    primary?.node === view.node ? `we are Primary for service ${service.name}\n` : '',
    secondary?.node === view.node ? `we are Secondary for service ${service.name}\n` : '',
  ];
  const states = `${primary?.state ?? 'UNKNOWN'} , ${secondary?.state ?? 'UNKNOWN'}`;
  return `${roles.join('')}Service: ${service.name}\t state: ${states}\n`;
}

interface NamedInstance {
  readonly role: string;
  readonly node: string;
  readonly state: string;
}

/** The first node has the role Primary. All other nodes have the role Secondary. */
function namedInstances(service: ServiceView): readonly NamedInstance[] {
  return service.nodes.map((node, index) => ({
    role: index === 0 ? 'Primary  ' : 'Secondary',
    node,
    state: service.instances.find((instance) => instance.node === node)?.state ?? 'UNKNOWN',
  }));
}

/**
 * Returns the output of `hb -s`: a line for each sender and receiver, in the order of the `monitor`
 * file. If `view` is null because the daemon does not answer, every line is DOWN.
 */
export function openhaLinks(
  view: DaemonView | null,
  lines: readonly OpenhaLine[],
  localDate: (instantMs: number) => string,
): string {
  return lines.map((line) => `interface ${linkState(view, line, localDate)}\n`).join('');
}

function linkState(
  view: DaemonView | null,
  line: OpenhaLine,
  localDate: (instantMs: number) => string,
): string {
  const label = printable(line.label);
  const medium = view?.media.find((candidate) => candidate.id === line.medium);
  const ageMs = view === null || medium === undefined ? null : upAge(view, medium, line.node);
  if (view === null || ageMs === null) return `${label} status DOWN`;
  const pid = view.mediaPids[line.medium] ?? view.pid;
  const updated = localDate(Date.parse(view.at) - ageMs);
  return `${label} pid ${pid} status UP, updated at ${updated}`;
}

/**
 * Returns the age of the last heartbeat from `node` on this link or disk. Returns null if
 * heartbeats from that node are not getting through.
 */
function upAge(view: DaemonView, medium: MediumView, node: string): number | null {
  if (node === view.node) return medium.fault === null ? medium.sentAgeMs : null;
  const peer = medium.peers.find((candidate) => candidate.node === node);
  return peer?.rx === 'up' ? peer.ageMs : null;
}
