/** Debian's agents, as `ha check` reads them. */

import {expect, test} from 'vitest';
import {agentFact} from '../../src/config/io/host.ts';

test.each([
  ['openstack-virtual-ip', ['attrd_updater']],
  ['IPaddr2', []],
  ['VirtualDomain', []],
])('the agent %s needs of Pacemaker: %j', async (agent, calls) => {
  const fact = await agentFact(`heartbeat/${agent}`, {mayRun: true, deadlineMs: 30_000});
  expect(fact.pacemakerCalls).toEqual(calls);
});
