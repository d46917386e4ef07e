/** How a reader or a check reports what is wrong with a configuration. */

import {hideSecretWords} from '../../base/common/secret-names.ts';
import type {ConfigCode} from './codes.ts';
import type {Place} from './place.ts';

/**
 * Adds a finding. `message` says what is wrong. `hint` says how to fix it, and defaults to the
 * remedy of `code`.
 */
export type Report = (code: ConfigCode, place: Place, message: string, hint?: string) => void;

/** Ignores all findings. Use this if the same text was already checked. */
export const silent: Report = () => undefined;

/** Quotes a value for a message, shortened and without secrets and control characters. */
export function quote(text: string): string {
  const open = hideSecretWords(text, '***');
  const shown = open.length > 80 ? `${open.slice(0, 77)}...` : open;
  return `"${printable(shown.replaceAll('\t', ' '))}"`;
}

/**
 * Replaces each control character with `?`. Otherwise a file could send commands to the operator's
 * terminal.
 */
export function printable(text: string): string {
  return text.replaceAll(/[\p{Cc}\u2028\u2029]/gu, '?');
}
