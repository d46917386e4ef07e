/**
 * `ha explain SVC` shows for each node the state of the service, the reason, the evidence, and the
 * commands that would change the state. Each daemon that answers describes its own node. The other
 * nodes are described from their heartbeats.
 */

import {repairSentences} from './repairs.ts';
import type {DaemonView} from '../control/daemon-view.ts';
import {evidenceWords} from '../../base/common/proof.ts';
import {witnessText, leasesMatter} from './witness.ts';
import type {InstanceView, ServiceView} from '../../state/view-services.ts';
import type {LocalInstanceView, VerdictView} from '../../state/view-local-instance.ts';
import {formatAge} from '../../base/common/duration.ts';
import {weakestOf} from '../../base/common/readiness.ts';
import {asSentence, causeText, withoutHint} from './sentences.ts';
import {promotedBy} from '../../replica/roles.ts';
import {peerOf} from './abnormal-services.ts';
import {advised, interruptionBy, whyNotForced, workItems} from './advice.ts';
import {readinessTexts} from './checks.ts';
import {remarkOn} from './condition.ts';
import {copyText} from './copy-states.ts';
import {failbackItems} from './failback.ts';
import {deviceSentences, fencingSentences, waitDetail} from './fencing.ts';
import {freezeSentence, directiveSentence} from './freeze.ts';
import {holdSentences} from './guard.ts';
import {blank, dim, faded, pageWidth, paragraph, strong, type Line, type Piece} from './lines.ts';
import {instanceCell, nodeTones} from './matrix.ts';
import {
  formatWait,
  isOff,
  isRunning,
  isStandby,
  isStoppedEverywhere,
  isSuspended,
  runningNodes,
  type Stale,
} from './model.ts';
import {staleLines} from './overview.ts';
import {skewCommands, skewSentences} from './skew.ts';
import {progressText} from './progress.ts';
import {remedyOn} from './readiness.ts';
import {remediesFor} from './remedies.ts';
import {table} from './table.ts';
import {wrap} from './text.ts';
import {watchdogText} from './watchdog.ts';
import {instancesText} from './instances.ts';
import {forecastText, unguarded} from './unguarded.ts';

export interface Explanation {
  /** The cluster status as seen by the daemon that `ha explain` is connected to. */
  readonly view: DaemonView;
  readonly service: ServiceView;
  readonly stale: Stale | null;
  /** Views from the daemons of the other nodes that answered, by node. */
  readonly others: ReadonlyMap<string, DaemonView>;
  /** The error message for each node whose daemon did not answer. */
  readonly silent: ReadonlyMap<string, string>;
  /** Adds the epoch, and the numbers of proofs and rules. */
  readonly all?: boolean;
}

/** What a takeover needs, for each service class. */
const classNeeds: Readonly<Record<ServiceView['serviceClass'], string>> = {
  none: 'needs only missing heartbeats',
  address: 'needs missing heartbeats, and a working network on the node that takes over',
  exclusive:
    'needs proof that the old node has stopped the service: fencing, an expired lease, a clean ' +
    "shutdown or an operator's confirmation",
  data:
    'needs proof that the old node was reset or is powered off: fencing, an expired lease ' +
    "with a watchdog, a clean shutdown or an operator's confirmation",
};

function needsText({flex, nodes, serviceClass, noTakeover}: ServiceView): string {
  if (noTakeover === 'manual') return 'A takeover needs an operator, because takeover = manual.';
  if (flex === undefined) return `In this class, a takeover ${classNeeds[serviceClass]}.`;
  if (flex.max >= nodes.length)
    return 'It may run on all its nodes, so a start waits for no other node.';
  return (
    `An unreachable node counts against flex_max. Replacing its instance ` +
    `${classNeeds[serviceClass]}.`
  );
}

/** The standing orders about the service, its nodes and the cluster. */
function orderLines({view, service}: Explanation): readonly Line[] {
  const ofNodes = (view.orders ?? []).filter(
    ({node}) => node === null || service.nodes.includes(node),
  );
  const texts = [...(service.orders ?? []), ...ofNodes].map((directive) => {
    const nodes =
      directive.node ?? service.nodes.filter((one) => !directive.except.includes(one)).join(', ');
    const what =
      directive.service === null
        ? (directive.node ?? 'the cluster')
        : `${directive.service} on ${nodes}`;
    return `${what}: ${directiveSentence(directive)}`;
  });
  return [...new Set(texts)].flatMap((text) => paragraph(text, 0));
}

