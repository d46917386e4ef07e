/** The words for the instances of a clone, and for primary and standby. All screens use them. */

import type {FlexView, DirectiveView, RoleView, ServiceView} from '../../state/view-services.ts';
import {lackText} from '../../base/common/copy-readiness.ts';
import {plural} from '../../base/common/plural.ts';

/** For example `2 of 3 instances, 1 unknown`. */
export function countText({up, target, unknown}: FlexView): string {
  return `${up} of ${plural(target, 'instance')}${unknown === 0 ? '' : `, ${unknown} unknown`}`;
}

/** What the screens know of a node, beside the state of a service there. */
export interface Whereabouts {
  readonly node: string;
  /** True if the node is known to be off. It reports nothing, and yet nothing runs there. */
  readonly isOff: boolean;
  /** The standing orders about the service. */
  readonly orders: readonly DirectiveView[];
}

export function appliesTo({node, except}: DirectiveView, name: string): boolean {
  return (node ?? name) === name && !except.some((one) => one === name);
}

/** A state as people read it. JSON, `-c` and the commands of OpenHA have its name instead. */
export function stateWords(
  {state, role}: {readonly state: string; readonly role?: RoleView | undefined},
  {node, isOff, orders: directives}: Whereabouts,
): string {
  if (isOff) return 'off';
  if (state === 'FROZEN_START') return 'STARTED, frozen';
  const rest = role?.word === 'standby' ? 'STANDBY' : 'STOPPED';
  if (state !== 'FROZEN_STOP') return state === 'STOPPED' ? rest : state;
  const isOrdered = directives.some((one) => one.kind === 'stop' && appliesTo(one, node));
  return isOrdered && rest === 'STOPPED' ? 'STOPPED by operator' : `${rest}, frozen`;
}

/** Null if the state, as `stateWords` has it, says it all. */
export function roleWord(role: RoleView | undefined, state: string): string | null {
  if (role === undefined || role.word === 'changing') return null;
  if (state === 'off' || state.startsWith('STANDBY')) return null;
  if (role.word === 'primary' || role.word === 'standby') return role.word;
  if (state === 'UNKNOWN') return null;
  return role.word === 'down' ? 'down' : 'role unknown';
}

export function lagText(role: RoleView | undefined): string | null {
  if (role?.lag === undefined) return null;
  if (role.lag === null) return 'lag unknown';
  const amount = lackText(role.lag);
  return amount === null ? 'no lag' : `${amount} behind`;
}

/** One line about a clone or a service with roles. Null for any other service. */
export function instancesText({flex, instances}: ServiceView): string | null {
  if (flex !== undefined) return `${countText(flex)} (at least ${flex.min}, at most ${flex.max})`;
  const roles = instances.flatMap(({node, role}) => {
    const lag = lagText(role);
    if (role === undefined || role.word === 'unknown') return [];
    return `${role.word} on ${node}${lag === null ? '' : ` (${lag})`}`;
  });
  return roles.length === 0 ? null : roles.join(', ');
}
