/** Three nodes in memory, with a clock that the test moves. */

import {setImmediate as nextTurn} from 'node:timers/promises';
import {describe, expect, test} from 'vitest';
import type {Reply} from '../../../src/operator/control/io/session.ts';
import type {Source} from '../../../src/daemon/wake/exchange.ts';
import type {Phase, WakePorts} from '../../../src/daemon/wake/ports.ts';
import {createWake, type Wake} from '../../../src/daemon/wake/wake.ts';
import type {Effect} from '../../../src/engine/index.ts';
import {ownAddress} from '../../../src/base/common/connection.ts';
import {nodeName, serviceName} from '../../../src/base/common/ids.ts';
import {parseAddress} from '../../../src/base/common/ip-address.ts';
import type {Connections} from '../../../src/base/os/parts/connections.ts';

const web = serviceName('web');
const names = ['a', 'b', 'c'].map(nodeName);
const seat = {address: parseAddress('192.0.2.1')!, device: 'eth0'};
/** From 198.51.100.7 to port 80. */
const from = (port: number): string => `c0000201c63364070050${port.toString(16).padStart(4, '0')}`;
const anywhere = '000000000000000000500000';

class Node {
  phase: Phase = 'stopped';
  epoch = 0;
  isHeard = true;
  hasAddress = false;
  services = new Map([[web, names]]);
  sockets: string[] = [];
  listeners = [anywhere];
  fault: string | null = null;
  stamp: string | null = null;
  counts = {lists: 0, requests: 0, ends: 0};
  /** The ports of the clients, for each slice. */
  readonly slices: number[][] = [];
  readonly told: unknown[] = [];
  readonly records: Parameters<WakePorts['record']>[0][] = [];
  readonly warnings: string[] = [];
  wake!: Wake;

  get woken(): number[] {
    return this.slices.flat();
  }

  readonly system: Pick<Connections, 'list' | 'stamp' | 'listeners' | 'end' | 'send'> = {
    list: async (_, take) => {
      this.counts.lists += 1;
      this.sockets.every(take);
      return this.fault;
    },
    stamp: () => this.stamp,
    listeners: async (take) => (this.listeners.every(take), null),
    end: async (addresses) => ((this.counts.ends += addresses.length), null),
    send: async (_, segments) => {
      if (this.fault !== null) return {count: 0, fault: this.fault};
      this.slices.push(segments.map(({bytes}) => bytes.readUInt16BE(2)));
      return {count: segments.length, fault: null};
    },
  };
}

class Nodes {
  readonly all = new Map(names.map((name) => [name as string, new Node()]));
  readonly a = this.all.get('a')!;
  readonly b = this.all.get('b')!;
  readonly c = this.all.get('c')!;
  #timers: {readonly dueMs: number; readonly run: () => void}[] = [];
  #nowMs = 0;

