/**
 * Style is a test: each check is first shown to fail on a bad sample, then run over the project.
 */

import {mkdtempSync, rmSync, writeFileSync} from 'node:fs';
import {spawnSync} from 'node:child_process';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {describe, expect, test} from 'vitest';
import {checkCircles, checkFolderCircles} from './tidy/circles.ts';
import {codeOnly} from './tidy/code-only.ts';
import {checkDependencies, checkOpenings} from './tidy/documents.ts';
import {checkDrivers} from './tidy/drivers.ts';
import {projectRoot, readFiles, type Check, type TextFile} from './tidy/files.ts';
import {checkForbiddenText} from './tidy/forbidden-text.ts';
import {checkLibraries} from './tidy/imports.ts';
import {checkPort} from './tidy/port.ts';
import {checkPinned, checkQuotes, findQuotes} from './tidy/prose.ts';
import {checkHotPath, checkReach} from './tidy/reach.ts';
import {checkTerms} from './tidy/terms.ts';
import {
  checkFocus,
  checkLength,
  checkPeerMarks,
  checkPlurals,
  checkTraces,
  checkUnfinished,
  checkWidth,
} from './tidy/text.ts';

const project = readFiles('.');
const {version} = JSON.parse(project.find(({path}) => path === 'package.json')!.text) as {
  version: string;
};
const sample = (path: string, ...lines: readonly string[]): TextFile => ({
  path,
  text: `${lines.join('\n')}\n`,
});

describe('the project', () => {
  test.each<readonly [string, Check]>([
    ['uses each library only in its place', checkLibraries],
    ['has no files that import each other in a circle', checkCircles],
    ['has no folders that import each other in a circle', checkFolderCircles],
    ['keeps what only one system has behind the port', checkPort],
    ['has drivers with one import and one way to fail', checkDrivers],
    ['keeps lines within 100 columns', checkWidth],
    ['keeps files within 500 lines', checkLength],
    ['has no work that was put off', checkUnfinished],
    ['serves no peer of a release that is no neighbour', checkPeerMarks(version)],
    ['makes plurals with one function', checkPlurals],
    ['has no focused or silently skipped tests', checkFocus],
    ['has no test that forbids a text which nothing prints', checkForbiddenText],
    ['quotes no sentences in assertions', checkQuotes],
    ['uses the standard terms in its messages', checkTerms],
    ['has no pinned texts without a test', checkPinned],
    ['names no path or host of one machine', checkTraces],
    ['has no source file that nothing reaches', (files) => checkReach(files)],
    ['keeps heavy rooms out of the start of the client', checkHotPath],
    ['says on each page who needs it', checkOpenings],
    ['lists its dependencies on their page', checkDependencies],
  ])('%s', (_title, check) => {
    expect(check(project)).toEqual([]);
  });
});

describe('a nonstandard term', () => {
  const found = (line: string): readonly string[] => checkTerms([sample('src/a.ts', line)]);

  test.each([
    "say('it can not start');",
    'say(`${path} is not a folder`);',
    "say('To see why, type: ha status');",
    'say(`version ${number} is in force`);',
    "say('a stop is at work');",
  ])('is found in %s', (line) => {
    expect(found(line)).toHaveLength(1);
  });

  test.each([
    '// It can not start.',
    "const folder = kind === 'folder';",
    'say(`it has no ${folder} yet`);',
  ])('is not looked for in %s', (line) => {
    expect(found(line)).toEqual([]);
  });
});

describe('libraries', () => {
  test.each([
    ['dgram only in heartbeat/io', 'src/daemon/a.ts', "import {x} from 'node:dgram';"],
    ['children only in host', 'src/cli/a.ts', "import {x} from 'node:child_process';"],
    ['koffi only in host', 'src/daemon/a.ts', "await import('koffi');"],
    ['xstate only in fsm and engine', 'src/tools/sim/a.ts', "import {x} from 'xstate';"],
    ['pino only in daemon and io', 'src/cli/a.ts', "import {x} from 'pino';"],
    ['no package that is not listed', 'src/cli/a.ts', "import {x} from 'left-pad';"],
    ['the ending is written', 'src/cli/a.ts', "import {x} from './b.js';"],
    ['re-exports count', 'src/base/common/a.ts', "export * from 'pino';"],
    ['bare imports count', 'src/base/common/a.ts', "import 'pino';"],
    ['over several lines', 'src/base/common/a.ts', "import {\n  x,\n} from 'pino';"],
  ])('%s', (_title, path, line) => {
    expect(checkLibraries([sample(path, line)])).toHaveLength(1);
  });

  test('what the table grants passes', () => {
    const files = [
      sample('src/fsm/a.ts', "import type {X} from '../config/types.ts';", "import 'xstate';"),
      sample('src/heartbeat/io/a.ts', "import {x} from 'node:dgram';", "import '../frame.ts';"),
      sample('src/daemon/a.ts', "import {x} from '../base/host/run.ts';", "import 'pino';"),
    ];
    expect(checkLibraries(files)).toEqual([]);
  });
});

