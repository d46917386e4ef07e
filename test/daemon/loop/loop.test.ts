import {createSocket} from 'node:dgram';
import {once} from 'node:events';
import {setTimeout as wait} from 'node:timers/promises';
import {afterEach, describe, expect, onTestFinished, test, vi} from 'vitest';
import {LagMeter} from '../../../src/daemon/loop/lag.ts';
import {Loop} from '../../../src/daemon/loop/loop.ts';
import {diskId, linkId, nodeName, serviceName} from '../../../src/base/common/ids.ts';
import type {Effect} from '../../../src/state/effects.ts';
import type {Input} from '../../../src/state/inputs.ts';
import {eventually} from '../../eventually.ts';

const packet = (byte: number): Input => ({
  type: 'packet',
  link: linkId('hb#1'),
  bytes: Uint8Array.of(byte),
  from: '',
});

function block(ms: number): void {
  const endMs = performance.now() + ms;
  while (performance.now() < endMs) continue;
}

const loops: Loop[] = [];
afterEach(() => {
  for (const loop of loops.splice(0)) loop.stop();
});

/** A loop over a stand-in for the engine that writes down what it is given. */
function started(options: {readonly beatMs: number; readonly onStep?: (input: Input) => void}) {
  const seen: string[] = [];
  /** How many inputs it had seen whenever it judged its timer. */
  const judgedAt: number[] = [];
  let dueMs = performance.now() + options.beatMs;
  const loop = new Loop({
    nowMs: () => performance.now(),
    nextDueMs: () => dueMs,
    step: (input, nowMs): readonly Effect[] => {
      seen.push(input.type === 'packet' ? `packet ${input.bytes[0]!}` : input.type);
      if (nowMs >= dueMs && input.hasMore !== true) {
        dueMs = nowMs + options.beatMs;
        judgedAt.push(seen.length);
      }
      options.onStep?.(input);
      return [];
    },
    submit: (_effects, done) => done?.(),
  });
  loops.push(loop);
  loop.start();
  return {loop, seen, judgedAt};
}