  start(name: string): void {
    const own = this.all.get(name)!;
    const others = [...this.all.values()].filter((one) => one !== own && one.isHeard);
    own.wake = createWake({
      node: nodeName(name),
      system: own.system,
      nowMs: () => this.#nowMs,
      sleep: (ms) => new Promise<void>((run) => this.#timers.push({dueMs: this.#nowMs + ms, run})),
      services: () => own.services,
      here: () => ({phase: own.phase, epoch: own.epoch}),
      holds: (node) => this.all.get(node)!.isHeard && this.all.get(node)!.phase !== 'stopped',
      runsElsewhere: () => others.some((one) => one.isHeard && one.phase === 'up'),
      seatsOf: async () => [seat],
      hasAddress: () => own.hasAddress,
      peer: (node) => sourceOf(this.all.get(node)!, name),
      warn: (line) => own.warnings.push(line),
      record: (entry) => own.records.push(entry),
    });
  }

  async pass(ms: number): Promise<void> {
    const endMs = this.#nowMs + ms;
    for (;;) {
      await nextTurn();
      const [next, ...later] = this.#timers.toSorted((one, other) => one.dueMs - other.dueMs);
      if (next === undefined || next.dueMs > endMs) break;
      [this.#timers, this.#nowMs] = [later, next.dueMs];
      next.run();
    }
    this.#nowMs = endMs;
  }

  async turn(node: Node, phase: Phase): Promise<void> {
    node.phase = phase;
    if (phase === 'up') node.epoch = Math.max(this.a.epoch, this.b.epoch, this.c.epoch) + 1;
    node.wake.heed([{type: 'record', entry: {kind: 'transition', service: web}} as Effect]);
    await this.pass(0);
  }

  /** a loses its power, and b takes over. */
  async takeOver(): Promise<void> {
    this.a.isHeard = false;
    await this.turn(this.b, 'up');
  }
}

function sourceOf(node: Node, asker: string): Source {
  return {
    connected: node.isHeard,
    forget: () => undefined,
    request(_, listener) {
      node.counts.requests += 1;
      const reply = (line: Reply): void => {
        if (line.kind === 'event' && asker === 'b') node.told.push(line.record);
        if (node.isHeard) listener(line);
      };
      node.wake.serve(nodeName(asker), {reply, onGone: () => undefined, room: async () => {}});
    },
  };
}

async function running(ports: readonly number[], change?: (nodes: Nodes) => void): Promise<Nodes> {
  const nodes = new Nodes();
  Object.assign(nodes.a, {phase: 'up', epoch: 1, sockets: ports.map(from)});
  change?.(nodes);
  for (const name of names) nodes.start(name);
  for (const node of nodes.all.values()) node.wake.apply();
  await nodes.pass(1_000);
  return nodes;
}

const many = (count: number): number[] => Array.from({length: count}, (_, index) => index + 1);

describe('after a takeover', () => {
  test('the new node wakes the clients at once, six times in all, and says so once', async () => {
    const nodes = await running([1, 2]);
    const {b, c} = nodes;
    expect([b.wake.counts(), c.wake.counts()]).toEqual([{web: 2}, {web: 2}]);
    await nodes.takeOver();
    expect(b.woken).toEqual([1, 2]);
    await nodes.pass(60_000);
    expect([b.slices.length, c.slices.length]).toEqual([6, 0]);
    expect([b.wake.counts(), c.wake.counts()]).toEqual([{}, {}]);
    expect(b.records).toMatchObject([
      {cause: {reason: 'clients-woken'}, data: {from: 'a', connections: 2}},
    ]);
  });

  test('what the filter of the node drops is sent as a SYN', async () => {
    const flags: number[] = [];
    const nodes = await running([1], ({b}) => {
      b.system.send = async (_, [segment]) => {
        flags.push(segment!.bytes[13]!);
        const isSyn = flags.at(-1) === 0x02;
        return isSyn ? {count: 1, fault: null} : {count: 0, fault: 'dropped', filtered: [0]};
      };
    });
    await nodes.takeOver();
    await nodes.pass(15_000);
    expect(flags).toEqual([0x12, 0x02, 0x11, 0x12, 0x11]);
    expect(nodes.b.records).toMatchObject([{cause: {reason: 'clients-woken'}}]);
  });

  test('nobody is woken before the service has started and the port listens', async () => {
    const nodes = await running([1], ({b}) => (b.listeners = ['c00002090000000000500000']));
    nodes.a.isHeard = false;
    await nodes.turn(nodes.b, 'other');
    await nodes.pass(20_000);
    await nodes.takeOver();
    await nodes.pass(500);
    expect(nodes.b.woken).toEqual([]);
    nodes.b.listeners = [anywhere];
    await nodes.pass(10);
    expect(nodes.b.woken).toEqual([1]);
  });

  test('a port that never listens delays only its own clients, and not for ever', async () => {
    const nodes = await running([1], ({a}) => a.sockets.push(from(2).replace('0050', '0051')));
    await nodes.takeOver();
    expect(nodes.b.woken).toEqual([1]);
    await nodes.pass(10_000);
    expect(nodes.b.woken).toContain(2);
  });

  test('a connection that the new node has gets no packet, nor any after a stop', async () => {
    const nodes = await running([1, 2], ({b}) => (b.sockets = [from(1)]));
    await nodes.takeOver();
    await nodes.turn(nodes.b, 'leaving');
    await nodes.pass(60_000);
    expect(nodes.b.woken).toEqual([2]);
  });

  test('10,000 clients are woken in slices, with pauses between them', async () => {
    const nodes = await running(many(10_000));
    await nodes.takeOver();
    expect(nodes.b.woken).toHaveLength(128);
    await nodes.pass(100);
    expect(nodes.b.woken).toEqual(many(10_000));
  });

  test('beyond the limit both nodes say that some are left', async () => {
    const nodes = await running(many(50_001));
    await nodes.pass(1_000);
    await nodes.takeOver();
    await nodes.pass(500);
    expect(nodes.a.warnings).toHaveLength(1);
    expect(nodes.b.records).toMatchObject([
      {cause: {reason: 'clients-not-woken'}, data: {connections: 50_000}},
    ]);
  });

  test('a failure to send is said', async () => {
    const nodes = await running([1], ({b}) => (b.fault = 'errno 1'));
    await nodes.takeOver();
    expect(nodes.b.records).toMatchObject([{cause: {reason: 'clients-not-woken'}}]);
  });
});

describe('a planned move', () => {
  test('wakes the clients of the last moment, also those that the stop has closed', async () => {
    const nodes = await running([1]);
    const {a, b} = nodes;
    a.sockets = [from(1), from(2)];
    await nodes.turn(a, 'leaving');
    a.sockets = [from(3)];
    await nodes.turn(a, 'stopped');
    await nodes.turn(b, 'up');
    expect(b.woken).toEqual([1, 2, 3]);
  });

  test.each([
    ['ends', false, 1],
    ['keeps, if the address is still there,', true, 0],
  ])('%s the sockets of the former node once the service runs', async (_, hasAddress, ends) => {
    const nodes = await running([1], ({a}) => (a.hasAddress = hasAddress));
    await nodes.turn(nodes.a, 'stopped');
    await nodes.pass(5_000);
    expect(nodes.a.counts.ends).toBe(0);
    await nodes.turn(nodes.b, 'up');
    await nodes.pass(5_000);
    expect(nodes.a.counts.ends).toBe(ends);
  });

  test('of two nodes that both ran it, the one that stays wakes the others', async () => {
    const nodes = await running([1]);
    await nodes.turn(nodes.b, 'up');
    await nodes.pass(5_000);
    expect(nodes.b.woken).toEqual([]);
    await nodes.turn(nodes.a, 'stopped');
    await nodes.pass(1_000);
    expect(nodes.b.woken[0]).toBe(1);
  });
});

describe('the lists', () => {
  test('travel as changes only', async () => {
    const nodes = await running([1, 2]);
    nodes.a.told.length = 0;
    await nodes.pass(5_000);
    expect(nodes.a.told).toEqual([]);
    nodes.a.sockets = [from(2), from(3)];
    await nodes.pass(1_000);
    expect(nodes.a.told).toMatchObject([{removed: [from(1)]}, {added: [from(3)]}, {isLast: true}]);
    await nodes.takeOver();
    expect(nodes.b.woken).toEqual([2, 3]);
  });

  test('reach a daemon that has restarted', async () => {
    const nodes = await running([1, 2]);
    await nodes.b.wake.close();
    nodes.start('b');
    nodes.b.wake.apply();
    await nodes.pass(0);
    expect(nodes.b.wake.counts()).toEqual({web: 2});
  });

  test('stay as they are if the kernel gives none, which is said once', async () => {
    const nodes = await running([1]);
    Object.assign(nodes.a, {sockets: [], fault: 'errno 2'});
    await nodes.pass(5_000);
    expect([nodes.b.wake.counts(), nodes.a.warnings.length]).toEqual([{web: 1}, 1]);
  });

  test('go only to the nodes of the service, and have only its addresses', async () => {
    const nodes = await running([1], ({a}) => {
      a.services = new Map([[web, names.slice(0, 2)]]);
      a.sockets.push(from(2).replace(ownAddress(from(2)), 'c0000202'));
    });
    expect([nodes.b.wake.counts(), nodes.c.wake.counts()]).toEqual([{web: 1}, {}]);
  });

  test('cost nothing without an address', async () => {
    const nodes = await running([1], ({all}) => all.forEach((one) => one.services.clear()));
    await nodes.pass(10_000);
    expect(nodes.a.counts).toEqual({lists: 0, requests: 0, ends: 0});
  });
});

describe('while no connection begins or ends', () => {
  test('a list is made every five seconds, and a new client is in the next one', async () => {
    const nodes = await running([1], ({a}) => void (a.stamp = 'one'));
    const {a, b} = nodes;
    a.counts.lists = 0;
    await nodes.pass(60_000);
    expect(a.counts.lists).toBe(12);
    for (const port of [2, 3, 4]) {
      Object.assign(a, {stamp: `${port}`, sockets: [...a.sockets, from(port)]});
      await nodes.pass(1_000);
      expect(b.wake.counts()).toEqual({web: port});
    }
  });

  test('a node that has rested lists its clients within a second of a start', async () => {
    const nodes = await running([]);
    const {b, c} = nodes;
    await nodes.pass(10_000);
    await nodes.takeOver();
    b.sockets = [from(1)];
    await nodes.pass(1_000);
    expect(c.wake.counts()).toEqual({web: 1});
  });
});
