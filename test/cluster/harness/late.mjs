/**
 * Loaded into every program of ours on a node where HA_TEST_LATE asks for it
 * (docs/internals/development.md): what arrives from outside, heartbeats, answers and ends of
 * processes, comes up to so many milliseconds late, and daemons start late. No product can rule
 * that out on a busy machine: a test that needs one node to know at once what another one has done
 * fails sooner or later, and here sooner.
 */

import {ChildProcess} from 'node:child_process';
import {Socket} from 'node:dgram';
import {setTimeout as sleep} from 'node:timers/promises';

const lateMs = Number(process.env.HA_TEST_LATE);

/** Delays these events of a class, each object's in their order. */
function delay({prototype}, events) {
  const {emit} = prototype;
  const due = new WeakMap();
  prototype.emit = function late(event, ...values) {
    if (!events.includes(event)) return emit.call(this, event, ...values);
    const now = performance.now();
    const at = Math.max(due.get(this) ?? 0, now + Math.random() * lateMs);
    due.set(this, at);
    setTimeout(() => emit.call(this, event, ...values), at - now);
    return true;
  };
}

delay(Socket, ['message']);
delay(ChildProcess, ['message', 'exit', 'close']);
if (process.argv.includes('daemon')) await sleep(Math.random() * 3 * lateMs);
