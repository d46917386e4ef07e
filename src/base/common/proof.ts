/** The proofs of docs/reference/rules.md, and which proof each class of service needs. */

/**
 * The proofs, from weakest to strongest. P0 means only missed heartbeats. P4 means that the other
 * node is verified to be off, or has shut down cleanly.
 */
export const proofClasses = ['P0', 'P1', 'P2', 'P3', 'P4'] as const;
export type ProofClass = (typeof proofClasses)[number];

/** What each proof establishes, for use in messages. */
export const proofMeanings: Readonly<Record<ProofClass, string>> = {
  P0: 'the failed node is unreachable',
  P1: 'the node that takes over has working network links',
  P2: 'the failed node has stopped its services',
  P3: 'the failed node was reset or is powered off',
  P4: 'the failed node is powered off',
};

/** For each class of services: the weakest proof that permits a takeover. */
export const proofNeeded = {
  none: 'P0',
  address: 'P1',
  exclusive: 'P2',
  data: 'P3',
} as const satisfies Readonly<Record<string, ProofClass>>;

/** What each class says of a service, for those who meet its name for the first time. */
export const classMeanings = {
  none: 'may run on two nodes',
  address: 'harmless if it runs on two nodes',
  exclusive: 'must not run on two nodes',
  data: 'loses data if it runs on two nodes',
} as const satisfies Readonly<Record<keyof typeof proofNeeded, string>>;

/** What gives each class its proof after a crash, in an operator's words. */
export const classNeeds = {
  none: 'nothing',
  address: 'a working network',
  exclusive: 'fencing or a lease',
  data: 'fencing, or a lease and a hardware watchdog',
} as const satisfies Readonly<Record<keyof typeof proofNeeded, string>>;

/** The classes of services. The class that needs the weakest proof comes first. */
export const serviceClassNames = Object.keys(proofNeeded);

export function proofRank(proof: ProofClass): number {
  return proofClasses.indexOf(proof);
}

/** The author of the confirmation that a node is off because it has not joined yet. */
export const byAddition = 'the change that added it';

/** The `source` of a takeover, as people read it. `disk` is what its disks are called. */
export function sourceWords(source: string, disk = 'disk'): string {
  if (source === 'silence' || source === 'carrier on our links') return 'missed heartbeats';
  return source.replace('etcd', 'witness').replace('disk', disk);
}

/** A section of cluster.conf, or what it says of a node in JSON, as people read it. */
export function evidenceWords(text: string): string {
  return text === 'marked out' ? 'lease ended' : text.replace(/^arbitrator#1$/, 'witness');
}
