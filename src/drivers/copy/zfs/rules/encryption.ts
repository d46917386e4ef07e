/**
 * Tells apart the two kinds of encrypted datasets. One is encrypted for its own sake, and leaves
 * its host only as encrypted blocks. The other is a replica of plain data that took the encryption
 * of its parent. It has a key that no other node has, so it can only be sent decrypted.
 */

import {plainProperty} from './copy-names.ts';

export function marksCommand(dataset: string): readonly string[] {
  const form = ['-H', '-r', '-t', 'filesystem,volume', '-o', 'name,property,value,source'];
  return ['zfs', 'get', ...form, `${plainProperty},encryptionroot`, dataset];
}

/**
 * Returns the datasets that may be sent decrypted, from the output of `marksCommand`. The mark
 * counts only where it was set on this host, because a stream can bring any property. It extends to
 * the datasets below that use the same key: they were created while the service ran here.
 */
export function readMarks(text: string): ReadonlySet<string> {
  const rows = text.split('\n').map((line) => line.split('\t'));
  const marked = new Set<string>();
  const keys = new Map<string, string>();
  for (const [name = '', property, value = '', source] of rows) {
    if (property === 'encryptionroot') keys.set(name, value);
    else if (value === 'on' && source === 'local') marked.add(name);
  }
  const inherited = rows.flatMap(([name = '', , value, source = '']) => {
    const [, above = ''] = /^inherited from (.+)$/.exec(source) ?? [];
    return value === 'on' && marked.has(above) && keys.get(name) === keys.get(above) ? [name] : [];
  });
  return new Set([...marked, ...inherited]);
}
