/** The proxy before the arrays, from both sides: real processes, real TLS. */

import {chownSync, copyFileSync, readFileSync, renameSync, writeFileSync} from 'node:fs';
import {request} from 'node:https';
import {userInfo} from 'node:os';
import {describe, expect, onTestFinished, test} from 'vitest';
import {createArrayClient} from '../../../src/drivers/array/io/array-client.ts';
import type {ArrayReply} from '../../../src/drivers/array/io/attempt.ts';
import {ProxyServer} from '../../../src/drivers/array/io/proxy-server.ts';
import {formOf} from '../../../src/drivers/array/rules/proxy-wire.ts';
import type {ArrayConfig} from '../../../src/drivers/array/config/array.ts';
import type {ProxyConfig} from '../../../src/drivers/array/config/proxy/proxy-file.ts';
import {Bench} from '../../emulators/threepar/bench.ts';
import {makeCertificate, Proxy, type ProxyFacts} from '../../emulators/threepar/proxy.ts';
import {hasSshd} from '../../sshd.ts';
import {naming} from '../../naming.ts';

const uuid = '3b2c325d-4321-6789-b32f-b987654cb092874a';
const rule = {
  service: 'svc1',
  uuid,
  array: 'array1',
  commands: ['showrcopy groups MYRCG', 'showrcopy links', 'stoprcopygroup -f MYRCG'],
};
const refusal = 'this command is not allowed for this node-service-array id';

const ask = async (config: ArrayConfig, words: string, service = 'svc1'): Promise<ArrayReply> => {
  const client = createArrayClient(config, {service, pauseMs: 5});
  const {signal} = new AbortController();
  return client.ask(words.split(' '), {deadlineMs: 15_000, signal, table: true});
};

/** The bytes of a reply, as any client gets them. */
async function post(proxy: Proxy, body: string, path = '/api/cmd/'): Promise<string> {
  const ca = readFileSync(`${proxy.folder}/server.crt`);
  return new Promise((resolve, reject) => {
    const options = {host: '127.0.0.1', port: proxy.port, path, method: 'POST', ca};
    const sent = request(options, (response) => {
      let text = '';
      response.on('data', (part: Buffer) => {
        text += part.toString();
      });
      response.on('end', () => resolve(`${response.statusCode} ${text}`));
    });
    sent.on('error', reject);
    sent.end(body);
  });
}

const start = (bench: Bench, facts: Partial<ProxyFacts> = {}): Promise<Proxy> =>
  Proxy.start(bench, {rules: [rule], ...facts});

