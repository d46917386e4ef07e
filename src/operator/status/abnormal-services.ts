/** The abnormal states of services, as items of the status. */

import {repairSentences} from './repairs.ts';
import type {DaemonView} from '../control/daemon-view.ts';
import type {InstanceView, ServiceView} from '../../state/view-services.ts';
import type {LocalInstanceView} from '../../state/view-local-instance.ts';
import type {Cause} from '../../base/common/words.ts';
import {countItems, standbyItems} from './abnormal-instances.ts';
import {failbackItems} from './failback.ts';
import {causeSentence, failureSentences, isInTheWay, whatFollows} from './failed-start.ts';
import {confirmCommands, fencingSentences, isFenceBroken, waitDetail} from './fencing.ts';
import {freezeSentence, directiveSentence} from './freeze.ts';
import {suspensionText, unguardedItem} from './guard.ts';
import type {Item} from './item.ts';
import type {Level} from '../../base/common/levels.ts';
import {formatWait, isFrozenInstance, isMoving, isSuspended, runningNodes} from './model.ts';
import {hasOrder, isMissing, isPresent, isRunning, runsTwice} from './model.ts';
import {isStoppedEverywhere} from './model.ts';
import {choiceSentences, copySentences, lacksCompleteReplica} from './copy-states.ts';
import {partlyUpElsewhere} from './partly-up.ts';
import {progressText} from './progress.ts';
import {unreadyNodes} from './readiness.ts';
import {remediesFor} from './remedies.ts';
import {unwellItems, asKnown, notServed, watchingItem, whereaboutsText} from './serving.ts';
import {isOfAbsence} from '../../base/common/outage.ts';

export function serviceItems(view: DaemonView): readonly Item[] {
  return view.services.flatMap((service) => [
    ...dualItem(service),
    ...failedItems(view, service),
    ...(watchingItem(service) ??
      downItem(view, service).flatMap((item) => asKnown(view, service, item))),
    ...countItems(view, service),
    ...standbyItems(service),
    ...service.instances.filter(isMoving).map((instance) => movingItem(service, instance)),
    ...service.instances.flatMap((instance) => restartItem(service, instance)),
    ...frozenItem(service),
    ...heldItem(service),
    ...unprobedItem(view, service),
    ...partlyUpElsewhere(service),
    ...unclearItem(service),
    ...unwellItems(view, service),
    ...impairedItem(service),
    ...unguardedItem(view, service),
    ...failbackItems(service).filter(({code}) => code !== 'FAILBACK'),
  ]);
}

function dualItem(service: ServiceView): readonly Item[] {
  if (!runsTwice(service)) return [];
  const nodes = runningNodes(service);
  return [
    {
      code: 'DUAL_ACTIVE',
      node: nodes[0]!,
      subject: service.name,
      title: `${service.name} runs on ${nodes.join(' and ')} at once (split brain)`,
      ageMs: null,
      sentences: [
        'Clients may reach either node, so the data on the nodes can diverge.',
        'Decide which node has the data to keep, and stop the service on the other node. Run ' +
          'only one of these commands.',
      ],
      commands: nodes.map((node) => `ha freeze-stop ${service.name} --node ${node}`),
    },
  ];
}

