/**
 * The one list of what is wrong. The status with its first line, the JSON, the metrics and the
 * alerts all read it.
 */

import {meaningOf} from '../../base/common/problem-codes.ts';
import type {DaemonView} from '../control/daemon-view.ts';
import type {AlarmView} from '../../state/view.ts';
import {nodeItems} from './abnormal-nodes.ts';
import {readinessItems} from './abnormal-readiness.ts';
import {serviceItems} from './abnormal-services.ts';
import {withAdvice} from './advice.ts';
import {guidanceFor} from './alarm-guidance.ts';
import {splitFirstSentence} from './sentences.ts';
import {confirmCommands, repairSentence, withoutRepeatedTries} from './fencing.ts';
import {nodeSentences} from './freeze.ts';
import {bySeverity, type Graded, type Item} from './item.ts';
import {worstLevel, type Level} from '../../base/common/levels.ts';
import {isOfAbsence} from '../../base/common/outage.ts';
import {isPresent, runningNodes} from './model.ts';
import {servingOf} from './serving.ts';

export interface Problem extends Graded {
  /**
   * The code and what it is about, such as `DOWN web`. It is the same on all nodes, and does not
   * change with the reason. Parts of one problem share it, such as one link to two peers.
   */
  readonly id: string;
  readonly variant: string;
  readonly service: string | null;
  readonly node: string | null;
  readonly level: Level;
  /** The alarm that the daemon has raised for it. */
  readonly alarm?: AlarmView;
}

const lists = new WeakMap<DaemonView, readonly Problem[]>();

/** The worst first. */
export function problemsOf(view: DaemonView): readonly Problem[] {
  const list = lists.get(view) ?? findProblems(view).sort(bySeverity);
  lists.set(view, list);
  return list;
}

function findProblems(view: DaemonView): Problem[] {
  const found = [
    ...nodeItems(view).map((item) => problemOf(item, null)),
    ...[...serviceItems(view), ...readinessItems(view)].map((one) => problemOf(one, one.subject)),
  ];
  const alarms: Problem[] = [];
  for (const alarm of view.alarms.filter((one) => !isChosen(view, one))) {
    const advice = fenceAdvice(view, alarm) ?? commitAdvice(view, alarm);
    const plain = ofAlarm(alarm, view.node);
    const sentences = [...plain.sentences, ...(advice?.sentences ?? [])];
    const problem = {...plain, ...advice, ...levelOfFailure(view, alarm), sentences, alarm};
    const at = found.findIndex((other) => saysMore(other, alarm));
    if (at < 0) alarms.push(problem);
    else found[at] = {alarm, ...found[at]!, level: worstLevel([found[at]!.level, problem.level])};
  }
  return [...alarms, ...found].map((one) => withAdvice(view, one));
}

/**
 * True if a `DUAL_ACTIVE` (split brain) alarm is obsolete, because an operator has stopped one of
 * the two instances. This is assumed if the service's state is known on all nodes and at most one
 * node runs it. The service is still frozen after the split brain, but the status has a separate
 * entry for that freeze.
 */
function isChosen(view: DaemonView, {code, text}: AlarmView): boolean {
  if (code !== 'DUAL_ACTIVE') return false;
  const service = view.services.find(({name}) => text.startsWith(`${name} `));
  if (service === undefined || runningNodes(service).length > 1) return false;
  return service.instances.every(({state}) => state !== 'UNKNOWN');
}

/** A failed resource makes the level DOWN, unless it is optional or another instance serves. */
function levelOfFailure(view: DaemonView, alarm: AlarmView): {readonly level?: Level} {
  if (alarm.code !== 'RESOURCE_BROKEN' || alarm.severity !== 'critical') return {};
  const service = view.services.find(({name}) => name === alarm.service);
  const isRunning = service !== undefined && runningNodes(service).length > 0;
  return isRunning && servingOf(view, service).word === 'no' ? {level: 'DOWN'} : {};
}

