import {spawn, spawnSync} from 'node:child_process';
import {expect, test} from 'vitest';
import {selectMarked} from '../../src/base/host/process-facts.ts';
import {ok} from '../../src/base/common/result.ts';
import {asDaemon, type RunAs} from '../../src/base/common/run-as.ts';
import {parsePs} from '../../src/base/os/ps-table.ts';
import {systemOf} from './systems.ts';
import {naming} from '../naming.ts';

test('a mark with a blank is found by the ps commands of illumos, which Linux knows', async () => {
  const {processes} = systemOf('sunos');
  const set = {marks: [`HA_TEST=a ${process.pid}`], leader: null};
  const child = spawn('/bin/sleep', ['60'], {env: {HA_TEST: `a ${process.pid}`}, detached: true});
  try {
    const found = [{pid: child.pid, group: child.pid, parent: process.pid}];
    const listed = async () => selectMarked(await processes.list('all'), set, []);
    await expect.poll(listed, {timeout: 20_000}).toMatchObject(found);
    expect(selectMarked(processes.atOnce.list(), set, [])).toMatchObject(found);
  } finally {
    child.kill('SIGKILL');
  }
});

test('without start times, an orphan stays known as long as it is in its session', () => {
  const set = {marks: ['A=b'], leader: null};
  const known = selectMarked(parsePs('7 1 7 7 Ss sh\n8 7 7 7 I db', '7 A=b sh\n8 db'), set, []);
  expect(selectMarked(parsePs('8 1 7 7 I db', ''), set, known)).toMatchObject([{pid: 8}]);
  expect(selectMarked(parsePs('8 1 8 8 Is db', ''), set, known)).toEqual([]);
});

test('an environment is parsed once, however many lines of ps have its pid', () => {
  const [first, second] = parsePs('7 1 7 7 S sh\n7 1 7 7 S sh', '7 A=b');
  expect(first!.variables).toEqual(['A=b']);
  expect(second!.variables).toBe(first!.variables);
});

const before = (platform: string, runAs: Partial<RunAs>) =>
  systemOf(platform).runningAs.wordsBefore({...asDaemon, ...runAs}, async () => ok(['80', '5']));

test.each(['freebsd', 'sunos'])('a shell sets folder, umask and limits for %s', async (name) => {
  const say = async (cwd: string) => {
    const limits = new Map(Object.entries({nofile: 128, stack: 2 ** 20}));
    const words = await before(name, {cwd, umask: 0o027, limits});
    const [shell = '', ...rest] = words.ok ? words.value : [];
    const line = 'pwd; umask; ulimit -Hn; ulimit -s';
    return spawnSync(shell, [...rest, 'sh', '-c', line], {encoding: 'utf8'});
  };
  expect((await say('/usr')).stdout).toBe('/usr\n0027\n128\n1024\n');
  const {stdout, stderr} = await say("/no ' such");
  expect(stdout).toBe('');
  expect(stderr.trim().split('\n').at(-1)).toMatch(systemOf(name).runningAs.complaint);
});

test('the user gets its own groups after the configured one', async () => {
  const runAs = {user: 'www', group: 'db'};
  expect(await before('freebsd', runAs)).toEqual(ok('chroot -u www -g db -G db,80,5 /'.split(' ')));
  expect(JSON.stringify(await before('sunos', {user: 'www'}))).toContain('www -g 80 -G 80,5 $$');
});

test('a limit that illumos lacks is refused', async () => {
  const words = await before('sunos', {limits: new Map([['nproc', 5]])});
  expect(words).toMatchObject({error: naming('limit_nproc')});
});
