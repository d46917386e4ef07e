/** Slips in epochs, records and claims: what must be known, and written down, before a start. */

import type {Defect} from './defect.ts';

export const memory: readonly Defect[] = [
  {
    name: 'the epoch does not grow with a start',
    file: 'ownership/permit.ts',
    find: 'stoppedPeers) + (unheard ? 2 : 1);',
    replace: 'stoppedPeers) + (unheard ? 1 : 0);',
    by: {scenario: 'clean-leave'},
  },
  {
    name: 'the epoch of the others is ignored',
    file: 'engine/turn/peer-reports.ts',
    find: 'const isNewEpoch = epoch > service.epoch;',
    replace: 'const isNewEpoch = epoch > service.epoch + 1_000_000;',
    by: {scenario: 'clean-leave'},
  },
  {
    name: 'a claim with a higher epoch is ignored',
    file: 'engine/service/conflict.ts',
    find: 'if (outranks(engine, service, rival)) {',
    replace: 'if (outranks(engine, service, rival) || rival.report.epoch >= 0) {',
    by: {scenario: 'three-claim-at-once'},
  },
  {
    name: 'the start comes before its record',
    file: 'engine/service/plans.ts',
    find: '  persistChanged(engine, service);\n  const optional',
    replace: "  engine.out.push({type: 'run-plan', plan});\n  const optional",
    by: {scenario: 'clean-leave'},
  },
  {
    name: 'the verdict is not written down',
    file: 'ownership/permit.ts',
    find: "    record(engine, {\n      kind: 'verdict',",
    replace: "    if (engine.out === null) record(engine, {\n      kind: 'verdict',",
    by: {scenario: 'kill-with-disk-lease'},
  },
  {
    name: 'a failed stop elsewhere is no obstacle',
    file: 'ownership/peers-stopped.ts',
    find:
      "return no(\n        'peer-stop-failed',\n        " +
      '`the service failed to stop on ${name}, and may still run there`,\n      );',
    replace: 'return {ok: true, judged: null};',
    by: {scenario: 'stop-failure'},
  },
  {
    name: 'a failed stop is forgotten when its node falls silent',
    file: 'ownership/peers-stopped.ts',
    find: "if (last !== 'STOP_FAILED') return null;",
    replace: "if (last !== 'STOP_FAILED' || peer.state === 'silent') return null;",
    by: {scenario: 'stop-failed-then-silent'},
  },
  {
    name: 'a promise survives too long',
    file: 'lease/lease.ts',
    find: ': terms.ackMs + marginMs',
    replace: ': 3 * terms.ackMs + marginMs',
    by: {scenario: 'total-partition'},
  },
  {
    name: 'a reload begins each lease anew',
    file: 'lease/grants.ts',
    find: 'this.#grants.get(one) ?? none',
    replace: 'none',
    by: {scenario: 'reload-without-disk'},
  },
  {
    name: 'damping is ignored',
    file: 'engine/service/propose-start.ts',
    find: 'if (agoMs >= windowMs) return null;',
    replace: 'if (agoMs >= 0) return null;',
    by: {scenario: 'damping'},
  },
  {
    name: 'an action that the last daemon left is taken for ended',
    file: 'engine/service/leftovers.ts',
    find: 'if (service !== undefined) service.leftover = {',
    replace: "if (service !== undefined && kind === 'run') service.leftover = {",
    by: {scenario: 'start-outlives-daemon'},
  },
  {
    name: 'what can not be ended is believed to be over',
    file: 'engine/service/leftovers.ts',
    find: "if (input.state === 'lingers') {",
    replace: "if (input.state === 'lingers' && known.kind === 'run') {",
    by: {scenario: 'start-that-cannot-be-ended'},
  },
  {
    name: 'an older frame in a slot than one that is known counts',
    file: 'heartbeat/receiver.ts',
    find: 'header.sequence < floor.sequence',
    replace: 'header.sequence < 0',
    by: {scenario: 'kept-rolled-back'},
  },
  {
    name: 'an announced maintenance is forgotten with a restart',
    file: 'engine/turn/peer-memory.ts',
    find: 'if (known === null || known.keepingUntil === null) return null;',
    replace: "if (known === null || known.keepingUntil !== '') return null;",
    by: {test: 'test/engine/left.test.ts', title: 'heeds a maintenance'},
  },
  {
    name: 'a life that follows at once on another is answered',
    file: 'heartbeat/peer-track.ts',
    find: 'this.youngUntilMs = this.hasLeft ? never',
    replace: 'this.youngUntilMs = nowMs > 0 ? never',
    by: {scenario: 'daemon-restart-unprobeable'},
  },
  {
    name: 'what was begun is entered below /run, and goes with the daemon',
    file: 'tools/sim/resource.ts',
    find: "= {place: 'state'};",
    replace: "= {place: 'run'};",
    by: {scenario: 'start-outlives-daemon-and-limit'},
  },
  {
    name: 'a node that has forgotten its lives counts as a second machine for ever',
    file: 'engine/turn/recovered-incarnation.ts',
    find: 'if (raised === null) return;',
    replace: 'if (raised !== 0) return;',
    by: {scenario: 'state-lost-clock-behind'},
  },
  {
    name: 'a second machine that goes on is taken for a former life',
    file: 'heartbeat/later-incarnation.ts',
    find: 'if (sequence !== 0 && this.#heard.get(sender) === sequence) return;',
    replace: 'if (this.#heard.has(sender)) return;',
    by: {test: 'test/engine/twin.test.ts', title: 'that only its peer hears'},
  },
];
