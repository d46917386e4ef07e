/**
 * The invitation code, which `ha invite` shows and the operator types on the joining machine. The
 * code has 16 characters in groups of four: 15 random characters (67 bits) and a check character.
 * The check character catches a typing error locally, so a typo does not use up one of the allowed
 * attempts.
 */

/**
 * The 23 characters that a code can contain, chosen so that no two look alike. The size of the
 * alphabet must be prime, or the check character would miss some typing errors.
 */
export const codeAlphabet = '3479ACDEFGHJKMNPQRTVWXY';
export const codeRandomChars = 15;
const groupPattern = /.{4}(?=.)/g;

/** Builds a code from random numbers. Each number is an index into `codeAlphabet`. */
export function codeOf(numbers: readonly number[]): string {
  const text = [...numbers, checkOf(numbers)].map((number) => codeAlphabet[number]).join('');
  return text.replaceAll(groupPattern, '$&-');
}

/**
 * Returns the typed code in the format of `codeOf`. Upper and lower case, blanks and hyphens do not
 * matter. Null if the text is not a valid code.
 */
export function readCode(typed: string): string | null {
  const characters = typed
    .toUpperCase()
    .replaceAll(/[\s._-]/g, '')
    .split('');
  const numbers = characters.map((one) => codeAlphabet.indexOf(one));
  const random = numbers.slice(0, -1);
  const right = random.length === codeRandomChars && !numbers.includes(-1);
  return right && checkOf(random) === numbers.at(-1) ? codeOf(random) : null;
}

/** The check character. It changes if one character is wrong, or if two are swapped. */
function checkOf(numbers: readonly number[]): number {
  const sum = numbers.reduce((total, number, index) => total + number * (index + 1), 0);
  return sum % codeAlphabet.length;
}
