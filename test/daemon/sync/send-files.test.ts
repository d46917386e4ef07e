/** What an order says if it copies the files of a service to no node. */

import {expect, test} from 'vitest';
import type {FilesPorts} from '../../../src/daemon/sync/ports.ts';
import {sendFiles} from '../../../src/daemon/sync/send-files.ts';
import {nodeName} from '../../../src/base/common/ids.ts';
import {accept, twoLinks} from '../../config/support.ts';

const app = '[app#1]\nstart = /bin/true\nstop = /bin/true\ncheck = /bin/true\n';

/** No node gets anything, so nothing else of the daemon is needed. */
const ports = {node: nodeName('node1'), ownerOf: () => null} as unknown as FilesPorts;

test.each([
  [
    'nodes',
    'nodes = node1\ndrpnodes = node2',
    'skips the nodes in "drpnodes". To copy to them, run: ha sync drp web',
  ],
  [
    'drp',
    'nodes = node1 node2',
    'skips the nodes in "nodes". To copy to them, run: ha sync nodes web',
  ],
  ['nodes', 'nodes = node1', 'no other node to copy the files to'],
] as const)('the order %s for a service with %j names the right one', async (verb, nodes, text) => {
  const files = {'cluster.conf': twoLinks, 'web.conf': `[DEFAULT]\n${nodes}\n${app}`};
  const order = {verb, force: false, dryRun: false, scheduled: false, actor: 'test'};
  const service = accept(files).services[0]!;
  const end = await sendFiles({...order, service}, ports);
  expect(end).toEqual({exit: 0, text: expect.stringContaining(text)});
});
