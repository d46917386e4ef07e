/** The nodes that are not ready for a service, as items of the status. */

import type {DaemonView} from '../control/daemon-view.ts';
import {formatAge} from '../../base/common/duration.ts';
import type {Item} from './item.ts';
import {isFailed, isRunning, runningNodes} from './model.ts';
import {progressText} from './progress.ts';
import {
  briefOf,
  checkText,
  furtherChecks,
  remedyOn,
  unreadyNodes,
  unreadyText,
  type Unready,
} from './readiness.ts';
import {tooOldNodes} from './skew.ts';

/** An item lists so many checks besides the weakest one. */
const othersMax = 3;
/** For so long a finding or a state is new. */
const freshMs = 10_000;
const programRid = /^(?:app|script|container)#/;

/**
 * A failed start or stop has an item of its own. So has a node whose release is too old: no takeover
 * is tried beside it, and the checks that need its cooperation remain unknown.
 */
export function readinessItems(view: DaemonView): readonly Item[] {
  const hasOldNode = tooOldNodes(view).length > 0;
  return unreadyNodes(view)
    .filter(({instance, word}) => !isFailed(instance) && !(hasOldNode && word === 'unknown'))
    .map((unready) => itemOf(unready, view.node));
}

function itemOf(unready: Unready, here: string): Item {
  const {service, instance, word, checks} = unready;
  const {node} = instance;
  const [weakest] = checks;
  const isCut = weakest !== undefined && briefOf(weakest) !== weakest.detail;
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
    ...(isSettling(unready) && {level: 'CHANGING', severity: 'note'}),
    title: unreadyText(unready),
    ageMs: null,
    sentences: [
      ...(isCut ? [`In full: ${checkText(weakest)}.`] : []),
      ...(ageMs < freshMs ? [] : [`This was last checked ${formatAge(ageMs)} ago.`]),
      ...furtherChecks(unready)
        .slice(0, othersMax)
        .map((check) => `Also: ${checkText(check)}.`),
      ...(weakest?.word === 'behind' && weakest.copy ? ['It catches up automatically.'] : []),
      ...standbyProgress(instance),
      ...consequence(unready),
      ...(weakest?.about === 'failure' ? [`Repair it on ${node}, then clear the failure.`] : []),
    ],
    commands: [...remedies.slice(0, 1), look],
  };
}

/** After a start or a stop a node checks itself anew, and a standby has to connect and catch up. */
function isSettling({service, instance, word, checks, isDecisive}: Unready): boolean {
  const changed = [instance, ...service.instances.filter(isRunning)];
  const changedMs = Math.min(...changed.map(({stateAgeMs}) => stateAgeMs));
  // A check from before the change is about the past, but a failure stays until it is cleared.
  const isFound = checks.some((one) => one.ageMs <= changedMs || one.isMendedByMove || one.isProof);
  return isDecisive && changedMs < freshMs && !(word === 'not-ready' && isFound);
}

/** A standby that needs a new copy fetches it as a part of its start, which may take hours. */
function standbyProgress(instance: Unready['instance']): readonly string[] {
  const progress = instance.role === undefined ? null : progressText(instance);
  if (progress === null || (instance.local?.planAgeMs ?? 0) < freshMs) return [];
  return [progress, 'A standby that cannot catch up is cloned again first.'];
}

function consequence({service, instance, word, checks, isDecisive}: Unready): readonly string[] {
  if (!isDecisive || (word === 'unknown' && service.noTakeover === 'manual')) return [];
  const active = runningNodes(service).join(' and ');
  // A program's driver sets `isMendedByMove` for a fault that hurts clients, but prevents no start.
  const startsAnyway =
    checks.length > 0 &&
    checks.every(({about, isMendedByMove}) => isMendedByMove && programRid.test(about));
  const fate = {
    'unknown': `${instance.node} still tries to take ${service.name} over`,
    'behind':
      `${service.name} will not fail over automatically, or will start without the ` +
      `newest data`,
    'not-ready': startsAnyway
      ? `${instance.node} still tries to take ${service.name} over, but clients may not be served`
      : `${service.name} may not fail over, and would then stay down`,
  }[word];
  return [`${service.name} keeps running on ${active}. If ${active} fails now, ${fate}.`];
}
