/**
 * Translates a client of `opts`, which has the words of Linux, for the mountd of FreeBSD (do_opt in
 * usr.sbin/mountd/mountd.c). What would give a client other rights there is refused.
 */

import {parseAddress, prefixOfMask} from './ip-address.ts';
import {err, ok, type Result} from './result.ts';

export interface ExportLine {
  /** As configured. */
  readonly client: string;
  /** As showmount(8) lists it: a network has no prefix length there. */
  readonly listed: string;
  readonly text: string;
}

interface Client {
  readonly client: string;
  readonly options: readonly string[];
}

export const everyone = 'Everyone';
const nobody = '65534';

const translated = /^(?:r[ow]|(?:no_)?(?:root|all)_squash|anon[ug]id=\d+)$/;
/** UFS and ZFS have their id on the disk. But 0 is the root of NFSv4, which /etc/exports sets. */
const needless = /^(?:sync|no_subtree_check|fsid=(?!0$|root$).+)$/;
const passedOn = /^(?:alldirs|map(?:root|all)=[\w:.-]+|sec=(?:(?:sys|krb5[ip]?)(?::(?!$)|$))+)$/;

/** One line for each client, or why the share can not be exported. */
export function exportLines(share: {
  readonly path: string;
  readonly clients: readonly Client[];
}): Result<readonly ExportLine[], string> {
  if (/[\s"'\\]/.test(share.path)) return err('mountd does not accept paths with blanks or quotes');
  const lines: ExportLine[] = [];
  for (const {client, options} of share.clients) {
    const [who, how] = [whoOf(client), howOf(options)];
    if (who === null) return err(`${client} is not a host, a network or *`);
    if (!how.ok) return how;
    const text = [share.path, ...how.value, ...who.words].join(' ');
    lines.push({client, listed: who.listed, text});
  }
  return ok(lines);
}

function whoOf(client: string): {words: readonly string[]; listed: string} | null {
  if (client === '*') return {words: [], listed: everyone};
  const [head = '', mask, ...rest] = client.replaceAll(/[[\]]/g, '').split('/');
  const address = parseAddress(head);
  if (address === null)
    return /^\w[\w.-]*$/.test(client) ? {words: [client], listed: client} : null;
  if (mask === undefined) return {words: [address.text], listed: address.text};
  const prefix = prefixOfMask(mask, address.family);
  if (prefix === null || rest.length > 0) return null;
  return {words: [`-network=${address.text}/${prefix}`], listed: address.text};
}

function howOf(options: readonly string[]): Result<readonly string[], string> {
  const odd = options.find(
    (word) => ![translated, needless, passedOn].some((one) => one.test(word)),
  );
  if (odd !== undefined) return err(`mountd has nothing like the option ${odd}`);
  const last = (pattern: RegExp): string => options.findLast((word) => pattern.test(word)) ?? '';
  const [uid, gid] = [/^anonuid=/, /^anongid=/].map((key) => last(key).split('=')[1]);
  const guest = `${uid ?? nobody}:${gid ?? nobody}`;
  // Without `rw` Linux exports read-only. FreeBSD has the opposite default.
  const words = last(/^r[ow]$/) === 'rw' ? [] : ['-ro'];
  if (last(/all_squash$/) === 'all_squash') words.push(`-mapall=${guest}`);
  else if (last(/root_squash$/) === 'no_root_squash') words.push('-maproot=0');
  else if ((uid ?? gid) !== undefined) words.push(`-maproot=${guest}`);
  words.push(...options.filter((word) => passedOn.test(word)).map((word) => `-${word}`));
  const isTwice = (start: string): boolean =>
    words.filter((word) => word.startsWith(start)).length > 1;
  if (isTwice('-sec=')) return err('mountd takes one sec= for each client');
  return isTwice('-map') ? err('mountd takes one mapping of users for each client') : ok(words);
}
