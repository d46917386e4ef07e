/**
 * The file `web-tokens` in the configuration directory. It defines who may do what over HTTP. Each
 * line has the name of the owner, the role, and the SHA-256 of the token. The token itself is not
 * stored.
 *
 * The times of a token follow in a comment, and the line of a token that expires begins with
 * `#expiring`. Release 0.6 reads and writes the same form.
 */

import {isName} from '../../base/common/ids.ts';
import {limits} from '../../base/common/limit-table.ts';
import {err, ok, type Result} from '../../base/common/result.ts';
import {roles, type Grant} from '../control/parse-tokens.ts';

export const tokenFile = 'web-tokens';
const expiringMark = '#expiring ';

export type Role = (typeof roles)[number];

export interface Holder {
  readonly name: string;
  readonly role: Role;
  /** The SHA-256 of the token, in hexadecimal digits. */
  readonly sum: string;
  /** In ms since 1970. Absent if release 0.5 or an earlier one has written the line. */
  readonly createdMs?: number;
  /** In ms since 1970. Absent if the token does not expire. */
  readonly expiresMs?: number;
}

export function mayAct(holder: Holder, needed: Role): boolean {
  return roles.indexOf(holder.role) >= roles.indexOf(needed);
}

export function isRole(text: string): text is Role {
  return (roles as readonly string[]).includes(text);
}

export function hasExpired({expiresMs = Infinity}: Holder, nowMs: number): boolean {
  return nowMs >= expiresMs;
}

/**
 * Returns the tokens that are passed on to other nodes. A token without a time of creation is left
 * out, because it may have been removed from those nodes by a release that kept no revocations.
 */
export function grantsOf(holders: readonly Holder[], nowMs: number): readonly Grant[] {
  return holders.filter(
    (one): one is Grant => one.createdMs !== undefined && !hasExpired(one, nowMs),
  );
}

export const timeText = (ms: number): string => new Date(ms).toISOString().replace('.000Z', 'Z');

/** Reads a time in the form of `timeText`. Returns NaN for any other text. */
export const timeIn = (text: string): number =>
  /^[2-9]\d{3}-\d\d-\d\dT[\d:.]+Z$/.test(text) ? Date.parse(text) : NaN;

/** Reads the file `web-tokens`. An error names the line that is wrong. */
export function readTokens(text: string): Result<readonly Holder[], string> {
  const holders: Holder[] = [];
  for (const [index, line] of text.split('\n').entries()) {
    const holder = holderIn(line);
    if (typeof holder === 'string') return err(`${tokenFile}:${index + 1}: expected ${holder}`);
    if (holder !== null) holders.push(holder);
  }
  const most = limits.running.webTokens.most;
  return holders.length > most ? err(`${tokenFile} has more than ${most} tokens`) : ok(holders);
}

/** Returns null for a line without a token. For an invalid line, returns what was expected. */
function holderIn(line: string): Holder | string | null {
  const isExpiring = line.startsWith(expiringMark);
  const rest = isExpiring ? line.slice(expiringMark.length) : line;
  const words = rest.replace(/#.*/, '').trim().split(/\s+/);
  if (words[0] === '') return null;
  const [name = '', role = '', sum = ''] = words;
  if (words.length !== 3 || !isName(name) || !isRole(role) || !/^[0-9a-f]{64}$/i.test(sum)) {
    return 'NAME ROLE SHA256';
  }
  const createdMs = timeIn(/#.*\bcreated=(\S+)/.exec(rest)?.[1] ?? '');
  const expiresMs = timeIn(/#.*\bexpires=(\S+)/.exec(rest)?.[1] ?? '');
  if (isExpiring && Number.isNaN(expiresMs)) return 'a time such as expires=2030-01-31T12:00:00Z';
  return {
    name,
    role,
    sum: sum.toLowerCase(),
    ...(!Number.isNaN(createdMs) && {createdMs}),
    ...(!Number.isNaN(expiresMs) && {expiresMs}),
  };
}

export function tokensText(holders: readonly Holder[]): string {
  const lines = holders.map(({name, role, sum, createdMs, expiresMs}) => {
    const times = [
      ...(createdMs === undefined ? [] : [`created=${timeText(createdMs)}`]),
      ...(expiresMs === undefined ? [] : [`expires=${timeText(expiresMs)}`]),
    ];
    const comment = times.length === 0 ? '' : ` # ${times.join(' ')}`;
    return `${expiresMs === undefined ? '' : expiringMark}${name} ${role} ${sum}${comment}\n`;
  });
  return `# Who may do what over HTTP. Change it with: ha web token\n${lines.join('')}`;
}
