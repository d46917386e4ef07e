/**
 * The defects of the product that are known and not yet removed. The simulator counts them and goes
 * on, so that they hide nothing that happens later. Each is recognised by its cause, and has a
 * scenario `known-NAME.txt`. docs/safety.md prints this table. Delete an entry with its defect.
 */

import {isUnresolved} from './suspect.ts';
import type {Suspect} from './suspect.ts';

/** The facts about a broken rule. */
export interface Breach {
  /** S1: a service runs twice. */
  readonly twice?: Suspect;
  /** S6: a frozen node stops a service, for this reason. */
  readonly frozenStop?: {readonly reason: string};
  /** S6: a service is taken over from a frozen node, with this proof. */
  readonly frozenTakeover?: {readonly proof: string};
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

export const knownFindings: readonly KnownFinding[] = [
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
    what: 'After a node is frozen, its services are still taken over with any proof but a lease.',
    explains: ({frozenTakeover}) => frozenTakeover !== undefined && frozenTakeover.proof !== 'P2',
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

/** True if the two nodes know the service by different names, so that neither sees a rival. */
function hasTwoNames({ledger: {world}, machine, rival, service}: Suspect): boolean {
  const [own, other] = [machine, rival].map(({node}) =>
    world.configured(node).config.services.find(({name}) => world.firstName(name) === service.name),
  );
  return own?.name !== other?.name;
}
