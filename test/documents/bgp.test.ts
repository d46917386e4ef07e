/** The recipe for BGP, with Debian's BIRD on both machines and on the router. */

import {writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {expect} from 'vitest';
import {must} from '../cluster/harness/command.ts';
import {waitFor} from '../cluster/harness/wait-for.ts';
import {askStatus, askView} from '../cluster/kit/status.ts';
import {page} from '../docs/pages.ts';
import {siteIn, startAt} from '../emulators/hypervisors/site.ts';
import type {Machine} from '../recipes/kit/machine.ts';
import {untilReady} from '../recipes/kit/ready.ts';
import {recipeTest} from '../recipes/kit/recipe-test.ts';

const address = '192.0.2.100';
/** Far less than the hold time of BGP, which is 240 s. */
const rerouteMs = 60_000;
let onRouter: readonly string[] = [];
const fetching = (): readonly string[] => [...onRouter, 'curl', '-sfm2', `http://${address}/`];

async function untilServedBy({name, node}: Machine): Promise<void> {
  const look = async (): Promise<boolean> => {
    const route = await must([...onRouter, 'ip', 'route', 'show', address]);
    expect(route).toContain(` via 10.50.0.${node.number} `);
    await must(fetching());
    return true;
  };
  await waitFor(`the router sends to ${name}, which answers`, look, rerouteMs);
}

recipeTest('bgp', {
  service: 'site',
  async around(cluster) {
    const site = await siteIn(cluster, '10.50.0.254');
    onRouter = ['nsenter', `--net=/run/netns/${site.namespace}`];
    const [, printed] = /```conf router\n([^`]+)/.exec(
      page('docs/recipes/routed-addresses.md').text,
    )!;
    const file = join(site.directory, 'bird.conf');
    writeFileSync(file, `log stderr {info};\n${printed}`);
    await startAt(site, ['bird', '-f', '-c', file, '-s', join(site.directory, 'ctl')], 'Started');
  },
  write: fetching,
  async after({network}, machines) {
    const [first, second] = machines as [Machine, Machine];
    const toFirst = async (): Promise<void> => {
      if ((await untilReady(machines, 'site')) !== first) await first.type('ha switch site');
      await untilServedBy(first);
      expect(await untilReady(machines, 'site')).toBe(first);
    };
    // For a moment after any move the status is not OK, so the cause has to be there too.
    const expectNotOk = async (): Promise<void> => {
      for (const {name, node} of machines) {
        await waitFor(`${name} knows of the failed check`, async () => {
          const {instances} = (await askView(node)).services[0]!;
          const checks = instances.find((one) => one.node === first.name)?.readiness?.checks;
          return checks?.some(({about, word}) => about === 'track#1' && word === 'not-ready');
        });
        expect((await askStatus(node)).level).not.toBe('OK');
      }
    };

    // BIRD runs, but has no session.
    await toFirst();
    await first.type('birdc disable uplink');
    await untilServedBy(second);
    await expectNotOk();
    await first.type('birdc enable uplink');

    // No last packet gets out, and the router prefers node1: only BFD can end its route.
    await toFirst();
    await network.cut('node1');
    await untilServedBy(second);
    await network.plugIn('node1');

    // BIRD dies, and can not be started again.
    await toFirst();
    await first.type('echo nonsense >>/etc/bird/bird.conf');
    for (const pid of first.node.pidsOf('bird')) process.kill(pid, 'SIGKILL');
    await untilServedBy(second);
    await expectNotOk();
  },
});
