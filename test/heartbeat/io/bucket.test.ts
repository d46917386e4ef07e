/** Slots as objects of a store that fails, lies, and delivers writes late. */

import {once} from 'node:events';
import {mkdtempSync, rmSync, writeFileSync} from 'node:fs';
import type {AddressInfo} from 'node:net';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {createServer} from 'node:tls';
import {afterAll, describe, expect, onTestFinished, test} from 'vitest';
import {
  mayHoldRequest,
  requestBytes,
  requestRecord,
} from '../../../src/base/common/lease-request.ts';
import {promised} from '../../../src/base/common/work.ts';
import {issue, newKey, selfSigned} from '../../../src/base/host/certificates.ts';
import {hostRuntime} from '../../../src/base/host/runtime.ts';
import type {BucketAccess} from '../../../src/config/types.ts';
import {portOf} from '../../../src/heartbeat/io/bucket/port.ts';
import {Store} from '../../../src/heartbeat/io/bucket/store.ts';
import {ObjectSlots} from '../../../src/heartbeat/store/object-slots.ts';
import {tryStore} from '../../../src/heartbeat/store/bucket-trial.ts';
import {Rounds, staleText, type RoundReport} from '../../../src/heartbeat/store/round.ts';
import {account, createFront, inMemory, type Fault} from '../../emulators/bucket/front.ts';
import {DiskSide, diskOf, names} from './disk-rig.ts';
import {until} from './until.ts';

const directory = mkdtempSync(join(tmpdir(), 'ha-bucket-'));
afterAll(() => rmSync(directory, {recursive: true}));
const {accessKeyId: id, secretAccessKey: secret} = account;
const slotBytes = 4 * requestBytes;
let files = 0;

function accessBy(text: string, mode = 0o600): BucketAccess & {credentialsFile: string} {
  const credentialsFile = join(directory, `key${++files}`);
  writeFileSync(credentialsFile, text, {mode});
  return {region: 'us-east-1', credentialsFile, credentialsCommand: null, caFile: null};
}

const tried = (store: Store) => promised(hostRuntime, tryStore(portOf(store), 'a', 5_000));

/** Runs whole rounds, and throws the fault of the action in question. */
function slotsOf(slots: ObjectSlots) {
  const rounds = new Rounds(slots);
  const run = async (write: Uint8Array | null, untilMs: number, peers: readonly string[]) => {
    const reports: RoundReport[] = [];
    await promised(
      hostRuntime,
      rounds.run({write, untilMs, peers}, (one) => reports.push(one)),
    );
    for (const one of reports)
      if (one.type === 'failed' && (one.action === 'read') === (write === null))
        throw new Error(one.text);
    return reports;
  };
  return {
    write: async (bytes: Uint8Array, untilMs: number) =>
      (await run(bytes, untilMs, [])).some((one) => one.type === 'wrote' && one.isAsked),
    read: async (nodes: readonly string[]) =>
      (await run(null, 0, nodes)).flatMap((one) => (one.type === 'slot' ? [one.bytes] : [])),
  };
}
type Slots = ReturnType<typeof slotsOf>;

async function served(matching?: Parameters<typeof inMemory>[0]) {
  const memory = inMemory(matching);
  const late = Promise.withResolvers<number>();
  const state = {fault: null as Fault | null, writes: 0, deliver: () => late.resolve(0)};
  const counting: typeof memory = (asked) => {
    state.writes += Number(asked.method === 'PUT');
    return memory(asked);
  };
  const front = createFront(
    counting,
    () => state.fault,
    () => late.promise,
  );
  await once(front.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => {
    state.fault = null;
    front.close().closeAllConnections();
  });
  const url = `http://127.0.0.1:${(front.address() as AddressInfo).port}/leases/blue`;
  const access = accessBy(`aws_access_key_id=${id}\nsecret_key=${secret}\ntoken=secret-token`);
  const slots = (node: string, ioMs = 5_000) =>
    slotsOf(new ObjectSlots(portOf(new Store(url, access)), {node, slotBytes, ioMs}));
  return {state, url, access, slots};
}

