/** Finds words in the product's messages for which administrators use another term. */

import {codeOnly, withoutComments} from './code-only.ts';
import {isTypeScript, lineAt, type Check} from './files.ts';

const terms: readonly (readonly [RegExp, string])[] = [
  [/\bcan not\b/gi, 'cannot'],
  // Without a word beside it, "folder" is a value in a stored format.
  [/(?<=[a-z] )folders?\b|\bfolders?(?= [a-z])/g, 'directory'],
  [/\btype:? "?ha\b/gi, 'run'],
  // "files in force" is a line of the scenario format.
  [/(?<!'files )\bin(?:to)? force\b/gi, 'active'],
  [/\bat work\b/gi, 'in progress'],
];

/** The text of the literals in a source file. All else is masked, so positions remain valid. */
function literalsOnly(text: string): string {
  const [code, uncommented] = [codeOnly(text), withoutComments(text)];
  return uncommented.replaceAll(/\S/g, (char, at: number) => (code[at] === char ? '\0' : char));
}

export const checkTerms: Check = (files) =>
  files
    .filter((file) => isTypeScript(file) && file.path.startsWith('src/'))
    .filter(({text}) => terms.some(([wrong]) => text.search(wrong) !== -1))
    .flatMap(({path, text}) => {
      const literals = literalsOnly(text);
      return terms.flatMap(([wrong, right]) =>
        [...literals.matchAll(wrong)].map(
          ({0: found, index}) => `${path}:${lineAt(text, index)}: "${found}": write "${right}"`,
        ),
      );
    });
