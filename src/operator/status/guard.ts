/** Describes the guard of a node, and how it holds a service. */

import type {DaemonView} from '../control/daemon-view.ts';
import type {GuardView} from '../../state/view-protection.ts';
import type {HoldView} from '../../state/view-local-instance.ts';
import type {InstanceView, ServiceView} from '../../state/view-services.ts';
import {formatAge} from '../../base/common/duration.ts';
import {plural} from '../../base/common/plural.ts';
import {reasons} from '../../base/common/reasons.ts';
import {leasesMatter} from './witness.ts';
import type {Item} from './item.ts';
import {formatWait, movesByItself} from './model.ts';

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
    state === 'failed' ? `not running (${detail})` : `protecting ${plural(heldCount, 'service')}`,
    ...(replacedCount === 0 ? [] : [`replaced ${plural(replacedCount, 'time')}`]),
    ...(noReset === null ? [] : [`does not reset the node, because ${noReset}`]),
    ...(last === null ? [] : [`${last.service}, ${lastText(last)}`]),
  ].join('; ');
}

function lastText({kind, remains, ageMs}: NonNullable<GuardView['last']>): string {
  const left = remains.length === 0 ? '' : ` (${remains.join('; ')})`;
  return `${formatAge(ageMs)} ago: ${reasons[`guard-${kind}`]}${left}`;
}

/** How the guard of the view's node holds the service, if that matters, and what it last did. */
export function holdSentences(view: DaemonView, service: ServiceView, all = false): string[] {
  const {guard} = view;
  if (guard === undefined) return [];
  const hold = service.instances.find(({local}) => local !== null)?.local?.hold;
  const isShown = all || leasesMatter(view) || guard.state === 'failed' || hold?.suspended === true;
  const {last} = guard;
  return [
    ...(hold && isShown ? [holdText({...guard, ...hold}, service.serviceClass)] : []),
    ...(last?.service === service.name ? [`${lastText(last)}.`] : []),
  ];
}

type Held = Pick<GuardView, 'state' | 'noReset'> & HoldView;

export function holdText(held: Held, serviceClass: string): string {
  const {state, noReset, leftMs, loose, suspendMs, suspended} = held;
  if (suspended === true) return 'The guard has suspended the service.';
  if (state === 'failed') return 'No guard runs, so nothing stops the service if the daemon fails.';
  const when = `in ${formatWait(leftMs)} unless`;
  if (serviceClass === 'address') {
    return `The guard removes the addresses ${when} the daemon sends a heartbeat.`;
  }
  if (suspendMs !== undefined)
    return `The guard suspends the service ${when} the lease is renewed.`;
  const ends = `The guard stops the service ${when} the lease is renewed.`;
  if (loose.length === 0) return ends;
  const instead = noReset === null ? 'it resets the node' : 'the service may keep running';
  const risk = `It cannot kill ${loose.join(', ')}, so if the stop fails or is late, ${instead}.`;
  return `${ends} ${risk}${serviceClass === 'data' ? '' : ' For a remedy, run: ha check'}`;
}

/** What the status says of a service that is suspended on this node. */
export function suspensionText(
  {name}: ServiceView,
  {node, stateAgeMs, local}: InstanceView,
): Pick<Item, 'title' | 'ageMs' | 'sentences' | 'commands'> {
  const limitMs = local?.hold?.suspendMs;
  const rest =
    limitMs === undefined
      ? ''
      : `, or if it is still suspended in ${formatWait(Math.max(0, limitMs - stateAgeMs))}`;
  return {
    title: `${name} is suspended on ${node} to prevent a split brain`,
    ageMs: stateAgeMs,
    sentences: [
      `Its processes are paused and its addresses removed, so ${node} serves no clients.`,
      `It stays suspended because ${local?.waiting?.detail ?? 'its lease has expired'}.`,
      'Repair the network, the shared disk or the witness, and it resumes automatically. ' +
        `It is killed if another node has taken it over${rest}.`,
    ],
    commands: ['ha hb'],
  };
}

/** The instance that runs the service, if the service may outlive its lease there. */
export function unguardedInstance({instances}: ServiceView): InstanceView | undefined {
  return instances.find(({state, unguarded}) => unguarded === true && state === 'STARTED');
}

/** Reports a service that may outlive its lease, unless a watchdog or fencing makes up for that. */
export function unguardedItem(
  {takeover, guard}: DaemonView,
  service: ServiceView,
): readonly Item[] {
  const {name} = service;
  const instance = unguardedInstance(service);
  const isTaken = takeover.possible && takeover.except?.includes(name) !== true;
  if (instance === undefined || isTaken || !movesByItself(service)) return [];
  const {node, local} = instance;
  const loose = local?.hold?.loose.join(', ') ?? '';
  const why =
    local === null || guard === undefined
      ? `${node} reports that it can neither stop ${name} nor reset itself when its lease expires.`
      : guard.state === 'failed'
        ? `The guard, which stops services when the lease expires, is not running on ${node}.`
        : `When the lease expires, the guard process cannot stop ${loose}. It cannot reset ` +
          `${node} either, because ${guard.noReset ?? ''}.`;
  return [
    {
      code: 'UNGUARDED',
      node,
      subject: name,
      where: node,
      title: `${name} is unguarded on ${node}, so it would not fail over automatically`,
      ageMs: null,
      sentences: [
        why,
        `Clients are not affected now, but if ${node} fails, an operator must confirm that it ` +
          `is powered off. To avoid that, let the ` +
          'guard reset the node, or add fencing.',
      ],
      commands: ['ha check', `ha explain ${name}`],
    },
  ];
}