/** Without `isWhole` it leaves the place of the guard's request. */
function put(slots: Slots, text: string, isWhole = false): Promise<boolean> {
  const bytes = new Uint8Array(slotBytes - (isWhole ? 0 : requestBytes));
  new TextEncoder().encodeInto(text, bytes);
  return slots.write(bytes, Infinity);
}

const slotOfA = async (reader: Slots): Promise<Buffer> =>
  Buffer.from((await reader.read(['a']))[0]!);
const textOfA = async (reader: Slots): Promise<string> =>
  (await slotOfA(reader)).toString().replace(/\0+$/, '');
const faultOf = (work: Promise<unknown>): Promise<string> =>
  work.then(
    () => 'none',
    (error: Error) => error.message,
  );

test('the processes of two nodes read what the other one wrote', async () => {
  const {url, access} = await served();
  const command = {
    ...access,
    credentialsFile: null,
    credentialsCommand: ['cat', access.credentialsFile],
  };
  const sides = [access, command].map(
    (bucket, at) => new DiskSide(diskOf(url, {bucket}), names[at]!),
  );
  onTestFinished(() => sides.forEach(({client}) => client.close()));
  for (const [at, side] of sides.entries()) side.write(`I am ${names[at]}`);
  await until('node1 reads node2', () => sides[0]!.slots.get(names[1]) === '1024 I am node2');
  await until('node2 reads node1', () => sides[1]!.slots.get(names[0]) === '1024 I am node1');
});

test.each([
  ['quoted', 'quoted'],
  ['bare', 'bare'],
  ['ignored', 'none'],
  ['refused', 'none'],
] as const)('a store where If-Match is %s is found out, and carries slots', async (how, found) => {
  const {url, access, slots} = await served(how);
  expect(await tried(new Store(url, access))).toBe(found);
  const writer = slots('a');
  for (const text of ['one', 'two']) await put(writer, text);
  expect(await textOfA(slots('b'))).toBe('two');
});

describe('a write that arrives late', () => {
  async function withLateWrite(matching: 'quoted' | 'ignored') {
    const {state, slots} = await served(matching);
    const writer = slots('a');
    await put(writer, 'first');
    state.fault = 'late';
    await expect(put(writer, 'late')).rejects.toThrow();
    state.fault = null;
    const newer = await faultOf(put(writer, 'newer'));
    const before = state.writes;
    state.deliver();
    await until('it has arrived', () => state.writes > before);
    return {newer, found: await textOfA(slots('b'))};
  }

  test('does not replace a newer one', async () => {
    expect(await withLateWrite('quoted')).toEqual({newer: 'none', found: 'newer'});
  });

  test('is no stale read if nothing newer was written', async () => {
    const {state, slots} = await served();
    const writer = slots('a');
    await put(writer, 'first');
    state.fault = 'late';
    await expect(put(writer, 'late')).rejects.toThrow();
    state.fault = null;
    await expect(writer.write(new Uint8Array(slotBytes), 0)).rejects.toThrow();
    const before = state.writes;
    state.deliver();
    await until('it has arrived', () => state.writes > before);
    expect([await faultOf(writer.read([])), await faultOf(put(writer, 'next'))]).toEqual([
      'none',
      'none',
    ]);
  });

  test('may replace a newer one where If-Match is ignored, but that has not counted', async () => {
    expect(await withLateWrite('ignored')).toEqual({
      newer: expect.stringContaining('If-Match'),
      found: 'late',
    });
  });
});

test('a write does not begin after its time', async () => {
  const {slots} = await served();
  await expect(slots('a').write(new Uint8Array(slotBytes).fill(1), 0)).rejects.toThrow();
  expect(await textOfA(slots('b'))).toBe('');
});