describe('a circle of imports', () => {
  test.each([
    ['of code', "import {b} from './b.ts';"],
    ['of types', "import type {B} from './b.ts';"],
    ['of what is loaded late', "const b = await import('./b.ts');"],
    ['of types that are named in place', "type B = import('./b.ts').B;"],
    ['of what is passed on', "export * from './b.ts';"],
  ])('%s is named, each file once, in order', (_title, line) => {
    const files = [
      sample('src/base/common/above.ts', "import './c.ts';"),
      sample('src/base/common/c.ts', "import './a.ts';", "import './end.ts';"),
      sample('src/base/common/a.ts', line),
      sample('src/base/common/b.ts', "import type {C} from './c.ts';"),
      sample('src/base/common/end.ts', ''),
    ];
    expect(checkCircles(files)).toEqual([
      'src/base/common/a.ts:1: in a circle of imports, give what they share a file of its own: ' +
        ['a', 'b', 'c', 'a'].map((name) => `src/base/common/${name}.ts`).join(' -> '),
    ]);
  });

  test('between folders is named, although their files are in none', () => {
    const files = [
      sample('src/engine/one/a.ts', "import '../two/deep/b.ts';"),
      sample('src/engine/one/d.ts', ''),
      sample('src/engine/two/deep/b.ts', ''),
      sample('src/engine/two/c.ts', "import '../one/d.ts';"),
    ];
    expect(checkCircles(files)).toEqual([]);
    expect(checkFolderCircles(files)).toEqual([
      expect.stringContaining('src/engine/one -> src/engine/two -> src/engine/one'),
    ]);
  });

  test('is none where two files import a third', () => {
    const files = [
      sample('src/base/common/a.ts', "import './b.ts';", "import './c.ts';"),
      sample('src/base/common/b.ts', "import './c.ts';"),
      sample('src/base/common/c.ts', ''),
    ];
    expect(checkCircles(files)).toEqual([]);
  });
});

describe('the code of a file', () => {
  test('comments, strings and regular expressions are not code', () => {
    const lines = [
      '// Date.now() is banned',
      '/* Math.random() */',
      "const a = 'Date.now()';",
      'const b = `Date.now() ${a} Math.random()`;',
      'const c = /["\'`]/; const d = "Date.now()";',
      'const e = new Date(ms).toISOString();',
    ];
    expect(codeOnly(lines.join('\n')).match(/Date|Math/g)).toEqual(['Date']);
  });

  test('blanking keeps every position', () => {
    for (const {text} of project.filter(({path}) => path.endsWith('.ts'))) {
      const code = codeOnly(text);
      expect(code).toHaveLength(text.length);
      expect(code.split('\n')).toHaveLength(text.split('\n').length);
    }
  });
});

describe('text', () => {
  test.each<readonly [string, Check, TextFile]>([
    ['a wide line', checkWidth, sample('src/a.ts', 'x'.repeat(101))],
    ['a wide comment in a test', checkWidth, sample('test/a.ts', `// ${'x'.repeat(101)}`)],
    ['a long file', checkLength, sample('src/a.ts', ...Array<string>(501).fill('x'))],
    ['put off', checkUnfinished, sample('src/a.ts', '// TODO: later')],
    ['an expired mark', checkPeerMarks('0.5.0'), sample('src/a.ts', '// peer 0.3', '// peer 0.4')],
    ['a plural by hand', checkPlurals, sample('src/a.ts', "n === 1 ? '1 disk' : many")],
    ['an s by hand', checkPlurals, sample('src/a.ts', "n === 1 ? '' : 's'")],
    ['focused', checkFocus, sample('test/a.test.ts', 'test.only("x", f);')],
    ['skipped', checkFocus, sample('test/a.test.ts', 'describe.skip("x", f);')],
    ['a machine path', checkTraces, sample('docs/a.md', 'see /home/me/main')],
    ['a registry', checkTraces, sample('a.json', 'https://registry.npmjs.org/x')],
    ['no opening', checkOpenings, sample('docs/a.md', '# Title', '', 'Text.')],
    ['no title', checkOpenings, sample('docs/a.md', 'Text.')],
  ])('%s is found', (_title, check, file) => {
    expect(check([file])).toHaveLength(1);
  });

  test('a wide line of an expected output passes in a test, and only there', () => {
    const lines = ['expect(text).toBe(`', 'x'.repeat(101), '`);'];
    expect(checkWidth([sample('test/a.test.ts', ...lines)])).toEqual([]);
    expect(checkWidth([sample('src/a.ts', ...lines)])).toHaveLength(1);
  });

  test('comments do not count towards the length of a file, but empty lines do', () => {
    const fileWith = (line: string) => sample('src/a.ts', ...Array<string>(500).fill('x'), line);
    expect(checkLength([fileWith('// A comment.')])).toEqual([]);
    expect(checkLength([fileWith('\n// A comment.')])).toHaveLength(1);
  });

  test('a missing, a foreign and a doubled dependency are found', () => {
    const manifest = sample('package.json', '{"dependencies": {"a": "1", "b": "1"}}');
    const page = sample('docs/dependencies.md', '| `b` | x |', '| `c` | x |', '| `b` | y |');
    expect(checkDependencies([manifest, page])).toHaveLength(3);
  });
});

