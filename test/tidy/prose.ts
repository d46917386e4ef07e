/**
 * Assertions that quote a sentence of the product. A test asserts codes and values (`naming` of
 * test/naming.ts), or pins a whole message with `toMatchSnapshot()`, in test/screens/texts.
 */

import {textsOf} from '../screens/pinned.ts';
import {codeOnly} from './code-only.ts';
import {isTypeScript, lineAt, type Check, type TextFile} from './files.ts';

/** Four words in a row are a sentence. */
const sentence = /(?:\b[a-z']+[,:;.]? ){3,}[a-z']+\b/gi;
/** What an operator types is a value. */
const command = /^.(?:sudo )?ha [^,:;]*$/;

/** The strings, templates and regular expressions between two positions, without comments. */
function literalsOf(text: string, code: string, from = 0, to = text.length): readonly string[] {
  return [...code.slice(from, to).matchAll(/\s{3,}/g)]
    .flatMap(({0: blank, index}) =>
      text.slice(from + index, from + index + blank.length).split('\n'),
    )
    .map((line) => line.trim())
    .filter((line) => line !== '' && !/^(?:\/\/|\/?\*)/.test(line));
}

function triplesOf(text: string): readonly string[] {
  const words = text.toLowerCase().match(/[a-z']+/g) ?? [];
  return words.slice(2).map((_, index) => words.slice(index, index + 3).join(' '));
}

function closingOf(code: string, from: number): number {
  let depth = 1;
  for (let at = from; at < code.length; at += 1) {
    if (code[at] === '(') depth += 1;
    if (code[at] === ')') depth -= 1;
    if (depth === 0) return at;
  }
  return code.length;
}

/** `path:line` of each matcher that is given a sentence of which src/ has three words in a row. */
export function findQuotes(files: readonly TextFile[]): readonly string[] {
  const below = (folder: string): readonly TextFile[] =>
    files.filter((file) => isTypeScript(file) && file.path.startsWith(folder));
  const ours = new Set(
    below('src/').flatMap(({text}) => literalsOf(text, codeOnly(text)).flatMap(triplesOf)),
  );
  const isOurs = (literal: string): boolean =>
    !command.test(literal) &&
    (literal.match(sentence) ?? []).flatMap(triplesOf).some((triple) => ours.has(triple));
  return below('test/')
    .filter(({path}) => !/^test\/(?:screens|tidy)\b/.test(path))
    .flatMap(({path, text}) => {
      const code = codeOnly(text);
      return [...code.matchAll(/\.to(?:Be|Contain|Equal|Have|Match|Strict|Throw)\w*\(/g)]
        .filter(({0: matcher, index}) => {
          const from = index + matcher.length;
          return literalsOf(text, code, from, closingOf(code, from)).some(isOurs);
        })
        .map(({index}) => `${path}:${lineAt(text, index)}`);
    });
}

export const checkQuotes: Check = (files) =>
  findQuotes(files).map((place) => `${place}: quotes a sentence of the product`);

/** Pinned texts of a test file that is gone. */
export const checkPinned: Check = (files) => {
  // `cases` is the table of test/ownership/rules/scene.ts, which pins each refusal.
  const pinning = files.filter(({text}) => /toMatchSnapshot\(|^cases\(/m.test(text));
  const wanted = new Set(pinning.map(({path}) => textsOf(path)));
  return files
    .filter(({path}) => path.endsWith('.snap'))
    .filter(({path}) => !wanted.has(path) || !path.startsWith('test/screens/'))
    .map(({path}) => `${path}:1: no test pins these texts here`);
};
