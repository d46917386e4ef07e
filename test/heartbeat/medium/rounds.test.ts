/** The rounds of an I/O process on a medium that lies, repeats writes, or limits their rate. */

import {describe, expect, test} from 'vitest';
import {drive, sleep} from '../../../src/base/common/work.ts';
import {BusyFault, type Stored} from '../../../src/heartbeat/store/object-port.ts';
import {tryStore} from '../../../src/heartbeat/store/bucket-trial.ts';
import {
  behindText,
  Rounds,
  staleText,
  type RoundReport,
} from '../../../src/heartbeat/store/round.ts';
import {Client, ioMs, MemoryStore, slotBytes, slotOf} from './store-rig.ts';

const failed = {fault: expect.any(String) as string};
const ok = {fault: null};

/** Both nodes have written their slots. */
function pair(settings: Partial<Pick<MemoryStore, 'obeys' | 'limitMs'>> = {}) {
  const store = Object.assign(new MemoryStore(), settings);
  const [a, b] = [new Client(store, 'a'), new Client(store, 'b')];
  for (const client of [a, b]) client.write('first');
  for (const client of [a, b]) expect(client.write('second')).toMatchObject(ok);
  return {store, a, b};
}

const page = (text: string) => (): Stored => ({text, tag: '"page"'});
const cacheOf = ({objects}: MemoryStore) => {
  const cache = new Map(objects);
  return (name: string) => cache.get(name) ?? null;
};

describe.each<[string, (store: MemoryStore) => MemoryStore['gateway']]>([
  ['an error page', () => page('Back soon.\n')],
  ['an empty body', () => page('')],
  ['cached objects', cacheOf],
  ['the real objects', () => null],
])('a gateway that swallows writes and answers reads with %s', (_, gatewayOf) => {
  const cut = (store: MemoryStore) =>
    Object.assign(store, {swallowsWrites: true, gateway: gatewayOf(store)});

  test.each(['all', 'nothing'] as const)(
    'renews no lease until it is gone (preconditions: %s)',
    (obeys) => {
      const {store, a, b} = pair({obeys});
      cut(store);
      for (const text of ['third', 'fourth']) {
        expect(a.write(text)).toMatchObject(failed);
        expect(a.results.filter(({fault, isRolledBack}) => fault === null || isRolledBack)).toEqual(
          [],
        );
      }
      expect([a.read(), a.peerSlot]).toMatchObject([failed, null]);
      Object.assign(store, {swallowsWrites: false, gateway: null});
      expect([a.write('fifth'), b.peerText()]).toMatchObject([ok, 'fifth']);
    },
  );

  test('confirms no request of the guard, even if an earlier one is stored', () => {
    const {store} = pair();
    expect(new Client(store, 'a').ask()).toMatchObject(ok);
    cut(store);
    expect(new Client(store, 'a').ask()).toMatchObject(failed);
  });

  test("shows the guard's lease watcher no slot", () => {
    const {store} = pair();
    const slot = store.objects.get('a.slot');
    const watcher = new Client(store, 'a', {isWatcher: true});
    expect(watcher.peerText()).toBe('second');
    expect(store.objects.get('a.slot')).toBe(slot);
    cut(store);
    expect([watcher.read(), watcher.peerSlot]).toMatchObject([failed, null]);
  });

  test('does not pass the test of the store', () => {
    const {store} = pair();
    cut(store);
    drive(store.timers, tryStore(store.port, 'a', ioMs), () => undefined);
    expect(() => store.pass(10_000)).toThrow(staleText);
  });
});

