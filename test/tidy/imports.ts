/**
 * Where a library may be used. Which of our own files may import which, the projects say.
 * Imports are found by their form, which prettier keeps uniform; no parser is needed.
 */

import {isTypeScript, lineAt, type Check} from './files.ts';

interface Import {
  readonly specifier: string;
  readonly line: number;
  /** Erased by the compiler. */
  readonly typeOnly: boolean;
  /** `import()`: loaded when needed. */
  readonly lazy: boolean;
}

const staticImport =
  /^(?:import|export)\b(?! (?:const|function|class|interface|async|let)\b)[^;]*?from '([^']+)'/gm;
const bareImport = /^import '([^']+)'/gm;
const lazyImport = /\bimport\(\s*'([^']+)'/g;

/** All imports of a file. `import {type A}` counts as an import of code: write `import type`. */
export function importsOf(text: string): readonly Import[] {
  const found = [staticImport, bareImport, lazyImport].flatMap((pattern) =>
    [...text.matchAll(pattern)].map((match) => ({
      specifier: match[1] ?? '',
      line: lineAt(text, match.index),
      typeOnly: /^(?:import|export) type\b/.test(match[0]),
      lazy: pattern === lazyImport,
    })),
  );
  return found.sort((left, right) => left.line - right.line);
}

/** A library that is absent may be used nowhere, a module of Node that is absent anywhere. */
const places: Readonly<Record<string, RegExp>> = {
  'xstate': /^src\/(?:fsm|state|engine)\//,
  'pino': /^src\/daemon\/|\/io\//,
  'koffi': /^src\/base\/(?:host|os)\//,
  'zod': /^src\/(?:operator\/web|witness)\//,
  'preact': /^src\/operator\/web\/page\//,
  'nodemailer': /^src\/operator\/alerts\/io\//,
  '@peculiar/asn1-schema': /^src\/base\/host\//,
  '@peculiar/asn1-x509': /^src\/base\/host\//,
  'ssh2': /^src\/base\/host\//,
  'aws4': /^src\/heartbeat\/io\/bucket\/dialects\.ts$/,
  'pg': /^src\/drivers\/app\/postgresql\/session\.ts$/,
  'yaml': /^src\/tools\/import\/patroni\/yaml\.ts$/,
  '@exodus/bytes': /^src\/config\/io\/decode-text\.ts$/,
  '@rgrove/parse-xml': /^src\/base\/common\/xml\.ts$/,
  'node:dgram': /^src\/heartbeat\/io\//,
  'node:child_process': /^src\/base\/(?:host|os)\//,
};

function complaint(path: string, specifier: string): string | null {
  if (specifier.startsWith('.')) return /\.tsx?$/.test(specifier) ? null : 'lacks its .ts';
  const [name = ''] = /^(?:@[^/]+\/)?[^/]+/.exec(specifier) ?? [];
  const isAllowed = places[name]?.test(path) ?? name.startsWith('node:');
  return isAllowed ? null : 'may not be used here (test/tidy/imports.ts)';
}

export const checkLibraries: Check = (files) =>
  files
    .filter((file) => isTypeScript(file) && file.path.startsWith('src/'))
    .flatMap(({path, text}) =>
      importsOf(text).flatMap(({specifier, line}) => {
        const why = complaint(path, specifier);
        return why === null ? [] : [`${path}:${line}: ${specifier} ${why}`];
      }),
    );
