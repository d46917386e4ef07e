/** The way to an array: by its own client, and over a real sshd. */

import {writeFileSync} from 'node:fs';
import {describe, expect, test} from 'vitest';
import {arrayQueueMax, createArrayClient} from '../../../src/drivers/array/io/array-client.ts';
import {arrayQuestions} from '../../../src/drivers/array/io/array-questions.ts';
import type {ArrayReply} from '../../../src/drivers/array/io/attempt.ts';
import type {ArrayConfig} from '../../../src/drivers/array/config/array.ts';
import {readHostKey} from '../../../src/base/host/ssh.ts';
import {Bench} from '../../emulators/threepar/bench.ts';
import {hasSshd} from '../../sshd.ts';
import {naming} from '../../naming.ts';

const bounds = (
  deadlineMs = 15_000,
): {deadlineMs: number; signal: AbortSignal; table: boolean} => ({
  deadlineMs,
  signal: new AbortController().signal,
  table: true,
});

const ask = async (
  config: ArrayConfig,
  words: string,
  how: Partial<ReturnType<typeof bounds>> = {},
): Promise<ArrayReply> => {
  const client = createArrayClient(config, {pauseMs: 5});
  const reply = await client.ask(words.split(' '), {...bounds(), ...how});
  client.close();
  return reply;
};

const textOf = (reply: ArrayReply): string =>
  reply.kind === 'answered'
    ? `${reply.code} ${reply.stdout}${reply.stderr}`
    : `${reply.kind} ${reply.why}`;

describe("the array's own client", () => {
  test('answers with its table', async () => {
    const bench = new Bench();
    const reply = await ask(bench.byProgram('array1'), 'showrcopy groups');
    expect(textOf(reply)).toContain('0 MYRCG,array2,Started,Primary,Periodic,"Last-Sync ');
  });

  test('is called again while it has no place for one more session', async () => {
    const bench = new Bench();
    bench.change((state) => {
      state.tooMany = 2;
    });
    expect(textOf(await ask(bench.byProgram('array1'), 'showrcopy links'))).toContain('0 array2');
    bench.change((state) => {
      state.tooMany = 99;
    });
    const reply = await ask(bench.byProgram('array1'), 'showrcopy links');
    expect(textOf(reply)).toMatchSnapshot();
  });

  test('that breaks off may have done it', async () => {
    const bench = new Bench();
    bench.change((state) => {
      state.cut = {begins: 'stoprcopygroup', when: 'after'};
    });
    const reply = await ask(bench.byProgram('array1'), 'stoprcopygroup -f MYRCG', {table: false});
    expect(reply.kind).toBe('unknown');
    expect(bench.read().arrays['array1']!.groups['MYRCG']!.status).toBe('Stopped');
  });

  test('that is missing has begun nothing', async () => {
    const config = new Bench().byProgram('array1');
    const access = {method: 'cli', program: '/opt/none/cli', passwordFile: '/none'} as const;
    const reply = await ask({...config, access}, 'showsys');
    expect(textOf(reply)).toMatch(/^unsent \/opt\/none\/cli/);
  });

  test('without trust in the array says what to do', async () => {
    const bench = new Bench();
    const config = bench.byProgram('array1');
    bench.change((state) => {
      state.noise = 'The authenticity of the storage system cannot be established.\n';
    });
    expect(textOf(await ask(config, 'showsys'))).toContain('once by hand');
  });
});

describe('a way', () => {
  test('has one command in flight and a bounded queue', async () => {
    const bench = new Bench();
    const client = createArrayClient(bench.byProgram('array1'), {pauseMs: 5});
    const short = {...bounds(1), deadlineMs: 1};
    const all = Array.from({length: arrayQueueMax + 2}, () => client.ask(['showsys'], short));
    const replies = await Promise.all(all);
    const refused = replies
      .map(textOf)
      .filter((text) => text.includes('already waiting for this array'));
    expect(refused).toHaveLength(2);
  });

  test('is asked once for all who want to know in one round', async () => {
    const bench = new Bench();
    const client = createArrayClient(bench.byProgram('array1'));
    const questions = arrayQuestions(client);
    const {signal} = new AbortController();
    const asked = (): number =>
      bench.read().log.filter((line) => line === 'array1: showrcopy groups').length;
    await Promise.all([1, 2, 3].map(() => questions.groups(60_000, signal)));
    expect(asked()).toBe(1);
    questions.forget();
    await questions.groups(60_000, signal);
    expect(asked()).toBe(2);
    await questions.groups(0, signal);
    expect(asked()).toBe(3);
  });

  test('is asked again if the first one who wanted to know has given up', async () => {
    const bench = new Bench();
    const questions = arrayQuestions(createArrayClient(bench.byProgram('array1')));
    const first = new AbortController();
    const cancelled = questions.groups(60_000, first.signal);
    const shared = questions.groups(60_000, new AbortController().signal);
    first.abort();
    expect((await cancelled).ok).toBe(false);
    expect((await shared).ok).toBe(true);
  });

  test('that failed is asked again by the next one', async () => {
    const bench = new Bench();
    const questions = arrayQuestions(createArrayClient(bench.byProgram('array1')));
    bench.change((state) => {
      state.garbage = {begins: 'showrcopy', text: 'half a li'};
    });
    const {signal} = new AbortController();
    expect(await questions.groups(60_000, signal)).toMatchSnapshot({ok: false});
    bench.change((state) => {
      state.garbage = null;
    });
    expect((await questions.groups(60_000, signal)).ok).toBe(true);
  });
});

