/** The nodes that are not ready for a service, as items of the status. */

import type {DaemonView} from '../control/daemon-view.ts';
import {formatAge} from '../../base/common/duration.ts';
import type {Item} from './item.ts';
import {isFailed, runningNodes} from './model.ts';
import {
  checkText,
  firstClauses,
  remedyOn,
  unreadyNodes,
  unreadyText,
  type Unready,
} from './readiness.ts';

/** An item lists so many checks besides the weakest one. */
const othersMax = 3;

/** A failed start or stop has an item of its own. */
export function readinessItems(view: DaemonView): readonly Item[] {
  return unreadyNodes(view)
    .filter(({instance}) => !isFailed(instance))
    .map((unready) => itemOf(unready, view.node));
}

function itemOf(unready: Unready, here: string): Item {
  const {service, instance, word, checks} = unready;
  const {node} = instance;
  const [weakest, ...others] = checks;
  const isCut = weakest !== undefined && firstClauses(weakest.detail) !== weakest.detail;
  const ageMs = weakest?.ageMs ?? 0;
  const remedies = checks.flatMap((check) => remedyOn(check, node, here));
  const look = `ha status ${service.name}${weakest === undefined ? `  # on ${node}` : ''}`;
  return {
    code: 'NOT_READY',
    variant: word,
    subject: service.name,
    where: node,
    node,
    level: unready.isDecisive ? 'NOT READY' : 'DEGRADED',
    title: unreadyText(unready),
    ageMs: null,
    sentences: [
      ...(isCut ? [`In full: ${checkText(weakest)}.`] : []),
      ...(ageMs === 0 ? [] : [`This was found ${formatAge(ageMs)} ago.`]),
      ...others.slice(0, othersMax).map((check) => `Also: ${checkText(check)}.`),
      ...consequence(unready),
    ],
    commands: [...remedies.slice(0, 1), look],
  };
}

function consequence({service, instance, word, isDecisive}: Unready): readonly string[] {
  if (!isDecisive) return [];
  const active = runningNodes(service).join(' and ');
  const fate = {
    'unknown': `${instance.node} still tries to take ${service.name} over`,
    'behind': `${service.name} stays down, or starts without the newest data`,
    'not-ready': `${service.name} may stay down`,
  }[word];
  return [`If ${active} fails now, ${fate}.`];
}
