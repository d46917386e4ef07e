/**
 * Checks the structure of the source. Each check runs over the project, and is also shown to fail
 * on a bad sample.
 */

import {describe, expect, test} from 'vitest';
import {checkCircles, checkFolderCircles} from './tidy/circles.ts';
import {codeOnly} from './tidy/code-only.ts';
import {checkDependencies} from './tidy/dependencies.ts';
import {checkDrivers} from './tidy/drivers.ts';
import {readFiles, type Check, type TextFile} from './tidy/files.ts';
import {checkLibraries} from './tidy/imports.ts';
import {checkPort} from './tidy/port.ts';
import {checkHotPath, checkReach} from './tidy/reach.ts';
import {checkFocus, checkPinned, checkTraces, checkUnfinished} from './tidy/text.ts';

const project = readFiles('.');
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
    ['has no work that was put off', checkUnfinished],
    ['has no focused or silently skipped tests', checkFocus],
    ['has no pinned texts without a test', checkPinned],
    ['names no path or host of one machine', checkTraces],
    ['has no source file that nothing reaches', (files) => checkReach(files)],
    ['keeps heavy rooms out of the start of the client', checkHotPath],
    ['lists its dependencies on their page', checkDependencies],
  ])('%s', (_title, check) => {
    expect(check(project)).toEqual([]);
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
    ['put off', checkUnfinished, sample('src/a.ts', '// TODO: later')],
    ['focused', checkFocus, sample('test/a.test.ts', 'test.only("x", f);')],
    ['skipped', checkFocus, sample('test/a.test.ts', 'describe.skip("x", f);')],
    ['an orphaned snapshot', checkPinned, sample('test/screens/texts/a/b.snap', '')],
    ['a machine path', checkTraces, sample('docs/a.md', 'see /home/me/main')],
    ['a registry', checkTraces, sample('a.json', 'https://registry.npmjs.org/x')],
  ])('%s is found', (_title, check, file) => {
    expect(check([file])).toHaveLength(1);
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
