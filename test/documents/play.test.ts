/**
 * Runs `npm run play` on a machine that has only the programs of the packages that it installs. The
 * test files of the set-ups run only in this way.
 */

import {spawn} from 'node:child_process';
import {once} from 'node:events';
import {existsSync, readFileSync} from 'node:fs';
import {expect, test} from 'vitest';
import {setUps} from '../../scripts/lib/set-ups.mjs';
import {must, runCommand} from '../cluster/harness/command.ts';
import {projectRoot} from '../cluster/harness/node.ts';
import {clusterObstacle} from '../cluster/harness/obstacle.ts';
import {runsDirectory} from '../cluster/harness/run-names.ts';
import {waitFor} from '../cluster/harness/wait-for.ts';
import {naming} from '../naming.ts';
import {hiding, lackedPrograms} from '../recipes/kit/bare.ts';

const script = `${projectRoot}/scripts/run.mjs`;
const play = [process.execPath, script, 'play'];
const playMs = 890_000;
const asRoot = test.skipIf(clusterObstacle() !== null);

test('without a name it lists them, and an unknown one gets one line', async () => {
  const commands = setUps.map(({name}) => `npm run play -- ${name}`);
  expect(await must(play)).toEqual(naming(...commands));
  const {code, stdout, stderr} = await runCommand([...play, 'nope']);
  expect([code, stdout, ...stderr.split('\n')]).toEqual([2, '', naming('hast', '"nope"'), '']);
});

asRoot('another user is told to use sudo', async () => {
  const asNobody = 'data:text/javascript,process.getuid=()=>65534';
  const {code, stderr} = await runCommand(play.toSpliced(1, 0, '--import', asNobody).concat('zfs'));
  expect([code, ...stderr.split('\n')]).toEqual([1, naming('sudo npm run play -- zfs'), '']);
});

asRoot('Ctrl-C leaves no node behind', async () => {
  const child = spawn(process.execPath, [script, 'play', 'clones'], {detached: true});
  let screen = '';
  child.stdout.setEncoding('utf8').on('data', (text: string) => (screen += text));
  await waitFor('the service runs', () => screen.includes('cat /srv/aaststcvi/orders'), playMs);
  const childrenOf = (pid: string): readonly string[] =>
    readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').match(/\d+/g) ?? [];
  const tags = childrenOf(String(child.pid))
    .flatMap(childrenOf)
    .map((worker) => `h${worker}x1`);
  const left = async (): Promise<readonly boolean[]> => {
    const namespaces = await must(['ip', 'netns', 'list']);
    const hasFiles = tags.some((tag) => existsSync(`${runsDirectory}/${tag}`));
    return [hasFiles, tags.some((tag) => namespaces.includes(tag))];
  };
  expect(await left()).toEqual([true, true]);
  process.kill(-child.pid!, 'SIGINT');
  expect(await once(child, 'exit')).toEqual([130, null]);
  expect(await left()).toEqual([false, false]);
});

/** The others are tests of `npm run test:extended -- vm`. */
const played = setUps.filter(({emulated}) => emulated !== undefined);

asRoot.each(played)('$name plays to its end', async ({name, packages, real, emulated}) => {
  const lines = ['mount -t tmpfs none /run', ...hiding(await lackedPrograms(packages))];
  const bare = ['unshare', '--mount', 'sh', '-es', ...play, name];
  const screen = await must(bare, {input: `${lines.join('\n')}\nexec "$@"\n`, deadlineMs: playMs});
  const [head, ...chapters] = screen.split('\n==== ');
  expect(head).toEqual(naming(real, emulated!));
  expect(chapters.join('')).toMatch(/^\w+# .*\n[^]*^\*{4} \d+:\d\d /m);
  expect(screen).toMatch(/:\n(?:- .+\n){3,}$/);
  const unexplained = screen.match(/^\S+# .*\n(?:(?!\S+# ).*\n)*?\(exit code \w+\)$/gm);
  expect(unexplained, 'failures that are not marked as intended').toBeNull();
  expect(screen, 'redrawn progress lines').not.toMatch(/\(Ctrl-C |\[[#.]{20}\]|\r/);
});
