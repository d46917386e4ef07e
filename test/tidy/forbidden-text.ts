/**
 * An assertion that forbids a text passes for ever once that text has been reworded. So the text
 * must stand somewhere else too: in the test or its helpers, as their input or as what another
 * assertion demands. For a code or a command it is enough that the product has it. The words of
 * another program, which we do not reword, go into a constant that names it.
 */

import {dirname, join} from 'node:path';
import {isTypeScript, lineAt, type Check, type TextFile} from './files.ts';
import {importsOf} from './imports.ts';

const quoted = String.raw`'(?:[^'\\\n]|\\.)*'|"(?:[^"\\\n]|\\.)*"|${'`[^`]*`'}`;
const pattern = String.raw`/(?:[^/\\\n]|\\.)+/`;
const selects = String.raw`\.(?:filter|some|find)\(\s*\([^()]*\) =>\s*`;
const nothing = String.raw`,?\s*\),?\s*\)\.(?:toEqual\(\[\]|toHaveLength\(0|toBe\(false|toBeUndef)`;

/** The ways to forbid a text, which is the first group of each. */
const forbidding = [
  String.raw`\.not\.(?:toContain|toMatch|string\w+)\(\s*(${quoted}|${pattern})`,
  String.raw`${selects}[\w.]+\.(?:includes|startsWith|endsWith)\((${quoted})\)${nothing}`,
  String.raw`${selects}(${pattern})\w*\.test\([\w.]+\)${nothing}`,
].map((source) => new RegExp(source, 'g'));

/** What is no plain text in a regular expression, and in a string. */
const variable = {
  pattern: /\[(?:[^\]\\]|\\.)*\]|\\[a-zA-Z]|\(\?[:=!]|.?[*?]|\{[\d,]+\}|(?<!\\)[.|()^$+]/,
  string: /\$\{[^}]*\}|\\[a-z]\w*/,
};

/** The plain words of a literal. Digits end them: numbers are put in when a message is made. */
function piecesOf(literal: string): readonly string[] {
  return literal
    .slice(1, -1)
    .split(literal.startsWith('/') ? variable.pattern : variable.string)
    .flatMap((piece) => piece.replaceAll('\\', '').split(/\d+/))
    .map((piece) => piece.replaceAll(/^[\s",]+|[\s",]+$/g, ''))
    .filter((piece) => /[a-z]{3}/i.test(piece));
}

/** A code, key, option or command. Any plain word stands in some message or other. */
const isName = (piece: string): boolean => /^(?:ha .*|\S*[^a-z\s]\S*)$/.test(piece);

/** Without comments and titles, which nothing prints, and with long strings joined. */
function spoken({text}: TextFile): string {
  return text
    .replaceAll(/^\s*(?:\/\/|\/?\*).*| \/\/ .*/gm, '')
    .replaceAll(/\b(?:describe|it|test|\w+Test)\(\s*(['"`]).*?\1,/g, '')
    .replaceAll(/['"`] \+\s+['"`]/g, '')
    .replaceAll('\\', '');
}

/** The same for a test, without what it forbids. */
function given(file: TextFile): string {
  const text = forbidding.reduce((rest, way) => rest.replaceAll(way, ''), file.text);
  return spoken({...file, text});
}

/** The file, and the files below test/ that it imports, directly or not. */
function withHelpers(file: TextFile, tests: ReadonlyMap<string, TextFile>): readonly TextFile[] {
  const reached = new Set([file]);
  for (const {path, text} of reached) {
    for (const {specifier} of importsOf(text)) {
      const helper = tests.get(join(dirname(path), specifier));
      if (helper !== undefined) reached.add(helper);
    }
  }
  return [...reached];
}

/** Assertions that forbid a text which nothing can print. */
export const checkForbiddenText: Check = (files) => {
  const product = files
    .filter(({path}) => /^(?:src|bin|conf|scripts)\//.test(path))
    .map(spoken)
    .join('\n');
  const tests = new Map(
    files
      .filter((file) => isTypeScript(file) && /^test\/(?!tidy)/.test(file.path))
      .map((file) => [file.path, file]),
  );
  return [...tests.values()].flatMap((file) =>
    forbidding
      .flatMap((way) => [...file.text.matchAll(way)])
      .flatMap(({1: literal = '', index}) =>
        piecesOf(literal)
          .filter((piece) => !(isName(piece) && product.includes(piece)))
          .filter((piece) => !withHelpers(file, tests).some((one) => given(one).includes(piece)))
          .map(
            (piece) =>
              `${file.path}:${lineAt(file.text, index)}: nothing prints "${piece}": ` +
              'assert a code or a value, or show in the same file that the text can appear',
          ),
      ),
  );
};
