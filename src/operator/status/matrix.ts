/** The table in the middle of `ha status`. It shows each service on each node, and its address. */

import type {DaemonView} from '../control/daemon-view.ts';
import type {InstanceView, ServiceView} from '../../state/view-services.ts';
import type {NodeView} from '../../state/view-nodes.ts';
import type {ServiceState} from '../../base/common/words.ts';
import {addressText, clientAddresses} from './addresses.ts';
import type {Line, Piece, Tone} from './lines.ts';
import {blank, dim, pageWidth, paragraph, strong} from './lines.ts';
import {
  isMissing,
  isMoving,
  isOff,
  isPresent,
  isSuspended,
  runningNodes,
  runsTwice,
} from './model.ts';
import {isReadyThere} from './readiness.ts';
import {table} from './table.ts';
import {instancesText, roleWord, stateWords} from './instances.ts';
import type {NodeState} from '../../base/common/words.ts';

/**
 * If there are more services than this, the table lists only those with problems, followed by a
 * count of the rest.
 */
export const servicesShownMax = 40;

export const stateTones: Readonly<Record<ServiceState, Tone>> = {
  UNKNOWN: 'warn',
  STOPPED: 'plain',
  START_READY: 'warn',
  STARTING: 'warn',
  STARTED: 'good',
  STOPPING: 'warn',
  START_FAILED: 'bad',
  STOP_FAILED: 'bad',
  FROZEN_STOP: 'warn',
  FROZEN_START: 'warn',
};

export const nodeTones: Readonly<Record<NodeState, Tone>> = {
  alive: 'good',
  degraded: 'warn',
  silent: 'bad',
  left: 'warn',
  dead: 'bad',
  joining: 'warn',
};

/** The minimum width of a node's column. It fits the longest state name plus spacing. */
const nodeColumnMin = 14;
const nameColumnMax = 26;

export function matrix(view: DaemonView, options: {readonly all: boolean}): readonly Line[] {
  const shown = servicesToShow(view.services, options.all);
  const perBlock = Math.max(1, Math.floor((pageWidth - nameColumnMax) / nodeColumnMin));
  const lines: Line[] = [];
  for (let first = 0; first < view.nodes.length; first += perBlock) {
    if (first > 0) lines.push(blank);
    const nodes = view.nodes.slice(first, first + perBlock);
    lines.push(...block(nodes, shown, first + perBlock < view.nodes.length ? {} : view.resources));
  }
  const rest = view.services.length - shown.length;
  if (rest > 0)
    lines.push([dim(`and ${rest} more without problems; to list them: ha status --all`)]);
  const isTroubled = view.alarms.length > 0 || view.media.some(({fault}) => fault !== null);
  const leases = options.all || isTroubled ? leaseLines(view) : [];
  const summaries = [...shown.flatMap(instanceLines), ...leases];
  return summaries.length === 0 ? lines : [...lines, blank, ...summaries];
}

/** A crash of such a node costs more than the dead time. */
function leaseLines({nodes, services}: DaemonView): readonly Line[] {
  const present = nodes.filter(isPresent);
  const runsOne = ({name}: NodeView): boolean =>
    services.some((one) => runningNodes(one).includes(name));
  const long = present.filter((one) => one.lease === 'long' && runsOne(one));
  return (present.length < 2 ? [] : long).flatMap(({name, leaseReason}) =>
    paragraph(`${name} has the long lease: ${leaseReason ?? 'its own status says why'}`),
  );
}

/** The number of a clone's instances, or the roles with their lag. */
export function instanceLines(service: ServiceView): readonly Line[] {
  const text = instancesText(service);
  return text === null ? [] : paragraph(`${service.name}: ${text}`);
}

function servicesToShow(services: readonly ServiceView[], all: boolean): readonly ServiceView[] {
  if (all || services.length <= servicesShownMax) return services;
  return services.filter(isUnusual);
}

function isUnusual(service: ServiceView): boolean {
  const uneasy = service.instances.some((one) => !isReadyThere(one) || isMoving(one));
  const isShort = service.flex !== undefined && service.avail === 'warn';
  return uneasy || isShort || isMissing(service) || service.frozen || runsTwice(service);
}

function block(
  nodes: readonly NodeView[],
  services: readonly ServiceView[],
  resources: DaemonView['resources'] = {},
): readonly Line[] {
  const addresses = services.map(({name}) => addressText(clientAddresses({resources}, name)));
  const header: Piece[] = [dim('service'), ...nodes.map((node) => strong(nodeTitle(node)))];
  const states: Piece[] = [dim('(node)'), ...nodes.map(nodeCell)];
  const rows = services.map((service) => [
    service.name as string,
    ...nodes.map((node) =>
      instanceCell(
        {nodes},
        service,
        service.instances.find((one) => one.node === node.name),
      ),
    ),
  ]);
  const lines = table([header, states, ...rows], {elastic: 0, gap: 3});
  if (addresses.every((text) => text === '')) return lines;
  // Beside the table, so that no name is shortened for the sake of an address.
  const column = [dim('address'), '', ...addresses];
  return lines.map((line, at) => [...line, '   ', column[at]!]);
}

function nodeTitle(node: NodeView): string {
  return node.local ? `${node.name} (here)` : node.name;
}

function nodeCell(node: NodeView): Piece {
  const notes = [
    node.frozen ? 'frozen' : '',
    node.drained ? 'drained' : '',
    node.leaving && !node.keeping && node.state !== 'left' ? 'leaving' : '',
    node.keeping ? 'maintenance' : '',
  ].filter((note) => note !== '');
  const text = [node.state === 'silent' ? 'unreachable' : node.state, ...notes].join(', ');
  return {text, tone: notes.length > 0 && node.state === 'alive' ? 'warn' : nodeTones[node.state]};
}

/**
 * True if the state of the service comes only from its last start or stop, because its resources
 * can not be probed.
 */
function isUnverified(instance: InstanceView): boolean {
  const resting = instance.state === 'STARTED' || instance.state === 'STOPPED';
  return resting && instance.local?.verified === false;
}

/**
 * Formats a state such as `STARTED`, `STARTING (step 2 of 4)` or `STOPPED, unverified`. Returns
 * `-` if the service is not configured for the node.
 */
export function instanceCell(
  view: Pick<DaemonView, 'nodes'>,
  {orders: directives = []}: ServiceView,
  instance: InstanceView | undefined,
): Piece {
  if (instance === undefined) return dim('-');
  if (isSuspended(instance)) return {text: 'SUSPENDED', tone: 'bad'};
  const {node} = instance;
  const words = stateWords(instance, {node, isOff: isOff(view, node), orders: directives});
  const tone = words === 'off' ? 'plain' : stateTones[instance.state];
  const progress = instance.local?.progress ?? null;
  const step = progress === null ? '' : ` (step ${progress.step} of ${progress.steps})`;
  const doubt = isUnverified(instance) ? ', unverified' : '';
  const role = roleWord(instance.role, words);
  return {text: `${words}${step}${role === null ? doubt : `, ${role}`}`, tone};
}
