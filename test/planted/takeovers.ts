/** Takeovers that do not happen, or happen late. The 42 seeds of the gate must find each. */

import type {Defect} from './defect.ts';

const by = {seeds: 42};
const build = '  const build = (part: RuleDecision): Verdict => ({\n    decision: part.decision,';

const copyWhole =
  'function copyWhole({engine, service, stoppedPeers}: StartRequest): Refusal | null {';

/** The verdict refuses each takeover for which `condition` holds. */
function neverOn(proof: string, condition: string): Defect {
  const decision = `part.decision === 'take' && ${condition} ? 'refuse' : part.decision`;
  return {
    name: `no takeover on ${proof}`,
    file: 'judge/judge.ts',
    find: build,
    replace: build.replace('decision: part.decision', `decision: ${decision}`),
    by,
  };
}

export const takeovers: readonly Defect[] = [
  neverOn('silence alone', "question.serviceClass === 'none' && part.proof < 'P2'"),
  neverOn('a working network', "question.serviceClass === 'address' && part.proof === 'P1'"),
  neverOn('a disk lease', "part.reason === 'disk-lease-expired' && part.clauses.includes('D7')"),
  neverOn('a short lease', "part.clauses.includes('D27')"),
  neverOn('a witness', "part.reason === 'arbiter-granted'"),
  neverOn('a majority', "part.reason === 'quorum-granted'"),
  neverOn('a watchdog', "part.proof === 'P3'"),
  neverOn('fencing', "part.reason === 'fenced'"),
  neverOn('a confirmation', "part.reason === 'operator-confirmed-dead'"),
  neverOn('a clean shutdown', "part.reason === 'clean-leave'"),
  {
    name: 'a takeover on silence is 10 s late',
    file: 'judge/judge.ts',
    find: 'return Math.max(0, link.deadMs - Math.min(',
    replace: 'return Math.max(0, link.deadMs + 10_000 - Math.min(',
    by,
  },
  {
    name: 'a takeover on a disk lease is 10 s late',
    file: 'judge/leases.ts',
    find: 'disk.waitMs - unchangedMs(disk)',
    replace: 'disk.waitMs + 10_000 - unchangedMs(disk)',
    by,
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
  },
  {
    name: 'no takeover is needed, but the suspended service never resumes',
    file: 'ownership/resume.ts',
    find: "  if (!new NodeLease(engine, 'proven').mustBeginStop(service)) return null;\n",
    replace: '',
    by,
  },
];
