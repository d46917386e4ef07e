/** The limit on the rate of the rounds on a store, which protects the witness. */

import {describe, expect, it} from 'vitest';
import {VirtualClock} from '../../../src/base/common/virtual-clock.ts';
import {
  RoundQueue,
  type AccessResult,
  type QueuePorts,
} from '../../../src/heartbeat/store/round-queue.ts';

/** Returns an idle queue whose rounds end at once. `begun` lists their times and first bytes. */
function queueOf(limit: Pick<QueuePorts, 'rate'>) {
  const clock = new VirtualClock();
  const [begun, results] = [[] as string[], [] as AccessResult[]];
  const queue: RoundQueue = new RoundQueue({
    timers: {nowMs: () => clock.nowMs(), later: (ms, run) => clock.at(clock.nowMs() + ms, run)},
    ioMs: 50,
    renewMs: 60_000,
    ...limit,
    begin: (write) => {
      begun.push(`${clock.nowMs()} ${write?.[0] ?? 'read'}`);
      if (write !== null) queue.take({type: 'wrote', isAsked: false});
      queue.take({type: 'done'});
    },
    onSlot: () => undefined,
    onResult: (result) => void results.push(result),
  });
  queue.resume();
  clock.runUntil(1_000);
  begun.length = results.length = 0;
  const write = (...bytes: readonly number[]): void => {
    for (const byte of bytes) queue.write(Uint8Array.of(byte));
  };
  return {clock, queue, begun, results, write};
}

const rate = {burst: 2, everyMs: 100};

describe('the rounds on a store', () => {
  it('do not wait without a limit', () => {
    const {begun, write} = queueOf({});
    write(1, 2, 3);
    expect(begun).toEqual(['1000 1', '1000 2', '1000 3']);
  });

  it('begin at once up to the burst, and then at the rate, with the newest data', () => {
    const {clock, queue, begun, write} = queueOf({rate});
    write(1, 2, 3, 4);
    clock.runUntil(1_100);
    queue.read();
    clock.runUntil(2_000);
    expect(begun).toEqual(['1000 1', '1000 2', '1100 4', '1200 read']);
  });

  it('regain the burst during a pause, and no more than that', () => {
    const {clock, begun, write} = queueOf({rate});
    write(1, 2);
    clock.runUntil(9_000);
    write(3, 4, 5);
    clock.runUntil(10_000);
    expect(begun.slice(2)).toEqual(['9000 3', '9000 4', '9100 5']);
  });

  it('count a delayed write from its request, and do not report the delay as a fault', () => {
    const {clock, results, write} = queueOf({rate});
    write(1, 2, 3);
    clock.runUntil(2_000);
    const writes = results.filter(({action}) => action === 'write');
    expect(writes).toMatchObject(Array.from({length: 3}, () => ({issuedMs: 1_000, fault: null})));
  });

  it('do not begin after the queue has been closed', () => {
    const {clock, queue, begun, write} = queueOf({rate});
    write(1, 2, 3);
    queue.close();
    clock.runUntil(2_000);
    expect(begun).toEqual(['1000 1', '1000 2']);
  });
});
