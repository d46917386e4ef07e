/**
 * The defects of the product that are known and not yet removed. The simulator counts them and goes
 * on, so that they hide nothing that happens later. Each is recognised by its cause, and has a
 * scenario `known-NAME.txt`. docs/safety.md prints this table. Delete an entry with its defect.
 */

/** The facts about a broken rule. */
export interface Breach {
  /** S6: a frozen node stops a service, for this reason. */
  readonly frozenStop?: {readonly reason: string};
  /** S6: a service is taken over from a frozen node, with this proof. */
  readonly frozenTakeover?: {readonly proof: string};
  /** S15: a node starts a stopped service. */
  readonly orderIgnored?: {readonly hasOrder: boolean};
}

interface KnownFinding {
  readonly name: string;
  /** The words of the manual. */
  readonly what: string;
  readonly explains: (breach: Breach) => boolean;
}

export const knownFindings: readonly KnownFinding[] = [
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
];

/** The name of the known finding that explains a broken rule. Undefined if it is a new one. */
export function findingOf(breach: Breach): string | undefined {
  return knownFindings.find(({explains}) => explains(breach))?.name;
}
