/** A hint of the system reaches the drivers of the daemon, and is answered at once. */

import {afterEach, beforeEach, expect, test} from 'vitest';
import {Site, type TestDaemon} from './harness.ts';

let site: Site;
let node1: TestDaemon;

beforeEach(async () => {
  site = await Site.create();
  site.writeConf(
    'disks.conf',
    '[DEFAULT]\nnodes = node1 node2\n[disk#1]\ntype = hast\nname = disk1\n',
  );
  node1 = await site.daemon('node1').up();
}, 60_000);
afterEach(() => site.remove());

test('a hint makes the daemon look again at what it concerns', async () => {
  const hint = async (words: readonly string[]): Promise<string> => {
    const request = {
      op: 'hint',
      node: null,
      actor: 'reader',
      hint: {source: 'hast', words},
    } as const;
    return (await node1.ask(request)).text;
  };
  expect(await hint(['role', 'disk9', 'init', 'primary'])).toMatchSnapshot();
  expect(await hint(['split-brain', 'disk1'])).toBe('checking disks');
}, 60_000);