/** The alarms about a service that fails its clients although all of its resources are up. */
const unseenOutages: readonly string[] = ['NOT_SERVING', 'COMMITS_WAITING'];

export function explain(explanation: Explanation): readonly Line[] {
  const {view, service, stale, all} = explanation;
  const epoch = all === true ? `, epoch ${service.epoch}` : '';
  const instances = instancesText(service);
  const isFree = (service.flex?.max ?? 0) >= service.nodes.length;
  const isNeedShown =
    all === true || isFree || service.noTakeover === 'manual' || leasesMatter(explanation.view);
  const isLeftDown = unguarded(view).names.includes(service.name);
  const forecast = isLeftDown ? null : forecastText(view, service);
  const head: readonly Line[] = [
    [strong(service.name), ` ${whereItRuns(explanation)}; class ${service.serviceClass}${epoch}`],
    ...(instances === null ? [] : paragraph(instances, 0)),
    ...view.alarms
      .filter((one) => one.service === service.name && unseenOutages.includes(one.code))
      .flatMap(({text}) => paragraph(`${text}.`, 0)),
    ...(isNeedShown ? paragraph(needsText(service), 0, 'dim') : []),
    ...(forecast === null ? [] : paragraph(forecast, 0, 'dim')),
    ...(service.placement === undefined ? [] : paragraph(service.placement, 0)),
    ...orderLines(explanation),
    ...workItems({...view, services: [service]}).flatMap(({title}) => paragraph(`${title}.`, 0)),
  ];
  const body = service.nodes.flatMap((node) => [blank, ...nodeLines(explanation, node)]);
  if (stale === null) return [...head, ...body];
  return [...staleLines(stale), blank, ...faded([...head, ...body])];
}

/**
 * Says where the service runs. If a node's daemon has answered our query, that answer is used
 * rather than the node's heartbeats, because a daemon can be reachable while its heartbeats are
 * lost.
 */
function whereItRuns(explanation: Explanation): string {
  const instances = explanation.service.nodes.flatMap((node) => {
    const {instance} = spoken(explanation, node);
    return instance === undefined ? [] : [instance];
  });
  const nodes = (found: readonly InstanceView[]): string =>
    found.map((instance) => instance.node).join(' and ');
  const running = instances.filter(isRunning);
  if (running.length > 0) return `runs on ${nodes(running)}`;
  const stuck = instances.filter((instance) => instance.state === 'STOP_FAILED');
  if (stuck.length > 0) return `may still run on ${nodes(stuck)}`;
  const suspended = instances.filter(isSuspended);
  if (suspended.length > 0) return `is suspended on ${nodes(suspended)}`;
  const {view, service} = explanation;
  const unknown = instances.filter(({node, state}) => state === 'UNKNOWN' && !isOff(view, node));
  if (unknown.length > 0) return `might run on ${nodes(unknown)}`;
  const starting = instances.filter(({state}) => state === 'STARTING');
  if (starting.length > 0) return `is starting on ${nodes(starting)}`;
  const stopping = instances.filter(({state}) => state === 'STOPPING');
  if (stopping.length > 0) return `is stopping on ${nodes(stopping)}`;
  return isStoppedEverywhere(service) ? 'is stopped by an operator' : 'is not running on any node';
}

/**
 * Returns the best available information about the service on `node`. The source is the daemon on
 * `node` if it answered, otherwise the daemon that `ha explain` is connected to.
 */
function spoken(
  {view: asked, others, service: wanted}: Explanation,
  node: string,
): {
  readonly view: DaemonView;
  readonly service: ServiceView | undefined;
  readonly instance: InstanceView | undefined;
} {
  const view = (node === asked.node ? asked : others.get(node)) ?? asked;
  const service = view.services.find((candidate) => candidate.name === wanted.name);
  return {view, service, instance: service?.instances.find((each) => each.node === node)};
}

