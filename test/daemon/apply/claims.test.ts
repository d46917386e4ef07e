/** A copy of a service file, on two daemons that run. Each test goes on from the last. */

import {afterAll, beforeAll, describe, expect, test} from 'vitest';
import {exitCodes} from '../../../src/base/common/exit-codes.ts';
import {eventually} from '../../eventually.ts';
import {naming} from '../../naming.ts';
import {startPair, type Pair} from './pair.ts';
import {acceptsWeakClass} from '../../accepted-risk.ts';

let pair: Pair;

beforeAll(async () => {
  pair = await startPair();
}, 120_000);
afterAll(() => pair.site.remove());

/** It is never started, so the disk need not exist. */
const shop = `[DEFAULT]
nodes = node1 node2
orchestrate = no
class = none
[disk#1]
type = raw
devs = /dev/disk/by-id/shop
${acceptsWeakClass}`;

const alarms = async (): Promise<readonly string[]> =>
  (await pair.one.daemon.view()).alarms.map(({code}) => code);

describe('a second file with the same disk', {timeout: 120_000}, () => {
  test('is refused by ha check, ha apply and a reload', async () => {
    const {one, two} = pair;
    one.write('shop.conf', shop);
    expect(await one.report()).toMatchObject({exit: 0, result: 'applied'});
    one.write('shop.old.conf', shop);
    for (const line of ['check', 'apply', 'daemon reload']) {
      const {exit, stdout, stderr} = await one.ha(line);
      expect(exit, line).toBe(exitCodes.configuration);
      expect(stdout + stderr).toEqual(naming('shop.old.conf:5', 'shop.conf:5', 'by-id/shop'));
    }
    expect(two.read('shop.old.conf')).toBeNull();
  });

  test('is in force with an alarm if the daemons start with it, until it is removed', async () => {
    const {one, two} = pair;
    two.write('shop.old.conf', shop);
    for (const {daemon} of [one, two]) daemon.signal('SIGKILL');
    await Promise.all([one, two].map(({daemon}) => daemon.ended()));
    await Promise.all([one, two].map(({daemon}) => daemon.up()));
    await eventually(async () => expect(await alarms()).toContain('CLAIMED_TWICE'), 40_000);
    one.write('shop.conf', `# The line of the section moves.\n${shop}`);
    await eventually(async () => expect(await one.report()).toMatchObject({exit: 0}), 40_000);
    one.remove('shop.old.conf');
    expect(await one.report('apply --yes')).toMatchObject({exit: 0, result: 'applied'});
    await eventually(async () => expect(await alarms()).not.toContain('CLAIMED_TWICE'), 40_000);
  });
});
