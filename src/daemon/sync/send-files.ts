/**
 * Sends the configuration files of a service (`sync#i0`) to other nodes. Only files that this
 * daemon has itself loaded without errors are sent. Each receiver decides whether to install them.
 */

import {changedMsOf} from '../../config/edit/bundle.ts';
import {readBundle, sumOf} from '../../config/io/service-bundle.ts';
import type {ServiceConfig} from '../../config/types.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {NodeName} from '../../base/common/ids.ts';
import type {SavedMap} from '../../base/host/saved-map.ts';
import {filesRid, type SyncVerb} from '../../base/common/sync-verbs.ts';
import {type End, type SyncPorts} from './ports.ts';
import {filesTargets} from './synced-files.ts';
import {withOwners} from '../files/owners.ts';
import {askPeer} from '../peers/ask-peer.ts';
import {Deadline} from '../../base/os/deadline.ts';

/** How long a receiver may take to read, check, write and load the files, ms. */
const offerMs = 120_000;

export interface FilesOrder {
  readonly service: ServiceConfig;
  readonly verb: SyncVerb;
  readonly force: boolean;
  readonly dryRun: boolean;
  /**
   * True for a scheduled sync. Such a sync refuses to send files that were edited after the
   * daemon's last reload.
   */
  readonly scheduled: boolean;
  readonly actor: string;
}

export interface SendContext {
  readonly ports: SyncPorts;
  readonly records: SavedMap<string>;
  /** Returns the checksum of the files that the daemon has loaded. Null if it is unknown. */
  readonly loadedSum: (service: string) => string | null;
  readonly progress: (text: string) => void;
}

/** Explains why no node gets the files, and names the command that would send the files. */
function noTargetText({service, verb}: FilesOrder, own: NodeName): string {
  const {name} = service;
  const others = filesTargets(service, 'all', own) ?? [];
  if (others.length === 0) return `${name}: no other node to copy the files to`;
  const [key, order] = verb === 'nodes' ? ['drpnodes', 'drp'] : ['nodes', 'nodes'];
  const what = `nothing was copied: this command skips the nodes in "${key}"`;
  return `${name}: ${what}. To copy to them, run: ha sync ${order} ${name}`;
}

/** Answers a node that asks for the files of a service. */
export async function answerFiles(
  {directory, node}: Pick<SyncPorts, 'directory' | 'node'>,
  service: string,
): Promise<End & {readonly data: unknown}> {
  const read = await readBundle(directory, service);
  if (read.ok && read.value !== null) {
    const entries = await withOwners(directory, read.value.entries);
    return {exit: exitCodes.done, text: '', data: {...read.value, entries}};
  }
  const text = read.ok ? `${service} has no configuration file on ${node}` : read.error.message;
  return {exit: exitCodes.failed, text, data: null};
}

export async function sendFiles(order: FilesOrder, context: SendContext): Promise<End> {
  const {service, force} = order;
  const {ports} = context;
  const refused = notFromHere(order, ports);
  if (refused !== null && !force) return refused;
  const targets = filesTargets(service, order.verb, ports.node) ?? [];
  if (targets.length === 0) {
    return {exit: exitCodes.done, text: noTargetText(order, ports.node)};
  }
  const read = await readBundle(ports.directory, service.name);
  if (!read.ok) return {exit: exitCodes.failed, text: read.error.message};
  if (read.value === null) {
    const {name} = service;
    const text = `nothing to copy: there is no ${name}.conf or ${name}.env on ${ports.node}`;
    return {exit: exitCodes.failed, text};
  }
  const sum = sumOf(read.value);
  const unread = await takeOver(order, context, sum);
  if (unread !== null) return unread;
  const offer = {
    op: 'sync-offer',
    service: service.name,
    sum,
    changedMs: changedMsOf(read.value),
    base: context.records.get(service.name) ?? null,
    force,
    dryRun: order.dryRun,
  } as const;
  context.progress(`${service.name}: files offered to ${targets.join(', ')}`);
  const ends = await Promise.all(
    targets.map(async (node) => ({
      node,
      ...(await askPeer(ports, node, offer, {deadline: Deadline.in(offerMs)})),
    })),
  );
  const taken = ends.some(({exit}) => exit === exitCodes.done);
  if (taken && !order.dryRun) await context.records.keep(service.name, sum);
  for (const {node, text} of ends) ports.log(service.name, filesRid, `${node}: ${firstLine(text)}`);
  const worst = Math.max(...ends.map(({exit}) => exit));
  return {exit: worst, text: ends.map(({node, text}) => `${node}: ${text}`).join('\n')};
}

/**
 * Returns an error if this node may not send the files, else null. As in OpenSVC, the node that
 * runs the service has the authoritative copy. If the service runs nowhere, any of its nodes may
 * send.
 */
function notFromHere({service}: FilesOrder, ports: SyncPorts): End | null {
  const {name, nodes} = service;
  if (!nodes.includes(ports.node)) {
    const what =
      `${ports.node} is not listed in the key "nodes" of ${name}. Such a node normally ` +
      "receives the service's files and does not send them";
    const text = `${what}. To send them anyway, add --force`;
    return {exit: exitCodes.unsafe, text};
  }
  const owner = ports.ownerOf(name);
  if (owner === null || owner === ports.node) return null;
  const text =
    `won't sync this resource for a service not up: ${name} runs on ${owner}\n` +
    `To send ${owner}'s files: ha sync nodes ${name} --node ${owner}\n` +
    `To send ${ports.node}'s files anyway: ha sync nodes ${name} --force`;
  return {exit: exitCodes.unsafe, text};
}

/**
 * Makes sure that the files to be sent are the ones that this daemon has loaded. If they have
 * changed since, a manual sync reloads the configuration first, and a scheduled sync fails. Returns
 * an error, or null if the files may be sent.
 */
async function takeOver(
  {service, scheduled, dryRun, actor}: FilesOrder,
  {ports, loadedSum}: SendContext,
  sum: string,
): Promise<End | null> {
  if (loadedSum(service.name) === sum) return null;
  if (scheduled) {
    const text =
      "nothing was sent, because the service's files have changed since the daemon read " +
      'them. Run: ha daemon reload';
    return {exit: exitCodes.failed, text};
  }
  if (dryRun) return null;
  const {exit, text} = await ports.reload(actor);
  if (exit === exitCodes.done) return null;
  return {exit, text: `nothing was sent: ${text}`};
}

function firstLine(text: string): string {
  return text.split('\n', 1)[0] ?? '';
}
