/** Slips in the right to run: lease, promise, watchdog, and the stall barrier. */

import type {Defect} from './defect.ts';

export const rights: readonly Defect[] = [
  {
    name: 'a right that was lost counts again at once',
    file: 'ownership/own-conditions.ts',
    find: 'if (service.rightlessMs === null || service.ordered !== null) return null;',
    replace: 'if (service.ordered !== undefined) return null;',
    by: {scenario: 'right-comes-and-goes'},
  },
  {
    name: 'a watchdog that stops with its machine counts in full',
    file: 'engine/proof/watchdog.ts',
    find: "return watchdog.state === 'armed' && watchdog.proof === 'P3' ?",
    replace: "return watchdog.state === 'armed' ?",
    by: {scenario: 'suspend-virtual-machine'},
  },
  {
    name: 'who lost its disk to another node runs on',
    file: 'engine/turn/probes.ts',
    find: 'if (onResourceLost(engine, service, probe)) return;',
    replace: 'tellLost(engine, service, probe);',
    by: {scenario: 'reservation-lost'},
    fast: true,
  },
  {
    name: 'nobody fences itself',
    file: 'engine/proof/watchdog.ts',
    find: 'if (nowMs >= endMs && mayOverrun) return fence(engine, service, endMs);',
    replace: 'if (nowMs >= endMs && endMs === null) return fence(engine, service, endMs);',
    by: {scenario: 'watchdog-stop-hangs'},
  },
  {
    name: 'the start does not wait for the watchdog',
    file: 'ownership/watchdog-rule.ts',
    find: "if (state === 'armed' || state === 'failed') return null;",
    replace: 'if (state !== null) return null;',
    by: {scenario: 'watchdog-pause'},
  },
  {
    name: 'the watchdog is disarmed while a service runs',
    file: 'engine/proof/watchdog.ts',
    find: 'if (isWanted) watchdog.withdrawnSequence = 0;',
    replace:
      "if (isWanted && !engine.services.some(({state}) => state === 'STARTED')) " +
      'watchdog.withdrawnSequence = 0;',
    by: {scenario: 'watchdog-partition'},
  },
  {
    name: 'a watchdog that ends with its daemon counts in full',
    file: 'arbitration/watchdog-drivers.ts',
    find: 'const isGuarding = (options & magicClose) !== 0 ||',
    replace: 'const isGuarding = (options & magicClose) >= 0 ||',
    by: {scenario: 'watchdog-any-close-kill'},
    fast: true,
  },
  {
    name: 'a watchdog that only alarms counts in full',
    file: 'arbitration/watchdog-drivers.ts',
    find: 'const isAlarm = ((optionsOf(driver) ?? 0) & alarmOnly) !== 0;',
    replace: 'const isAlarm = ((optionsOf(driver) ?? 0) & alarmOnly) < 0;',
    by: {scenario: 'watchdog-alarm-pause'},
    fast: true,
  },
  {
    name: 'a daemon that comes back feeds the watchdog before it has a right',
    file: 'engine/proof/watchdog.ts',
    find: "engine.leaving === 'no' && mayProlong(engine);",
    replace: "engine.leaving === 'no';",
    by: {scenario: 'watchdog-crash-loop'},
    fast: true,
  },
  {
    name: 'a daemon that ends arms the watchdog for what others run',
    file: 'engine/proof/watchdog.ts',
    find: "const mayArm = isWanted && engine.leaving === 'no' && mayProlong(engine);",
    replace: "const mayArm = (isWanted || engine.leaving !== 'no') && mayProlong(engine);",
    by: {scenario: 'keep-passive-node'},
  },
  {
    name: 'a stall is not noticed',
    file: 'engine/turn/stall.ts',
    find: 'if (lateMs <= engine.config.timing.stallMs || engine.draining) return false;',
    replace: 'if (lateMs <= Infinity || engine.draining) return false;',
    by: {scenario: 'pause-both'},
  },
  {
    name: 'what queued up during a stall counts as news',
    file: 'engine/turn/peers.ts',
    find: 'const options = {draining: engine.draining};\n  const got = engine.peerView.receive(',
    replace: 'const options = {draining: false};\n  const got = engine.peerView.receive(',
    by: {scenario: 'pause-long'},
  },
  {
    name: 'after a stall the others are judged by their old timers',
    file: 'engine/turn/stall.ts',
    find: '  engine.peerView.restartTimers({sinceMs: engine.stallSinceMs, nowMs: engine.nowMs});\n',
    replace: '',
    by: {scenario: 'pause-both'},
  },
  {
    name: 'without a majority a node goes on with what no other one may run',
    file: 'config/times/inequalities.ts',
    find: "if (byMajority) return need === 'P2' || need === 'P3';",
    replace: '',
    by: {scenario: 'quorum-only-node'},
    fast: true,
  },
];
