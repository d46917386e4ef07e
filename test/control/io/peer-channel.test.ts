import {once} from 'node:events';
import {connect as connectTcp, createServer} from 'node:net';
import type {AddressInfo, Server} from 'node:net';
import {afterEach, describe, expect, test} from 'vitest';
import {PeerClient} from '../../../src/operator/control/io/peer-client.ts';
import {listenPeers} from '../../../src/operator/control/io/peer-server.ts';
import {derivePeerKey, parseIdentity} from '../../../src/operator/control/io/peer-tls.ts';
import {nodeName} from '../../../src/base/common/ids.ts';
import type {PeerClientOptions, PeerLimits} from '../../../src/operator/control/io/peer-client.ts';
import type {PeerServer, PeerServerOptions} from '../../../src/operator/control/io/peer-server.ts';
import type {ClusterKey} from '../../../src/operator/control/io/peer-tls.ts';
import type {Reply} from '../../../src/operator/control/io/session.ts';
import type {Request} from '../../../src/operator/control/types.ts';
import {eventually} from '../../eventually.ts';
import {freePort} from '../../free-port.ts';
import {naming} from '../../naming.ts';

const key = (id: number, byte: number): ClusterKey => ({id, secret: new Uint8Array(32).fill(byte)});
const keyA = key(1, 0xa);
const keyB = key(2, 0xb);
const node1 = nodeName('node1');
const node2 = nodeName('node2');
const view: Request = {v: 1, id: 77, node: node2, actor: 'root@pts/1', op: 'view'};

const closers: (() => unknown)[] = [];
afterEach(async () => {
  for (const close of closers.splice(0).toReversed()) await close();
});

const refused: string[] = [];

async function server(
  options: Partial<PeerServerOptions> & {readonly keys?: readonly ClusterKey[]} = {},
): Promise<PeerServer> {
  const {keys = [keyA], ...rest} = options;
  refused.length = 0;
  const result = await listenPeers({
    port: 0,
    identity: {cluster: 'blue', node: node2, keys: () => keys},
    isMember: (node) => node === 'node1' || node === 'node2',
    handle: (peer, request, exchange) => {
      exchange.reply({kind: 'progress', text: `${peer} ${request.actor} ${String(request.node)}`});
      exchange.reply({kind: 'end', exit: 0, text: request.op, data: null});
    },
    onRefused: (why) => refused.push(why),
    ...rest,
  });
  if (!result.ok) throw new Error(result.error.message);
  closers.push(() => result.value.close());
  return result.value;
}

function client(
  port: number,
  options: {
    readonly keys?: readonly ClusterKey[];
    readonly node?: string;
    readonly cluster?: string;
    readonly limits?: Partial<PeerLimits>;
    readonly onConnected?: () => void;
    readonly more?: Partial<PeerClientOptions>;
  } = {},
): PeerClient {
  const one = new PeerClient(
    {
      node: node2,
      identity: {
        cluster: options.cluster ?? 'blue',
        node: nodeName(options.node ?? 'node1'),
        keys: () => options.keys ?? [keyA],
      },
      addresses: () => [{host: '127.0.0.1', port}],
      presence: () => 'absent',
      onConnected: options.onConnected ?? (() => undefined),
      ...options.more,
    },
    {backOffMs: [20, 100], ...options.limits},
  );
  closers.push(() => one.close());
  return one;
}

function ask(one: PeerClient, request: Request = view): Promise<readonly Reply[]> {
  return new Promise((resolve) => {
    const lines: Reply[] = [];
    one.request(request, (line) => {
      lines.push(line);
      if (line.kind === 'end') resolve(lines);
    });
  });
}

