/** The segment for a client, the changes between nodes, and the key. */

import {describe, expect, test} from 'vitest';
import {learn, readChange, type Change, type Learned} from '../../../src/daemon/wake/lists.ts';
import {factsOf} from '../../../src/daemon/wake/ports.ts';
import {tickle} from '../../../src/daemon/wake/tickle.ts';
import {nodeName, serviceName} from '../../../src/base/common/ids.ts';
import {internetChecksum} from '../../../src/base/common/internet-checksum.ts';
import {accept, twoLinks} from '../../config/support.ts';

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');
const [own6, client6] = ['1', '7'].map((last) => `20010db8${last.padStart(24, '0')}`);

describe('a tickle', () => {
  test.each([
    ['IPv4', 'c0000201', 'c6336407', '00060014'],
    ['IPv6', own6!, client6!, '0000001400000006'],
  ])('of %s goes to the client, without data and with its checksum', (_, own, client, rest) => {
    const {to, bytes} = tickle(`${own}${client}1538d431`, 'fin-ack');
    expect(hex(to)).toBe(client);
    expect(hex(bytes)).toMatch(/^1538d4310{16}50110400.{4}0000$/);
    expect(internetChecksum(Buffer.from(own + client + rest + hex(bytes), 'hex'))).toBe(0);
  });

  test('for a firewall has the flag SYN in place of FIN', () => {
    expect(tickle('c0000201c63364071538d431', 'syn-ack').bytes[13]).toBe(0x12);
  });
});

describe('a change from another node', () => {
  const one = 'c0000201c63364071538d431';
  const flags = {isFresh: false, isCut: false, isLast: true};
  const change: Change = {service: serviceName('web'), added: [one], removed: [], ...flags};

  test('may have fields of a later release', () => {
    expect(readChange({...change, later: 1})).toMatchObject(change);
  });

  test.each([
    null,
    {...change, service: '../x'},
    {...change, isLast: 1},
    {...change, removed: one},
    {...change, added: [`${one}00`]},
    {...change, added: [one.replace('c', 'x')]},
    {...change, added: Array.from({length: 501}, () => one)},
  ])('is dropped if it is spoiled (%#)', (value) => {
    expect(readChange(value)).toBeNull();
  });

  test('can not make a list grow without end', () => {
    const learned: Learned = new Map();
    const added = Array.from({length: 100_001}, (_, index) => String(index));
    learn(learned, {...change, added});
    const {connections, isCut} = learned.get(change.service)!;
    expect([connections.size, isCut]).toEqual([100_000, true]);
  });
});

test('wake_clients = no leaves the address out, and the nodes need not agree on it', () => {
  const [usual, off] = ['', 'wake_clients = no\n'].map((line) => {
    const web = `[DEFAULT]\nnodes = node1 node2\n[ip#1]\nipname = 192.0.2.1\nipdev = eth0\n${line}`;
    const config = accept({'cluster.conf': twoLinks, 'web.conf': web});
    const others = {node: nodeName('node1'), engine: () => null, driverFor: null as never};
    return {
      digest: config.digest,
      count: factsOf({...others, config: () => config}).services().size,
    };
  });
  expect([usual!.count, off!.count, off!.digest]).toEqual([1, 0, usual!.digest]);
});