function nodeLines(explanation: Explanation, node: string): readonly Line[] {
  const {view, service, instance} = spoken(explanation, node);
  if (service === undefined || instance === undefined) {
    return [[strong(node), ' does not know this service'], ...field('try', ['ha check'])];
  }
  const here = node === explanation.view.node ? ' (here)' : '';
  const title: Line = [
    strong(`${node}${here}`),
    ' ',
    instanceCell(view, service, instance),
    dim(` for ${formatAge(instance.stateAgeMs)}`),
  ];
  const {local} = instance;
  const all = explanation.all === true;
  const said =
    local === null
      ? heardLines(explanation, node)
      : localLines({view, all, seat: explanation.view}, service, instance, local);
  // One daemon compares all copies, so that the lines agree.
  const {copy} = explanation.service.instances.find((one) => one.node === node) ?? {};
  const copyLines = field('data', copy === undefined ? [] : [copyText(copy)]);
  return [title, ...copyLines, ...said, ...readyLines(instance, explanation.view)];
}

/** Only what the other fields do not say: a failed or unknown state is already explained. */
function readyLines(instance: InstanceView, seat: DaemonView): readonly Line[] {
  const {readiness, node} = instance;
  if (readiness === undefined) return [];
  const isOfState = readiness.checks.some(({about}) => about === 'state');
  const checks = readiness.checks.filter(
    ({about, word}) => !isOfState || (about !== 'state' && word !== 'unknown'),
  );
  const isWell = isOfState ? weakestOf(checks) === null : readiness.word === 'ready';
  if (isWell && checks.every(({copy}) => copy === undefined)) return [];
  const commands = checks.flatMap((check) => remedyOn(check, node, seat.node));
  return [
    ...field('checks', readinessTexts({word: readiness.word, checks})),
    ...tryLines(seat, commands),
  ];
}

/** Describes a node whose daemon did not answer, using the information in the node's heartbeats. */
function heardLines(explanation: Explanation, node: string): readonly Line[] {
  const seen = explanation.view.nodes.find((candidate) => candidate.name === node);
  const why = explanation.silent.get(node);
  const heard =
    seen === undefined || seen.heardAgeMs === null
      ? 'no heartbeat since this daemon started'
      : `last heartbeat ${formatAge(seen.heardAgeMs)} ago`;
  const state: Line = [
    label('node'),
    seen === undefined
      ? 'unknown'
      : {text: seen.state === 'silent' ? 'unreachable' : seen.state, tone: nodeTones[seen.state]},
    `, ${heard}`,
  ];
  const isObvious =
    why === undefined || (why === `${node} is not reachable` && seen?.state === 'silent');
  return [state, ...(isObvious ? [] : field('query', [why]))];
}

/** The alarms whose commands come from the comparison of what runs with what is wanted. */
const restarts: readonly string[] = ['RESTART_PENDING', 'RESOURCE_BROKEN'];

function localLines(
  {view, all, seat}: {readonly view: DaemonView; readonly all: boolean; readonly seat: DaemonView},
  service: ServiceView,
  instance: InstanceView,
  local: LocalInstanceView,
): readonly Line[] {
  const progress = progressText(instance);
  const watchdog = service.serviceClass === 'data' ? watchdogText(view) : null;
  const isLeased = service.serviceClass === 'data' || service.serviceClass === 'exclusive';
  const third = isLeased ? witnessText(view, all) : null;
  const alarms = view.alarms.filter(
    (one) =>
      one.service === service.name &&
      (one.node ?? view.node) === instance.node &&
      restarts.includes(one.code),
  );
  const pending = alarms.filter(({code}) => code === 'RESTART_PENDING').map(({text}) => text);
  const commands = [
    ...remedies({view, seat}, service, instance, local),
    ...alarms.flatMap((one) => one.remedies),
  ];
  return [
    ...field('why', whyTexts(instance, local)),
    ...(local.freeze === null ? [] : field('freeze', [freezeSentence(local.freeze)])),
    ...(progress === null ? [] : field('step', [progress])),
    ...field('status', [probeText(instance, local)]),
    ...field('failed', repairSentences(local)),
    ...field('role', instance.role === undefined ? [] : roleTexts(local)),
    ...field('differs', pending),
    ...field('guard', [
      ...holdSentences(view, service, all),
      ...(watchdog === null ? [] : [`watchdog ${watchdog}`]),
    ]),
    ...(third === null ? [] : field('witness', [third])),
    ...waitingLines(view, service, {instance, local, commands: advised(seat, commands)}),
    ...failbackLines(seat, service, instance),
    ...skewLines(view, local),
    ...local.verdicts.flatMap((entry) => verdictLines(entry, all)),
    ...tryLines(
      seat,
      commands.filter((one) => one !== `ha explain ${service.name}`),
    ),
  ];
}

