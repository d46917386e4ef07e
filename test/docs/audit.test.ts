/** docs/internals/architecture.md says what an auditor must read, and how much that is. */

import {describe, expect, it} from 'vitest';
import {codeOnly} from '../tidy/code-only.ts';
import {isTypeScript, readFiles, type TextFile} from '../tidy/files.ts';
import {loadedWith} from '../tidy/reach.ts';
import {page} from './pages.ts';

const {text: manual} = page('docs/internals/architecture.md');
const sources = readFiles('src').filter(isTypeScript);
const pathsOf = (files: readonly TextFile[]): readonly string[] => files.map(({path}) => path);
const numberOf = (text: string): number => Number(text.replace(',', ''));

function linesOf(files: readonly TextFile[]): number {
  const lines = files.flatMap(({text}) => codeOnly(text).split('\n'));
  return lines.filter((line) => line.trim() !== '').length;
}

/** The rules get the objects of the state from the engine, and so import only their types. */
const isRoot = ({path, text}: TextFile): boolean =>
  /^src\/(?:judge|ownership|fsm)\//.test(path) ||
  (path.startsWith('src/state/') && /^export class /m.test(text));

const core = loadedWith(sources, pathsOf(sources.filter(isRoot)));

describe('the core with all the code that it imports', () => {
  it('comes from these modules alone', () => {
    const modules = new Set(pathsOf(core).map((path) => path.split('/')[1]));
    expect(modules).toEqual(
      new Set(['arbitration', 'base', 'config', 'fsm', 'judge', 'ownership', 'state']),
    );
  });
});

describe('what else an auditor must read', () => {
  const [, section = ''] = manual.split('\n### What the core relies on\n');
  const rows = [
    ...section.split('\n#')[0]!.matchAll(/^\| ([^|]+) \| ([^|]+) \| ([\d,]+) \|$/gm),
  ].map(([, claim = '', where = '', lines = '']) => ({
    claim,
    places: [...where.matchAll(/`([^`]+)`/g)].map(([, place]) => `src/${place}`),
    lines: numberOf(lines),
  }));
  const filesOf = (places: readonly string[]) => readFiles(...places).filter(isTypeScript);

  it.each(rows)('has about $lines lines to show: $claim', ({places, lines}) => {
    expect(places.filter((place) => filesOf([place]).length === 0)).toEqual([]);
    const real = linesOf(filesOf(places));
    expect(real).toBeGreaterThan(0.75 * lines);
    expect(real).toBeLessThan(1.25 * lines);
  });

  it('has each file of the engine that changes the state of the core, or spends a permit', () => {
    const methods = core
      .filter(({path}) => path.startsWith('src/state/'))
      .flatMap(({text}) => [...text.matchAll(/^ {2}((?:hear|note)\w+|\w+(?=\(.*: void))\(/gm)])
      .map(([, name]) => `\\.${name}`);
    const functions =
      'takeOwnership|cedeOwnership|setFreeze|setNodeFreezes|keepClaim|sendEvent|Permit';
    const changes = new RegExp(`(?:${methods.join('|')}|${functions})\\(`);
    const writers = sources.filter(
      ({path, text}) => path.startsWith('src/engine/') && changes.test(text),
    );
    const listed = pathsOf(filesOf(rows.flatMap(({places}) => places)));
    expect(methods).toEqual(expect.arrayContaining(['\\.hearLatch', '\\.renew', '\\.give']));
    expect(pathsOf(writers).filter((path) => !listed.includes(path))).toEqual([]);
  });
});
