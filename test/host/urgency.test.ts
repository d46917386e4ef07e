/** The daemon and the guard get what they need to run in time, and their children do not. */

import {execFileSync, spawnSync} from 'node:child_process';
import {getPriority} from 'node:os';
import {fileURLToPath} from 'node:url';
import {describe, expect, test} from 'vitest';

const host = fileURLToPath(new URL('../../src/base/host/', import.meta.url));
const isRoot = process.getuid?.() === 0;
const hasRealTime = spawnSync('chrt', ['--rr', '1', 'true']).status === 0;

/** Prints the niceness, the scheduling policy, the OOM score and whether memory is locked. */
const show = (pid: string): string =>
  `echo $(cut -d' ' -f19,41 /proc/${pid}/stat) $(cat /proc/${pid}/oom_score_adj) ` +
  `$(grep -c '^VmLck:.*[1-9]' /proc/${pid}/status)`;
const both = JSON.stringify(['sh', '-c', `{ ${show('$PPID')}; ${show('$$')}; } >>$0`]);

/** What `code` and its child are like. It begins with the OOM score 500, which anyone can lower. */
function shown(code: string, nice = 0): readonly string[] {
  const whole = `
    import {hardenGuard, hurryDaemon} from '${host}../os/linux/urgency.ts';
    const argv = [...${both}, process.argv[1]];
    ${code}`;
  const script = `file=$(mktemp); "$0" --input-type=module --eval "$1" $file; cat $file; rm $file`;
  const words = [
    '-n',
    String(nice - getPriority()),
    'choom',
    '-n',
    '500',
    '--',
    'sh',
    '-c',
    script,
  ];
  const text = execFileSync('nice', [...words, process.execPath, whole], {encoding: 'utf8'});
  return text.trim().split('\n');
}

describe.runIf(isRoot)('urgency', () => {
  const daemon = `const {run} = await hurryDaemon(() => import('${host}run.ts'));
    await Promise.all(Array.from({length: 8}, () => run({argv, deadlineMs: 30_000})));`;

  test.each([0, -15])('is given to the daemon, and to none of its programs: nice %i', (nice) => {
    expect(new Set(shown(daemon, nice))).toEqual(new Set(['-15 0 500 1', '0 0 500 0']));
  });

  test('leaves a priority that the operator has chosen', () => {
    expect(new Set(shown(daemon, 5))).toEqual(new Set(['5 0 500 1', '5 0 500 0']));
  });

  test('is given to the guard, and not to its commands', () => {
    // The child looks at its parent only when the start is over.
    const code = `await hardenGuard(100);
      const {launch} = await import('${host}reset.ts');
      const gate = ['sh', '-c', 'until [ -e $3.go ]; do sleep 0.01; done; rm $3.go; exec "$0" "$@"'];
      launch([...gate, ...argv], () => undefined);
      (await import('node:fs')).writeFileSync(process.argv[1] + '.go', '');`;
    expect(shown(code)).toEqual([`-20 ${hasRealTime ? 2 : 0} 100 1`, '0 0 500 0']);
  });
});