test('a write does not count on a disk that drops it, or stores only its first record', () => {
  const store = new MemoryStore();
  const {timers} = store;
  const disk = new Uint8Array(slotBytes);
  let keptBytes = slotBytes;
  const rounds = new Rounds({
    timers,
    *write(bytes, steps) {
      steps.found(disk);
      steps.sending();
      yield* sleep(timers, 1);
      disk.set(bytes.subarray(0, keptBytes));
    },
    *readOwn() {
      yield* sleep(timers, 1);
      return {bytes: disk, isAsked: false};
    },
    readPeer: () => expect.unreachable(),
  });
  const outcomes = [slotBytes, 0, slotBytes, 512].map((kept, at) => {
    const reports: RoundReport[] = [];
    keptBytes = kept;
    const order = {write: new Uint8Array(slotBytes).fill(at + 1), untilMs: Infinity, peers: []};
    drive(
      timers,
      rounds.run(order, (report) => reports.push(report)),
      () => undefined,
    );
    store.pass(10);
    return reports.find(({type}) => type !== 'progress');
  });
  expect(outcomes).toMatchObject([
    {type: 'wrote'},
    {action: 'write', text: behindText},
    {type: 'wrote'},
    {action: 'write', type: 'failed'},
  ]);
});

test('a round takes two requests in sequence, and each of them may take nearly "io"', () => {
  const {store, a} = pair();
  store.latencyMs = ioMs - 1;
  const atMs = store.clock.nowMs() + 2 * store.latencyMs;
  a.write('third');
  expect(a.results).toMatchObject([
    {action: 'write', ...ok, atMs},
    {action: 'read', ...ok, atMs},
  ]);
});

test('a store that has served a stale read counts again after five minutes', () => {
  const {store, a} = pair();
  store.gateway = cacheOf(store);
  expect(a.write('third').fault).toBe(behindText);
  expect(a.write('refused').fault).toBe(staleText);
  store.gateway = null;
  expect([a.write('fourth').fault, a.read().fault]).toEqual([staleText, staleText]);
  store.pass(300_000);
  expect(a.write('fifth')).toMatchObject(ok);
});

describe.each(['all', 'nothing'] as const)(
  'a store that has lost writes (preconditions: %s)',
  (obeys) => {
    test.each(['restored', 'emptied'])('is reported by the write after it was %s', (how) => {
      const {store, a, b} = pair({obeys});
      const backup = new Map(how === 'restored' ? store.objects : []);
      a.write('third');
      store.objects = backup;
      expect(a.write('fourth')).toMatchObject({...failed, isRolledBack: true});
      b.write('repairs its own slot');
      expect([a.write('fifth'), b.peerText()]).toMatchObject([ok, 'fifth']);
    });
  },
);

describe('a repeated write', () => {
  const repeatAll = (store: MemoryStore, name: string): void => {
    const writes = store.writes.filter((one) => one.name === name);
    for (const {repeat} of writes.toReversed()) repeat();
  };

  test('does not replace a newer slot, even if it has created the object', () => {
    const {store, a, b} = pair();
    a.write('third');
    repeatAll(store, 'a.slot');
    expect(b.peerText()).toBe('third');
  });

  test('does not replace a newer request', () => {
    const {store} = pair();
    for (let count = 0; count < 3; count += 1) new Client(store, 'a').ask();
    const newest = store.objects.get('a.request');
    repeatAll(store, 'a.request');
    expect(store.objects.get('a.request')).toBe(newest);
  });

  test.each([
    ['all', 1],
    ['all', 2],
    ['if-match', 1],
    ['if-match', 2],
  ] as const)(
    'does not hide a newer request (preconditions: %s, earlier requests: %d)',
    (obeys, count) => {
      const {store, a, b} = pair({obeys});
      for (let at = 0; at < count; at += 1) {
        new Client(store, 'a').ask();
        expect(a.write(`asked ${at}`).isAsked).toBe(true);
        a.write(`whole ${at}`, true);
        expect([a.write(`after ${at}`).isAsked, b.seesRequest()]).toEqual([undefined, false]);
      }
      const earlier = store.writes.filter(({name}) => name === 'a.request');
      expect(new Client(store, 'a').ask()).toMatchObject(ok);
      // The first request comes last. If the store accepts it, it restores the ETag that the second
      // write expects, and nothing protects against both duplicates in that order.
      for (const {repeat} of earlier.toReversed()) {
        repeat();
        expect(b.seesRequest()).toBe(true);
      }
    },
  );
});

