/** Names whose values are secret. These values never appear in a log, a journal or a checksum. */

const pattern = /pass|secret|token|key|community/;

/**
 * True if a setting with this name holds a secret. Do not change which names match: secrets are
 * left out of the configuration checksum, so nodes with different versions would get different
 * checksums.
 */
export function isSecretName(name: string): boolean {
  return pattern.test(name.toLowerCase());
}

/**
 * Further names whose values are masked in output. A `uuid` works as a password for a storage
 * array's proxy. A `webhook` URL lets anyone post to its channel.
 */
const alsoHidden = /pwd|credential|uuid|webhook/;
/** Names that contain the word `key`, but whose values are public. */
const isPublic = /^(?:host_?key|pr_?key|key_?id)$/;

/**
 * True if the value of a setting with this name must be masked in human-readable output, which
 * people often pass on by mail.
 */
export function isHiddenName(name: string): boolean {
  const word = name.toLowerCase();
  return (isSecretName(word) || alsoHidden.test(word)) && !isPublic.test(word);
}

/**
 * True if the value is a path. The path of a secret file is not hidden, because it reveals nothing.
 */
export const isPath = (value: string): boolean => value.startsWith('/');

/**
 * Replaces secrets in a text by `instead`: the values in `PGPASSWORD=...` or `--token ...`, and
 * passwords in URLs.
 */
export function hideSecretWords(text: string, instead: string): string {
  const hide = (word: string, name: string, between: string, value: string): string =>
    isHiddenName(name) && !isPath(value) ? `${name}${between}${instead}` : word;
  // The pattern below limits the length of a name, because a very long name would make the search
  // slow.
  const hideWhole = (word: string, quote: string, name: string): string =>
    isHiddenName(name) ? `${quote}${name}=${instead}${quote}` : word;
  // A comma or semicolon belongs to the value, unless the next NAME=VALUE follows.
  const pair =
    /(?<![\w.-])([\w.-]+)(=)("[^"]*"|'[^']*'|[^\s"',;]+(?:[,;](?![\w.-]+=)[^\s"',;]*)*)/g;
  return text
    .replaceAll(pair, hide)
    .replaceAll(/(--[\w-]{1,100})( +)("[^"]*"|'[^']*'|[^\s"'-]\S*)/g, hide)
    .replaceAll(/(:\/\/[^\s:/@]{1,500}:)[^\s@]{1,5000}@/g, `$1${instead}@`)
    .replaceAll(/(["'])([\w.-]{1,100})=(?:(?!\1).)*\1/g, hideWhole);
}
