/** Says whether each copy of a service is complete, and what a start on one of them may lose. */

import type {DaemonView} from '../control/daemon-view.ts';
import type {CopyState, ServiceView} from '../../state/view-services.ts';
import {lackText} from '../../base/common/copy-readiness.ts';
import {formatAge} from '../../base/common/duration.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {formatBytes} from '../../base/common/size.ts';
import {isPresent} from './model.ts';

type Nodes = Pick<DaemonView, 'nodes'>;
/** Also as the web page has it. */
type Said = Pick<CopyState, 'word' | 'why' | 'lacks'> & {readonly newer: readonly string[]};

export function copyOn({instances}: ServiceView, node: NodeName): CopyState | undefined {
  return instances.find((one) => one.node === node)?.copy;
}

export function isReached({nodes}: Nodes, node: NodeName): boolean {
  return nodes.some((one) => one.name === node && isPresent(one));
}

/** What follows the word of a copy. */
export function copyReason({why, lacks, newer}: Said): string {
  const bytes = lackText({bytes: lacks?.bytes ?? 0});
  const others = newer.length === 0 ? [] : [`it is older than that of ${newer.join(' and ')}`];
  return [
    why,
    ...others,
    ...(bytes === null ? [] : [`it lacks at least ${bytes}`]),
    ...(lacks?.ms ? [`its data is ${formatAge(lacks.ms)} old`] : []),
  ].join('; ');
}

export const copyText = (copy: Said): string => `${copy.word} (${copyReason(copy)})`;

/** One sentence for each copy. */
export function copySentences(view: Nodes, {instances}: ServiceView): readonly string[] {
  return instances.flatMap(({node, copy}) => {
    const where = isReached(view, node) ? node : `${node} (unreachable)`;
    return copy === undefined ? [] : [`The data on ${where} is ${copyText(copy)}.`];
  });
}

/** True if the service has copies, and none that can be reached is known to be complete. */
export function lacksCompleteReplica(view: Nodes, {instances}: ServiceView): boolean {
  const reached = instances.filter(({node, copy}) => copy !== undefined && isReached(view, node));
  return reached.length > 0 && reached.every(({copy}) => copy!.word !== 'complete');
}

/**
 * Names the command for each choice, if the replicas that can be reached could not be compared and
 * none of them is complete. These commands are not offered as remedies, because each loses data.
 */
export function choiceSentences(view: Nodes, service: ServiceView): readonly string[] {
  const choices = service.instances.filter(
    ({copy}) => copy !== undefined && copy.newer.length === 0 && copy.uncompared.length > 0,
  );
  if (choices.length === 0 || !lacksCompleteReplica(view, service)) return [];
  return [
    'It is not known which data is the newest, so no replica is changed until you choose one.',
    ...choices.map(
      ({node}) => `To continue with the data on ${node}, run: ${forceCommand(service, node)}`,
    ),
  ];
}

const forceCommand = ({name}: ServiceView, node: NodeName): string =>
  `ha start ${name} --node ${node} --force`;

/**
 * `wished`, unless a node of its site has a newer copy, or one as new that may be complete. A copy
 * that may have been reinstalled yields to one that the record names.
 */
export function newestNode(view: Nodes, service: ServiceView, wished: NodeName): NodeName {
  const isFar = (node: NodeName): boolean => service.drpnodes?.includes(node) === true;
  const isNear = (node: NodeName): boolean => isFar(node) === isFar(wished);
  const newerThan = (node: NodeName): readonly NodeName[] =>
    copyOn(service, node)?.newer.filter(isNear) ?? [];
  const isNewest = (node: NodeName): boolean => newerThan(node).length === 0;
  const newest = newerThan(wished).find(isNewest) ?? newerThan(wished)[0] ?? wished;
  const rankOf = (node: NodeName): number => {
    const {word, stateLost} = copyOn(service, node) ?? {};
    if (word === undefined || word === 'incomplete') return 0;
    return stateLost === true ? 1 : 2;
  };
  if (service.owner !== null || copyOn(service, newest) === undefined) return newest;
  const reached = service.nodes.filter((node) => isNear(node) && isReached(view, node));
  const better = (best: NodeName, node: NodeName) => (rankOf(node) > rankOf(best) ? node : best);
  return reached.filter(isNewest).reduce(better, newest);
}

/** What a start on the node may lose. Empty if its copy is complete, or the service has none. */
export function lossSentences(view: Nodes, service: ServiceView, node: NodeName): string[] {
  const copy = copyOn(service, node);
  if (copy === undefined || copy.word === 'complete') return [];
  const {bytes = 0, ms = 0} = copy.lacks ?? {};
  const absent = service.nodes.filter((other) => !isReached(view, other));
  const unasked = `${absent.join(' and ')} cannot be reached`;
  const why = absent.length > 0 ? unasked : 'the replicas do not report it';
  const size =
    bytes > 0
      ? `At least ${formatBytes(bytes, 1_000)} would be lost.`
      : `The amount is unknown, because ${why}.`;
  const time =
    ms > 0
      ? `The loss covers up to the last ${formatAge(ms)}.`
      : 'This replica does not report when it received its last write.';
  const other = (one: NodeName): string => forceCommand(service, one);
  return [
    `A start on ${node} may lose confirmed writes. ${size} ${time}`,
    ...copy.newer.map((one) => `${one} has newer data. To start there instead, run: ${other(one)}`),
    ...copy.uncompared.map(
      (one) => `${one} may have newer data, because the two replicas could not be compared.`,
    ),
  ];
}
