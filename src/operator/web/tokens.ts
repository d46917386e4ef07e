/**
 * The file `web-tokens` in the configuration directory. It defines who may do what over HTTP. Each
 * line has the name of the owner, the role, and the SHA-256 of the token. The token itself is not
 * stored.
 */

import {isName} from '../../base/common/ids.ts';
import {limits} from '../../base/common/limit-table.ts';
import {err, ok, type Result} from '../../base/common/result.ts';

export const tokenFile = 'web-tokens';

/** The roles from lowest to highest. Each role also has the rights of the lower ones. */
export const roles = ['look', 'operate', 'admin'] as const;
export type Role = (typeof roles)[number];

export interface Holder {
  readonly name: string;
  readonly role: Role;
  /** The SHA-256 of the token, in hexadecimal digits. */
  readonly sum: string;
}

export function mayAct(holder: Holder, needed: Role): boolean {
  return roles.indexOf(holder.role) >= roles.indexOf(needed);
}

export function isRole(text: string): text is Role {
  return (roles as readonly string[]).includes(text);
}

/** Reads the file `web-tokens`. An error names the line that is wrong. */
export function readTokens(text: string): Result<readonly Holder[], string> {
  const holders: Holder[] = [];
  for (const [index, line] of text.split('\n').entries()) {
    const words = line.replace(/#.*/, '').trim().split(/\s+/);
    if (words[0] === '') continue;
    const [name = '', role = '', sum = ''] = words;
    if (words.length !== 3 || !isName(name) || !isRole(role) || !/^[0-9a-f]{64}$/i.test(sum)) {
      return err(`${tokenFile}:${index + 1}: expected NAME ROLE SHA256`);
    }
    holders.push({name, role, sum: sum.toLowerCase()});
  }
  const most = limits.running.webTokens.most;
  return holders.length > most ? err(`${tokenFile} has more than ${most} tokens`) : ok(holders);
}

export function tokensText(holders: readonly Holder[]): string {
  const lines = holders.map(({name, role, sum}) => `${name} ${role} ${sum}\n`);
  return `# Who may do what over HTTP. Change it with: ha web token\n${lines.join('')}`;
}
