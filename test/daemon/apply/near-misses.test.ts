/** Misspelt names and old encodings, on two running daemons. Each test continues from the last. */

import {readFileSync, writeFileSync} from 'node:fs';
import {afterAll, beforeAll, describe, expect, test} from 'vitest';
import {exitCodes} from '../../../src/base/common/exit-codes.ts';
import {naming} from '../../naming.ts';
import {startPair, type Pair} from './pair.ts';

let pair: Pair;

beforeAll(async () => {
  pair = await startPair();
}, 120_000);
afterAll(() => pair.site.remove());

const shop = (more: string): string =>
  '[DEFAULT]\nnodes = node1 node2\norchestrate = no\nclass = none\n' +
  `[app#1]\nstart = /bin/true\nstop = /bin/true\n${more}\n`;

async function expectRefusal(line: string, ...names: readonly string[]): Promise<void> {
  const {exit, stderr} = await pair.one.ha(line);
  expect(exit, stderr).toBe(exitCodes.configuration);
  expect(stderr).toEqual(naming(...names, '--yes'));
}

describe('a misspelt name', {timeout: 120_000}, () => {
  test.each([
    ['chek = /bin/true', '"check"'],
    ['chek@node2 = /bin/true', '"check"'],
    ['[DEFUALT]\nmonitor = 5s', '"DEFAULT"'],
  ])('is refused in a service file: %s', async (line, meant) => {
    pair.one.write('shop.conf', shop(line));
    await expectRefusal('apply', 'shop.conf:8', meant);
    expect(pair.two.read('shop.conf')).toBeNull();
  });

  test('differs from other unknown keys, which are only warnings', async () => {
    pair.one.write('shop.conf', shop('maintained_by = ann'));
    expect(await pair.one.report()).toMatchObject({exit: 0, result: 'applied'});
  });

  test('is refused in cluster.conf, and by ha config set', async () => {
    const {one} = pair;
    const [cluster, service] = [one.read('cluster.conf')!, one.read('shop.conf')];
    one.write('cluster.conf', `${cluster}\n[fense#a-long-node-name]\ncommand = /bin/true\n`);
    await expectRefusal('apply --dry-run', 'cluster.conf', 'fence#');
    one.write('cluster.conf', cluster);
    await expectRefusal('config set shop --kw app#1.chek=/bin/true', '"check"');
    expect(one.read('shop.conf')).toBe(service);
  });

  test('is accepted with --yes, and then blocks only a second one', async () => {
    const {one} = pair;
    const text = shop('chek = /bin/true');
    one.write('shop.conf', text);
    expect(await one.report('apply --yes')).toMatchObject({exit: 0, result: 'applied'});
    one.write('shop.conf', `# The line moves.\n${text}`);
    expect(await one.report()).toMatchObject({exit: 0, result: 'applied'});
    expect(await one.ha('config rename shop store')).toMatchObject({exit: 0});
    one.write('store.conf', `${one.read('store.conf')}[app#2]\nstart = /bin/true\nchek = yes\n`);
    await expectRefusal('apply', 'store.conf:12');
  });
});

test(
  'an edit of all nodes keeps the bytes of a comment in Latin-1',
  {timeout: 120_000},
  async () => {
    const {one, two} = pair;
    const child = (parent: string): string =>
      `# caf\xe9\n${shop('').replace('[app', `parents = ${parent} # cr\xe8me\n[app`)}`;
    one.write('store.conf', shop(''));
    writeFileSync(one.path('child.conf'), child('store'), 'latin1');
    expect(await one.report('apply --yes')).toMatchObject({exit: 0, result: 'applied'});
    expect(await one.ha('config rename store depot')).toMatchObject({exit: 0});
    expect(readFileSync(two.path('child.conf'), 'latin1')).toBe(child('depot'));
  },
);
