/** Which orders pass through the shared memory, and that they arrive as they were written. */

import {describe, expect, it} from 'vitest';
import {serviceName} from '../../../src/base/common/ids.ts';
import {RenewalReader, RenewalWriter, sharedSize} from '../../../src/guard/renewals.ts';
import type {DeadlineMessage, ServiceDeadline} from '../../../src/guard/types.ts';
import {memoryOf} from '../../../src/tools/sim/guard/guard.ts';
import {web} from '../rig.ts';
import {orderAt} from './host.ts';

const [term] = orderAt(0).terms;

/** Each further term is due 10 ms later. `last` changes the last one. */
function orderOf(atMs: number, last: Partial<ServiceDeadline> = {}, count = 3): DeadlineMessage {
  const terms = Array.from({length: count}, (_, index) => {
    const times = {stopMs: atMs + 4_000 + 10 * index, endMs: atMs + 8_000 + 10 * index};
    return {...term!, ...times, ...(index === count - 1 && last)};
  });
  return {...orderAt(atMs), terms};
}

function answered(first = orderOf(0)) {
  const memory = memoryOf(new Float64Array(sharedSize));
  const [writer, reader] = [new RenewalWriter(memory), new RenewalReader(memory)];
  writer.noteSentAsMessage(first);
  const ticket = reader.switchToOrder(first, 0);
  writer.setTicket(ticket);
  return {writer, reader, ticket};
}

describe('a renewal', () => {
  it('arrives once, and the newest of two', () => {
    const {writer, reader} = answered();
    for (const atMs of [100, 200]) expect(writer.write(orderOf(atMs), atMs)).toBe(true);
    expect(reader.read(250)).toEqual({order: {...orderOf(200), atMs: 0}, atMs: 200, movedMs: 200});
    expect(reader.read(260)).toBeNull();
  });

  it.each([
    ['of another service', {services: [serviceName('db')]}, false],
    ['with an earlier stop', {stopMs: 4_019}, false],
    ['with an earlier end', {endMs: 8_019}, false],
    ['with the same times', {stopMs: 4_020, endMs: 8_020}, true],
  ])('%s is written, or not', (_, last, isWritten) => {
    expect(answered().writer.write(orderOf(100, last), 100)).toBe(isWritten);
  });

  it('carries the new times of the request for the long lease', () => {
    const ask = {sinceMs: 10, atMs: 1_300, diskMs: 8_000, arbiterMs: 9_000, addressesMs: 6_000};
    const next = {sinceMs: 10, atMs: 1_400, diskMs: 8_100, arbiterMs: 9_100, addressesMs: 6_100};
    const {writer, reader} = answered({...orderOf(0), ask});
    expect(writer.write({...orderOf(100), ask: next}, 100)).toBe(true);
    expect(reader.read(150)?.order).toEqual({...orderOf(100), atMs: 0, ask: next});
  });

  it('is not written once a stop is due', () => {
    const {writer, reader} = answered();
    reader.read(3_900);
    expect(writer.write(orderOf(4_000), 4_000)).toBe(false);
  });

  it('is not written before the answer, nor to a guard that has not looked for a second', () => {
    const {writer} = answered();
    expect(writer.write(orderOf(1_000), 1_000)).toBe(false);
    writer.noteSentAsMessage(orderOf(0));
    expect([writer.write(orderOf(100), 100), writer.silentMs(100)]).toEqual([false, 0]);
  });
});

it.each([
  ['a plain one', orderOf(0), true],
  ['one with 123 terms', orderOf(0, {}, 123), true],
  ['one with 124', orderOf(0, {}, 124), false],
  ['one that names what it releases', {...orderOf(0), released: []}, false],
  ['one that resumes', {...orderOf(0), resumed: [web]}, false],
  ['one of a node that is alone', {...orderOf(0), isAlone: true as const}, false],
  ['one with a stop', orderOf(0, {isStopping: true}), false],
  ['one with a suspension', orderOf(0, {isSuspended: true}), false],
  ['one with a takeover', orderOf(0, {isTaken: true}), false],
])('of the orders %s gets a ticket and regular looks, or not', (_, message, isRenewable) => {
  const {reader, ticket} = answered(message);
  expect([ticket !== undefined, reader.dueMs(0)]).toEqual([
    isRenewable,
    isRenewable ? 900 : Infinity,
  ]);
});

it('the silence of a guard counts up to a second, while the daemon itself has not stalled', () => {
  const {writer, reader} = answered();
  reader.read(100);
  expect([400, 2_000, 2_001].map((ms) => writer.silentMs(ms))).toEqual([300, 1_000, 0]);
});
