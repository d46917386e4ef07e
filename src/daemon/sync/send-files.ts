/**
 * Carries out `ha sync` for the configuration files of a service (`sync#i0`). The files are
 * distributed by `ha apply`, so they reach all nodes or none, and appear in `ha config history`.
 *
 * `ha apply` distributes all files of a node, and the nodes can only activate the same
 * configuration. The sync is therefore refused if files that do not belong to the service differ
 * too, because it would apply an edit that nobody has asked for, or overwrite one.
 */

import {belongsTo} from '../../config/edit/bundle.ts';
import type {ServiceConfig} from '../../config/types.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {someOf} from '../../base/common/plural.ts';
import {filesRid, type SyncVerb} from '../../base/common/sync-verbs.ts';
import type {ApplyReport, NodeOutcome} from '../../operator/control/apply-types.ts';
import type {Difference, FilesComparison} from '../files/differences.ts';
import {filesTargets} from './files-targets.ts';
import type {End, FilesPorts} from './ports.ts';
import {askPostsync} from './postsync.ts';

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

const sameFiles = 'already has the same files';

export async function sendFiles(order: FilesOrder, ports: FilesPorts): Promise<End> {
  const {service, verb, force, dryRun, actor} = order;
  const refused = force ? null : notFromHere(order, ports);
  if (refused !== null) return refused;
  const targets = filesTargets(service, verb, ports.node) ?? [];
  if (targets.length === 0) return {exit: exitCodes.done, text: noTargetText(order, ports.node)};
  const compared = await ports.files().compare();
  const changesOn = (node: NodeName): readonly Difference[] | undefined =>
    compared.byNode.get(node)?.filter(({path}) => belongsTo(service.name, path));
  // Without a change, neither another edit nor an unreachable third node is an obstacle.
  if (targets.every((node) => changesOn(node)?.length === 0)) {
    return {exit: exitCodes.done, text: targets.map((node) => `${node}: ${sameFiles}`).join('\n')};
  }
  const obstacle = whyNotApplicable(order, compared);
  if (obstacle !== null) return obstacle;
  const what = `synced the files of ${service.name}`;
  const {exit, text, report} = await ports.files().applyOwn({what, force, dryRun}, actor);
  if (report === null) return {exit, text};
  ports.log(service.name, filesRid, `applying the files: ${report.result}`);
  const isUpdated = ({node, state}: NodeOutcome): boolean =>
    state === 'in-force' && (changesOn(node as NodeName)?.length ?? 0) > 0;
  const updated = report.nodes.filter(isUpdated).map(({node}) => node as NodeName);
  const faults = await askPostsync(ports, service.name, updated);
  const lines = reportLines(report, {own: ports.node, changesOn});
  return {
    exit: faults.length > 0 ? exitCodes.failed : exit,
    text: [...lines, ...faults].join('\n'),
  };
}

/** Returns a refusal if applying this node's files would do more than the command has asked. */
function whyNotApplicable({service, scheduled}: FilesOrder, compared: FilesComparison): End | null {
  if (scheduled && !compared.isLoaded) {
    const text =
      'nothing was sent, because the files have changed since the daemon read them. ' +
      'Run: ha daemon reload';
    return {exit: exitCodes.failed, text};
  }
  // A node that has not answered will get all edits that are not applied yet.
  const differences = [...compared.byNode.values()].flatMap((one) => one ?? compared.unapplied);
  const paths = new Set(differences.map(({path}) => path));
  const others = [...paths].filter((path) => !belongsTo(service.name, path));
  if (others.length === 0) return null;
  const text =
    `nothing was sent, because files that do not belong to ${service.name} differ between the ` +
    `nodes too (${someOf(others)})\n` +
    'To see the differences: ha config diff\n' +
    "To apply all of this node's files: ha apply";
  return {exit: exitCodes.unsafe, text};
}

interface Sender {
  readonly own: NodeName;
  readonly changesOn: (node: NodeName) => readonly Difference[] | undefined;
}

/** Describes the outcome on each node, and what the change means for the services. */
function reportLines(report: ApplyReport, sender: Sender): readonly string[] {
  const isShown = ({node, lines}: NodeOutcome): boolean => node !== sender.own || lines.length > 0;
  const confirmation =
    'nothing was sent, because this change must be confirmed. To do that, run: ha apply';
  const ofNodes = report.nodes.filter(isShown).flatMap((one) => nodeLines(report, one, sender));
  if (report.result === 'refused') return ofNodes;
  return [
    ...ofNodes,
    ...report.services.map(({service, text}) => `${service}: ${text}`),
    ...report.warnings,
    ...(report.result === 'unconfirmed' ? [confirmation] : []),
  ];
}

function nodeLines(
  {files}: ApplyReport,
  {node, state, lines}: NodeOutcome,
  {changesOn}: Sender,
): readonly string[] {
  const indented = (texts: readonly string[]): string[] => texts.map((text) => `  ${text}`);
  if (state === 'refuses') return [`${node}: refused`, ...indented(lines)];
  if (state === 'failed') return [`${node}: the files are not active yet`, ...indented(lines)];
  const changes = changesOn(node as NodeName);
  if (changes === undefined) return [`${node}: it fetches the files when it is back`];
  if (changes.length === 0) return [`${node}: ${sameFiles}`];
  const heading = state === 'accepts' ? 'would be updated' : 'updated';
  const details = changes.flatMap(({path, change}) => {
    const diff = files.find((file) => file.path === path)?.lines ?? [];
    const edited = change === 'changed' ? diff.filter((line) => /^[-+]/.test(line)) : [];
    return [`${path}: ${change}`, ...indented(edited)];
  });
  return [`${node}: ${heading} (${changes.length} changed)`, ...indented(details)];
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

/**
 * Returns an error if this node may not send the files, else null. As in OpenSVC, the node that
 * runs the service has the authoritative copy. If the service runs nowhere, any of its nodes may
 * send.
 */
function notFromHere({service}: FilesOrder, ports: FilesPorts): End | null {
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
