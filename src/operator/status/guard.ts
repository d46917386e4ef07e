/** Describes the guard of a node, and how it holds a service. */

import type {DaemonView} from '../control/daemon-view.ts';
import type {
  GuardView,
  HoldView,
  InstanceView,
  NodeView,
  ServiceView,
} from '../../engine/state/view.ts';
import {formatAge} from '../../base/common/duration.ts';
import {plural} from '../../base/common/plural.ts';
import {reasons} from '../../base/common/reasons.ts';
import {formatWait, isPresent} from './model.ts';

// For the page, which may not import the engine.
export type {GuardView, HoldView};

/** The state of this node's guard and its last action. Null if no service needs a guard. */
export function guardText({guard, services}: DaemonView): string | null {
  if (guard === undefined) return null;
  const held = services.filter(({instances}) => instances.some(({local}) => local?.hold));
  return stateText(guard, held.length);
}

export function stateText(guard: GuardView, heldCount: number): string {
  const {state, detail, replacedCount, noReset, last} = guard;
  return [
    state === 'failed' ? `absent: ${detail}` : `holding ${plural(heldCount, 'service')}`,
    ...(replacedCount === 0 ? [] : [`replaced ${plural(replacedCount, 'time')}`]),
    ...(noReset === null ? [] : [`does not reset the node, because ${noReset}`]),
    ...(last === null ? [] : [`${last.service}, ${lastText(last)}`]),
  ].join('; ');
}

function lastText({kind, remains, ageMs}: NonNullable<GuardView['last']>): string {
  const left = remains.length === 0 ? '' : ` (${remains.join('; ')})`;
  return `${formatAge(ageMs)} ago: ${reasons[`guard-${kind}`]}${left}`;
}

/** How the guard of the view's node holds the service, and what it last did to it. */
export function holdSentences({guard}: DaemonView, service: ServiceView): readonly string[] {
  if (guard === undefined) return [];
  const hold = service.instances.find(({local}) => local !== null)?.local?.hold;
  const {last} = guard;
  return [
    ...(hold === undefined ? [] : [holdText({...guard, ...hold}, service.serviceClass)]),
    ...(last?.service === service.name ? [`${lastText(last)}.`] : []),
  ];
}

type Held = Pick<GuardView, 'state' | 'noReset'> & HoldView;

export function holdText({state, noReset, leftMs, loose}: Held, serviceClass: string): string {
  if (state === 'failed') return 'No guard runs, so nothing ends the service if the daemon fails.';
  const when = `in ${formatWait(leftMs)} unless`;
  if (serviceClass === 'address') {
    return `The guard removes the addresses ${when} the daemon sends a heartbeat.`;
  }
  const ends = `The guard ends the service ${when} the lease is renewed.`;
  if (loose.length === 0) return ends;
  const instead = noReset === null ? 'it resets the node' : 'the service may run on';
  return `${ends} It can not end ${loose.join(', ')}: if the stop fails or is late, ${instead}.`;
}

/** The living nodes that say nothing of a guard, although this node has one to speak of. */
export function guardlessNodes({nodes}: DaemonView): readonly NodeView[] {
  if (!nodes.some(({local, guard}) => local && guard !== undefined)) return [];
  return nodes.filter((node) => isPresent(node) && !node.configSkew && node.guard === undefined);
}

/** The instance that runs the service, if the service may outlive its lease there. */
export function unguardedInstance({instances}: ServiceView): InstanceView | undefined {
  return instances.find(({state, unguarded}) => unguarded === true && state === 'STARTED');
}