/** A node that an operator has confirmed dead needs no fencing, but its device needs repair. */
function fenceAdvice(
  view: DaemonView,
  {code, node}: AlarmView,
): Partial<Pick<Item, 'sentences' | 'commands'>> | null {
  if (code !== 'FENCE_FAILED') return null;
  const dead = view.nodes.find(({name, state}) => name === node && state === 'dead');
  if (dead === undefined || nodeSentences(view, 'confirm-dead', dead.name).length === 0)
    return {sentences: [repairSentence]};
  const sentence = `${dead.name} is confirmed dead and needs no fencing. Repair its fence device.`;
  return {sentences: [sentence], commands: ['ha check']};
}

/** Commits that wait for a silent node go on only when it is back, or known to be off. */
function commitAdvice(
  {nodes, services}: DaemonView,
  {code, service, remedies}: AlarmView,
): Pick<Item, 'sentences' | 'commands'> | null {
  if (code !== 'COMMITS_WAITING') return null;
  const {nodes: members = [], strictNodes} = services.find(({name}) => name === service) ?? {};
  // In strict mode, knowing that a node is off helps only if another standby is left.
  const present = nodes.filter((one) => isPresent(one) && strictNodes?.includes(one.name));
  if (strictNodes !== undefined && present.length < 2) return null;
  const silent = nodes.filter(({name, state}) => state === 'silent' && members.includes(name));
  if (silent.length === 0) return null;
  const names = silent.map(({name}) => name).join(' or ');
  const sentences = [`The commits complete when ${names} is back, or is confirmed powered off.`];
  return {sentences, commands: [...confirmCommands(silent), ...remedies]};
}

/** True if the problem describes the same as the alarm, in more detail. */
function saysMore({code, variant, service, node}: Problem, alarm: AlarmView): boolean {
  const [other, only = variant] = meaningOf(alarm.code).toldBy ?? [alarm.code];
  // Each instance of a clone can be impaired in its own way.
  if (code === 'IMPAIRED' && (alarm.node ?? node) !== node) return false;
  // The daemon knows less than the status, such as that a stop has failed on a node that has left.
  if (isOfAbsence(code) && isOfAbsence(other)) return service === alarm.service;
  return code === other && variant === only && service === (alarm.service ?? null);
}

/** The first sentence of the alarm's text becomes the title, which the first line may repeat. */
export function alarmItem(alarm: AlarmView): Graded {
  const {code, severity, text, ageMs, remedies, service} = alarm;
  const {first, rest} = splitFirstSentence(withoutRepeatedTries(text));
  const {level = severity === 'critical' ? 'ALARM' : 'DEGRADED'} = meaningOf(code);
  const said = {
    title: `${code}: ${first}`,
    sentences: [...rest, ...guidanceFor(alarm)],
    commands: remedies,
  };
  return {code, severity, level, subject: service ?? '', ageMs, ...said};
}

function ofAlarm(alarm: AlarmView, here: string): Problem {
  const {code, service = null, node = here} = alarm;
  const {about} = meaningOf(code);
  const item = alarmItem(alarm);
  if (about === 'cluster' || isOfAbsence(code)) return problemOf(item, service);
  if (service !== null) return problemOf({...item, node}, service);
  const names = about === 'pair' ? [here, node].sort() : [node, alarm.part ?? ''];
  return {...problemOf({...item, node}, null), id: [code, ...names].join(' ').trimEnd()};
}

export function problemOf(item: Item<string>, service: string | null): Problem {
  const meaning = meaningOf(item.code);
  const {code, variant = '', subject, node = null} = item;
  const {severity = meaning.severity, level = meaning.level ?? 'OK'} = item;
  const name = code === 'NOT_READY' ? `${subject} ${node}` : subject;
  const id = meaning.about === 'cluster' ? code : `${code} ${name}`.trimEnd();
  return {...item, id, variant, service, node, severity, level};
}