/** As TCP does, it holds what was sent into a cut, also of who is gone, and delivers it after. */
async function plugCable(
  to: number,
): Promise<{readonly port: number; readonly cut: () => void; readonly plugIn: () => void}> {
  let isCut = false;
  const held: (() => void)[] = [];
  const cable = createServer({allowHalfOpen: true}, (near) => {
    const far = connectTcp(to, '127.0.0.1');
    for (const [from, onto] of [
      [near, far],
      [far, near],
    ] as const) {
      from.on('error', () => undefined);
      from.on('data', (bytes) => {
        const pass = (): void => void onto.write(bytes);
        if (isCut) held.push(pass);
        else pass();
      });
    }
    far.on('close', () => near.destroy());
  }).listen(0, '127.0.0.1');
  await once(cable, 'listening');
  closers.push(() => cable.close());
  return {
    port: (cable.address() as AddressInfo).port,
    cut: () => (isCut = true),
    plugIn: () => {
      isCut = false;
      for (const pass of held.splice(0)) pass();
    },
  };
}

describe('the peer channel', () => {
  test('carries a request to the other node and its lines back', async () => {
    const {port} = await server();
    expect(await ask(client(port))).toEqual([
      {kind: 'progress', text: 'node1 root@pts/1 null'},
      {kind: 'end', exit: 0, text: 'view', data: null},
    ]);
  });

  test('keeps one connection for many requests at once', async () => {
    const one = await server();
    const peer = client(one.port, {limits: {doubtMs: 60_000}});
    const answers = await Promise.all(Array.from({length: 50}, () => ask(peer)));
    expect(answers.every((lines) => lines.length === 2)).toBe(true);
    expect(one.connectionCount).toBe(1);
  });

  test.each([
    ['the old key', [keyA]],
    ['the new key', [keyB]],
  ])('takes %s while and a rotation is running', async (_name, keys) => {
    const {port} = await server({keys: [keyB, keyA]});
    expect((await ask(client(port, {keys}))).at(-1)).toMatchObject({exit: 0});
  });

  test.each([
    ['a wrong key', {keys: [key(1, 0xf)]}],
    ['a key it does not hold', {keys: [keyB]}],
    ['another cluster', {cluster: 'red'}],
    ['a node that is no member', {node: 'node9'}],
    ['its own name', {node: 'node2'}],
  ])('refuses %s', async (_name, options) => {
    const {port} = await server();
    const lines = await ask(client(port, options));
    expect(lines).toHaveLength(1);
    expect(lines[0]).toMatchObject({kind: 'end', exit: 3});
    expect(refused.length).toBeGreaterThan(0);
  });

  test('sends away a member that was taken out of the configuration', async () => {
    const members = new Set(['node1', 'node2']);
    const {port} = await server({isMember: (node) => members.delete(node)});
    const peer = client(port, {limits: {connectMs: 1_000}});
    await eventually(() => expect(members.has('node1')).toBe(false));
    expect((await ask(peer)).at(-1)).toMatchObject({kind: 'end'});
  });

  test.each<[string, (members: Set<string>, keys: ClusterKey[]) => unknown]>([
    ['a member', (members) => members.delete('node1')],
    ['a key', (_members, keys) => keys.pop()],
  ])('ends what %s that was taken out had opened before', async (_name, takeOut) => {
    const members = new Set(['node1', 'node2']);
    const keys = [keyB, keyA];
    const one = await server({keys, isMember: (node) => members.has(node)});
    const peer = client(one.port);
    expect((await ask(peer)).at(-1)).toMatchObject({exit: 0});
    one.review();
    expect((await ask(peer)).at(-1)).toMatchObject({exit: 0});
    takeOut(members, keys);
    one.review();
    await eventually(() => expect(peer.connected).toBe(false));
    expect((await ask(peer)).at(-1)).toMatchObject({exit: 3});
  });

  test('changes to the key that signs, so that dropping the old one cuts no command', async () => {
    const [theirs, ours] = [
      [keyB, keyA],
      [keyA, keyB],
    ];
    const one: PeerServer = await server({
      keys: theirs,
      handle: (_peer, _request, exchange) => {
        if (ours[0] === keyB) theirs.splice(1);
        one.review();
        exchange.reply({kind: 'end', exit: 0, text: '', data: null});
      },
    });
    let count = 0;
    const peer = client(one.port, {keys: ours, onConnected: () => (count += 1)});
    await ask(peer);
    ours.reverse();
    peer.review();
    await eventually(() => expect(count).toBe(2));
    expect((await ask(peer)).at(-1)).toMatchObject({exit: 0});
    expect([theirs, count]).toEqual([[keyB], 2]);
  });

  test('speaks no TLS without the key, and survives whoever tries', async () => {
    const {port} = await server();
    const socket = connectTcp(port, '127.0.0.1');
    socket.on('error', () => undefined);
    socket.end('GET / HTTP/1.1\r\n\r\n');
    await once(socket, 'close');
    expect((await ask(client(port))).at(-1)).toMatchObject({exit: 0});
  });

  test('lets a member in beside any number of strangers who hold a connection', async () => {
    const {port} = await server();
    const strangers = Array.from({length: 200}, () => connectTcp(port, '127.0.0.1'));
    closers.push(() => strangers.forEach((socket) => socket.destroy()));
    for (const socket of strangers) socket.on('error', () => undefined);
    await Promise.all(strangers.map((socket) => once(socket, 'connect')));
    expect((await ask(client(port))).at(-1)).toMatchObject({exit: 0});
    // Not all of them are still there: each new one has cost the oldest its place.
    await eventually(() => expect(strangers.some((socket) => socket.closed)).toBe(true));
  });

  test('says what is wrong where nobody listens, and connects when somebody does', async () => {
    const port = await freePort();
    const peer = client(port);
    expect((await ask(peer))[0]).toMatchObject({
      exit: 3,
      text: naming('node2', `127.0.0.1:${port}`, 'ECONNREFUSED'),
    });
    await server({port});
    await eventually(() => expect(peer.connected).toBe(true));
  });

  test('answers what was under way when the connection is lost, and connects again', async () => {
    let isBegun = false;
    const first = await server({port: await freePort(), handle: () => (isBegun = true)});
    let made = 0;
    const peer = client(first.port, {onConnected: () => (made += 1)});
    await eventually(() => expect(peer.connected).toBe(true));
    expect(made).toBe(1);
    const lost = ask(peer, {...view, op: 'reload'});
    await eventually(() => expect(isBegun).toBe(true));
    await first.close();
    expect(await lost).toMatchSnapshot();
    await server({port: first.port});
    await eventually(() => expect(peer.connected).toBe(true));
    expect(made).toBe(2);
  });

  test('carries out no order that nobody waits for any more', async () => {
    const done: string[] = [];
    const {port} = await server({
      handle: (_peer, request, exchange) => {
        done.push(`${request.op} ${request.actor}`);
        exchange.reply({kind: 'end', exit: 0, text: '', data: null});
      },
    });
    const peer = client(port);
    const given: Reply[] = [];
    const withdrawn: Request = {...view, op: 'reload', actor: 'gone'};
    peer.request(
      withdrawn,
      (line) => given.push(line),
      () => false,
    );
    expect(await ask(peer, {...view, op: 'reload', actor: 'waits'})).toHaveLength(1);
    expect(await ask(peer)).toHaveLength(1);
    expect(done).toEqual(['reload waits', 'view root@pts/1']);
    expect(await eventually(() => given[0] ?? Promise.reject(new Error('no end')))).toMatchObject({
      exit: 109,
      text: expect.stringContaining('nothing was done') as string,
    });
  });

  test('ends what the other node tells for as long as somebody listens', async () => {
    let [told, gone] = [0, 0];
    const {port} = await server({
      handle: (_peer, request, exchange) => {
        exchange.onGone(() => (gone += 1));
        exchange.reply({kind: 'event', record: request.op});
      },
    });
    const peer = client(port);
    const listen = (): void => void (told += 1);
    peer.request(view, listen);
    peer.request(view, () => undefined);
    await eventually(() => expect(told).toBe(1));
    peer.forget(listen);
    await eventually(() => expect(gone).toBe(1));
    expect(peer.connected).toBe(true);
  });

  test('carries out no order that arrives when its cut is over', async () => {
    const done: string[] = [];
    const {port} = await server({handle: (_peer, {op}) => done.push(op)});
    const cable = await plugCable(port);
    const peer = client(cable.port, {limits: {pingMs: [20, 60], connectMs: 500}});
    await eventually(() => expect(peer.connected).toBe(true));
    cable.cut();
    expect(await ask(peer, {...view, op: 'reload'})).toMatchSnapshot();
    cable.plugIn();
    await eventually(() => {
      // Again and again: on a busy machine the connection may be given up once more.
      void ask(peer);
      expect(done).toContain('view');
    });
    expect(done).not.toContain('reload');
  });

  test('notices a peer that went silent without closing', async () => {
    const cable = await plugCable((await server()).port);
    const peer = client(cable.port, {limits: {pingMs: [20, 60], connectMs: 500}});
    await eventually(() => expect(peer.connected).toBe(true));
    cable.cut();
    const [end] = await ask(peer);
    expect(end).toMatchObject({exit: 3});
  });

  test('gives up on a port that accepts and says nothing', async () => {
    const mute: Server = createServer().listen(0, '127.0.0.1');
    await once(mute, 'listening');
    closers.push(() => mute.close());
    const peer = client((mute.address() as AddressInfo).port, {limits: {connectMs: 100}});
    expect((await ask(peer))[0]).toMatchObject({
      exit: 3,
      text: expect.stringContaining('no answer within 100 ms') as string,
    });
  });

  test('says which port it can not have', async () => {
    const {port} = await server();
    const second = await listenPeers({
      port,
      identity: {cluster: 'blue', node: node1, keys: () => [keyA]},
      isMember: () => true,
      handle: () => undefined,
      onRefused: () => undefined,
    });
    expect(second).toMatchObject({ok: false, error: {code: 'HA_PEER_PORT'}});
  });
});

