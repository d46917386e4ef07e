/** Compares the list of dependencies in the manual with package.json. */

import type {Check} from './files.ts';

interface Manifest {
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly optionalDependencies?: Readonly<Record<string, string>>;
  readonly devDependencies?: Readonly<Record<string, string>>;
}

/** docs/dependencies.md must list each direct dependency once, in a table row "| `name` | ...". */
export const checkDependencies: Check = (files) => {
  const textOf = (path: string): string => files.find((file) => file.path === path)?.text ?? '';
  const manifest = JSON.parse(textOf('package.json')) as Manifest;
  const wanted = Object.keys({
    ...manifest.dependencies,
    ...manifest.optionalDependencies,
    ...manifest.devDependencies,
  });
  const page = 'docs/dependencies.md';
  const listed = [...textOf(page).matchAll(/^\| `([^`]+)` \|/gm)].map((match) => match[1] ?? '');
  return [
    ...wanted.filter((name) => !listed.includes(name)).map((name) => `${page}: ${name} is missing`),
    ...listed
      .filter((name) => !wanted.includes(name))
      .map((name) => `${page}: ${name} is not in package.json`),
    ...listed
      .filter((name, index) => listed.indexOf(name) !== index)
      .map((name) => `${page}: ${name} is listed twice`),
  ];
};
