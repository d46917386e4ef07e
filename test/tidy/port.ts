/** What only one system has stays in `src/base/os`. Comments may name it. */

import {withoutComments} from './code-only.ts';
import {isTypeScript, lineAt, type Check, type TextFile} from './files.ts';
import {importsOf} from './imports.ts';

const basics = 'cat|chmod|chown|cp|date|df|du|grep|head|id|ln|ls|mkdir|mv|sed|sort|stat|tail';

/** A program, and the beginning of an option that FreeBSD or illumos lacks. */
const gnuOptions: readonly (readonly [string, string])[] = [
  [basics, '--[a-z]'],
  ['cp|ln|mv', '-[a-z]*[Tt]\\b'],
  ['date', '-d\\b'],
  ['findmnt|nsenter|unshare', '-'],
  ['getent', 'ahosts'],
  ['grep', '-[a-zA-Z]*P\\b'],
  ['ping', '-w\\b'],
  ['readlink', '-[em]\\b'],
  ['rm', '--(?!force)[a-z]'], // `docker rm` has --force everywhere.
  ['sed', '-i\\b'],
  ['stat', '-[A-Z]*c\\b'],
  ['xargs', '-d\\b'],
];

const patterns: readonly RegExp[] = [
  /(?<![\w.])\/(?:proc|sys)(?![\w-])/g,
  /\b(?:process|os)(?:\.|\[')platform\b|\bplatform\b[^{};]*\} (?:= process\b|from 'node:os')/g,
  /\b(?:chrt|ionice|prlimit|setpriv|setsid|taskset)\b/g,
  ...gnuOptions.map(
    ([program, option]) =>
      new RegExp(String.raw`(?<![\w-])(?:${program})(?:\s+-\w+(?:\s+\d+)?)*\s+${option}`, 'g'),
  ),
];

/** `['mv', '-T']` reads like `mv -T`. Positions stay. */
function asTyped(text: string): string {
  return text.replaceAll(/',\s*'/g, (between) => between.replaceAll(/[^\n]/g, ' '));
}

function named({path, text}: TextFile): readonly string[] {
  const find = (within: string) => patterns.flatMap((one) => [...within.matchAll(one)]);
  // To find the comments takes long, and few files need it.
  if (find(asTyped(text)).length === 0) return [];
  return find(asTyped(withoutComments(text))).map(
    ({0: words, index}) =>
      `${path}:${lineAt(text, index)}: "${words.replaceAll(/\s+/g, ' ')}" belongs in src/base/os`,
  );
}

/** A driver for what only one system has, its check and its self-test may use that folder. */
function imported({path, text}: TextFile): readonly string[] {
  if (/^src\/(?:drivers|base\/host|config\/io|tools\/selftest)\//.test(path)) return [];
  return importsOf(text)
    .filter(({specifier}) => /\/os\/(?:linux|freebsd|illumos)\//.test(specifier))
    .map(({specifier, line}) => `${path}:${line}: ask the port instead of ${specifier}`);
}

export const checkPort: Check = (files) =>
  files
    .filter((file) => isTypeScript(file) && /^src\/(?!base\/os\/)/.test(file.path))
    .flatMap((file) => [...named(file), ...imported(file)]);
