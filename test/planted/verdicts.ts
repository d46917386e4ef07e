/** Slips in the verdict on a node that is not heard (src/arbitration, evidence.ts). */

import type {Defect} from './defect.ts';

export const verdicts: readonly Defect[] = [
  {
    name: 'who was configured otherwise is judged by our times and classes',
    file: 'judge/judge.ts',
    find: 'if (question.own.configSkew) {',
    replace: 'if (question.own.configSkew && question.own.stalled) {',
    by: {scenario: 'config-skew-then-cut'},
  },
  {
    name: 'silence passes for proof',
    file: 'judge/enough-proof.ts',
    find: 'if (proofRank(proof) < proofRank(need)) {',
    replace: 'if (proof === null) {',
    by: {scenario: 'kill-without-proof'},
  },
  {
    name: 'the disk lease needs no attested watchdog',
    file: 'judge/leases.ts',
    find: 'usable.every(({watchdogMs}) => watchdogMs > 0)',
    replace: 'usable.length > 0',
    by: {scenario: 'kill-with-disk-lease'},
  },
  {
    name: 'a promise by link is not waited out',
    file: 'lease/peer-lease.ts',
    find: '    ...usable.map((store) => promisedRestMs(peer, store.stopMs)),\n',
    replace: '',
    by: {scenario: 'promise-then-silence'},
  },
  {
    name: 'who loses the promise is taken to stop at once',
    file: 'lease/peer-lease.ts',
    find: 'deadMs + stopMs - Math.min(',
    replace: 'deadMs - Math.min(',
    by: {scenario: 'promise-then-silence'},
  },
  {
    name: 'the slot counts as unchanged since the last look',
    file: 'lease/peer-lease.ts',
    find: 'return unchangedMs(disk) - (disk.readAgeMs ?? Infinity);',
    replace: 'return unchangedMs(disk);',
    by: {scenario: 'partition-then-disk'},
  },
  {
    name: 'the wait of a contender is half of what it must be',
    file: 'ownership/evidence.ts',
    find: 'waitMs: contenderWaitMs(owner, disk?.waitMs ?? 0),',
    replace: 'waitMs: contenderWaitMs(owner, disk?.waitMs ?? 0) / 2,',
    by: {scenario: 'partition-then-disk'},
  },
  {
    name: 'the wait forgets the watchdog of the other node',
    file: 'lease/margins.ts',
    find: 'return leaseWaitMs(leaseMs + 2 * watchdogMs, clockErrorRatio);',
    replace: 'return leaseWaitMs(leaseMs + 0 * watchdogMs, clockErrorRatio);',
    by: {scenario: 'watchdog-stop-hangs'},
  },
  {
    name: 'the verdict for one class serves for another',
    file: 'ownership/evidence.ts',
    find: 'const key = `${peer.name}/${serviceClass}/${takeover}/${unguarded}/${frozen}`;',
    replace: 'const key = peer.name;',
    by: {seeds: 60},
    knownSeed: 16,
  },
  {
    name: 'silence counts from before we listened',
    file: 'judge/judge.ts',
    find: 'link.deadMs - Math.min(link.ageMs ?? Infinity, link.watchedMs)',
    replace: 'link.deadMs - (link.ageMs ?? Infinity)',
    by: {scenario: 'reboot-unprobeable'},
  },
  {
    name: 'a node that is cut off itself accuses the others',
    file: 'judge/enough-proof.ts',
    find: "if (own.isolated && !(leased && lease?.decision === 'wait')) {",
    replace: "if (own.isolated && leased && lease?.decision === 'wait') {",
    by: {scenario: 'isolated-class-none'},
  },
  {
    name: 'an announced maintenance is not waited out',
    file: 'judge/judge.ts',
    find: 'if (peer.keepingMs !== null && peer.keepingMs > 0) {',
    replace: 'if (peer.keepingMs !== null && peer.keepingMs > Infinity) {',
    by: {scenario: 'kept-services'},
  },
  {
    name: 'takeover = manual is ignored',
    file: 'judge/enough-proof.ts',
    find: "if (question.takeover === 'manual') {",
    replace: "if (question.takeover !== 'manual' && question.takeover !== 'proven') {",
    by: {scenario: 'manual-takeover'},
  },
];
