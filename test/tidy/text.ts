/** Finds unfinished work, disabled tests, orphaned snapshots, and traces of one machine. */

import {textsOf} from '../screens/pinned.ts';
import {codeOnly} from './code-only.ts';
import {isTypeScript, lineAt, type Check, type TextFile} from './files.ts';

/** The checks themselves must name what they look for. */
const isChecked = ({path}: TextFile): boolean => !path.startsWith('test/tidy');

const unfinished = /\b(?:TODO|FIXME|XXX)\b/g;

/** Work that was put off. */
export const checkUnfinished: Check = (files) =>
  files
    .filter(isChecked)
    .flatMap(({path, text}) =>
      [...text.matchAll(unfinished)].map(
        (match) => `${path}:${lineAt(text, match.index)}: ${match[0]}: do it or drop it`,
      ),
    );

/** Tests that keep all others from running, or are kept from running without a reason. */
export const checkFocus: Check = (files) =>
  files.filter(isTypeScript).flatMap(({path, text}) => {
    const code = codeOnly(text);
    const pattern = /\b(?:test|it|describe|suite|bench|clusterTest)\.(?:only|skip|todo)\b/g;
    return [...code.matchAll(pattern)].map(
      (match) => `${path}:${lineAt(code, match.index)}: ${match[0]}`,
    );
  });

/** The home of the user opensvc is printed in OpenSVC's guide to 3PAR. */
const traces = new RegExp(
  [
    String.raw`/home/(?!opensvc/)\w+/|file:///\w+/\w+`,
    String.raw`registry\.(?:npm|yarn)|artifactory`,
  ].join('|'),
  'g',
);

/** Paths and hosts of the machine on which somebody happened to work. */
export const checkTraces: Check = (files) =>
  files
    .filter(isChecked)
    .flatMap(({path, text}) =>
      [...text.matchAll(traces)].map(
        (match) => `${path}:${lineAt(text, match.index)}: ${match[0]}: belongs to one machine`,
      ),
    );

/** Finds snapshots whose test file no longer exists. */
export const checkPinned: Check = (files) => {
  // `cases` is the table of test/ownership/rules/scene.ts, which pins each refusal.
  const pinning = files.filter(({text}) => /toMatchSnapshot\(|^cases\(/m.test(text));
  const wanted = new Set(pinning.map(({path}) => textsOf(path)));
  return files
    .filter(({path}) => path.endsWith('.snap'))
    .filter(({path}) => !wanted.has(path) || !path.startsWith('test/screens/'))
    .map(({path}) => `${path}:1: no test pins these texts here`);
};
