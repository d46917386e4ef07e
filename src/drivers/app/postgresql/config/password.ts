/** Normalises and validates the replication user's password. */

/** The non-ASCII spaces, which SASLprep replaces with an ordinary space. */
const spaces = /[\u00a0\u1680\u2000-\u200b\u202f\u205f\u3000]/gu;
/** The invisible characters, such as the soft hyphen, which SASLprep removes. */
const invisible =
  /[\u00ad\u1806\u2060\ufeff]|\u034f|[\u180b-\u180d]|\u200c|\u200d|[\ufe00-\ufe0f]/gu;

/**
 * Normalises a password, and also removes a byte order mark. Clients apply SASLprep (RFC 4013)
 * before they hash a password, but differ in when they skip it. A password that is already
 * normalised stays the same in all of them.
 */
export function prepared(line: string): string {
  return line.replaceAll(spaces, ' ').replaceAll(invisible, '').normalize('NFKC');
}

/** Returns the reason why the file's first line cannot be the password, or null if it can. */
export function passwordFault(line: string): string | null {
  if (prepared(line) === '') return 'its first line is empty';
  return /\p{Cc}/u.test(line) ? 'the password has a control character, or is not UTF-8' : null;
}