function whyTexts(instance: InstanceView, {cause}: LocalInstanceView): readonly string[] {
  if (isStandby(instance)) return ['The last check found a standby.'];
  return [withCode(causeText(cause), cause.reason)];
}

/** Appends the reason code, by which the manual's reference can be searched. */
function withCode(clause: string, reason: string): string {
  return `${asSentence(clause)} (${reason})`;
}

function failbackLines(
  seat: DaemonView,
  service: ServiceView,
  {node}: InstanceView,
): readonly Line[] {
  const why = service.failback?.cause ?? null;
  const [item] = failbackItems(service);
  if (why === null || item === undefined || node !== service.owner) return [];
  return [
    ...field('prefers', [withCode(item.title, why.reason), ...item.sentences]),
    ...tryLines(seat, item.commands),
  ];
}

/** If the service is blocked because the nodes' configurations differ, lists the differences. */
function skewLines(view: DaemonView, local: LocalInstanceView): readonly Line[] {
  if (local.waiting?.reason !== 'config-skew') return [];
  const skewed = view.nodes.filter(({configSkew}) => configSkew);
  return skewed.flatMap(({name}) => [
    ...field('differs', [`from ${name}:`]),
    ...field('', skewSentences(view, name)),
  ]);
}

function waitingLines(
  view: DaemonView,
  service: ServiceView,
  {
    instance,
    local,
    commands,
  }: {
    readonly instance: InstanceView;
    readonly local: LocalInstanceView;
    readonly commands: readonly string[];
  },
): readonly Line[] {
  if (local.waiting === null) return [];
  const peer = peerOf(local, local.waiting, view);
  const why = withoutHint(waitDetail(view, local, local.waiting), commands);
  const fencing = [
    ...service.instances
      .filter(({state}) => state === 'STOP_FAILED' && local.waiting?.reason === 'peer-stop-failed')
      .flatMap(({node}) => fencingSentences(view, service, node)),
    ...view.nodes
      .filter(({name, state}) => name === peer && state === 'silent')
      .flatMap((node) => deviceSentences(node)),
  ];
  const next =
    local.waitMs === null
      ? 'This wait has no timeout, so an operator may have to act.'
      : `The daemon checks again in ${formatWait(local.waitMs)}.`;
  const resting =
    isRunning(instance) || runningNodes(service).length >= (service.flex?.target ?? 1);
  return [
    ...field('waits', [withCode(why, local.waiting.reason)]),
    ...field('', fencing),
    ...field('', (resting || fencing.length > 0) && local.waitMs === null ? [] : [next]),
  ];
}

/** What each promotable instance says about itself. */
function roleTexts({probe}: LocalInstanceView): readonly string[] {
  return (probe?.resources ?? []).flatMap(
    ({rid, role, replica: {commitsWait, warning} = {}, detail}) => [
      ...(role === undefined || detail === '' ? [] : [`${rid}: ${detail}`]),
      ...(commitsWait === undefined ? [] : [`commits are waiting: ${commitsWait}`]),
      ...(warning === undefined ? [] : [`${rid}: ${warning}`]),
    ],
  );
}

