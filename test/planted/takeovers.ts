/** Takeovers that do not happen, or happen late. The 42 seeds of the gate must find each. */

import type {Defect} from './defect.ts';

const by = {seeds: 42};
const build = '  const build = (part: RuleDecision): Verdict => ({\n    decision: part.decision,';

const copyWhole =
  'function copyWhole({engine, service, stoppedPeers}: StartRequest): Refusal | null {';

/** The verdict refuses each takeover for which `condition` holds. */
function neverOn(proof: string, knownSeed: number, condition: string): Defect {
  const decision = `part.decision === 'take' && ${condition} ? 'refuse' : part.decision`;
  return {
    name: `no takeover on ${proof}`,
    file: 'judge/judge.ts',
    find: build,
    replace: build.replace('decision: part.decision', `decision: ${decision}`),
    by,
    knownSeed,
  };
}

export const takeovers: readonly Defect[] = [
  neverOn('silence alone', 1, "question.serviceClass === 'none' && part.proof < 'P2'"),
  neverOn('a working network', 16, "question.serviceClass === 'address' && part.proof === 'P1'"),
  neverOn('a disk lease', 6, "part.reason === 'disk-lease-expired' && part.clauses.includes('D7')"),
  neverOn('a short lease', 5, "part.clauses.includes('D27')"),
  neverOn('a witness', 35, "part.reason === 'arbiter-granted'"),
  neverOn('a majority', 8, "part.reason === 'quorum-granted'"),
  neverOn('a watchdog', 9, "part.proof === 'P3'"),
  neverOn('fencing', 25, "part.reason === 'fenced'"),
  neverOn('a confirmation', 14, "part.reason === 'operator-confirmed-dead'"),
  neverOn('a clean shutdown', 1, "part.reason === 'clean-leave'"),
  {
    name: 'a takeover on silence is 10 s late',
    file: 'judge/judge.ts',
    find: 'return Math.max(0, link.deadMs - Math.min(',
    replace: 'return Math.max(0, link.deadMs + 10_000 - Math.min(',
    by,
    knownSeed: 1,
  },
  {
    name: 'a takeover on a disk lease is 10 s late',
    file: 'lease/peer-lease.ts',
    find: 'store.waitMs - unchangedMs(store)',
    replace: 'store.waitMs + 10_000 - unchangedMs(store)',
    by,
    knownSeed: 31,
  },
  {
    name: 'no takeover promotes a standby',
    file: 'ownership/start-request.ts',
    find: copyWhole,
    replace: `${copyWhole}
      const writer = service.replica.record?.writer ?? engine.node;
      const isAway = stoppedPeers.length > 0 && writer !== engine.node;
      if (isAway) return no('copy-behind', 'planted');`,
    by,
    knownSeed: 9,
  },
  {
    name: 'no takeover is needed, but the suspended service never resumes',
    file: 'ownership/resume.ts',
    find: "  if (!new NodeLease(engine, 'proven').mustBeginStop(service)) return null;\n",
    replace: '',
    by,
    knownSeed: 21,
  },
];