/** Returns one item for each failed state, with all nodes that are in this state. */
function failedItems(view: DaemonView, service: ServiceView): readonly Item[] {
  return (['STOP_FAILED', 'START_FAILED'] as const).flatMap((state) => {
    const failed = service.instances.filter((instance) => instance.state === state);
    if (failed.length === 0) return [];
    const where = failed.map(({node}) => node).join(' and ');
    const isStop = state === 'STOP_FAILED';
    const {name} = service;
    const again = failed.map(({node}) => `ha stop ${name} --node ${node}`);
    const runs = runningNodes(service).length > 0;
    const known = failed.find(({local}) => local !== null)?.local ?? null;
    const passes = isInTheWay(known);
    const follows = runs && !passes ? [] : whatFollows(view, name, known);
    const fencing = isStop ? failed.flatMap(({node}) => fencingSentences(view, service, node)) : [];
    const until =
      fencing.length === 0 ? 'it has stopped' : `it has stopped or ${where} is powered off`;
    const [blocks, arrive] =
      service.flex === undefined
        ? ['no other node starts it', runs ? 'fail over to' : 'start on']
        : ['it counts against flex_max', 'start on'];
    return [
      {
        code: state,
        level: failedLevel(view, service, failed),
        node: failed[0]!.node,
        subject: service.name,
        where,
        title: `${name} failed to ${isStop ? 'stop' : 'start'} on ${where}`,
        ageMs: Math.max(...failed.map(({stateAgeMs}) => stateAgeMs)),
        sentences: [
          ...failureSentences(failed),
          ...(runs ? [] : [whereaboutsText(view, service) ?? (isStop ? [] : notServed)].flat()),
          ...(isStop
            ? [`Parts of ${name} may still run there, so ${blocks} until ${until}.`, ...fencing]
            : runs
              ? [`${name} keeps running on ${runningNodes(service).join(' and ')}.`]
              : []),
          ...(isStop && !runs
            ? ['Clients may not be served. Fix the cause, then stop it again.']
            : []),
          ...follows,
          ...(isStop || follows.length > 0
            ? []
            : [
                `It cannot ${arrive} ${where} until the failure is cleared or expires. Fix the ` +
                  `cause, then clear the failure.`,
              ]),
        ],
        commands: [
          `ha explain ${name}`,
          ...(isStop ? [...again, `ha clear ${name} --confirm-stopped`] : []),
          ...(isStop || passes ? [] : againCommands(name, known)),
        ],
      },
    ];
  });
}

/** The state of a node that is no longer heard is stale, so its failed stop is no alarm. */
function failedLevel(
  view: DaemonView,
  service: ServiceView,
  failed: readonly InstanceView[],
): Level {
  const isHeard = (name: string) => view.nodes.some((one) => one.name === name && isPresent(one));
  const isLeft = failed.some(({state, node}) => state === 'STOP_FAILED' && isHeard(node));
  if (isLeft && runningNodes(service).length > 0) return 'ALARM';
  const [weakest] = unreadyNodes({...view, services: [service]});
  return weakest?.isDecisive === true ? 'NOT READY' : 'DEGRADED';
}

/**
 * Returns the commands to suggest after a failed start: normally `ha clear`, but `ha check` and
 * related commands if a configuration error caused the failure.
 */
function againCommands(service: string, local: LocalInstanceView | null): readonly string[] {
  const context = {service, node: '', peer: null};
  const own = local === null ? [] : remediesFor(local.cause.reason, context);
  const clear = `ha clear ${service}`;
  return own.includes('ha check') ? own : [clear];
}

/** Reports a service that runs without some of its resources, because an operator stopped them. */
function heldItem(service: ServiceView): readonly Item[] {
  return service.instances.flatMap(({node, state, local, isUnwell}) => {
    const held = local?.held ?? [];
    if (held.length === 0 || (state !== 'STARTED' && state !== 'FROZEN_START')) return [];
    return [
      {
        code: 'PART_STOPPED',
        level: isUnwell ? 'DEGRADED' : 'OK',
        node,
        subject: service.name,
        title: `${service.name} runs on ${node} without ${held.join(', ')}`,
        ageMs: null,
        sentences: [
          'An operator stopped these resources, so they stay down until they are started.',
        ],
        commands: [`ha start ${service.name} --rid ${held.join(',')}${onlyOn(service, node)}`],
      },
    ];
  });
}

/**
 * Reports a service that is down and not about to start on any node. If this node is waiting for
 * something before starting the service, the item names the reason.
 */