type Loses = (bytes: number, way: 'there' | 'back') => boolean;

/** A link with an address of its own. As in TCP, nothing passes a piece that was lost. */
async function link(host: string, to: number, loses: Loses = () => false) {
  const made = {host, port: 0, loses};
  const relay = createServer((near) => {
    const far = connectTcp(to, '127.0.0.1');
    closers.push(() => [near.destroy(), far.destroy()]);
    for (const [from, onto, way] of [
      [near, far, 'there'],
      [far, near, 'back'],
    ] as const) {
      let isStuck = false;
      from.on('error', () => undefined);
      from.on('data', (bytes) => {
        isStuck ||= made.loses(bytes.length, way);
        if (!isStuck) onto.write(bytes);
      });
    }
  }).listen(0, host);
  await once(relay, 'listening');
  closers.push(() => relay.close());
  made.port = (relay.address() as AddressInfo).port;
  return made;
}

describe('with two links', () => {
  const order: Request = {...view, op: 'reload'};
  const limits = {doubtMs: 50, connectMs: 5_000, pingMs: [60_000, 60_000]} as const;
  const large: Loses = (bytes) => bytes > 1_000;
  const faults: [string, Loses][] = [
    ['everything', () => true],
    ['large packets', large],
    ['large packets on the way there', (bytes, way) => way === 'there' && bytes > 1_000],
    ['large packets on the way back', (bytes, way) => way === 'back' && bytes > 1_000],
  ];

  async function pair(options: {readonly loses?: Loses; readonly onRun?: () => void} = {}) {
    const done: string[] = [];
    const {port} = await server({
      handle: (_peer, {op}, exchange) => {
        if (op !== 'hello') done.push(op);
        options.onRun?.();
        const text = op === 'view' ? 'x'.repeat(50_000) : '';
        exchange.reply({kind: 'end', exit: 0, text, data: null});
      },
    });
    const links = [
      await link('127.0.0.1', port, options.loses),
      await link('127.0.0.2', port),
    ] as const;
    const addresses = links.map(({host, port: near}) => ({host, port: near}));
    return {done, links, addresses};
  }

  test.each(faults)('the one that loses %s is not used', async (_name, loses) => {
    const {addresses} = await pair({loses});
    const peer = client(0, {
      limits: {...limits, doubtMs: 60_000},
      more: {addresses: () => addresses},
    });
    expect(await ask(peer)).toMatchObject([{exit: 0}]);
    expect(peer.trouble).toBeNull();
  });

  test.each(faults)('a request runs once if one begins to lose %s', async (_name, loses) => {
    const {done, links, addresses} = await pair();
    let known = addresses.slice(0, 1);
    const peer = client(0, {limits, more: {addresses: () => known}});
    await ask(peer);
    known = addresses;
    links[0].loses = loses;
    const ends = await Promise.all([ask(peer, order), ask(peer)]);
    expect(ends).toMatchObject([[{exit: 0}], [{exit: 0}]]);
    expect(done.filter((op) => op === 'reload')).toHaveLength(1);
  });

  test('a command whose answer is lost is not sent again', async () => {
    const {done, links, addresses} = await pair({
      onRun: () => {
        links[0].loses = () => true;
        known = addresses;
      },
    });
    let known = addresses.slice(0, 1);
    const peer = client(0, {
      limits: {...limits, pingMs: [50, 5_000]},
      more: {addresses: () => known},
    });
    expect(await ask(peer, order)).toMatchObject([{exit: 1}]);
    expect(await ask(peer)).toMatchObject([{exit: 0}]);
    expect(done).toEqual(['reload', 'view']);
  });

  test('if both lose large packets, orders pass and the trouble is known', async () => {
    const {links, addresses} = await pair({loses: large});
    links[1].loses = large;
    const peer = client(0, {limits, more: {addresses: () => addresses}});
    expect(await ask(peer, order)).toMatchObject([{exit: 0}]);
    expect(peer.trouble).not.toBeNull();
    links[1].loses = () => false;
    await eventually(() => expect(peer.trouble).toBeNull());
    expect(await ask(peer)).toMatchObject([{exit: 0}]);
  });
});

