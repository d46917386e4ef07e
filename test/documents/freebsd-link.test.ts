/** The one test of the guide to HAST, CARP and devd, on the pair of our recipe. */

import {expect} from 'vitest';
import {waitFor} from '../cluster/harness/wait-for.ts';
import {askStatus} from '../cluster/kit/status.ts';
import {Client} from '../recipes/kit/client.ts';
import {freebsdTest, redisTraffic, setUpRecipe} from '../recipes/kit/freebsd.ts';

freebsdTest('the service follows when its interface goes down', {}, async (machines, cluster) => {
  const {active, standby} = await setUpRecipe(machines);
  const client = await Client.plug(cluster, redisTraffic);
  await client.start();
  await client.served();

  const downMs = performance.now();
  await active.type('ifconfig em0 down');
  const isThere = async (): Promise<boolean> =>
    (await askStatus(standby.node)).stateOf('cache', standby.name) === 'STARTED';
  await waitFor('the other node runs it', isThere, 120_000);
  console.info(`moved after ${(performance.now() - downMs).toFixed(0)} ms`);

  expect((await askStatus(active.node)).stateOf('cache', active.name)).toBe('STOPPED');
  expect(await active.type('hastctl status disk1')).toContain('secondary');
  await client.served();
  expect(await client.lost()).toEqual([]);
});
