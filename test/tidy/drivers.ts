/** Drivers have one import and one way to fail (docs/internals/development.md). */

import {posix} from 'node:path';
import {withoutComments} from './code-only.ts';
import {lineAt, type Check} from './files.ts';
import {importsOf} from './imports.ts';

const kit = 'src/drivers/kit.ts';
/** The kit itself, the pure parts of a type, and what a family adds to other rooms. */
const exempt = /^src\/drivers\/kit\b|\/(?:config|rules|daemon|commands|selftest)\//;

const byHand: readonly (readonly [RegExp, string])[] = [
  [
    /\{\s*kind: '(?:done|failed|unknown)',\s*(?:code\b[^,]*,\s*)?detail\b/g,
    'end a step with done, failed, refused or unsure',
  ],
  [/kind (?:=== 'exited' && [\w.]*code ===|!== 'exited' \|\| [\w.]*code !==) 0/g, 'use succeeded'],
  [/\| \{(?:readonly ok: false; )?readonly fault: string\}/g, 'return the fault as a string'],
];

export const checkDrivers: Check = (files) => {
  const list = files.find(({path}) => path === kit)?.text ?? '';
  const passedOn = [...list.matchAll(/^export \* from '(.*)'/gm)].map(([, file]) =>
    posix.join(posix.dirname(kit), file!),
  );
  const drivers = files.filter(({path}) => path.startsWith('src/drivers/') && !exempt.test(path));
  return drivers.flatMap(({path, text}) => {
    const code = withoutComments(text);
    const imports = importsOf(text)
      .filter(({specifier}) => passedOn.includes(posix.join(posix.dirname(path), specifier)))
      .map(({line}) => `${path}:${line}: import this from ${kit}`);
    const forms = byHand.flatMap(([pattern, remedy]) =>
      [...code.matchAll(pattern)].map(({index}) => `${path}:${lineAt(code, index)}: ${remedy}`),
    );
    return [...imports, ...forms];
  });
};