test('a request waits for the first heartbeat, but not for ever', async () => {
  const {port} = await server();
  let asked = 0;
  const addresses = () => ((asked += 1) > 3 ? [{host: '127.0.0.1', port}] : []);
  const late = client(0, {more: {addresses, presence: () => 'starting'}});
  expect((await ask(late)).at(-1)).toMatchObject({exit: 0});
  const more = {addresses: () => [], presence: () => 'starting' as const};
  expect(await ask(client(0, {limits: {startMs: 150}, more}))).toMatchObject([{exit: 3}]);
});

test('each pair of names and each direction has its own key', () => {
  const names = {cluster: 'blue', client: 'node1', server: 'node2'};
  const keys = [
    derivePeerKey(keyA, names),
    derivePeerKey(keyB, names),
    derivePeerKey(keyA, {...names, cluster: 'red'}),
    derivePeerKey(keyA, {...names, client: 'node2', server: 'node1'}),
    derivePeerKey(keyA, {...names, server: 'node3'}),
  ].map((one) => one.toString('hex'));
  expect(new Set(keys).size).toBe(5);
});

test.each(['', 'node1', '#1', 'node1#', 'node1#x', '../x#1', `${'n'.repeat(65)}#1`, 'a#1#2'])(
  'the identity %j is none',
  (text) => {
    expect(parseIdentity(text)).toBeNull();
  },
);