function downItem(view: DaemonView, service: ServiceView): readonly Item[] {
  if (view.joining || !(isMissing(service) || isOverdue(view, service))) return [];
  const own = service.instances.find((instance) => instance.local !== null);
  const waiting = own?.local?.waiting ?? null;
  // What is left of it has the alarm NOT_CONFIGURED.
  if (waiting?.reason === 'service-removed') return [];
  const common = {
    code: 'DOWN',
    variant: '',
    level: 'DOWN',
    severity: 'critical',
    subject: service.name,
  } as const;
  if (own !== undefined && isSuspended(own)) return [{...common, ...suspensionText(service, own)}];
  const [failed] = failedItems(view, service);
  if (failed !== undefined) {
    const title =
      `${service.name} is down, because it failed to ` +
      `${failed.code === 'STOP_FAILED' ? 'stop' : 'start'} on ${failed.where}`;
    return [{...failed, ...common, node: null, title, isImplied: true}];
  }
  const elsewhere = whereaboutsText(view, service);
  const isBarred = service.instances.every(
    (one) => one.state === 'UNKNOWN' || isFrozenInstance(one),
  );
  const [frozen] = isBarred ? frozenItem(service) : [];
  if (frozen !== undefined) {
    const title = elsewhere ?? `${service.name} is down`;
    const sentences = [`${frozen.title}.`, ...frozen.sentences];
    return [{...frozen, ...common, node: null, title, sentences, isImplied: true}];
  }
  if (own === undefined || own.local === null || waiting === null) {
    const title = elsewhere ?? `${service.name} is not running on any node`;
    const skewed = view.nodes.find(({configSkew}) => configSkew);
    const sentences =
      skewed === undefined
        ? []
        : [`No node starts ${service.name} until the nodes' configurations match.`];
    const start = skewed === undefined ? `ha start ${service.name}` : 'ha check';
    const commands = [`ha explain ${service.name}`, start];
    return [{...common, title, ageMs: null, sentences, commands}];
  }
  const peer = peerOf(own.local, waiting, view);
  const context = {service: service.name, node: own.node, peer};
  const broken = view.nodes.filter((one) => one.name === peer && isFenceBroken(one));
  // These reasons hide that a start also needs a proof.
  const hidden = elsewhere !== null && /^(?:not-orchestrated|config-skew)$/.test(waiting.reason);
  const unproved = view.nodes.filter(
    ({name, state}) => hidden && state === 'silent' && service.nodes.includes(name),
  );
  const isOfCopy = /^copy-|^not-promotable$/.test(waiting.reason);
  const reason = isOfCopy && lacksCompleteReplica(view, service) ? 'copy-behind' : waiting.reason;
  return [
    {
      ...common,
      variant: waiting.reason,
      title: elsewhere ?? `${service.name} is down`,
      ageMs: Math.min(...service.instances.map((instance) => instance.stateAgeMs)),
      sentences: [
        `${own.node} does not start ${service.name}, because ` +
          waitDetail(view, own.local, waiting),
        ...(isOfCopy ? [...copySentences(view, service), ...choiceSentences(view, service)] : []),
        ...waitSentence(own.local.waitMs),
      ],
      commands: relativeCommands(view, service, waiting) ?? [
        ...(reason === 'fencing' ? confirmCommands(broken) : remediesFor(reason, context)),
        ...confirmCommands(unproved),
      ],
    },
  ];
}

/** START_READY has no time limit, so it counts as a change only until the daemon raises DOWN. */
function isOverdue({alarms}: DaemonView, {name, instances}: ServiceView): boolean {
  const waits = instances.every(
    (one) => one.state === 'START_READY' || !(isMoving(one) || isRunning(one)),
  );
  return waits && alarms.some(({code, service}) => isOfAbsence(code) && service === name);
}

/**
 * Returns the peer that blocks the start of a service, so that messages can name it.
 * `local.verdicts` says for each peer why a takeover from that peer is allowed or refused. The
 * blocking peer is the one whose verdict has the same reason as `waiting`. If no verdict matches,
 * returns the first silent or dead node, or else null.
 */
export function peerOf(
  local: LocalInstanceView,
  waiting: Cause,
  view: Pick<DaemonView, 'nodes'>,
): string | null {
  const judged = local.verdicts.find((entry) => entry.verdict.cause.reason === waiting.reason);
  // Normally a silent or a dead node can be named as the blocker. The exception is the reason
  // `other-site`: the service waits for a move between the main site and the disaster site. A node
  // that is proven dead can not block such a move, so only silent nodes count in that case.
  const isOut = ({state}: DaemonView['nodes'][number]): boolean =>
    state === 'silent' || (state === 'dead' && waiting.reason !== 'other-site');
  const silent = view.nodes.find(isOut);
  return judged?.node ?? silent?.name ?? null;
}

