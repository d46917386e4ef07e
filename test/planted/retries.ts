/** Slips in what follows a start that did not succeed. */

import type {Defect} from './defect.ts';

export const retries: readonly Defect[] = [
  {
    name: 'a start that failed is never made again',
    file: 'engine/service/retry.ts',
    find: 'else if (hasNews || engine.nowMs >= failures.nextMs) tryAgain(engine, service);',
    replace: 'else if (hasNews && engine.nowMs >= failures.nextMs) tryAgain(engine, service);',
    by: {scenario: 'one-failed-start'},
  },
  {
    name: 'what is in the way of a start counts as a failure',
    file: 'engine/turn/plan-results.ts',
    find: '[] : refusedIn(service, outcome);',
    replace: '[] : refusedIn(service, outcome).slice(99);',
    by: {
      test: 'test/engine/service/retry.test.ts',
      title: 'is retried once a check finds the obstacle gone',
    },
  },
  {
    name: 'damping holds back what nobody else has had',
    file: 'engine/service/propose-start.ts',
    find: 'if (service.owner) return null;',
    replace: 'if (service.owner && windowMs < 0) return null;',
    by: {scenario: 'taken-over-then-dies'},
  },
  {
    name: 'the pauses between tries do not grow',
    file: 'engine/service/retry-pace.ts',
    find: 'backoff(retryDelayMs, pauses,',
    replace: 'backoff(retryDelayMs, Math.min(pauses, 0),',
    by: {scenario: 'start-fails-everywhere'},
  },
  {
    name: 'a start is made again after a failed stop, in spite of stop_failed = latch',
    file: 'engine/service/failed-start.ts',
    find: "engine.config.stopFailed === 'latch'",
    replace: "engine.config.stopFailed === 'fence'",
    by: {test: 'test/engine/service/retry.test.ts', title: 'waits for a person once'},
  },
  {
    name: 'a failed stop is never repeated',
    file: 'engine/service/failed-stop.ts',
    find: 'return !isStuck &&',
    replace: 'return isStuck &&',
    by: {scenario: 'stop-repeated'},
  },
  {
    name: 'a repeated stop that fails ends STOP_FAILED',
    file: 'engine/turn/plan-results.ts',
    find: "else if (outcome.kind === 'done') endFailedStop(",
    replace: "else if (outcome.kind !== 'unknown') endFailedStop(",
    by: {scenario: 'stop-repeated'},
  },
  {
    name: 'a look for a conflict passes for a node that takes the address',
    file: 'drivers/kit/network/neighbour-packets.ts',
    find: 'own, sender, target: address}',
    replace: 'own, sender: sender.map(() => 0), target: address}',
    by: {test: 'test/drivers/ip/neighbour-packets.test.ts', title: 'a look of another node'},
  },
  {
    name: 'an unfreeze forgets a stop that failed on a silent node',
    file: 'engine/directives/obey-service.ts',
    find: 'service.holders.thaw({mayRunTwice});',
    replace:
      'if (mayRunTwice) assumeStoppedOnUnreachablePeers(engine, service);\n' +
      '  else service.holders.thaw({mayRunTwice});',
    by: {scenario: 'unfreeze-after-failed-stop'},
  },
  {
    name: 'a start that failed is left for a day',
    file: 'engine/service/retry-pace.ts',
    find: 'nextMs: nextAfter(pauses, nowMs, pace)};',
    replace: 'nextMs: nowMs + 86_400_000};',
    by: {seeds: 200},
    knownSeed: 3,
  },
];