describe('what only one system has', () => {
  test.each([
    "read('/proc/meminfo');",
    "readdir('/sys');",
    'read(`${root}/proc/${pid}/stat`);',
    'const script = `[ -d /proc/self ] # of Linux`;',
    'const isOurs = /^\\/sys\\//.test(path);',
    "if (process.platform === 'linux') go();",
    'const {pid, platform} = process;',
    "import {platform} from 'node:os';",
    "run(['getent', 'ahosts', name]);",
    "run(['mv',\n  '-T']);",
    "run(['ping', '-c', '1', '-w', '1']);",
    "run(['nsenter', '-t', pid]);",
    "sh('stat -L -c %d x');",
    "sh('cp --archive x y');",
    'sh(`setsid ${program}`);',
    "import {x} from '../os/linux/b.ts';",
  ])('%j is refused outside of the port', (line) => {
    const found = checkPort([sample('src/daemon/a.ts', '', line)]);
    expect(found).toEqual([expect.stringMatching(/^src\/daemon\/a.ts:2: /)]);
    expect(checkPort([sample('src/base/os/linux/a.ts', line)])).toEqual([]);
  });

  test.each([
    '// It reads /proc.',
    '/** As `mv -T` does, with process.platform. */',
    "import {x} from '../process/b.ts';",
    "run(['mv', '-f', '/etc/sysctl.conf', '/usr/sys']);",
    "import {x} from '../os/linux/b.ts';",
  ])('%j passes in a driver', (line) => {
    expect(checkPort([sample('src/drivers/a.ts', line)])).toEqual([]);
  });
});

describe('a driver', () => {
  const kit = sample('src/drivers/kit.ts', "export * from './kit/act.ts';");
  const found = (line: string) => checkDrivers([kit, sample('src/drivers/fs/a.ts', '', line)]);

  test.each([
    "import type {Act} from '../kit/act.ts';",
    "return {kind: 'failed', detail};",
    "return {\n  kind: 'done',\n  code: 'busy',\n  detail: 'x',\n};",
    "if (result.kind === 'exited' && result.code === 0) go();",
    "if (kind !== 'exited' || code !== 0) go();",
    'type Read = Lun | {readonly fault: string};',
  ])('may not write %j', (line) => {
    expect(found(line)).toEqual([expect.stringMatching(/^src\/drivers\/fs\/a.ts:2: /)]);
  });

  test.each([
    "import {failed} from '../kit.ts';",
    "import {untilFree} from '../kit/until-free.ts';",
    'return {...failed(detail), brief};',
    'type Read = Lun | {readonly fault: string; readonly isAway: boolean};',
  ])('may write %j', (line) => {
    expect(found(line)).toEqual([]);
  });
});

describe('a forbidden text', () => {
  const product = sample('src/a.ts', '// OLD_CODE', "say('NEW_CODE', 'it was not aborted');");
  const found = (...lines: readonly string[]): readonly string[] =>
    checkForbiddenText([
      product,
      sample('test/kit.ts', "export const password = 'horse';"),
      sample('test/a.test.ts', ...lines),
    ]);

  test.each([
    ["expect(text).not.toContain('OLD_CODE');"],
    ["expect(text).not.toContain('not aborted');"],
    ["expect(text).not.toContain('horse');"],
    ['expect(text).not.toMatch(', '  /NEW_CODE|OLD_CODE/,', ');'],
    ['expect(all).toEqual([expect.not.stringContaining(`${node} is gone`)]);'],
    ["expect(all.filter((line) => line.includes('gone'))).toEqual([]);"],
    ['expect(all.some(({text}) => /^gone/.test(text))).toBe(false);'],
    ["test('is gone', () => {", '// gone', "expect(text).not.toContain('gone');"],
  ])('that nothing prints is found: %s', (...lines) => {
    expect(found(...lines)).toHaveLength(1);
  });

  test.each([
    ["expect(text).not.toContain('NEW_CODE');"],
    ["expect(a).toContain('not aborted');", "expect(b).not.toContain('not aborted');"],
    ["import {password} from './kit.ts';", "expect(text).not.toContain('horse');"],
  ])('that can appear passes: %s', (...lines) => {
    expect(found(...lines)).toEqual([]);
  });
});

