/**
 * Matches the names of settings that hold secrets. Their values never appear in a log, the journal
 * or a checksum.
 */

const pattern = /pass|secret|token|key|community/;

/**
 * True if a setting with this name holds a secret.
 * Never change which names match. The configuration checksum leaves out secrets, so after such a
 * change, old and new versions would compute different checksums for the same configuration.
 */
export function isSecretName(name: string): boolean {
  return pattern.test(name.toLowerCase());
}

/**
 * Additional setting names whose values are masked in output. `uuid` is included because a storage
 * array's proxy uses it as a password, and `webhook` because anyone who knows the URL can post to
 * the channel. `check_send` may log in.
 */
const alsoHidden = /pwd|(?<![a-z])pw(?![a-z])|credential|uuid|webhook|check_?send|masterauth/;
/** Names that contain the word `key`, but whose values are public. */
const isPublic = /^(?:host_?key|pr_?key|key_?id)$/;

/**
 * True if the value of this setting must be masked in human-readable output. Users often share such
 * output by mail.
 */
export function isHiddenName(name: string): boolean {
  const word = name.toLowerCase();
  return (isSecretName(word) || alsoHidden.test(word)) && !isPublic.test(word);
}

/**
 * True if the setting gives the path of a file, which does not reveal the secret in that file. The
 * value alone cannot show this, because a random password may begin with a slash too.
 */
export function namesFile(name: string, value: string): boolean {
  return value.startsWith('/') && /(?:file|path|dir|directory|script)$/i.test(name);
}

/** A shorter value counts as a secret only if its name suggests one. */
const unnamedCharsMin = 6;
const commonWords = new Set([
  ...'0 1 yes no on off true false none null auto default enabled disabled localhost'.split(' '),
  ...'trace debug verbose info notice warn warning error production development'.split(' '),
]);
/** Upper case is left out, because a random key in base64 may also begin with a slash. */
const pathOrAddress = /^(?:\/[a-z0-9_./-]*|\d{1,3}(?:\.\d{1,3}){3})$/;

/**
 * True if the value of a variable must be masked. Programs choose the names of their variables, so
 * a name such as `DSN` does not show whether the value is a secret. Only trivial values are exempt,
 * because they would also match unrelated text.
 */
export function mayBeSecret(name: string, value: string): boolean {
  if (commonWords.has(value.toLowerCase()) || pathOrAddress.test(value)) return false;
  return value.length >= unnamedCharsMin || isHiddenName(name);
}

/** A word of a command line, also in the quotes of a shell. */
const argument = String.raw`("(?:[^"\\]|\\.)*"|'[^']*'(?:\\''[^']*')*|[^\s"'-]\S*)`;
const option = new RegExp(String.raw`((?:--|(?<!\S)-)[\w-]{1,100})( +)${argument}`, 'g');

const after = (program: string, flag: string): RegExp =>
  new RegExp(String.raw`(\b(?:${program}) (?:[^\n|;&]{0,300}? )??${flag})${argument}`, 'g');

