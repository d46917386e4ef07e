import {describe, expect, it} from 'vitest';
import {Advertisers} from '../../../src/base/host/carp/advertisers.ts';

/** Who spoke, a letter each; the names of those that are masters at the same time. */
function mastersAfter(speakers: string): string {
  const advertisers = new Advertisers();
  const nothing = new Uint8Array();
  for (const from of speakers) {
    const said = {from, vhid: 7, advbase: 1, advskew: 0, counter: nothing, digest: nothing};
    advertisers.note(said, true);
  }
  return advertisers
    .mastersOf(7)
    .map(({from}) => from)
    .join('');
}

describe('masters of one group', () => {
  it.each([
    ['', 'AAAAAA', 'one speaks'],
    ['', 'AAABBB', 'the address moved'],
    ['', 'AAABABBB', 'it moved, and the old one spoke once more'],
    ['AB', 'ABABAB', 'two speak by turns'],
    ['AB', 'AAABAAABAAAB', 'two speak, one of them more often'],
    ['', 'ABABABBBBBBBBBB', 'one of two has fallen silent'],
    ['ABC', 'ABCABCABC', 'three speak'],
  ])('are "%s" after %s: %s', (masters, speakers) => {
    expect(mastersAfter(speakers)).toBe(masters);
  });

  it('are told apart also among many forged ones', () => {
    const forged = Array.from({length: 200}, (_, index) => String.fromCodePoint(0x4e00 + index));
    expect(mastersAfter(`${forged.join('')}ABABABAB`)).toBe('AB');
  });
});