describe('a sentence of the product', () => {
  const product = sample(
    'src/a.ts',
    '// the lamp is not lit',
    'const text = `${pool} is in use on ${node}, so type: ha confirm dead now`;',
  );

  test.each([
    "expect(text).toContain('tank is in use on node2');",
    'expect(text).toMatch(/^tank is in use/);',
    'expect(one).toEqual({\n  kind: f(1),\n  detail: `${pool} is in use on it`,\n});',
    "expect(text).toEqual(naming('is in use on'));",
  ])('is found in %s, but not among the screens', (line) => {
    expect(findQuotes([product, sample('test/a/b.test.ts', line)])).toEqual(['test/a/b.test.ts:1']);
    expect(findQuotes([product, sample('test/screens/b.test.ts', line)])).toEqual([]);
  });

  test.each([
    "expect(one).toMatchObject({code: 'busy', detail: naming('tank', 'node2')});",
    "expect(text).toEqual(naming('ha confirm dead now'));",
    "expect(text).toContain('the lamp is not lit');",
    "expect(parse('tank is in use on node2')).toBe(true);",
  ])('is not in %s', (line) => {
    expect(findQuotes([product, sample('test/a/b.test.ts', line)])).toEqual([]);
  });

  test('is reported each time', () => {
    const line = "expect(text).toContain('tank is in use on node2');";
    const files = [product, sample('test/a/b.test.ts', line, line)];
    expect(checkQuotes(files)).toHaveLength(2);
  });

  test('is pinned only for a test that exists', () => {
    const texts = sample('test/screens/texts/a/b.snap', '');
    expect(checkPinned([texts, sample('test/a/b.test.ts', 'x.toMatchSnapshot();')])).toEqual([]);
    expect(checkPinned([texts])).toHaveLength(1);
  });
});

test('a dead file is found, a started and a lazily loaded one are not', () => {
  const files = [
    sample('src/cli/main.ts', "await import('./lazy.ts');", "import '../base/common/used.ts';"),
    sample('src/cli/lazy.ts', "const child = new URL('./child.js', import.meta.url);"),
    sample('src/cli/child.ts', ''),
    sample('src/base/common/used.ts', ''),
    sample('src/base/common/dead.ts', "import './used.ts';"),
  ];
  expect(checkReach(files, ['src/cli/main.ts'])).toEqual([
    'src/base/common/dead.ts:1: reached from no entry (src/cli/main.ts)',
  ]);
});

/**
 * Function length, parameters, nesting and default exports are rules of oxlint: are they switched
 * on?
 */
describe('oxlint refuses', () => {
  const body = Array.from({length: 75}, (_, index) => `  f(${index});`);
  const deep = [
    'export const f = (a: number): void => {',
    ...Array<string>(4).fill('if (a > 1) {'),
  ];
  test.each([
    ['max-lines-per-function', ['export function f(): void {', ...body, '}']],
    ['max-params', ['export const f = (a = 1, b = 1, c = 1, d = 1, e = 1) => a + b + c + d + e;']],
    ['max-depth', [...deep, 'f(a);', ...Array<string>(4).fill('}'), '};']],
    ['no-default-export', ['export default 1;']],
    ['no-explicit-any', ['export const f = (a: any): unknown => a;']],
    ['max-lines', Array.from({length: 510}, (_, index) => `export const x${index} = 1;`)],
  ])('%s', (rule, lines) => {
    const directory = mkdtempSync(join(tmpdir(), 'ha-tidy-'));
    try {
      writeFileSync(join(directory, 'sample.ts'), `${lines.join('\n')}\n`);
      const config = join(projectRoot, '.oxlintrc.json');
      const argv = ['-c', config, '--format=unix', directory];
      const {stdout, status} = spawnSync(join(projectRoot, 'node_modules/.bin/oxlint'), argv, {
        encoding: 'utf8',
        timeout: 20_000,
      });
      expect(stdout).toContain(`(${rule})`);
      expect(status).toBe(1);
    } finally {
      rmSync(directory, {recursive: true, force: true});
    }
  });
});
