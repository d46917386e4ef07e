/** What becomes of a join that goes wrong half-way: no machine has half of anything. */

import {mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync} from 'node:fs';
import {createServer} from 'node:net';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {PassThrough} from 'node:stream';
import {expect, it, onTestFinished} from 'vitest';
import {Channel} from '../../src/operator/join/io/channel.ts';
import {stageFiles} from '../../src/cli/first-steps/guest-files.ts';
import {accept, welcome, type Admission} from '../../src/operator/join/io/sessions.ts';
import {dial} from '../../src/operator/join/io/tls.ts';
import {joinProtocol, parseMessage, type Introduction} from '../../src/operator/join/messages.ts';
import {naming} from '../naming.ts';

const files = [
  {name: 'secret.key', mode: 0o644, base64: 'a2V5'},
  {name: 'cluster.conf', mode: 0o644, base64: 'Y29uZg=='},
];

const who =
  (node: string, protocol = joinProtocol) =>
  (): Introduction => ({
    protocol,
    node,
    version: `${protocol}.0.0`,
    wallMs: 0,
  });

function directory(): string {
  const path = mkdtempSync(join(tmpdir(), 'ha-join-'));
  onTestFinished(() => rmSync(path, {recursive: true, force: true}));
  return path;
}

interface Meeting {
  readonly conf: string;
  readonly guestProtocol?: number;
  readonly commit?: () => Promise<void>;
}

/** Both sides in this process. `commits`: how often the host has changed its configuration. */
async function meet({conf, guestProtocol, commit}: Meeting): Promise<{
  readonly host: object;
  readonly guest: object;
  readonly commits: number;
}> {
  const [up, down] = [new PassThrough(), new PassThrough()];
  let commits = 0;
  const admission: Admission = {
    files,
    async commit() {
      await commit?.();
      commits += 1;
    },
  };
  const [host, guest] = await Promise.all([
    welcome(new Channel(up, down), {self: who('node1'), admit: () => Promise.resolve(admission)}),
    accept(new Channel(down, up), {
      self: who('node2', guestProtocol),
      patienceMs: 60_000,
      stage: (list) => stageFiles(conf, list),
    }),
  ]);
  return {host, guest, commits};
}

it('both sides have everything at the end', async () => {
  const conf = directory();
  const {host, commits} = await meet({conf});
  expect([host, commits]).toEqual([{node: 'node2'}, 1]);
  expect(readdirSync(conf).toSorted()).toEqual(['cluster.conf', 'secret.key']);
});

it('another version is refused by its number, in words for both', async () => {
  const conf = directory();
  const {host, guest, commits} = await meet({conf, guestProtocol: 2});
  const why = expect.stringContaining('node1 has version 1.0.0, node2 has 2.0.0') as string;
  expect([host, guest, commits]).toEqual([{why}, {why}, 0]);
});

it('a guest that can not write leaves the host as it was', async () => {
  const conf = join(directory(), 'file');
  writeFileSync(conf, '');
  const {host, guest, commits} = await meet({conf});
  const why = expect.stringMatching(/EEXIST|ENOTDIR/) as string;
  expect([host, guest, commits]).toEqual([{why}, {why}, 0]);
});

it('a host that can not write leaves no file at the guest', async () => {
  const conf = directory();
  const {guest} = await meet({conf, commit: () => Promise.reject(new Error('ENOSPC'))});
  expect(guest).toEqual({why: 'ENOSPC'});
  expect(readdirSync(conf)).toEqual([]);
});

it('an equal file is kept, and another one with its name stops the join', async () => {
  const conf = directory();
  writeFileSync(join(conf, 'cluster.conf'), 'conf');
  expect(await meet({conf})).toMatchObject({host: {node: 'node2'}, commits: 1});
  rmSync(join(conf, 'secret.key'));
  writeFileSync(join(conf, 'cluster.conf'), 'mine');
  const {guest, commits} = await meet({conf});
  const why = `${conf}/cluster.conf already exists with different content. Move it away first`;
  expect([guest, commits, readdirSync(conf)]).toEqual([{why}, 0, ['cluster.conf']]);
});

it('a file that appears meanwhile is not replaced, and no other one is placed', async () => {
  const conf = directory();
  const mine = (): Promise<void> => {
    mkdirSync(join(conf, 'cluster.conf'));
    return Promise.resolve();
  };
  const {guest} = await meet({conf, commit: mine});
  expect(guest).toEqual({why: naming('Move it away')});
  expect(readdirSync(conf)).toEqual(['cluster.conf']);
});

it('files with names that lead elsewhere are no message', () => {
  const message = {kind: 'files', ...who('node1')(), files};
  expect(parseMessage(JSON.stringify(message))).toEqual(message);
  for (const name of ['../x', '/etc/x', '.hidden', 'a/b', '']) {
    const other = {...message, files: [{...files[0], name}]};
    expect(parseMessage(JSON.stringify(other)), name).toBeNull();
  }
  for (const line of ['', '[]', '{"kind":"hello"}', '{"kind":"refused"}']) {
    expect(parseMessage(line), line).toBeNull();
  }
});

it('no link leads a file out of the directory', async () => {
  const [conf, outside] = [directory(), directory()];
  const more = [
    {name: 'web.d', mode: 0, type: 'link', base64: Buffer.from(outside).toString('base64')},
    {name: 'web.d/run', mode: 0o755, base64: ''},
  ] as const;
  const staged = await stageFiles(conf, [], more);
  await staged.place();
  expect([staged.kept, readdirSync(outside)]).toEqual([['web.d/run'], []]);
  for (const name of ['../x', '/etc/x', 'a/../../x', 'a//b', '']) {
    expect(parseMessage(JSON.stringify({kind: 'more', entries: [{...more[1], name}]}))).toBeNull();
  }
});

it('a guest of release 0.5 is told the way, and gets no files', async () => {
  const [up, down] = [new PassThrough(), new PassThrough()];
  const admission = {files, more: files, commit: () => Promise.resolve()};
  const host = {self: who('node1'), admit: () => Promise.resolve(admission)};
  const guest = new Channel(down, up);
  const joined = welcome(new Channel(up, down), host);
  guest.send({kind: 'hello', ...who('node2')(), version: '0.5.0', takesMore: true});
  expect(await guest.next(60_000)).toMatchObject({kind: 'refused', why: naming('node2 to 0.6')});
  up.end();
  await joined;
});

it('a host of release 0.5 is told the way, and its files are not taken', async () => {
  const [up, down] = [new PassThrough(), new PassThrough()];
  const stage = () => Promise.reject(new Error('the files were taken'));
  const joined = accept(new Channel(down, up), {self: who('node2'), stage, patienceMs: 60_000});
  const host = new Channel(up, down);
  await host.next(60_000);
  host.send({kind: 'files', ...who('node1')(), version: '0.5.0', files});
  const why = naming('node1 to 0.6');
  expect([await joined, await host.next(60_000)]).toMatchObject([{why}, {kind: 'refused', why}]);
});

it('another program on the port is recognized', async () => {
  const server = createServer((socket) => {
    socket.on('error', () => {});
    socket.end('SSH-2.0-other\r\n');
  });
  await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => void server.close());
  const {port} = server.address() as {port: number};
  const answer = await dial({host: '127.0.0.1', port, code: ''});
  expect(answer).toEqual(naming(/port \d+/, '127.0.0.1', 'version'));
});
