/**
 * Reads the options that select a part of a service: `--rid`, `--tags`, `--subset`, `--upto` and
 * `--downto`.
 */

import {selectionKeys, type Selection} from '../../base/common/selection.ts';
import type {Invocation} from '../command-line/invocation.ts';

/** Returns the selected part of the service. Null if none of these options is given. */
export function selectionOf({flags}: Invocation): Selection | null {
  const text = (key: keyof Selection): string | null => {
    const value = flags[key];
    return typeof value === 'string' ? value : null;
  };
  if (selectionKeys.every((key) => text(key) === null)) return null;
  const [rid, tags, subset] = [text('rid'), text('tags'), text('subset')];
  return {rid, tags, subset, upto: text('upto'), downto: text('downto')};
}
