/**
 * The one list of what is wrong. The status with its first line, the JSON, the metrics and the
 * alerts all read it.
 */

import type {DaemonView} from '../control/daemon-view.ts';
import type {AlarmView} from '../../state/view.ts';
import {nodeItems} from './abnormal-nodes.ts';
import {readinessItems} from './abnormal-readiness.ts';
import {alarmItem, serviceItems} from './abnormal-services.ts';
import {bySeverity, type Item} from './item.ts';
import {worstLevel, type Level} from './levels.ts';
import {isChosen} from './whereabouts.ts';

export interface Problem extends Omit<Item, 'node' | 'level'> {
  /**
   * The code and what it is about, such as `DOWN web`. It is the same on all nodes, and does not
   * change with the reason. Parts of one problem share it, such as one link to two peers.
   */
  readonly id: string;
  /** A stable word, such as `DOWN`. */
  readonly code: string;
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
    ...nodeItems(view).map((item) => identified(item, null)),
    ...[...serviceItems(view), ...readinessItems(view)].map((one) => identified(one, one.subject)),
  ];
  const alarms: Problem[] = [];
  for (const alarm of view.alarms.filter((one) => !isChosen(view, one))) {
    const problem = {...ofAlarm(alarm, view.node), alarm};
    const at = found.findIndex((other) => saysMore(other, alarm));
    if (at < 0) alarms.push(problem);
    else found[at] = {alarm, ...found[at]!, level: worstLevel([found[at]!.level, problem.level])};
  }
  return [...alarms, ...found];
}

/** True if the problem describes the same as the alarm, in more detail. */
function saysMore({kind, code, service, node}: Problem, alarm: AlarmView): boolean {
  // Each instance of a clone can be impaired in its own way.
  if (code === 'IMPAIRED' && (alarm.node ?? node) !== node) return false;
  if (alarm.service !== undefined) return service === alarm.service && code === alarm.code;
  return kind === alarm.code || (alarm.code === 'DEGRADED' && code === 'LINK');
}

/** Each node words these from its own side, but they are one problem of the cluster. */
const ofCluster = /^(?:CONFIG_(?:SKEW|PENDING)|\w+_DIFFER|PATCH_STOPPED|(?:ARBITER|WITNESS)_\w+)$/;
/** Two nodes say these of each other. */
const ofPair = new Set(['JEOPARDY', 'DEGRADED']);

function ofAlarm(alarm: AlarmView, here: string): Problem {
  const {code, service = null, node = here, part} = alarm;
  const item = {...alarmItem(alarm), level: alarmLevel(alarm)};
  if (ofCluster.test(code) || code === 'DOWN') return identified(item, service);
  if (service !== null) return identified({...item, node}, service);
  const about = ofPair.has(code) ? [here, node].sort() : [node, part ?? ''];
  return {...identified({...item, node}, null), id: [code, ...about].join(' ').trimEnd()};
}

function alarmLevel({code, severity}: AlarmView): Level {
  if (code === 'DUAL_ACTIVE' || code === 'JEOPARDY') return code;
  // How bad these two are now follows from the states of the service.
  if (code === 'DOWN' || code === 'STOP_FAILED') return 'DEGRADED';
  return severity === 'critical' ? 'ALARM' : 'DEGRADED';
}

export function identified(item: Item, service: string | null): Problem {
  const {kind, subject, node = null, level = 'OK'} = item;
  const code = item.code ?? kind.split(' ', 1)[0]!;
  const about = ofCluster.test(code) ? '' : code === 'NOT_READY' ? `${subject} ${node}` : subject;
  return {...item, id: `${code} ${about}`.trimEnd(), code, service, node, level};
}
