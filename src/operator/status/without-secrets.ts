/** Removes secrets from the text of a configuration file, so that the text can be shared. */

import {hideSecretWords, isHiddenName, namesFile} from '../../base/common/secret-names.ts';
import {printableLines} from './text.ts';

export const leftOut = '(left out)';

/**
 * Removes the values of keys whose names suggest a secret, and passwords in URLs. The path of a
 * secret file is kept, because it reveals nothing.
 */
export function withoutSecrets(text: string): string {
  let isHidden = false;
  /**
   * A value can continue on the following lines, if they are indented more than its key. Such lines
   * of a secret must be hidden too. To recognize them, `depth` holds the indentation of the current
   * key. It is null after a section header or an empty line.
   */
  let depth: number | null = null;
  const lines = text.split(/\r?\n/).map((line) => {
    // The pattern also matches keys that are commented out, because their values may still be
    // secrets.
    const [, head = '', key, value = ''] =
      /^([\s#;]*)([^\s=:#;[]+)\s*[=:]\s*(.*)$/.exec(line) ?? [];
    const name = key?.split('@', 1)[0] ?? '';
    const isSecret = isHiddenName(name);
    const ownDepth = line.search(/\S|$/);
    // A line with a deeper indentation belongs to the value above it.
    const goesOn = depth !== null && ownDepth > depth;
    isHidden = isSecret || (goesOn && isHidden);
    if (!goesOn) depth = /^\s*(?:\[|$)/.test(line) ? null : ownDepth;
    if (!isHidden || namesFile(name, value)) return hideSecretWords(line, leftOut);
    return isSecret ? `${head}${key} = ${leftOut}` : leftOut;
  });
  return printableLines(lines.join('\n'));
}