function probeText(instance: InstanceView, local: LocalInstanceView): string {
  if (local.probe === null) return 'not checked yet';
  const age = local.probeAgeMs === null ? '' : `, ${formatAge(local.probeAgeMs)} ago`;
  if (!local.verified)
    return (
      'the service cannot be checked, so its state is assumed from its last completed start or ' +
      `stop${local.probeAgeMs === null ? '' : `; last attempt ${formatAge(local.probeAgeMs)} ago`}`
    );
  const parts = local.probe.resources.map(({rid, state}) => {
    const promoted = promotedBy(rid);
    if (promoted === null || (state !== 'up' && state !== 'down')) return `${rid} ${state}`;
    return `${promoted} ${state === 'up' ? 'promoted' : 'not promoted'}`;
  });
  const each = parts.length === 0 ? '' : ` (${parts.join(', ')})`;
  return `${isStandby(instance) ? 'standby' : local.probe.state}${age}${each}`;
}

const decisions: Readonly<Record<VerdictView['verdict']['decision'], string>> = {
  take: 'is allowed',
  wait: 'has to wait',
  fence: 'waits for fencing',
  refuse: 'is not allowed',
  hold: 'is held back',
  yield: 'is left to another node',
};

/**
 * Formats this node's verdict about a peer, with its evidence. The verdict says whether this node
 * may take over the peer's services.
 */
function verdictLines(entry: VerdictView, all: boolean): readonly Line[] {
  const {verdict} = entry;
  const clauses = verdict.clauses.length === 0 ? '' : ` by ${verdict.clauses.join(', ')}`;
  const until = verdict.waitMs === null ? '' : `, checked again in ${formatWait(verdict.waitMs)}`;
  const numbers = `${verdict.decision}, proof ${verdict.proof}${clauses}`;
  const summary = all
    ? `${entry.node}: ${numbers}${until}`
    : `a takeover from ${entry.node} ${decisions[verdict.decision]}${until}`;
  const rows = verdict.evidence.map((evidence): readonly Piece[] => [
    evidenceWords(evidence.medium),
    evidence.says === 'silent' || evidence.says === 'unchanged'
      ? 'no heartbeat'
      : evidenceWords(evidence.says),
    evidence.ageMs === null ? '' : formatAge(evidence.ageMs),
  ]);
  return [
    ...field('verdict', [
      `${summary} (${verdict.cause.reason})`,
      ...(rows.length === 0 ? [] : ['The evidence at the time of that decision:']),
    ]),
    ...table(rows, {indent: labelWidth + 2}),
  ];
}

function remedies(
  {view, seat}: Readonly<Record<'view' | 'seat', DaemonView>>,
  service: ServiceView,
  instance: InstanceView,
  local: LocalInstanceView,
): readonly string[] {
  const cause = local.waiting ?? local.cause;
  const peer = local.waiting === null ? null : peerOf(local, local.waiting, view);
  if (cause.reason === 'config-skew') {
    return seat.nodes
      .filter(({configSkew}) => configSkew)
      .flatMap(({name}) => skewCommands(seat, name));
  }
  const context = {service: service.name, node: instance.node, peer};
  // The start that only an operator can order would be refused as long as a proof is missing.
  const first = (cause.reason === 'not-orchestrated' ? local.verdicts : [])
    .filter(({verdict}) => verdict.decision === 'refuse')
    .flatMap(({node, verdict}) => remediesFor(verdict.cause.reason, {...context, peer: node}));
  return [...first, ...remediesFor(cause.reason, context)];
}

/** `seat` is the view of the node on which they are typed. */
function tryLines(seat: DaemonView, commands: readonly string[]): readonly Line[] {
  const withRemark = (one: string) => [remarkOn(one, interruptionBy(seat, one)) ?? [], one].flat();
  const unique = [...new Set(commands)];
  const waits = unique.flatMap((one) => whyNotForced(seat, one) ?? []);
  return field('try', [...waits, ...advised(seat, unique).flatMap(withRemark)]);
}

const labelWidth = 10;

function label(name: string): string {
  return `  ${name}`.padEnd(labelWidth);
}

/**
 * Formats a labelled field of the output: the label (such as `why`) on the left, and the texts on
 * the right, wrapped at the page width. Returns no lines if `texts` is empty.
 */
function field(name: string, texts: readonly string[]): readonly Line[] {
  const lines = texts.flatMap((text) => wrap(text, pageWidth - labelWidth));
  return lines.map((line, index): Line => [label(index === 0 ? name : ''), line]);
}
