/** docs/architecture.md says what an auditor must read, and how much that is. */

import {describe, expect, it} from 'vitest';
import {codeOnly} from '../tidy/code-only.ts';
import {isTypeScript, readFiles, type TextFile} from '../tidy/files.ts';
import {loadedWith} from '../tidy/reach.ts';

const sources = readFiles('src').filter(isTypeScript);

function linesOf(files: readonly TextFile[]): number {
  return files.flatMap(({text}) => codeOnly(text).split('\n')).filter((line) => line.trim()).length;
}

/** The rules get the objects of the state from the engine, and so import only their types. */
const isRoot = ({path, text}: TextFile): boolean =>
  /^src\/(?:ownership|fsm)\//.test(path) ||
  (path.startsWith('src/state/') && /^export class /m.test(text));

const core = loadedWith(
  sources,
  sources.filter(isRoot).map(({path}) => path),
);

describe('the core with all the code that it imports', () => {
  it('has at most 5,500 lines', () => {
    expect(linesOf(core)).toBeGreaterThan(linesOf(sources.filter(isRoot)));
    expect(linesOf(core)).toBeLessThanOrEqual(5_500);
  });

  it('has nothing of a driver or of the engine', () => {
    expect(
      core.map(({path}) => path).filter((path) => /^src\/(?:drivers|engine)\//.test(path)),
    ).toEqual([]);
  });
});
