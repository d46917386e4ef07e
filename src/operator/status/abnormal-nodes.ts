/** The abnormal states of nodes, links and the whole cluster, as items of the status. */

import type {DaemonView} from '../control/daemon-view.ts';
import type {MediumPeerView, MediumView, NodeView} from '../../state/view-nodes.ts';
import type {ServiceView} from '../../state/view-services.ts';
import {someOf} from '../../base/common/plural.ts';
import {formatAge} from '../../base/common/duration.ts';
import {deviceSentences} from './fencing.ts';
import {freezeSentence, nodeSentences} from './freeze.ts';
import {unguardedInstance} from './guard.ts';
import type {Item} from './item.ts';
import {mediumText} from './medium-words.ts';
import {peerStateNotes} from './links.ts';
import {formatWait, isPresent, isRunning, movesByItself} from './model.ts';
import {unreadyNodes} from './readiness.ts';
import {skewCommands, skewSentences} from './skew.ts';
import {isProtected, unguarded} from './unguarded.ts';
import type {FreezeInfo} from '../../state/saved-state.ts';
import type {NodeState} from '../../base/common/words.ts';

export function nodeItems(view: DaemonView): readonly Item[] {
  const living = new Set<string>(
    view.nodes
      .filter((node) => !node.local && isPresent(node) && !node.isOverdue)
      .map((node) => node.name),
  );
  return [
    ...clusterItems(view),
    ...view.nodes.flatMap((node) => [
      ...stateItem(view, node),
      ...skewItem(view, node),
      ...modeItems(view, node),
    ]),
    ...view.media.flatMap((medium) => mediumItems(medium, view.node, living)),
  ];
}

/** A freeze that has not entered the record of orders is known only by `own`. */
function freezeSentences(
  view: DaemonView,
  node: string | null,
  own: FreezeInfo,
): readonly string[] {
  const said = nodeSentences(view, 'freeze', node);
  return said.length > 0 ? said : [freezeSentence(own)];
}

function clusterItems(view: DaemonView): readonly Item[] {
  const items: Item[] = [];
  if (view.clusterFrozen !== null) {
    items.push({
      ...base('CLUSTER_FROZEN', ''),
      title: 'the whole cluster is frozen, so nothing is started, stopped or taken over',
      sentences: freezeSentences(view, null, view.clusterFrozen),
      commands: ['ha unfreeze --all'],
    });
  }
  if (view.nodeFrozen !== null) {
    items.push({
      ...base('NODE_FROZEN', view.node),
      title: `node ${view.node} is frozen, so it neither starts nor stops services`,
      sentences: freezeSentences(view, view.node, view.nodeFrozen),
      commands: [`ha unfreeze --node ${view.node}`],
    });
  }
  const unproven = unprovenServices(view);
  if (unproven !== null) {
    const {services, isAll} = unproven;
    const who = isAll
      ? 'no service would'
      : `${services.map(({name}) => name).join(', ')} would not`;
    items.push({
      ...base('UNPROTECTED', ''),
      title: `${who} be taken over automatically after a node failure`,
      sentences: [...Map.groupBy(services, (one) => one.noTakeover ?? 'no-proof')].map(
        ([why, some]) => whyUnprotected[why](someOf(some.map(({name}) => name))),
      ),
      commands: ['ha check', 'ha timeline'],
    });
  }
  if (unproven === null) items.push(...dampingItem(view));
  if (view.joining) {
    items.push({
      ...base('JOINING', view.node),
      title:
        `${view.node} has just started, and takes no action while it waits for heartbeats ` +
        'from the other nodes',
      sentences: [],
      commands: [],
    });
  }
  return items;
}

/** Warns that damping would delay the takeover from a node on which a service runs now. */
function dampingItem({takeover: {damping}, nodes}: DaemonView): readonly Item[] {
  if (damping === undefined || !nodes.some((node) => !node.local && isPresent(node))) return [];
  const {delays, of, leftMs} = damping;
  const left = formatWait(leftMs);
  const sentence =
    delays === 'fencing'
      ? `${of} was fenced recently. If it fails again within ${left}, its services stay down`
      : `${of} was taken over recently. If its node fails within ${left}, it stays down`;
  return [
    {
      ...base('UNPROTECTED', ''),
      title: `damping, which prevents flapping, would delay the ${delays} of ${of}`,
      sentences: [`${sentence} until that time has passed. This warning ends by itself.`],
      commands: ['ha events'],
    },
  ];
}

const whyUnprotected = {
  'no-proof': () =>
    'No fence device or lease could show that the failed node has stopped, so an operator would ' +
    'have to confirm that it is powered off.',
  'manual': () => 'cluster.conf has "takeover = manual", so an operator decides.',
  'no-copy': (names: string) => `No other node is known to have all the data of ${names}.`,
  'old-copy': (names: string) =>
    `A takeover of ${names} would lose the writes since the last replication, so an operator ` +
    `decides.`,
};

