/** Slips in the right to run: lease, promise, watchdog, and the stall barrier. */

import type {Defect} from './defect.ts';

export const rights: readonly Defect[] = [
  {
    name: 'a node that boots ignores the long lease in a slot',
    file: 'lease/margins.ts',
    find: 'return Math.max(configuredMs, ownersMs);',
    replace: 'return Math.min(configuredMs, ownersMs);',
    by: {scenario: 'last-node-disk-unheard'},
  },
  {
    name: 'a node that boots ignores the long lease in etcd',
    file: 'lease/margins.ts',
    find: 'return Math.max(configuredMs, ownersMs);',
    replace: 'return Math.min(configuredMs, ownersMs);',
    by: {scenario: 'last-node-etcd-unheard'},
  },
  {
    name: 'an old image of the disk hides the long lease',
    file: 'engine/commands/leave.ts',
    find: 'finalHeartbeats.left === goodbyeCount) rememberSlots(engine);',
    replace: 'finalHeartbeats.left > goodbyeCount) rememberSlots(engine);',
    by: {scenario: 'last-node-old-image'},
  },
  {
    name: 'a write that has hung gives the long lease',
    file: 'lease/grants.ts',
    find: 'terms.storeMs.get(store)! / 2',
    replace: 'terms.storeMs.get(store)! * 2',
    by: {test: 'test/engine/lease/long-lease.test.ts'},
  },
  {
    name: 'a right that was lost counts again at once',
    file: 'ownership/own-conditions.ts',
    find: 'if (service.pendingStart.kind !== null) return null;',
    replace: 'if (service.pendingStart.kind !== undefined) return null;',
    by: {scenario: 'right-comes-and-goes'},
  },
  {
    name: 'a watchdog that stops with its machine counts in full',
    file: 'engine/guard/watchdog.ts',
    find: "return watchdog.state === 'armed' && watchdog.proof === 'P3' ?",
    replace: "return watchdog.state === 'armed' ?",
    by: {scenario: 'suspend-virtual-machine'},
  },
  {
    name: 'who lost its disk to another node runs on',
    file: 'engine/turn/probes.ts',
    find: 'if (onResourceLost(engine, service, probe)) return;',
    replace: 'reportLost(engine, service, probe);',
    by: {scenario: 'reservation-lost'},
  },
  {
    name: 'nobody fences itself',
    file: 'engine/guard/feed-or-reset.ts',
    find: 'if (nowMs >= endMs && resetsIfLate) return resetForLateStop(engine, service, endMs);',
    replace:
      'if (nowMs >= endMs && endMs === null) return resetForLateStop(engine, service, endMs);',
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
    file: 'engine/guard/watchdog.ts',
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
  },
  {
    name: 'a watchdog that only alarms counts in full',
    file: 'arbitration/watchdog-drivers.ts',
    find: 'const isAlarm = ((optionsOf(driver) ?? 0) & alarmOnly) !== 0;',
    replace: 'const isAlarm = ((optionsOf(driver) ?? 0) & alarmOnly) < 0;',
    by: {scenario: 'watchdog-alarm-pause'},
  },
  {
    name: 'a daemon that comes back feeds the watchdog before it has a right',
    file: 'engine/guard/watchdog.ts',
    find: "engine.leaving === 'no' && mayOpenDevice(engine);",
    replace: "engine.leaving === 'no';",
    by: {scenario: 'watchdog-crash-loop'},
  },
  {
    name: 'a daemon that ends arms the watchdog for what others run',
    file: 'engine/guard/watchdog.ts',
    find: "const mayArm = isWanted && engine.leaving === 'no' && mayOpenDevice(engine);",
    replace: "const mayArm = (isWanted || engine.leaving !== 'no') && mayOpenDevice(engine);",
    by: {scenario: 'keep-passive-node'},
  },
  {
    name: 'a stall is not noticed',
    file: 'engine/turn/stall.ts',
    find: 'if (lateMs <= engine.config.timing.stallMs || engine.stall.isDraining) return false;',
    replace: 'if (lateMs <= Infinity || engine.stall.isDraining) return false;',
    by: {scenario: 'pause-both'},
  },
  {
    name: 'what queued up during a stall counts as news',
    file: 'engine/turn/peer-heartbeats.ts',
    find: '{draining: engine.stall.isDraining};\n  const result = engine.peerView.receive(',
    replace: '{draining: false};\n  const result = engine.peerView.receive(',
    by: {scenario: 'pause-long'},
  },
  {
    name: 'after a stall the others are judged by their old timers',
    file: 'engine/turn/stall.ts',
    find: 'engine.peerView.restartTimers({sinceMs, nowMs: engine.nowMs});',
    replace: '',
    by: {scenario: 'pause-both'},
  },
  {
    name: 'without a majority a node goes on with what no other one may run',
    file: 'config/times/inequalities.ts',
    find: "if (byMajority) return need === 'P2' || need === 'P3';",
    replace: '',
    by: {scenario: 'quorum-only-node'},
  },
];
