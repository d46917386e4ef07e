/** `ha apply` tries a changed check before it can stop a healthy service. */

import {createServer} from 'node:http';
import type {AddressInfo} from 'node:net';
import {afterAll, beforeAll, expect, test} from 'vitest';
import {exitCodes} from '../../../src/base/common/exit-codes.ts';
import {eventually} from '../../eventually.ts';
import {startPair, type Pair} from './pair.ts';

const server = createServer((_, answer) => answer.end('fine'));
let pair: Pair;

beforeAll(async () => {
  await new Promise<void>((done) => server.listen(0, '127.0.0.1', done));
  pair = await startPair();
}, 120_000);
afterAll(async () => {
  server.close();
  await pair.site.remove();
});

const shop = '[DEFAULT]\nnodes = node2 node1\n[app#1]\ntype = simple\nstart = sleep 600\n';

test('a check that fails on the other node needs --yes', {timeout: 120_000}, async () => {
  const {one, two} = pair;
  const url = `check_url = http://127.0.0.1:${(server.address() as AddressInfo).port}/\n`;
  one.write('shop.conf', shop);
  expect(await one.report()).toMatchObject({exit: 0, result: 'applied'});
  await eventually(async () => {
    expect((await two.ha('status -c')).stdout).toMatch(/^shop .*node2=STARTED/m);
  }, 40_000);

  one.write('shop.conf', `${shop}${url}check_expect = fien\n`);
  expect(await one.report()).toMatchObject({
    exit: exitCodes.unsafe,
    result: 'unconfirmed',
    services: [{service: 'shop', isDangerous: true}],
  });
  expect(two.read('shop.conf')).toBe(shop);

  one.write('shop.conf', `${shop}${url}check_expect = fine\n`);
  expect(await one.report()).toMatchObject({exit: 0, result: 'applied'});
  expect((await one.ha('stop shop')).exit).toBe(0);
});