describe('the loop', () => {
  test('ticks by itself at the due times', async () => {
    const {seen} = started({beatMs: 5});
    await eventually(() => expect(seen.length).toBeGreaterThan(5));
    expect(new Set(seen)).toEqual(new Set(['tick']));
  });

  test.each([
    ['once for a row of answers, and before any other input', 0, [4, 5, 6]],
    ['at the end of a turn that a row of answers has used up', 6, [3, 4, 5, 6]],
  ])('lets the engine act %s', async (_title, stepMs, expected) => {
    let count = 0;
    const actedAt: number[] = [];
    const step = (input: Input): readonly Effect[] => {
      count += 1;
      if (input.hasMore !== true) actedAt.push(count);
      return [];
    };
    const nowMs = (): number => count * stepMs;
    const loop = new Loop({nowMs, nextDueMs: () => Infinity, step, submit: () => {}});
    loops.push(loop);
    loop.start();
    const answer: Input = {type: 'ready-result', service: serviceName('web'), checks: []};
    const inputs: Input[] = [answer, answer, answer, answer, {type: 'drained'}, answer];
    for (const input of inputs) loop.give(input);
    await eventually(() => expect(count).toBe(inputs.length));
    expect(actedAt).toEqual(expected);
  });

  test('lets the engine act once for the slot, the write and the read of a round', async () => {
    const acts: string[] = [];
    const step = ({type, hasMore}: Input): readonly Effect[] => {
      acts.push(hasMore === true ? `notes ${type}` : `acts on ${type}`);
      return [];
    };
    const loop = new Loop({nowMs: () => 0, nextDueMs: () => Infinity, step, submit: () => {}});
    loops.push(loop);
    loop.start();
    const disk = diskId('shared');
    loop.give({type: 'disk-state', disk, action: 'write', issuedMs: 0, fault: null});
    loop.give({type: 'slot', disk, node: nodeName('node2'), bytes: new Uint8Array(512)});
    loop.give({type: 'disk-state', disk, action: 'read', issuedMs: 0, fault: null});
    await eventually(() => expect(acts).toHaveLength(3));
    expect(acts).toEqual(['notes slot', 'notes disk-state', 'acts on disk-state']);
  });

  test('does not wake for a deadline that a heartbeat has moved', () => {
    vi.useFakeTimers();
    onTestFinished(() => void vi.useRealTimers());
    let dueMs = performance.now() + 100;
    const nextDueMs = vi.fn<() => number>(() => dueMs);
    const step = (): readonly Effect[] => {
      dueMs += 100;
      return [];
    };
    const loop = new Loop({nowMs: () => performance.now(), nextDueMs, step, submit: () => {}});
    loop.start();
    loop.give(packet(1));
    vi.advanceTimersByTime(50);
    nextDueMs.mockClear();
    vi.advanceTimersByTime(140);
    expect(nextDueMs).not.toHaveBeenCalled();
    vi.advanceTimersByTime(20);
    expect(nextDueMs).toHaveBeenCalled();
    loop.stop();
  });

  test('drains inputs in their order and says when each is done', async () => {
    const {loop, seen} = started({beatMs: 60_000});
    const done: number[] = [];
    for (let byte = 0; byte < 5; byte += 1) loop.give(packet(byte), () => done.push(byte));
    expect(seen).toEqual([]);
    await eventually(() => expect(done).toEqual([0, 1, 2, 3, 4]));
    expect(seen).toEqual(['packet 0', 'packet 1', 'packet 2', 'packet 3', 'packet 4']);
  });

  test('gives all heartbeats before a timer that is late, and before other inputs', async () => {
    const {loop, seen, judgedAt} = started({beatMs: 30});
    loop.give({type: 'drained'});
    loop.give(packet(1));
    loop.give(packet(2));
    block(60);
    await eventually(() => expect(seen).toContain('drained'));
    expect(seen.slice(0, 2)).toEqual(['packet 1', 'packet 2']);
    expect(judgedAt[0]).toBe(2);
    expect(loop.lag.maxMs).toBeGreaterThanOrEqual(29);
  });

  test('empties a socket before a timer is judged', async () => {
    const socket = createSocket('udp4').bind(0, '127.0.0.1');
    onTestFinished(() => void socket.close());
    await once(socket, 'listening');
    socket.connect(socket.address().port, '127.0.0.1');
    await once(socket, 'connect');
    const {loop, judgedAt} = started({beatMs: 0});
    socket.on('message', () => loop.give(packet(0)));
    // The end of a turn of the event loop: what is sent now is read in the next three.
    await new Promise(setImmediate);
    for (let count = 0; count < 80; count += 1) socket.send('x');
    const before = judgedAt.length;
    await eventually(() => expect(judgedAt.length).toBeGreaterThan(before));
    expect(judgedAt[before]).toBe(judgedAt[before - 1]! + 80);
  });

  test('judges its timers even where packets never end', async () => {
    let flooding = true;
    onTestFinished(() => void (flooding = false));
    const {loop, judgedAt} = started({beatMs: 5});
    const flood = (): void => {
      for (let count = 0; count < 32; count += 1) loop.give(packet(0));
      if (flooding) setImmediate(flood);
    };
    flood();
    await eventually(() => expect(judgedAt.length).toBeGreaterThan(2));
  });

  test('tells the engine how long an input has waited', async () => {
    const given: Input[] = [];
    const {loop} = started({beatMs: 60_000, onStep: (input) => given.push(input)});
    loop.give({type: 'drained'});
    block(30);
    await eventually(() => expect(given[0]?.waitedMs).toBeGreaterThanOrEqual(30));
  });

  test('says drained only after all that still came out of the sockets', async () => {
    const {loop, seen} = started({beatMs: 60_000});
    loop.drain();
    // Like libuv, which hands over 32 packets and goes on in the next turn.
    let byte = 0;
    const more = (): void => {
      loop.give(packet(byte));
      byte += 1;
      if (byte < 20) setImmediate(more);
    };
    setImmediate(more);
    await eventually(() => expect(seen).toContain('drained'));
    expect(seen).toHaveLength(21);
    expect(seen.at(-1)).toBe('drained');
  });

  test('says drained even where packets never end', async () => {
    let flooding = true;
    const {loop, seen} = started({beatMs: 60_000});
    const flood = (): void => {
      loop.give(packet(0));
      if (flooding) setImmediate(flood);
    };
    flood();
    loop.drain();
    await eventually(() => expect(seen).toContain('drained'));
    flooding = false;
  });

  test('keeps its beats while inputs pour in', async () => {
    const {loop, seen} = started({beatMs: 5, onStep: () => block(1)});
    for (let count = 0; count < 100; count += 1) loop.give({type: 'drained'});
    await eventually(() => expect(seen.filter((one) => one !== 'tick')).toHaveLength(100));
    expect(seen.slice(0, 100)).toContain('tick');
  });

  test('drops what is too much, and counts it; packets take no room from other inputs', () => {
    const {loop} = started({beatMs: 60_000});
    const packets = Array.from({length: 3_000}, () => loop.give(packet(0)));
    expect(packets.filter(Boolean)).toHaveLength(2_048);
    const others = Array.from({length: 9_000}, () => loop.give({type: 'tick'}));
    expect(others.filter(Boolean)).toHaveLength(8_192);
    expect(loop.refusedCount).toBe(952 + 808);
  });

  test('gives nothing any more once it was stopped', async () => {
    const {loop, seen} = started({beatMs: 1});
    loop.stop();
    const {length} = seen;
    loop.give(packet(1));
    await wait(20);
    expect(seen).toHaveLength(length);
  });
});

test('the lag tells the worst hundredth and the worst of all', () => {
  const meter = new LagMeter();
  expect(meter.read()).toEqual({p99Ms: 0, maxMs: 0});
  meter.add(900);
  for (let count = 0; count < 1_000; count += 1) meter.add((count % 100) / 10);
  expect(meter.read()).toEqual({p99Ms: 9.9, maxMs: 900});
});