/** Secrets without a telling name. Each pattern has what stands before one, and then the secret. */
const unnamed = [
  after('mysql(?:admin|dump)?|mariadb(?:-admin|-dump)?', '-p'),
  after(String.raw`sshpass(?= -p)|fence_\w{1,30}|mongo(?:sh|dump)?`, '-p ?'),
  after('ipmitool', '-P ?'),
  after('(?:redis|valkey)-cli', '-a '),
  after('ldap[a-z]{1,10}', '-w ?'),
  after('curl', String.raw`(?:-u ?|--user )[^\s:"']{0,100}:`),
  // The path of a webhook is its password. Short paths such as `/health` are no such token.
  /(\b(?:curl|wget) [^\n]{0,300}?https?:\/\/(?!localhost|127\.)[^\s/"']{1,300}\/)([^\s"']{8,})/g,
  /(\bcurl [^\n]{0,300}?(?:-u|--user) ["'][^:"']{0,100}:)([^"']+)/g,
  /(authorization: *(?:basic|bearer|token) +)([\w+/=.~-]+)/gi,
  /(\b(?:x-[\w-]{0,40}(?:key|token|secret)|private-token): *)([^\s"']+)/gi,
  /(\bcookie: *)([^\n"']+)/gi,
  /([?&](?:auth|sig|(?:x-amz-)?signature)=)([^\s"'&]+)/gi,
  /((?<![\w-])(?:password|identified by) )('(?:[^']|'')*')/gi,
  // A URL that was shortened before its `@`.
  /(:\/\/[^\s:/@]{0,500}:)([^\s@/]{6,5000}\.\.\.)/g,
];

/**
 * Masks the secrets in a text with the placeholder `instead`. It recognizes assignments
 * (`PGPASSWORD=...`), options (`--token ...`), HTTP credentials, and passwords in URLs and SQL.
 * `isHidden` says which names hold secrets.
 */
export function hideSecretWords(text: string, instead: string, isHidden = isHiddenName): string {
  const [masked] = instead.split(' ');
  const hide = (word: string, name: string, between: string, value: string): string =>
    isHidden(name) && !namesFile(name, value) && value !== masked
      ? `${name}${between}${instead}`
      : word;
  // Masks the value if the quotes enclose both name and value, as in `"PASSWORD=a b"`. The last
  // `replaceAll` below finds these pairs; it limits the name to 100 characters to keep the search
  // fast.
  const hideWhole = (word: string, quote: string, name: string): string =>
    isHidden(name) ? `${quote}${name}=${instead}${quote}` : word;
  // Matches NAME=VALUE. A comma or semicolon ends an unquoted value only if another `NAME=`
  // follows.
  const pair =
    /(?<![\w.-])([\w.-]+)(=)("[^"]*"|'[^']*'|[^\s"',;]+(?:[,;](?![\w.-]+=)[^\s"',;]*)*)/g;
  // An innocent value may contain a pair of its own, as in `url=//db?user=a&password=b`.
  const inner = /(?<![\w.-])([\w.-]+)(=)([^\s"'&=][^\s"'&]*)/g;
  const hideNested = (word: string, name: string, between: string, value: string): string =>
    isHidden(name) ? hide(word, name, between, value) : `${name}=${value.replaceAll(inner, hide)}`;
  const hideOption = (word: string, name: string, between: string, value: string): string =>
    isHidden(name)
      ? hide(word, name, between, value)
      : `${name}${between}${value.replaceAll(option, hide)}`;
  const hideUnnamed = (word: string, before: string, value: string): string =>
    value.startsWith(masked!) ? word : `${before}${instead}`;
  return unnamed
    .reduce((rest, form) => rest.replaceAll(form, hideUnnamed), text)
    .replaceAll(pair, hideNested)
    .replaceAll(option, hideOption)
    .replaceAll(/(:\/\/[^\s:/@]{0,500}:)[^\s@]{1,5000}@(?:[^\s/,"']{0,200}@)?/g, `$1${instead}@`)
    .replaceAll(/(["'])([\w.-]{1,100})=(?:(?!\1).)*\1/g, hideWhole);
}

/** In output a UUID names a disk, and ZFS, LUKS and test runs have harmless words like these. */
const harmless = /^--no-|uuid|key-?(?:location|format|status|file|slot)|^pass(?:ed|no)$/i;
/** `"password": "x"` of JSON, and `password = x` or `password: x` as a line of a file. */
const spaced = new RegExp(
  String.raw`((?:^\s{0,40}|["'])[\w.-]{0,40}(?:password|passwd|secret|token|api_?key)` +
    String.raw`(?:["'] ?: ?|: | = ))(?:"[^"]*"|'[^']*'|\S{1,500}$)`,
  'gi',
);

const isHiddenInOutput = (name: string): boolean => isHiddenName(name) && !harmless.test(name);

/** Masks the secrets in one line that a program has printed. */
export function hideInOutput(line: string): string {
  return hideSecretWords(line, '***', isHiddenInOutput).replaceAll(spaced, '$1***');
}

/** The values of those variables whose names suggest a secret. */
export function secretsAmong(variables: Iterable<readonly [string, string]>): readonly string[] {
  return [...variables].flatMap(([name, value]) =>
    isHiddenInOutput(name) && !namesFile(name, value) ? value : [],
  );
}

/** Returns the mode for a configuration file. If the text has a secret, others may not read it. */
export function modeForText(text: string, mode: number): number {
  const hasSecret = (line: string): boolean => {
    const [, key = '', value = ''] = /^[#\s]*([\w.-]+)(?:@[\w.-]+)?\s*=\s*(\S*)/.exec(line) ?? [];
    const isNamed = isHiddenInOutput(key) && !/_(?:file|environment)$|^key$/.test(key);
    return (isNamed && value !== '') || key === 'environment' || hideInOutput(line) !== line;
  };
  return (mode & 0o004) !== 0 && text.split('\n').some(hasSecret) ? mode & 0o700 : mode;
}
