/** Slips in the guard, and in what the engine tells it and the other nodes. */

import type {Defect} from './defect.ts';

export const guard: readonly Defect[] = [
  {
    name: 'a presumed right moves the deadline',
    file: 'ownership/deadline.ts',
    find: 'const provenMs = proven.endsMs(service);',
    replace: 'const provenMs = presumed.endsMs(service);',
    by: {scenario: 'guard-crash-loop'},
    fast: true,
  },
  {
    name: 'a suspended service is resumed without a permit, as soon as the lease is back',
    file: 'fsm/service-machine.ts',
    find: "resume: ['untaken', 'renewed', 'unchanged'],",
    replace: "resume: ['renewed'],",
    by: {scenario: 'suspension-taken-over-and-back'},
    fast: true,
  },
  {
    name: 'a node that is out now is taken to have run nothing during a suspension',
    file: 'ownership/resume.ts',
    find: 'if (Math.max(peer.signMs, ...heardMs) + deadMs >= endMs) return false;',
    replace: '',
    by: {scenario: 'suspension-taken-over-unheard'},
  },
  {
    name: 'the guard never resets',
    file: 'guard/guard.ts',
    find: 'this.#now.mayReset = mayReset;',
    replace: 'this.#now.mayReset = false;',
    by: {scenario: 'guard-resets'},
  },
  {
    name: 'the guard lets go before the freeze is known',
    file: 'engine/proof/guard.ts',
    find: 'return wasHeld && !isKnown(engine, service, said);',
    replace: 'return false;',
    by: {scenario: 'guard-unheard-freeze'},
  },
  {
    name: 'the guard holds on although the freeze is known',
    file: 'engine/proof/guard.ts',
    find: 'return wasHeld && !isKnown(engine, service, said);',
    replace: 'return wasHeld;',
    by: {scenario: 'guard-spares'},
  },
  {
    name: 'the guard lets go of a frozen node beside one that is too old',
    file: 'engine/proof/spared.ts',
    find: '![...peers.values()].some(isTooOld)',
    replace: 'true',
    by: {test: 'test/engine/proof/guard.test.ts', title: 'too old'},
  },
  {
    name: 'a lease that nothing enforces passes for proof',
    file: 'ownership/judge.ts',
    find: 'if (unguarded === undefined || lease?.decision',
    replace: 'if (unguarded !== null || lease?.decision',
    by: {scenario: 'guard-no-reset'},
  },
  {
    name: 'a new daemon forgets that the lease of a peer is not enforced',
    file: 'state/holders.ts',
    find: 'outlives: outlives ?? null',
    replace: 'outlives: null',
    by: {scenario: 'guard-unguarded-remembered'},
  },
  {
    name: 'a deadline that has lapsed is moved again',
    file: 'guard/hold.ts',
    find: "if (hasLapsed || this.#phase === 'suspended'",
    replace: "if (this.#phase === 'suspended'",
    by: {test: 'test/guard/guard.test.ts'},
  },
  {
    name: 'a right that has passed makes the guard hold a stopped service again',
    file: 'engine/proof/guard.ts',
    find: '(term.endMs <= spentMs || term.stopMs <= nowMs)',
    replace: 'term.endMs <= spentMs',
    by: {scenario: 'guard-write-during-hang'},
  },
  {
    name: 'the guard resets although nothing is left',
    file: 'guard/hold.ts',
    find: 'if (remains.length === 0) ports.tell(',
    replace: 'if (remains.length === 0 && !isService) ports.tell(',
    by: {scenario: 'guard-slow-stop'},
  },
];