describe.skipIf(!hasSshd)('over a real sshd', () => {
  test('an array answers, one connection serves several commands', async () => {
    const bench = new Bench();
    bench.change((state) => {
      state.noise = 'some words that nobody asked for\n';
      state.prompt = true;
    });
    const door = await bench.open('array1');
    const client = createArrayClient(bench.bySsh('array1', door));
    const questions = arrayQuestions(client);
    const {signal} = new AbortController();
    const groups = await questions.groups(0, signal);
    expect(groups.ok && groups.value[0]).toMatchObject({name: 'MYRCG', role: {known: 'Primary'}});
    const links = await questions.links(signal);
    expect(links.ok && links.value).toHaveLength(3);
    const system = await questions.system(signal);
    expect(system.ok && system.value.serial).toBe('1600001');
    expect(await questions.role('understudy', signal)).toEqual({ok: true, value: 'super'});
    expect(
      await client.ask(['stoprcopygroup', '-f', 'OTHER'], {...bounds(), table: false}),
    ).toMatchSnapshot({kind: 'answered', code: 1, stdout: 'array1 cli% '});
    client.close();
  });

  test('a connection that breaks leaves the outcome of a command unknown', async () => {
    const bench = new Bench();
    const door = await bench.open('array1');
    const stop = 'stoprcopygroup -f MYRCG';
    for (const when of ['before', 'after'] as const) {
      bench.change((state) => {
        state.cut = {begins: 'stoprcopygroup', when};
      });
      const reply = await ask(bench.bySsh('array1', door), stop, {table: false});
      expect(reply.kind).toBe('unknown');
      const {status} = bench.read().arrays['array1']!.groups['MYRCG']!;
      expect(status).toBe(when === 'before' ? 'Started' : 'Stopped');
    }
  });

  test('a command that takes longer than its deadline is unknown', async () => {
    const bench = new Bench();
    bench.change((state) => {
      state.msPerMb = 60_000;
      state.arrays['array1']!.groups['MYRCG']!.volumes[0]!.behindMb = 1;
    });
    const door = await bench.open('array1');
    const reply = await ask(bench.bySsh('array1', door), 'syncrcopy -w MYRCG', {
      deadlineMs: 3_000,
      table: false,
    });
    expect(textOf(reply)).toEqual(naming(/^unknown /, /\d+ ms$/));
  });

  test('a connection that breaks leaves the other running commands alone', async () => {
    const bench = new Bench();
    bench.change((state) => {
      state.msPerMb = 5_000;
      state.arrays['array1']!.groups['MYRCG']!.volumes[0]!.behindMb = 1;
    });
    const door = await bench.open('array1');
    const client = createArrayClient(bench.bySsh('array1', door), {parallel: 2});
    const slow = client.ask(['syncrcopy', '-w', 'MYRCG'], {...bounds(60_000), table: false});
    await expect.poll(() => bench.read().log).toHaveLength(1);
    bench.change((state) => {
      state.cut = {begins: 'showsys', when: 'before'};
    });
    expect((await client.ask(['showsys'], bounds(60_000))).kind).toBe('unknown');
    expect(await slow).toMatchObject({kind: 'answered', code: 0});
    client.close();
  });

  test('an array with another host key is asked nothing', async () => {
    const bench = new Bench();
    const door = await bench.open('array1');
    const other = await bench.open('array2');
    const config = bench.bySsh('array1', {port: door.port, hostKey: other.hostKey});
    expect(textOf(await ask(config, 'showsys'))).toEqual(naming(/^unsent /, 'host key', /SHA256:/));
    expect(bench.read().log).toEqual([]);
  });

  test('without a pinned key nothing is sent, and the key can be looked at', async () => {
    const bench = new Bench();
    const door = await bench.open('array1');
    const config = bench.bySsh('array1', door);
    const access = {...config.access, hostKey: null} as ArrayConfig['access'];
    expect(textOf(await ask({...config, access}, 'showsys'))).toContain('ha array check array1');
    const target = {host: '127.0.0.1', port: door.port, username: 'x', legacy: false};
    expect(await readHostKey(target, bounds())).toEqual({line: door.hostKey});
  });

  test('a key that others can read, or that the array does not know, lets nobody in', async () => {
    const bench = new Bench();
    const door = await bench.open('array1');
    const config = bench.bySsh('array1', door);
    const loose = `${bench.directory}/loose`;
    writeFileSync(loose, 'x', {mode: 0o644});
    const access = {...config.access, key: loose} as ArrayConfig['access'];
    expect(textOf(await ask({...config, access}, 'showsys'))).toEqual(
      naming(/^unsent /, /chmod 600 \S+\/loose$/),
    );
    const wrong = {
      ...config.access,
      key: `${bench.directory}/host-array1`,
    } as ArrayConfig['access'];
    expect(textOf(await ask({...config, access: wrong}, 'showsys'))).toMatch(
      /^unsent All configured authentication methods failed/,
    );
  });

  test('an array that is away is not waited for longer than its deadline', async () => {
    const bench = new Bench();
    const door = await bench.open('array1');
    await door.close();
    const reply = await ask(bench.bySsh('array1', door), 'showsys');
    expect(textOf(reply)).toMatch(/^unsent ECONNREFUSED/);
  });
});
