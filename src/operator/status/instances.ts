/** The words for the instances of a clone, and for primary and standby. All screens use them. */

import type {FlexView, RoleView, ServiceView} from '../../state/view.ts';
import {lackText} from '../../base/common/copy-readiness.ts';
import {plural} from '../../base/common/plural.ts';

/** For example `2 of 3 instances, 1 unknown`. */
export function countText({up, target, unknown}: FlexView): string {
  return `${up} of ${plural(target, 'instance')}${unknown === 0 ? '' : `, ${unknown} unknown`}`;
}

/** Null if the state says it all. */
export function roleWord(role: RoleView | undefined, state: string): string | null {
  if (role === undefined || role.word === 'changing') return null;
  if (role.word === 'primary' || role.word === 'standby') return role.word;
  if (state === 'UNKNOWN' || state === 'off') return null;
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
    return role === undefined ? [] : `${role.word} on ${node}${lag === null ? '' : ` (${lag})`}`;
  });
  return roles.length === 0 ? null : roles.join(', ');
}
