/**
 * The defects of the product that are known and not yet removed. The simulator counts them and goes
 * on, so that they hide nothing that happens later. Each is recognised by its cause, and has a
 * scenario `known-NAME.txt`. docs/safety.md prints this table. Delete an entry with its defect.
 */

import {leasesOf} from '../../config/inequalities.ts';
import {
  configOf,
  hasLingeringScript,
  isOutleased,
  isUnknownToDaemon,
  isUnresolved,
  returnMs,
  stateAmong,
  stoppingSinceMs,
} from './suspect.ts';
import type {Suspect} from './suspect.ts';

/** The facts about a broken rule. */
export interface Breach {
  /** S1: a service runs twice. */
  readonly twice?: Suspect;
  /** S6: a frozen node stops a service, for this reason. */
  readonly frozenStop?: {readonly reason: string};
  /** S6: a service is taken over although it is frozen itself, or its node is. */
  readonly frozenTakeover?: {readonly frozen: 'service' | 'node'};
  /** S15: a node starts a stopped service. */
  readonly orderIgnored?: {readonly hasOrder: boolean};
  /** S16: a node is fenced although its frames arrive. */
  readonly needlessFence?: {readonly hasOtherPorts: boolean};
}

interface KnownFinding {
  readonly name: string;
  /** The words of the manual. */
  readonly what: string;
  readonly explains: (breach: Breach) => boolean;
}

/** Recognises a service that still runs on a node whose lease has ended. */
function outleased(isCause: (suspect: Suspect) => boolean): KnownFinding['explains'] {
  return ({twice}) => twice !== undefined && isOutleased(twice) && isCause(twice);
}

export const knownFindings: readonly KnownFinding[] = [
  {
    name: 'slow-stop',
    what: 'A stop that takes longer than its share of the lease overlaps the takeover (P2).',
    explains: outleased(stopsTooLong),
  },
  {
    name: 'failed-stop',
    what: 'If the stop at the end of the lease fails, the service runs on two nodes (P2).',
    explains: outleased(
      (suspect) =>
        stateAmong(suspect, ['STOP_FAILED']) !== undefined || hasLingeringScript(suspect),
    ),
  },
  {
    name: 'full-state-directory',
    what: 'A daemon can not start on a full state directory, so it stops no service (P2).',
    explains: outleased(
      ({ledger, machine}) => machine.storage.mode === 'full' && !ledger.world.daemon(machine.node),
    ),
  },
  {
    name: 'absent-daemon',
    what: 'While a daemon is dead or hangs, its services run on beside the new owner (P2).',
    explains: outleased(
      (suspect) =>
        suspect.nowMs < suspect.ledger.blind(suspect.machine.node).untilMs + returnMs(suspect),
    ),
  },
  {
    name: 'silent-probe',
    what: 'A new daemon whose probe gives no answer does not stop the service with the lease (P2).',
    explains: outleased(isUnknownToDaemon),
  },
  {
    name: 'unheard-freeze',
    what: 'A service that is frozen on a cut-off node runs on beside the new owner (P2).',
    explains: outleased(isFrozenUnheard),
  },
  {
    name: 'unheard-files',
    what: 'If a node reloads and the other does not hear of it, each judges by its own files.',
    explains: ({twice}) =>
      twice?.sight?.hasUnheardFiles === true &&
      !twice.sight.isHeard &&
      (isUnresolved(twice) || hasTwoNames(twice)),
  },
  {
    name: 'frozen-node-stops',
    what: 'After `ha freeze --all` or `--node`, a node still stops services when its lease ends.',
    explains: ({frozenStop}) => frozenStop?.reason === 'lease-lost',
  },
  {
    name: 'frozen-node-taken-over',
    what: 'After a node is frozen, its services are still taken over.',
    explains: ({frozenTakeover}) => frozenTakeover?.frozen === 'node',
  },
  {
    name: 'stop-forgotten',
    what: 'A node that was away at `ha stop`, or was reinstalled or restored, starts the service.',
    explains: ({orderIgnored}) => orderIgnored?.hasOrder === false,
  },
  {
    name: 'new-ports-fence',
    what: 'If heartbeat ports are changed node by node, a healthy node is fenced.',
    explains: ({needlessFence}) => needlessFence?.hasOtherPorts === true,
  },
];

/** The name of the known finding that explains a broken rule. Undefined if it is a new one. */
export function findingOf(breach: Breach): string | undefined {
  return knownFindings.find(({explains}) => explains(breach))?.name;
}

/** True if the stop began early enough to end with the lease (I4 in docs/safety.md). */
function stopsTooLong(suspect: Suspect): boolean {
  const sinceMs = stoppingSinceMs(suspect);
  if (sinceMs === null) return false;
  const stopMs = suspect.service.resources.reduce((sum, one) => sum + one.stopMs, 0);
  const leaseMs = Math.min(...leasesOf(configOf(suspect)).map((lease) => lease.leaseMs));
  return suspect.sinceMs - sinceMs >= 0.99 * Math.min(stopMs, leaseMs / 2);
}

/** True if the service is frozen here, and the rival had not heard of that when it took over. */
function isFrozenUnheard(suspect: Suspect): boolean {
  const frozen = stateAmong(suspect, ['FROZEN_START']);
  return frozen !== undefined && suspect.sight !== null && suspect.sight.heardTurn < frozen.turn;
}

/** True if the two nodes know the service by different names, so that neither sees a rival. */
function hasTwoNames({ledger: {world}, machine, rival, service}: Suspect): boolean {
  const [own, other] = [machine, rival].map(({node}) =>
    world.configured(node).config.services.find(({name}) => world.firstName(name) === service.name),
  );
  return own?.name !== other?.name;
}
