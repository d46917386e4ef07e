/**
 * Bad input against daemons that run: at the control socket, at the port of the heartbeats and on
 * the shared disk. Each time the same is asked afterwards: nothing moved, and it was counted.
 */

import {createSocket, type Socket as UdpSocket} from 'node:dgram';
import {once} from 'node:events';
import {closeSync, openSync, readFileSync, writeFileSync, writeSync} from 'node:fs';
import {connect, type Socket} from 'node:net';
import {join} from 'node:path';
import {afterAll, afterEach, beforeAll, describe, expect, test} from 'vitest';
import {controlSocketPath} from '../../src/operator/control/paths.ts';
import {Chance} from '../../src/base/common/chance.ts';
import {forge} from '../../src/tools/sim/forgery.ts';
import {eventually, until} from '../eventually.ts';
import {patient, Site, type TestDaemon} from './harness.ts';

const slotBytes = 8 * 512;
const slotAt = {node1: 0, node2: slotBytes};

/** A digit of the sequence of a frame, so high that it is newer than all that were sent. */
const sequenceAt = 41;

let site: Site;
let node1: TestDaemon;
let node2: TestDaemon;
let disk: string;
/** Genuine frames of node1 from before node2 was there. */
const recorded: Uint8Array[] = [];
/** Of node2, before all that was read of it since. */
let oldSlot: Uint8Array;
const open: Socket[] = [];

beforeAll(async () => {
  site = await Site.create(patient);
  disk = join(site.path, 'disk');
  writeFileSync(disk, new Uint8Array(2 * slotBytes));
  const slots = ['slot@node1 = 0', 'slot@node2 = 8', 'slot_blocks = 8'];
  site.writeCluster(['[hb#2]', 'type = disk', `device = ${disk}`, ...slots].join('\n'));
  node1 = await site.daemon('node1').up();
  const spy = createSocket('udp4', (bytes) => recorded.push(Uint8Array.from(bytes)));
  spy.bind(site.beatPort('node2'), '127.0.0.1');
  await until(() => recorded.length >= 5);
  spy.close();
  await once(spy, 'close');
  node2 = await site.daemon('node2').up();
  await node1.sees('node2', 'alive');
  await node2.sees('node1', 'alive');
  oldSlot = slotOf('node2');
  const scope = {kind: 'service', service: 'web'} as const;
  await node1.command({verb: 'unfreeze', scope} as Parameters<TestDaemon['command']>[0]);
  await node2.reaches('web', 'STARTED', 'node1');
  await eventually(async () => expect(await epochs()).toEqual([1, 1, 1, 1]));
}, 60_000);
afterAll(() => site.remove());

const slotOf = (node: 'node1' | 'node2'): Uint8Array =>
  Uint8Array.from(readFileSync(disk).subarray(slotAt[node], slotAt[node] + slotBytes));

/** Lives and states, as both see them; what is asked is also that both answer. */
async function picture(): Promise<unknown> {
  const views = await Promise.all([node1.view(), node2.view()]);
  return views.map(({nodes, services}) => ({
    nodes: nodes.map(({name, state, incarnation}) => `${name} ${state} ${incarnation}`),
    services: services.flatMap(({instances}) =>
      instances.map(({node, state, epoch}) => `${node} ${state} ${epoch}`),
    ),
  }));
}

/** Of both instances as both see them: an epoch is learned a beat after the start. */
async function epochs(): Promise<readonly number[]> {
  const views = await Promise.all([node1.view(), node2.view()]);
  return views.flatMap(({services}) =>
    services.flatMap(({instances}) => instances.map(({epoch}) => epoch)),
  );
}

const dropsOf = async (daemon: TestDaemon): Promise<Readonly<Record<string, number>>> =>
  (await daemon.view()).drops;

/** Does something bad, and expects to find everything as it was. */
async function unmoved(attack: () => Promise<void>): Promise<void> {
  const before = await picture();
  await attack();
  await eventually(async () => expect(await picture()).toEqual(before));
  expect(site.calls()).toEqual(['start by node1']);
}

