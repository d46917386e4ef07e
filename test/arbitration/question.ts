/** A question to the judge in which the other node is silent, and nothing else is known. */

import {judge} from '../../src/judge/judge.ts';
import type {
  JudgeInput,
  LinkEvidence,
  OwnEvidence,
  PeerEvidence,
  Verdict,
} from '../../src/judge/types.ts';
import {nodeName, serviceName} from '../../src/base/common/ids.ts';
import type {DiskEvidence, QuorumEvidence} from '../../src/lease/evidence.ts';

export const silentLink: LinkEvidence = {
  medium: 'hb#1',
  ageMs: 6_000,
  watchedMs: 60_000,
  deadMs: 5_000,
  proven: true,
  localFault: null,
  authFailing: false,
};
export const freshLink: LinkEvidence = {...silentLink, ageMs: 400};
export const expiredDisk: DiskEvidence = {
  medium: 'hb#9',
  readAgeMs: 500,
  writeAgeMs: 500,
  changeAgeMs: 12_000,
  watchedMs: 60_000,
  waitMs: 9_010,
  deadMs: 8_000,
  stopMs: 1_000,
  fault: null,
  watchdogMs: 0,
};
/** The peer's slot on the witness, where its lease has expired. */
export const witness: DiskEvidence = {...expiredDisk, medium: 'arbitrator#1', isWitness: true};
export const majority: QuorumEvidence = {
  needed: 2,
  quietMs: [],
  waitMs: 16_000,
  stopMs: 1_000,
  stepMs: 1_000,
};
export const peer: PeerEvidence = {
  node: nodeName('node1'),
  links: [silentLink],
  disks: [],
  left: false,
  keepingMs: null,
  confirmedDead: null,
  fence: null,
  quorum: null,
  heardThisLife: true,
};
export const own: OwnEvidence = {
  stalled: false,
  isolated: false,
  pingReachable: null,
  quorum: null,
  carrier: true,
  configSkew: false,
  duplicateNode: false,
};

/** What differs from that. */
export interface Change {
  readonly peer?: Partial<PeerEvidence>;
  readonly own?: Partial<OwnEvidence>;
  readonly class?: JudgeInput['serviceClass'];
  readonly takeover?: JudgeInput['takeover'];
}

export function questionOf(change: Change): JudgeInput {
  return {
    service: serviceName('web'),
    serviceClass: change.class ?? 'exclusive',
    takeover: change.takeover ?? 'proven',
    peer: {...peer, ...change.peer},
    own: {...own, ...change.own},
  };
}

export function verdictOn(change: Change): Verdict {
  return judge(questionOf(change));
}

/** `take fenced P4 D10`. */
export function ask(change: Change): string {
  const {decision, cause, proof, clauses} = verdictOn(change);
  return `${decision} ${cause.reason} ${proof} ${clauses.join(',')}`;
}
