/** The password with which the copies log in. */

const spaces = /[\u00a0\u1680\u2000-\u200b\u202f\u205f\u3000]/gu;
const invisible =
  /[\u00ad\u1806\u2060\ufeff]|\u034f|[\u180b-\u180d]|\u200c|\u200d|[\ufe00-\ufe0f]/gu;

/**
 * Clients normalise a password before they hash it (SASLprep, RFC 4013), but differ in when they
 * give that up. One that is normal already stays as it is for all of them. This drops a BOM too.
 */
export function prepared(line: string): string {
  return line.replaceAll(spaces, ' ').replaceAll(invisible, '').normalize('NFKC');
}

/** Null if the first line of the file can be the password. */
export function passwordFault(line: string): string | null {
  if (prepared(line) === '') return 'its first line is empty';
  return /\p{Cc}/u.test(line) ? 'the password has a control character, or is not UTF-8' : null;
}