/**
 * The services that could not fail over, for the warning UNPROTECTED.
 *
 * Returns null if there are no such services. Also returns null if takeovers are blocked anyway by
 * a freeze, by a drain, or because no peer is alive. Those conditions have their own warnings.
 */
function unprovenServices(
  view: DaemonView,
): {readonly services: readonly ServiceView[]; readonly isAll: boolean} | null {
  const own = view.nodes.find((node) => node.local);
  const others = view.nodes.some((node) => !node.local && isPresent(node));
  const held = view.clusterFrozen !== null || view.nodeFrozen !== null || own?.drained === true;
  if (!others || held || view.joining || isProtected(view)) return null;
  // A service that is unguarded, or has no ready node, has its own item, which names the cause.
  const unready = unreadyNodes(view).flatMap(({isDecisive, service}) =>
    isDecisive ? service : [],
  );
  const told = new Set(
    [...view.services.filter(unguardedInstance), ...unready].map(({name}) => name),
  );
  const {possible, except = []} = view.takeover;
  const names = unguarded(view).names.filter((name) => except.includes(name));
  const services = view.services.filter(
    (one) => !told.has(one.name) && (possible ? names.includes(one.name) : movesByItself(one)),
  );
  return services.length === 0 ? null : {services, isAll: !possible && told.size === 0};
}

function base(
  code: Item['code'],
  subject: string,
): Pick<Item, 'code' | 'subject' | 'ageMs' | 'node'> {
  return {code, subject, ageMs: null, node: subject === '' ? null : subject};
}

/**
 * Returns a sentence for the report about a peer that has sent no heartbeat since this daemon
 * started. It says that this daemon does not start services of class `exclusive` or `data` for now.
 * Returns an empty list if no such service is left to start, or if the peer is proven dead.
 */
function unheardSentence({services}: DaemonView, {state}: NodeView): readonly string[] {
  const waits = services.filter(({serviceClass}) => ['exclusive', 'data'].includes(serviceClass));
  const running = waits.filter(({instances}) =>
    instances.some((one) => one.local !== null && isRunning(one)),
  );
  if (state === 'dead' || waits.length === running.length) return [];
  const any = running.length === 0 ? 'any' : 'further';
  const which = waits.length === services.length ? '' : ' of class exclusive or data';
  return [
    `This daemon does not start ${any} services${which} until it receives a heartbeat from that ` +
      'node, or has proof that the node is powered off.',
  ];
}

export function overdueText({name, heardAgeMs}: NodeView): string {
  return `no heartbeat from ${name} for ${formatAge(heardAgeMs ?? 0)}`;
}

function stateItem(view: DaemonView, node: NodeView): readonly Item[] {
  // In maintenance its silence is planned. When that time is over, an alarm says so.
  const isPlanned = node.keeping && !view.alarms.some(({code}) => code === 'PEER_SILENT');
  if (node.local || (isPlanned && node.state !== 'dead')) return [];
  if (node.isOverdue) {
    const title = overdueText(node);
    const sentences = [`It is not known yet whether ${node.name} has failed, or its links have.`];
    return [{...base('NODE_LOST', node.name), variant: 'overdue', title, sentences, commands: []}];
  }
  const heard =
    node.heardAgeMs === null
      ? unheardSentence(view, node)
      : [`Its last heartbeat arrived ${formatAge(node.heardAgeMs)} ago.`];
  const isFenced = node.state === 'dead' && node.fence?.state === 'confirmed';
  const isBooting = node.fence?.isBooting === true && !isPresent(node);
  const known = isBooting ? booting : isFenced ? fenced : stateTexts[node.state];
  const said = node.isNew === true ? notJoined : known;
  if (said === null) return [];
  const isAlarmed = view.alarms.some(
    (one) => one.code === 'FENCE_FAILED' && one.node === node.name,
  );
  return [
    {
      ...base('NODE_LOST', node.name),
      variant: node.state,
      title: `node ${node.name} ${said.title}`,
      ageMs: node.stateAgeMs,
      sentences: [
        ...heard,
        ...(said === stateTexts.silent ? [possibleCauses] : []),
        ...nodeSentences(view, 'confirm-dead', node.name),
        ...(node.state === 'silent' ? deviceSentences(node, {isAlarmed}) : []),
        ...(node.fence?.leftOff === undefined
          ? []
          : [`${view.node} does not power it on, because ${node.fence.leftOff}.`]),
        ...(isBooting ? ['It rejoins automatically.'] : isFenced ? [returnSentence] : []),
      ],
      commands: said.commands,
    },
  ];
}