/** A service that waits for another one that is down points at that one. Its cause names it. */
function relativeCommands(view: DaemonView, service: ServiceView, why: Cause): string[] | null {
  if (why.reason !== 'parent-down' && why.reason !== 'affinity') return null;
  const words = why.detail.split(/[ ,:@]/);
  const needed = view.services.find(
    (one) => one !== service && words.includes(one.name) && runningNodes(one).length === 0,
  );
  return needed === undefined ? null : [`ha explain ${needed.name}`];
}

function waitSentence(waitMs: number | null): readonly string[] {
  return waitMs === null ? [] : [`The daemon checks again in ${formatWait(waitMs)}.`];
}

function movingItem(service: ServiceView, instance: InstanceView): Item {
  const waiting = instance.local?.waiting ?? null;
  const progress = progressText(instance);
  return {
    code: 'MOVING',
    variant: instance.state,
    node: instance.node,
    subject: service.name,
    title: `${service.name} is ${instance.state} on ${instance.node}`,
    ageMs: instance.stateAgeMs,
    sentences: [
      ...(progress === null ? causeSentence(waiting ?? instance.local?.cause ?? null) : [progress]),
      ...(progress === null ? waitSentence(instance.local?.waitMs ?? null) : []),
    ],
    commands: [],
  };
}

const mayNotBeServed = 'Clients may not be served until the restart has succeeded.';

/** Reports a running service whose resource is being restarted in place. */
function restartItem(service: ServiceView, instance: InstanceView): readonly Item[] {
  const progress = instance.state === 'STARTED' ? progressText(instance) : null;
  if (progress === null) return [];
  return [
    {
      code: 'RESTARTING',
      node: instance.node,
      subject: service.name,
      title: `a resource of ${service.name} is being restarted on ${instance.node}`,
      ageMs: null,
      sentences: [...(instance.isUnwell ? [mayNotBeServed] : []), progress],
      commands: [`ha explain ${service.name}`],
    },
  ];
}

function partlyFrozenText({flex}: ServiceView, isDownThere: boolean): string {
  if (flex !== undefined)
    return isDownThere
      ? 'No instance starts there.'
      : 'Its instances there are not restarted or stopped automatically.';
  return isDownThere
    ? 'It keeps running, but cannot fail over to a node where it is frozen.'
    : 'It keeps running, but no other node takes it over, even after a failure.';
}

function frozenItem(service: ServiceView): readonly Item[] {
  const {orders: directives = []} = service;
  // An absent node reports no state, but the orders for it stand.
  const isOrdered = (one: InstanceView): boolean =>
    one.state === 'UNKNOWN' && (hasOrder(service, one) || one.local?.freeze != null);
  const seen = service.instances.filter(isFrozenInstance);
  const frozen = seen.length > 0 ? seen : service.instances.filter(isOrdered);
  if (frozen.length === 0 || runsTwice(service)) return [];
  const everywhere = frozen.length === service.instances.length;
  const where = frozen.map((instance) => instance.node).join(' and ');
  const freeze = frozen.find((instance) => instance.local?.freeze)?.local?.freeze ?? null;
  const isDownThere = frozen.every(({state}) => state === 'FROZEN_STOP');
  const isUp = runningNodes(service).length > 0;
  const effect = everywhere
    ? isDownThere
      ? 'It serves no clients, and stays stopped until it is unfrozen.'
      : 'It is left as it is, and is neither restarted nor failed over automatically.'
    : isUp
      ? partlyFrozenText(service, isDownThere)
      : 'It is not running on any reachable node, and will not start where it is frozen.';
  const isStopped = isStoppedEverywhere(service);
  const what = isStopped ? 'stopped by an operator' : `frozen on ${where}`;
  const target = everywhere ? '' : frozen.length === 1 ? ` --node ${where}` : '';
  return [
    {
      code: 'FROZEN',
      variant: everywhere ? '' : where,
      level: seen.length > 0 || service.frozen ? 'FROZEN' : 'DEGRADED',
      node: frozen[0]!.node,
      subject: service.name,
      title: `${service.name} is ${what}`,
      ageMs: null,
      sentences: [
        isStopped ? 'It serves no clients until an operator starts it.' : effect,
        ...(directives.length > 0 || freeze === null
          ? new Set(directives.map(directiveSentence))
          : [freezeSentence(freeze)]),
      ],
      commands: [`ha ${isStopped ? 'start' : 'unfreeze'} ${service.name}${target}`],
    },
  ];
}