describe('a store that limits the writes to one object', () => {
  test.each([1_000, 2_000])('to one in %d ms has no fault, and delays no read', (limitMs) => {
    const {store, a, b} = pair({limitMs});
    const refusals = store.refusals;
    a.results.length = 0;
    for (let count = 1; count <= 30; count += 1) {
      a.queue.write(slotOf(`burst ${count}`));
      store.pass(300);
      expect(a.results.at(-1)).toMatchObject({action: 'read'});
      expect(a.results.at(-1)!.atMs).toBeGreaterThan(store.clock.nowMs() - 300);
    }
    store.pass(limitMs);
    expect(a.results.filter(({fault}) => fault !== null)).toEqual([]);
    expect(store.refusals - refusals).toBeLessThanOrEqual(4);
    expect(b.peerText()).toBe('burst 30');
  });

  test('dates a deferred write after the reads that have overtaken it', () => {
    const {store, a} = pair({limitMs: 1_000});
    a.results.length = 0;
    for (const text of ['third', 'deferred']) {
      a.queue.write(slotOf(text));
      store.pass(300);
    }
    a.queue.read();
    store.pass(1_000);
    const [read, write] = a.results.slice(-3);
    expect([read?.action, write?.action]).toEqual(['read', 'write']);
    expect(write!.issuedMs).toBeGreaterThan(read!.issuedMs);
  });

  test('is faulty if it refuses them for good', () => {
    const {store, a} = pair();
    store.limitMs = Infinity;
    expect(a.write('third').fault).toBe('throttled');
  });
});

describe('one refusal that asks for another attempt', () => {
  test.each([
    ['PUT a.slot', false],
    ['PUT a.slot', true],
    ['GET a.slot', false],
    ['GET b.request', true],
  ])('of %s is no fault, and slows no later write (throttled: %s)', (request, isThrottled) => {
    const {store, a} = pair({obeys: 'nothing'});
    a.results.length = 0;
    for (const text of ['third', 'fourth', 'fifth']) {
      if (text === 'fourth')
        store.faults.push({request, fault: new BusyFault('busy', {isThrottled})});
      a.queue.write(slotOf(text));
      store.pass(300);
    }
    expect(store.faults).toEqual([]);
    expect(a.results.map(({fault}) => fault)).toEqual(Array(6).fill(null));
  });

  test('ends the lease if the write has no precondition and may still arrive', () => {
    const {store, a} = pair({obeys: 'nothing'});
    store.faults.push({request: 'PUT a.slot', fault: new BusyFault('busy', {isOpen: true})});
    expect(a.write('third')).toMatchObject(failed);
    store.pass(60_000);
    expect(a.write('fourth')).toMatchObject(ok);
  });
});

// peer 0.5
test('the objects have the form that release 0.5 reads and writes', () => {
  const {store, a, b} = pair();
  new Client(store, 'a').ask();
  a.write('asked');
  a.write('whole', true);
  const slotForm = /^ha-slot-1 (\S+) (\S*) ([\w+/=]*)\n$/;
  const [, , dealtWith, packed] = slotForm.exec(store.objects.get('a.slot')!.text)!;
  expect(dealtWith).toBe(store.objects.get('a.request')!.text.replaceAll(/\W/g, ''));
  expect(Buffer.from(packed!, 'base64')).toEqual(Buffer.from(slotOf('whole').subarray(0, 512)));
  store.objects.set('a.slot', {text: `ha-slot-1 1f-2e/7 3d4c ${btoa('old')}\n`, tag: '"1"'});
  store.objects.set('a.request', {text: '3d-4c', tag: '"2"'});
  expect([b.peerText(), b.seesRequest()]).toEqual(['old', false]);
  expect([new Client(store, 'a').ask(), b.seesRequest()]).toMatchObject([ok, true]);
});
