/** Slips in what an order sets off, and in what its dry run tells. */

import type {Defect} from '../defect.ts';

const rehearsal = {test: 'test/engine/rehearse.test.ts'};

export const orders: readonly Defect[] = [
  {
    name: 'what must run beside a service stays behind when that one moves',
    file: 'engine/service/companions.ts',
    find: 'if (along.length > 0) engine.moves.push(move);',
    replace: '',
    by: {scenario: 'affinity-switch'},
  },
  {
    name: 'a move waits for ever for what could not be stopped',
    file: 'engine/service/companions.ts',
    find: "return handTo === 0 && state !== 'STARTED' && state !== 'STOPPING';",
    replace: 'return false;',
    by: {scenario: 'affinity-switch-fails'},
  },
  {
    name: 'an order is no operator where takeover = manual waits for one',
    file: 'ownership/evidence.ts',
    find: "pendingStart.isExplicit ? 'proven' : config.takeover",
    replace: 'pendingStart.isExplicit ? config.takeover : config.takeover',
    by: {scenario: 'manual-takeover'},
  },
  {
    name: 'a monitor that is due keeps a daemon busy until its probe has ended',
    file: 'engine/turn/probes.ts',
    find: 'service.probes.planAt(nextProbe(engine, service));\n  if (service.plan === null)',
    replace: 'if (service.plan === null)',
    by: {seeds: 20},
  },
  {
    name: 'a dry run changes the engine that it is asked of',
    file: 'engine/copy-engine.ts',
    find: 'if (value instanceof Map) {',
    replace: 'if (value instanceof Map) return value;\n  if (value instanceof Map) {',
    by: rehearsal,
  },
  {
    name: 'a dry run forgets that a start lifts the freeze',
    file: 'engine/rehearse.ts',
    find: "if (command.verb !== 'start') return false;",
    replace: "if (command.verb !== 'start' || copy.leaving === 'no') return false;",
    by: rehearsal,
  },
  {
    name: 'an order that a restart forgets is told as done',
    file: 'engine/commands/unrecorded.ts',
    find: "if (unrecorded === 'same' || !mayHaveChanged.includes(answer.exit)) return answer;",
    replace: "if (unrecorded !== 'refuse') return answer;",
    by: {test: 'test/daemon/loop/effects.test.ts', title: 'says what is in force'},
  },
  {
    name: 'the end of an order counts as recorded while nothing can be written',
    file: 'engine/executor.ts',
    find: "if (effect.type === 'reply' && this.#failure !== null) {",
    replace: "if (effect.type === 'reply' && this.#closed) {",
    by: {test: 'test/daemon/loop/executor.test.ts', title: 'while nothing can be written'},
  },
];