/**
 * Reports a service that is only partly up. Skipped if there is an alarm for the service, because
 * the alarm is more informative, and while the daemon restarts what is down.
 */
function unprobedItem(view: DaemonView, service: ServiceView): readonly Item[] {
  const own = service.instances.find((instance) => instance.local !== null);
  if (own?.local?.probe?.partial !== true || isMoving(own)) return [];
  if (restartItem(service, own).length > 0) return [];
  if (view.alarms.some((alarm) => alarm.service === service.name)) return [];
  const {resources} = own.local.probe;
  const runsElsewhere = own.state === 'UNKNOWN' && runningNodes(service).length > 0;
  if (isAtRest(own) || runsElsewhere) return [leftItem(service, own)];
  const down = resources.filter((resource) => resource.state === 'down');
  return [
    {
      code: 'PARTIAL',
      node: own.node,
      subject: service.name,
      title: `${service.name} is only partly up on ${own.node}`,
      ageMs: own.local.probeAgeMs,
      sentences: down.map((resource) => `${resource.rid} is down. ${resource.detail}`),
      commands: [
        `ha status ${service.name}`,
        `ha restart ${service.name}${onlyOn(service, own.node)}`,
      ],
    },
  ];
}

/** Without a node, a command is for all instances of a clone. */
function onlyOn({flex}: ServiceView, node: string): string {
  return flex === undefined ? '' : ` --node ${node}`;
}

function isAtRest({state}: InstanceView): boolean {
  return ['STOPPED', 'START_READY', 'START_FAILED', 'FROZEN_STOP'].includes(state);
}

/**
 * Reports resources that are up on a node where their service is stopped. The suggested command
 * stops just these resources. `ha restart` would not help, because it acts on the node that runs
 * the service, not on the node with the leftover resources.
 */
function leftItem({name}: ServiceView, {node, local}: InstanceView): Item {
  const up = (local?.probe?.resources ?? []).filter(({state}) => state === 'up');
  const rids = up.map(({rid}) => rid).join(',');
  return {
    code: 'PARTIAL',
    node,
    subject: name,
    title: `some resources of ${name} are up on ${node}, although ${name} is not started there`,
    ageMs: local?.probeAgeMs ?? null,
    sentences: up.map(({rid, detail}) => `${rid} is up. ${detail}`),
    commands: [`ha stop ${name} --rid ${rids} --node ${node}`],
  };
}

/**
 * Reports a probe without a clear result. This is only a note: either a later probe succeeds, or
 * the daemon raises an alarm.
 */
function unclearItem({name, instances}: ServiceView): readonly Item[] {
  const own = instances.find((instance) => instance.local !== null);
  const unclear = (own?.local?.faults ?? []).filter(({severity}) => severity === 'note');
  if (own === undefined || unclear.length === 0) return [];
  const found = unclear.some(({kind}) => kind === 'broken') ? 'has failed' : 'had no clear result';
  return [
    {
      code: 'NO_ANSWER',
      level: own.isUnwell ? 'DEGRADED' : 'OK',
      node: own.node,
      subject: name,
      title: `the last check of ${name} on ${own.node} ${found}`,
      ageMs: Math.max(...unclear.map(({ageMs}) => ageMs)),
      sentences: [
        ...unclear.map(({rid, detail}) => `${rid}: ${detail}`),
        ...repairSentences(own.local),
      ],
      commands: [],
    },
  ];
}

/** Reports a running service with an impaired resource, such as a faulty disk or disk path. */
function impairedItem(service: ServiceView): readonly Item[] {
  const own = service.instances.find((instance) => instance.local !== null);
  const probed = own?.local?.probe?.resources ?? [];
  const impaired = probed.filter((resource) => resource.impaired === true);
  if (own?.state !== 'STARTED' || impaired.length === 0) return [];
  return [
    {
      code: 'IMPAIRED',
      node: own.node,
      subject: service.name,
      title: `${service.name} runs on ${own.node}, but a resource is degraded`,
      ageMs: own.local?.probeAgeMs ?? null,
      sentences: [
        ...impaired.map(({rid, detail}) => `${rid}: ${detail}`),
        'The service keeps running, but may not survive a further fault. Repair the resource.',
      ],
      commands: [`ha status ${service.name}`],
    },
  ];
}