describe('a proxy', {timeout: 60_000}, () => {
  test('forwards what is in its list, and refuses the rest to the byte', async () => {
    const bench = new Bench();
    const proxy = await start(bench);
    const order = {service: 'svc1', uuid, array: 'array1', command: 'showrcopy links'};
    expect(await post(proxy, formOf(order))).toBe(
      '200 {"err": "", "ret": 0, "out": "array2,0:2:4,20240002AC00992B,Up,\\n' +
        'array2,1:2:3,21230002AC00992B,Up,\\nreceive,0:2:4,20240002AC00992B,Up,\\n"}',
    );
    const refused = [
      {...order, command: 'showrcopy'},
      {...order, command: 'showrcopy links '},
      {...order, uuid: uuid.toUpperCase()},
      {...order, service: 'svc2'},
      {...order, array: 'array2'},
    ];
    for (const one of refused) {
      expect(await post(proxy, formOf(one))).toBe(`200 {"err": "${refusal}", "ret": 1, "out": ""}`);
    }
    expect(bench.read().log).toEqual(['array1: showrcopy links']);
    const node = '3b2c325d...';
    const line = {from: '127.0.0.1', service: 'svc1', node, array: 'array1', status: 200};
    expect(await proxy.stop()).toBe(0);
    expect(proxy.log('access').slice(0, 2)).toEqual([
      {...line, command: 'showrcopy links', ret: 0},
      {...line, command: 'showrcopy', ret: 1},
    ]);
    expect(proxy.log('access')).toHaveLength(1 + refused.length);
    expect(readFileSync(`${proxy.folder}/log/access.log`, 'utf8')).not.toContain(uuid);
  });

  test('takes an old client at its word, and no form that says two things', async () => {
    const proxy = await start(new Bench());
    const old = `array=array1&cmd=showrcopy+links&uuid=${uuid}&svcname=svc1`;
    expect(await post(proxy, old, '/api/cmd')).toMatch(/^200 \{"err": "", "ret": 0/);
    expect(await post(proxy, `${old}&cmd=showsys`)).toMatch(/^400 .*\\"cmd\\" occurs twice/);
    expect(await post(proxy, `${old}&path=svc2`)).toMatchSnapshot();
    expect(await post(proxy, 'array=array1')).toMatch(
      /^400 .*the field path or svcname is missing/,
    );
    expect(await post(proxy, `${old}&x=${'x'.repeat(5_000)}`)).toMatch(/^413 /);
    expect(await post(proxy, old, '/')).toMatch(/^404 /);
  });

  test('is asked by a node as the array itself would be', async () => {
    const bench = new Bench();
    const proxy = await start(bench);
    const way = proxy.way('array1', uuid);
    const reply = await ask(way, 'showrcopy groups MYRCG');
    expect(reply).toMatchObject({kind: 'answered', code: 0});
    expect(await ask(way, 'showrcopy groups')).toEqual({
      kind: 'answered',
      code: 1,
      stdout: '',
      stderr: refusal,
    });
    bench.change((state) => {
      state.cut = {begins: 'stoprcopygroup', when: 'after'};
    });
    expect(await ask(way, 'stoprcopygroup -f MYRCG')).toMatchObject({kind: 'unknown'});
    expect(bench.read().arrays['array1']!.groups['MYRCG']!.status).toBe('Stopped');
  });

  test('that is not the one we trust is told nothing', async () => {
    const bench = new Bench();
    const proxy = await start(bench);
    const other = `${makeCertificate(bench.directory, 'other')}.crt`;
    const reply = await ask(proxy.way('array1', uuid, other), 'showrcopy links');
    expect(reply).toMatchObject({kind: 'unsent'});
    expect(reply).toMatchObject({why: expect.stringMatching(/self-signed certificate$/) as string});
    await proxy.stop();
    expect(proxy.log('access')).toEqual([]);
  });

  test('whose certificate is over is told nothing', async () => {
    const bench = new Bench();
    const certificate = makeCertificate(bench.directory, 'old', 30);
    const proxy = await start(bench, {certificate});
    const way = proxy.way('array1', uuid, `${certificate}.crt`);
    const reply = await ask(way, 'showrcopy links');
    expect(reply).toMatchObject({kind: 'unsent'});
    expect(reply).toMatchObject({why: expect.stringMatching(/certificate has expired/) as string});
  });

  test('turns away who knocks too often, and says so once', async () => {
    const proxy = await start(new Bench(), {lines: ['rate = 2']});
    const way = proxy.way('array1', uuid);
    const kinds: string[] = [];
    for (let count = 0; count < 4; count += 1) kinds.push((await ask(way, 'showrcopy links')).kind);
    expect(kinds).toEqual(['answered', 'answered', 'unsent', 'unsent']);
    await proxy.stop();
    expect(proxy.log('error')).toMatchSnapshot();
  });

  test('reads its list and opens its logs again when told, and keeps to a good one', async () => {
    const bench = new Bench();
    const proxy = await start(bench);
    const way = proxy.way('array1', uuid);
    const told = async (words: RegExp): Promise<void> => {
      proxy.signal('SIGHUP');
      await expect
        .poll(() => proxy.log('error').map(({text}) => text), {timeout: 20_000})
        .toContainEqual(expect.stringMatching(words));
    };
    renameSync(`${proxy.folder}/log/access.log`, `${proxy.folder}/log/access.old`);
    proxy.configure([{...rule, commands: ['showsys']}]);
    await told(/was reloaded/);
    expect((await ask(way, 'showsys')).kind).toBe('answered');
    await expect.poll(() => proxy.log('access')).toHaveLength(1);
    proxy.configure([{...rule, array: 'array3'}]);
    await told(/the array "array3" is not defined in this file; the previous rules still apply/);
    expect(await ask(way, 'showsys')).toMatchObject({code: 0});
  });

  test('takes a renewed certificate once its key is there as well', async () => {
    const bench = new Bench();
    const proxy = await start(bench);
    const renewed = makeCertificate(bench.directory, 'renewed');
    const said = (): readonly unknown[] => proxy.log('error').map(({text}) => text);
    const ofBefore = proxy.way('array1', uuid, `${bench.directory}/before.crt`);
    copyFileSync(`${proxy.folder}/server.crt`, `${bench.directory}/before.crt`);
    copyFileSync(`${renewed}.crt`, `${proxy.folder}/server.crt`);
    proxy.signal('SIGHUP');
    await expect
      .poll(said)
      .toEqual([
        naming('server.key', 'belong', 'previous certificate'),
        naming('configuration', 'reloaded'),
      ]);
    expect(await ask(ofBefore, 'showrcopy links')).toMatchObject({code: 0});
    // Written into, so that it stays the file of its user.
    writeFileSync(`${proxy.folder}/server.key`, readFileSync(`${renewed}.key`));
    proxy.signal('SIGHUP');
    await expect.poll(said).toHaveLength(3);
    expect(await ask(ofBefore, 'showrcopy links')).toMatchObject({kind: 'unsent'});
    expect(await ask(proxy.way('array1', uuid), 'showrcopy links')).toMatchObject({code: 0});
  });

  test.skipIf(userInfo().uid !== 0)(
    'reads no certificate and no key that another user than its own can change',
    async () => {
      const proxy = await start(new Bench());
      const fault = async (name: string): Promise<string> => {
        const path = `${proxy.folder}/${name}`;
        chownSync(path, 12_345, 0);
        const {code, stderr} = await proxy.check();
        chownSync(path, 0, 0);
        expect(code).toBe(78);
        return stderr.replaceAll(proxy.folder, 'DIR');
      };
      for (const name of ['array-proxy.ini', 'server.crt', 'server.key']) {
        const who = 'it belongs to the user 12345, who could change it';
        expect(await fault(name)).toBe(`ha: DIR/${name}: ${who}: chown root DIR/${name}\n`);
      }
      expect(await proxy.check()).toEqual({code: 0, stderr: ''});
    },
  );

  test.skipIf(userInfo().uid !== 0)('is not root when it answers', async () => {
    const proxy = await start(new Bench());
    expect(proxy.identity()).toMatch(/^Uid:(?:\t65534){4}\nGid:(?:\t65534){4}\nGroups:\t65534 $/);
  });
});

test.skipIf(!hasSshd)('new rules of a proxy interrupt no command', {timeout: 60_000}, async () => {
  const bench = new Bench();
  const door = await bench.open('array1');
  const file = makeCertificate(bench.directory);
  const identity = {cert: readFileSync(`${file}.crt`), key: readFileSync(`${file}.key`)};
  const command = 'syncrcopy -w MYRCG';
  const config: ProxyConfig = {
    address: '127.0.0.1',
    port: 0,
    certificate: `${file}.crt`,
    key: `${file}.key`,
    user: null,
    accessLog: '',
    errorLog: '',
    perMinuteMax: 600,
    commandMs: 60_000,
    arrays: [bench.bySsh('array1', door)],
    rules: [{...rule, commands: [command]}],
  };
  const server = new ProxyServer(config, identity);
  const port = await server.listen();
  onTestFinished(() => server.close());
  const log = {write: () => undefined};
  server.open({access: log, error: log});
  bench.change((state) => {
    state.msPerMb = 3_000;
    state.arrays['array1']!.groups['MYRCG']!.volumes[0]!.behindMb = 1;
  });
  const way = {method: 'proxy', manager: '127.0.0.1', port, uuid, caFile: `${file}.crt`} as const;
  const reply = ask({...config.arrays[0]!, access: way}, command);
  await expect.poll(() => bench.read().log).toHaveLength(1);
  server.update({...config, rules: []}, null);
  expect(await reply).toMatchObject({kind: 'answered', code: 0});
});
