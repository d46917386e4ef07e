import fc from 'fast-check';
import {describe, expect, it} from 'vitest';
import {
  decodeAdvertisement,
  isSignedWith,
  type Advertisement,
} from '../../../src/base/host/carp/packet.ts';

/** As ucarp 1.5.2 sent them: password `secret`, vhid 7, address 10.9.0.100, from 10.9.0.1. */
const ipHeader = '4510003886574000ff700ad20a090001e0000012';
const sent = [
  'e93f5d825851923d9b26d5d1f8551da36cb05f2ed089ed0524dd0dc76a9b',
  'dd759dc1aff786bedd492ed261a5495f39e7161bea6cca64b4b52f468d12',
  '8d1f0ee6022f85d52908da8e8f3076dbffb194293a56cc4cb82b89c4d4d4',
].map((rest) => Buffer.from(`${ipHeader}210700070001${rest}`, 'hex'));

const secret = {password: 'secret', addresses: [[10, 9, 0, 100]]};

function changed(...bytes: readonly (readonly [number, number])[]): Uint8Array {
  const packet = Uint8Array.from(sent[0]!);
  for (const [at, value] of bytes) packet[at] = value;
  return packet;
}

function read(packet: Uint8Array): Advertisement {
  const found = decodeAdvertisement(packet);
  if (typeof found === 'string') throw new Error(found);
  return found;
}

describe('an advertisement of CARP', () => {
  it.each(sent)('is read as ucarp sent it, and its signature holds', (packet) => {
    const found = read(packet);
    expect(found).toMatchObject({from: '10.9.0.1', vhid: 7, advbase: 1, advskew: 0});
    expect(isSignedWith(found, secret)).toBe(true);
  });

  it('is signed for one password and one list of addresses', () => {
    const found = read(sent[0]!);
    expect(isSignedWith(found, {...secret, password: 'other'})).toBe(false);
    expect(isSignedWith(found, {...secret, addresses: [[10, 9, 0, 101]]})).toBe(false);
    const more = [...secret.addresses, [10, 9, 0, 101]];
    expect(isSignedWith(found, {...secret, addresses: more})).toBe(false);
    expect(isSignedWith({...found, vhid: 8}, secret)).toBe(false);
  });

  it.each([
    ['foreign', 'another protocol', changed([9, 1])],
    ['foreign', 'a fragment', changed([7, 2])],
    ['foreign', 'IPv6', changed([0, 0x60])],
    ['foreign', 'VRRP with one address', changed([23, 1])],
    ['short', 'an end too soon', sent[0]!.subarray(0, 55)],
    ['ttl', 'a way through a router', changed([8, 254])],
    ['version', 'version 3', changed([20, 0x31])],
    ['checksum', 'a bit that fell over', changed([30, 0])],
  ] as const)('is dropped as %s: %s', (fault, _, packet) => {
    expect(decodeAdvertisement(packet)).toBe(fault);
  });

  it('takes whatever bytes there are', () => {
    const noise = fc.uint8Array({maxLength: 80});
    const spoilt = fc
      .tuple(fc.nat(55), fc.nat(255), fc.nat(56))
      .map(([at, value, length]) => changed([at, value]).subarray(0, length));
    fc.assert(fc.property(fc.oneof(noise, spoilt), (bytes) => void decodeAdvertisement(bytes)));
  });
});