/**
 * The message and suggested commands for each node state. `degraded` has none, because the faulty
 * link is reported separately.
 */
const stateTexts: Readonly<
  Record<NodeState, {readonly title: string; readonly commands: readonly string[]} | null>
> = {
  alive: null,
  degraded: null,
  silent: {title: 'is unreachable', commands: ['ha hb', 'ha events']},
  dead: {title: 'is considered powered off', commands: ['ha events']},
  left: {title: 'has left the cluster, because its daemon was stopped normally', commands: []},
  joining: {title: 'has not sent a heartbeat yet', commands: []},
};

const fenced = {title: 'is powered off, as its fence device confirms', commands: ['ha events']};
const booting = {
  title: 'is booting, because it was fenced and then powered on again',
  commands: ['ha events'],
};
const possibleCauses =
  'The node may have lost power, crashed or lost its network, or its daemon may have died.';
const returnSentence = 'Power it on again. It rejoins automatically when its daemon has started.';
const notJoined = {title: 'has not joined yet', commands: ['ha invite']};

function skewItem(view: DaemonView, node: NodeView): readonly Item[] {
  // A node that is off holds nothing back, and may get the files before it returns.
  if (!node.configSkew || node.state === 'left' || node.state === 'dead') return [];
  const item = {...base('CONFIG_SKEW', node.name), severity: 'warning'} as const;
  if (node.takesNoOrders === true) {
    const title = `no service is started or taken over until ${node.name} is upgraded`;
    return [{...item, title, sentences: skewSentences(view, node.name), commands: []}];
  }
  return [
    {
      ...item,
      title: `the configuration of ${node.name} differs from that of ${view.node}`,
      sentences: [
        'Some settings must be the same on all nodes. While they differ, no service is ' +
          'started or taken over.',
        ...skewSentences(view, node.name),
      ],
      commands: skewCommands(view, node.name),
    },
  ];
}

function modeItems(view: DaemonView, node: NodeView): readonly Item[] {
  const items: Item[] = [];
  const [frozen, drained] = [
    nodeSentences(view, 'freeze', node.name),
    nodeSentences(view, 'drain', node.name),
  ];
  if (!node.local && (frozen.length > 0 || (node.frozen && view.clusterFrozen === null))) {
    items.push({
      ...base('NODE_FROZEN', node.name),
      title: `node ${node.name} is frozen, so it neither starts nor stops services`,
      sentences: frozen,
      commands: [`ha unfreeze --node ${node.name}`],
    });
  }
  if (node.drained || drained.length > 0) {
    items.push({
      ...base('NODE_DRAINED', node.name),
      title: `node ${node.name} is drained, so it accepts no services`,
      sentences: drained,
      commands: [`ha undrain ${node.name}`],
    });
  }
  if (node.keeping) {
    items.push({
      ...base('NODE_MAINTENANCE', node.name),
      title:
        `node ${node.name} is in maintenance, and its services keep running without its ` +
        `daemon`,
      sentences: [
        'They are not monitored until the daemon is started again.',
        ...nodeSentences(view, 'keep', node.name),
      ],
      commands: [],
    });
  }
  return items;
}

function mediumItems(
  medium: MediumView,
  node: string,
  living: ReadonlySet<string>,
): readonly Item[] {
  if (medium.fault !== null) {
    return [
      {
        ...base('LINK', medium.id),
        variant: 'fault',
        node,
        title: `heartbeat link ${medium.id} has failed on ${node}: ${medium.fault}`,
        sentences: [`The link is ${mediumText(medium)}. Repair it on ${node}.`],
        commands: ['ha hb'],
      },
    ];
  }
  return medium.peers
    .filter((peer) => living.has(peer.node) && peer.state !== 'up')
    .map((peer) => ({
      ...base('LINK', medium.id),
      variant: peer.state === 'held-down' ? peer.state : 'down',
      node: peer.node,
      title: `heartbeat link ${medium.id} to ${peer.node} is ${linkTrouble(peer)}`,
      sentences: [`The link is ${mediumText(medium)}. ${peer.node} is still reachable.`],
      commands: ['ha hb'],
    }));
}

function linkTrouble(peer: MediumPeerView): string {
  const heard =
    peer.ageMs === null ? 'no heartbeat yet' : `last heartbeat ${formatAge(peer.ageMs)} ago`;
  if (peer.state === 'unknown') return `not known to work (${heard})`;
  const note = peerStateNotes[peer.state] ?? `receive ${peer.rx}, send ${peer.tx}, ${heard}`;
  return `${peer.state === 'auth' ? 'unusable' : peer.state} (${note})`;
}
