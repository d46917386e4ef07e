/**
 * Reads the responses of etcd's JSON gateway (API v3). 64-bit numbers are sent as strings, and keys
 * and values in base64.
 */

import {parseJson} from '../base/common/fields.ts';

export type Json = Readonly<Record<string, unknown>>;

/**
 * Returns a transaction that tests a write to `key`, which is in base64. Its condition is never
 * true, so it adds no revision. But etcd treats it as a write: it needs the permission, goes
 * through the log of a majority, and is refused if the database is full.
 */
export function trialWriteBody(key: string): Json {
  return {
    compare: [{target: 'VERSION', key, result: 'LESS', version: '0'}],
    success: [{request_put: {key, value: key}}],
    failure: [],
  };
}

export function parsed(text: string): Json | null {
  const value = parseJson(text);
  return typeof value === 'object' && value !== null ? (value as Json) : null;
}

export function field(value: unknown, name: string): unknown {
  return typeof value === 'object' && value !== null ? (value as Json)[name] : undefined;
}

export function textIn(value: unknown, name: string): string | null {
  const found = field(value, name);
  return typeof found === 'string' ? found : null;
}

/**
 * Reads an integer that may be a number or a string, because etcd writes 64-bit numbers as strings.
 */
export function numberIn(value: unknown, name: string): number | null {
  const found = field(value, name);
  const number = typeof found === 'string' && /^\d{1,16}$/.test(found) ? Number(found) : found;
  return typeof number === 'number' && Number.isSafeInteger(number) && number >= 0 ? number : null;
}
