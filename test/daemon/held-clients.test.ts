/** Clients at the other end of a cable, while a runner starts and stops their service. */

import {spawnSync} from 'node:child_process';
import {beforeAll, describe, expect, test} from 'vitest';
import {canUnshare, inOwnNetwork} from '../drivers/ip/own-network.ts';

const hasNft = spawnSync('nft', ['--version']).status === 0;
const story = new URL('held-clients-story.ts', import.meta.url).href;

/** Each line of a story names the packets that were dropped at that moment. */
describe.skipIf(!canUnshare || !hasNft)('a service that is half started or half stopped', () => {
  let seen: Record<string, unknown>;
  beforeAll(async () => {
    seen = await inOwnNetwork(`return (await import('${story}')).play();`);
  }, 120_000);
  const ofShare = 'new:2049 open:2049 udp:2049';

  test('holds the clients of its shares, except while a later resource acts', () => {
    expect(seen['share']).toEqual([
      `start ip#1: ${ofShare}`,
      `start share#1: ${ofShare}`,
      'start app#1: ',
      'done: ',
      'stop app#1: ',
      `stop share#1: ${ofShare}`,
      `stop ip#1: ${ofShare}`,
    ]);
    expect(seen['stopped']).toBe(true);
  });

  test('holds new connections to any port if the file says so, also on IPv6', () => {
    const all = 'new:2049 new:80';
    expect(seen['all']).toEqual([`start ip#1: ${all}`, `start app#1: ${all}`, 'done: ']);
  });

  test('holds new connections to a database until it is promoted, but not while it stops', () => {
    const held = ['ip#1', 'app#1', 'app#1.primary'].map((rid) => `start ${rid}: new:80`);
    const open = ['start app#2', 'done', 'stop app#2', 'stop app#1.primary', 'stop ip#1'];
    expect(seen['promotion']).toEqual([...held, ...open.map((step) => `${step}: `)]);
  });

  test('holds only the listed ports, and lets go after a failed start', () => {
    const steps = ['start ip#1', 'start app#1', 'stop app#1', 'stop ip#1'];
    expect(seen['failed']).toEqual([...steps.map((one) => `${one}: new:80 udp:80`), 'failed: ']);
  });

  test('keeps the hold between the halves of a restart, and ends it if no start follows', () => {
    const held = ['stop share#1', 'done', 'start share#1'].map((one) => `${one}: ${ofShare}`);
    expect(seen['restart']).toEqual([...held, 'done: ']);
    expect(seen['halfRestart']).toBe(true);
  });

  test('holds again after a reload of the firewall, and the kernel ends a forgotten hold', () => {
    expect([seen['reloaded'], seen['forgotten']]).toEqual([true, true]);
  });

  test('calls no packet filter for an address and a script, or with hold_clients = no', () => {
    expect(seen['callCounts']).toEqual([0, 0]);
  });

  test('starts although the packet filter fails or hangs, and says a failure once', () => {
    expect(seen['broken']).toEqual({kind: 'done', lines: [expect.stringContaining('refused')]});
    expect(seen['hanging']).toBe('done');
  });
});
