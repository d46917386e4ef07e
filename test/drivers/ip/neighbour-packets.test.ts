import {describe, expect, it} from 'vitest';
import {
  arpAnnouncements,
  arpProbe,
  arpQuestion,
  claimant,
  hardwareBytes,
  neighbourAdvertisement,
} from '../../../src/drivers/kit/network/neighbour-packets.ts';

const own = hardwareBytes('02:00:0a:32:00:01')!;
const other = hardwareBytes('02:00:0a:32:00:02')!;
const address = [10, 50, 0, 100];
const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');
/** With marks between the fields, for the eye. */
const marked = (text: string): string => text.replaceAll('_', '');

describe('a packet to the neighbours', () => {
  it('asks without telling who will have the address', () => {
    expect(hex(arpProbe(own, address))).toBe(
      marked('0001080006040001_02000a320001_00000000_000000000000_0a320064'),
    );
  });

  it('announces as a request and as a reply', () => {
    expect(arpAnnouncements(own, address).map(hex)).toEqual([
      marked('0001080006040001_02000a320001_0a320064_000000000000_0a320064'),
      marked('0001080006040002_02000a320001_0a320064_000000000000_0a320064'),
    ]);
  });

  it('overrides what IPv6 neighbours know', () => {
    const target = [0x20, 1, 0xd, 0xb8, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 5];
    expect(hex(neighbourAdvertisement(own, target))).toBe(
      marked('8800000020000000_20010db8000000000000000000000005_0201_02000a320001'),
    );
  });
});

describe('a packet over InfiniBand', () => {
  const port = '80000208fe800000000000000002c903003178f1';
  const near = hardwareBytes(port.match(/../g)!.join(':'))!;
  const far = near.with(19, 2);

  it('has the same parts with longer addresses (RFC 4391, 9.1)', () => {
    expect(arpAnnouncements(near, address).map(hex)).toEqual([
      marked(`0020080014040001_${port}_0a320064_${'00'.repeat(20)}_0a320064`),
      marked(`0020080014040002_${port}_0a320064_${'00'.repeat(20)}_0a320064`),
    ]);
  });

  it('tells neighbours of IPv6 in an option of 24 bytes (RFC 4391, 9.3)', () => {
    const target = Array.from({length: 16}, () => 1);
    expect(hex(neighbourAdvertisement(near, target)).slice(48)).toBe(`02030000${port}`);
  });

  it('claims an address as well', () => {
    const [announcement] = arpAnnouncements(far, address);
    expect(claimant(announcement!, near, address)).toMatch(/^80:00:02:08:.*:02$/);
    expect(claimant(announcement!, own, address)).toBeNull();
    expect(claimant(arpProbe(near, address), near, address)).toBeNull();
  });
});

describe('a packet from a neighbour', () => {
  const [announcement, reply] = arpAnnouncements(other, address);

  it.each([
    ['an announcement', announcement!],
    ['an answer', reply!],
    ['a probe for the same address', arpProbe(other, address)],
  ])('claims the address by %s', (_, packet) => {
    expect(claimant(packet, own, address)).toBe('02:00:0a:32:00:02');
  });

  const changed = (index: number, value: number): Uint8Array => {
    const packet = Uint8Array.from(reply!);
    packet[index] = value;
    return packet;
  };

  it.each([
    ['our own', arpAnnouncements(own, address)[0]!],
    ['about another address', arpAnnouncements(other, [10, 50, 0, 101])[0]!],
    ['a probe for another address', arpProbe(other, [10, 50, 0, 101])],
    ['a question about the address by who has another one', changed(17, 7)],
    ['a look of another node for who has it', arpQuestion(other, [10, 50, 0, 2], address)],
    ['short', reply!.subarray(0, 27)],
    ['no Ethernet', changed(1, 6)],
    ['no IPv4', changed(2, 9)],
  ])('claims nothing where it is %s', (_, packet) => {
    expect(claimant(packet, own, address)).toBeNull();
  });
});

describe('a hardware address', () => {
  it.each(['', '02:00:0a:32:00', '02:00:0a:32:00:01:02', '02-00-0a-32-00-01', '::'])(
    'is not %j',
    (text) => expect(hardwareBytes(text)).toBeNull(),
  );
});
