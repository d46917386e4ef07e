/** Checks whether the daemon can use the text of secret.key, and whether it could be guessed. */

import {limits} from '../../base/common/limit-table.ts';

/** Maximum size of secret.key in bytes. The daemon refuses a larger file. */
export const keyFileBytesMax = 4_096;
export const keyIdMax = 0xffff;

const keysMax = limits.files.clusterKeys.most;

/**
 * True if the text is a valid secret.key: one or two lines with a key id and 64 hexadecimal digits,
 * plus comments. The daemon reads the file with a separate parser, so this check must never accept
 * a text which that parser rejects.
 */
export function isKeyText(text: string): boolean {
  const lines = text.split('\n').filter((line) => line.trim() !== '' && !line.startsWith('#'));
  const ids = lines.map((line) => Number(/^(\d{1,5}) [0-9a-fA-F]{64}$/.exec(line)?.[1] ?? '0'));
  const inRange = ids.every((id) => id >= 1 && id <= keyIdMax);
  return inRange && ids.length >= 1 && ids.length <= keysMax && new Set(ids).size === ids.length;
}

/**
 * True if the key was probably not generated at random, but typed by hand or copied from an
 * example.
 */
export function isSampleKey(text: string): boolean {
  const material = text
    .split(/\r?\n/)
    .filter((line) => !/^\s*#/.test(line))
    .join('')
    .replaceAll(/\s/g, '');
  if (/change.?me|example|sample|secret|password|your.?key|0123456789abcdef/i.test(material)) {
    return true;
  }
  return new Set(material).size < 8;
}