describe('at the control socket', {timeout: 60_000}, () => {
  afterEach(() => {
    for (const socket of open.splice(0)) socket.destroy();
  });

  /** A client, and all that it was told. */
  async function client(): Promise<{readonly socket: Socket; readonly said: () => string}> {
    const socket = connect(controlSocketPath(node1.place.run));
    open.push(socket);
    let text = '';
    socket.on('data', (bytes) => {
      text += String(bytes);
    });
    socket.on('error', () => undefined); // it is dropped: that is what is asked for
    await once(socket, 'connect');
    return {socket, said: () => text};
  }

  test.each([
    ['garbage', `${'\u0000\u00ff{]"'.repeat(20)}\n`],
    ['a line without an end', 'x'.repeat(4 * 1_024 * 1_024)],
  ])('%s is answered with a complaint', async (_what, text) => {
    await unmoved(async () => {
      const {socket, said} = await client();
      socket.write(text);
      await eventually(() => expect(JSON.parse(said().split('\n')[0]!)).toMatchObject({exit: 2}));
    });
  });

  test('clients that say half a line, and 500 at once, hold nothing up', async () => {
    await unmoved(async () => {
      const slow = await client();
      slow.socket.write('{"v":1,');
      const all = await Promise.all(Array.from({length: 500}, () => client()));
      await until(() => all.some(({said}) => said().includes('clients are connected')));
      // Asked of the other one: this one has no place left, and beats on.
      await node2.hearsAfresh();
      expect(await node2.stateOf('web', 'node1')).toBe('STARTED');
      for (const socket of open.splice(0)) socket.destroy();
    });
  });
});

describe('at the port of the heartbeats', {timeout: 60_000}, () => {
  let attacker: UdpSocket;
  beforeAll(() => {
    attacker = createSocket('udp4');
  });
  afterAll(() => attacker.close());

  test.each([
    ['replay', ['replayed', 'older-life']],
    ['bit-flip', null],
    ['truncated', ['truncated']],
    ['wrong-key', ['bad-tag']],
    ['other-cluster', ['other-cluster']],
    ['noise', ['truncated', 'bad-magic', 'oversized']],
  ] as const)(
    'frames that are forged by %s are counted, and nothing changes',
    async (kind, why) => {
      const chance = new Chance(7);
      const before = await dropsOf(node2);
      await unmoved(async () => {
        for (let count = 0; count < 30; count += 1) {
          const genuine = Uint8Array.from(recorded[count % recorded.length]!);
          // Only its tag may tell it from the next genuine one.
          if (kind === 'wrong-key') genuine[sequenceAt] = 1;
          const bytes = forge(kind, genuine, chance);
          await new Promise((sent) => {
            attacker.send(bytes, site.beatPort('node2'), '127.0.0.1', sent);
          });
        }
        await eventually(async () => {
          const after = await dropsOf(node2);
          const grown = (reason: string): number => (after[reason] ?? 0) - (before[reason] ?? 0);
          const reasons = why ?? Object.keys(after);
          const count = reasons.reduce((sum, reason) => sum + grown(reason), 0);
          expect(count).toBeGreaterThanOrEqual(30);
        });
      });
    },
  );
});

describe('on the shared disk', {timeout: 60_000}, () => {
  /** Over the slot of node2, again and again: it writes its own over it with each beat. */
  async function overwrite(bytes: Uint8Array, reasons: readonly string[]): Promise<void> {
    const sum = (drops: Readonly<Record<string, number>>): number =>
      reasons.reduce((total, reason) => total + (drops[reason] ?? 0), 0);
    const before = sum(await dropsOf(node1));
    const file = openSync(disk, 'r+');
    try {
      await eventually(async () => {
        writeSync(file, bytes, 0, bytes.length, slotAt.node2);
        expect(sum(await dropsOf(node1))).toBeGreaterThan(before);
      });
    } finally {
      closeSync(file);
    }
  }

  test('a torn slot, an old image and the slot of another node prove nothing', async () => {
    await unmoved(async () => {
      await overwrite(oldSlot, ['replayed']);
      const torn = slotOf('node2').fill(0xa5, 100, 512);
      await overwrite(torn, ['bad-tag', 'malformed']);
      await overwrite(slotOf('node1'), ['own-name']);
    });
  });
});