test('the daemon ends the request of the guard that it has seen, and no later one', async () => {
  const {slots} = await served();
  const [daemon, reader] = [slots('a'), slots('b')];
  const ask = () => slots('a').write(requestRecord(), Infinity);
  const isAsked = async (): Promise<boolean> => mayHoldRequest(await slotOfA(reader));
  expect([await put(daemon, 'slot'), await isAsked()]).toEqual([false, false]);
  await ask();
  expect([await put(daemon, 'slot'), await isAsked()]).toEqual([true, true]);
  await ask();
  await put(daemon, 'slot', true);
  expect([await put(daemon, 'slot'), await isAsked()]).toEqual([true, true]);
  await put(daemon, 'slot', true);
  expect([await put(slots('a'), 'of a new daemon'), await isAsked()]).toEqual([false, false]);
});

describe('a store with stale reads', () => {
  test('is refused from the start', async () => {
    const {state, slots} = await served();
    state.fault = 'stale';
    expect(await faultOf(put(slots('a'), 'one'))).toBe(staleText);
  });

  test('proves nothing from the first such read on, also when it seems well again', async () => {
    const {state, slots} = await served();
    const own = slots('a');
    await put(own, 'one');
    await own.read(['b']);
    state.fault = 'stale';
    await expect(put(own, 'two')).rejects.toThrow();
    await expect(own.read(['b'])).rejects.toThrow();
    state.fault = null;
    expect([await faultOf(put(own, 'three')), await faultOf(own.read(['b']))]).toEqual([
      staleText,
      staleText,
    ]);
  });
});

test('a second writer of a slot is reported', async () => {
  const {slots} = await served();
  const own = slots('a');
  for (const text of ['one', 'two']) await put(own, text);
  await put(slots('a'), 'of another cluster');
  expect(await faultOf(own.read([]))).toMatchSnapshot();
});

test.each(['fail', 'throttle', 'expired', 'skewed', 'hang'] as const)(
  'the fault "%s" has a cause and a remedy, quotes no secret, and ends by itself',
  async (fault) => {
    const {state, url, access} = await served();
    const store = new Store(url, access);
    state.fault = fault;
    const text = await faultOf(store.get('a', fault === 'hang' ? 50 : 5_000));
    expect(text.replace(access.credentialsFile, 'FILE')).toMatchSnapshot();
    state.fault = null;
    expect(await store.get('a', 5_000)).toBeNull();
  },
);

test('wrong credentials are named, and the corrected file counts without a restart', async () => {
  const {url} = await served();
  const access = accessBy('nobody:wrong');
  const store = new Store(url, access);
  expect(await faultOf(store.get('a', 5_000))).toContain(access.credentialsFile);
  writeFileSync(access.credentialsFile, `${id}:${secret}`);
  await expect.poll(() => faultOf(store.get('a', 5_000))).toBe('none');
});

test('a bucket that is missing, and a file that others can read, are refused', async () => {
  const {url, access} = await served();
  const missing = new Store(url.replace('/leases/', '/other/'), access);
  expect(await faultOf(missing.get('a', 5_000))).toContain('NoSuchBucket');
  const open = new Store(url, accessBy(`${id}:${secret}`, 0o640));
  expect(await faultOf(open.get('a', 5_000))).toContain('chmod 600');
});

test('over TLS the certificate must be signed by ca_file, and name the store', async () => {
  const validMs = [Date.now() - 60_000, Date.now() + 3_600_000] as const;
  const authority = selfSigned({name: 'authority', validMs}, newKey());
  const front = createFront(inMemory(), () => null);
  const faultWith = async (name: string, caFile: string | null): Promise<string> => {
    const identity = issue(authority, {name: 'store', validMs}, [name]);
    const port = createServer(identity, (socket) => front.emit('connection', socket));
    await once(port.listen(0, '127.0.0.1'), 'listening');
    const url = `https://127.0.0.1:${(port.address() as AddressInfo).port}/leases`;
    const store = new Store(url, {...accessBy(`${id}:${secret}`), caFile});
    return faultOf(tried(store)).finally(() => (store.close(), port.close()));
  };
  const caFile = accessBy(authority.cert).credentialsFile;
  expect(await faultWith('127.0.0.1', caFile)).toBe('none');
  expect(await faultWith('127.0.0.1', null)).toContain('ca_file');
  expect(await faultWith('127.0.0.2', caFile)).toContain('ERR_TLS_CERT_ALTNAME_INVALID');
});
