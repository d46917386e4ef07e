/** Says what the guard does with a service whose stop has not ended by the deadline. */

import type {Hold} from '../../config/times/guard-hold.ts';
import type {ServiceConfig} from '../../config/types.ts';

const force = 'removes the addresses and kills the processes';

/** Names what the guard can not end. */
export function unheldText({never}: Pick<Hold, 'never'>): string {
  return never.length === 0 ? 'the service' : never.join(', ');
}

/** Returns a clause whose subject is the guard. */
export function lastSteps({way, never, measured}: Hold, service: ServiceConfig): string {
  const [unheld, doubtful] = [unheldText({never}), measured.join(', ')];
  const instead =
    service.serviceClass === 'data'
      ? 'a takeover relies on the watchdog or on fencing'
      : 'an expired lease permits no takeover';
  switch (way) {
    case 'free':
      return 'does nothing';
    case 'addresses':
      return 'removes the addresses';
    case 'resets':
      if (never.length > 0) return `resets the node, because it cannot end ${unheld}`;
      return measured.length === 0
        ? `${force}, and resets the node only if one survives`
        : `${force}, and resets the node if one survives or it knows no process of ${doubtful}`;
    case 'ends':
      return force;
    case 'measured':
      return `${force}; while it knows no process of ${doubtful}, ${instead}`;
    case 'unguarded':
      return `cannot end ${unheld}, so ${instead}`;
    case 'trusted':
      return `${force} that it knows, and the other node takes over even if something is left`;
  }
}
