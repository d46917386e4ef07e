import {describe, expect, it} from 'vitest';
import {codeAlphabet, codeOf, codeRandomChars, readCode} from '../../src/operator/join/code.ts';

const numbers = Array.from({length: codeRandomChars}, (_, index) => (index * 7) % 23);
const code = codeOf(numbers);

describe('the code of an invitation', () => {
  it('has more than 60 bits, in groups, without characters that look alike', () => {
    expect(codeRandomChars * Math.log2(codeAlphabet.length)).toBeGreaterThan(60);
    expect(code).toMatch(/^\w{4}-\w{4}-\w{4}-\w{4}$/);
    expect(codeAlphabet).not.toMatch(/[0O1IL5S8B2Z6U]/);
  });

  it('may be typed in lower case and with other separators', () => {
    expect(readCode(code.toLowerCase().replaceAll('-', ' '))).toBe(code);
    expect(readCode(`  ${code.replaceAll('-', '')}\n`)).toBe(code);
  });

  it('is known to be wrong after any error in one character, and after any swap', () => {
    const plain = code.replaceAll('-', '');
    for (let at = 0; at < plain.length; at += 1) {
      for (const one of codeAlphabet) {
        const changed = plain.slice(0, at) + one + plain.slice(at + 1);
        expect(readCode(changed)).toBe(changed === plain ? code : null);
      }
      const swapped =
        plain.slice(0, at) +
        plain
          .slice(at, at + 2)
          .split('')
          .toReversed()
          .join('');
      const whole = swapped + plain.slice(at + 2);
      expect(readCode(whole)).toBe(whole === plain ? code : null);
    }
    for (const typed of ['', 'x', `${code}A`, plain.slice(1), '0'.repeat(16)]) {
      expect(readCode(typed)).toBeNull();
    }
  });
});
