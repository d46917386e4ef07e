/**
 * The client also counts it as a failure if another web server answers than at first. Each HAProxy
 * gives the first web server to its first client, which is another one.
 */

import {rmSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import type {Cluster} from '../cluster/harness/cluster.ts';
import {siteIn, startAt} from '../emulators/hypervisors/site.ts';
import {recipeTest} from './kit/recipe-test.ts';

async function startWebServer(cluster: Cluster, address: string): Promise<void> {
  const site = await siteIn(cluster, address);
  writeFileSync(join(site.directory, 'index.html'), `${address}\n`);
  const serve = `echo up; exec busybox httpd -f -p ${address}:80 -h ${site.directory}`;
  await startAt(site, ['sh', '-c', serve], 'up');
}

/** A client is remembered on both nodes only once the two HAProxies have found each other. */
const otherClient = `
until ss -N "$1" -Htn state established | grep -q ':1024\\b'; do sleep 0.1; done
ip addr add 10.50.0.78/24 dev eth0
curl --silent --fail --interface 10.50.0.78 http://10.50.0.100/
`;

/** The file has the name of the first web server. */
const visit = `
now=$(curl --silent --fail --max-time 2 http://10.50.0.100/)
[ -s "$1" ] || echo "$now" >"$1"
[ "$now" = "$(cat "$1")" ]
`;
let first = '';
let namespace = '';

recipeTest('haproxy', {
  service: 'balancer',
  watched: 'haproxy',
  around: async (cluster) => {
    first = join(cluster.shared, 'first-web-server');
    namespace = cluster.network.namespaceOf('node1');
    await siteIn(cluster, '10.50.0.254');
    for (const address of ['10.50.0.21', '10.50.0.22']) await startWebServer(cluster, address);
  },
  whileAllOff: () => rmSync(first, {force: true}),
  get prepare() {
    return ['sh', '-ec', otherClient, 'sh', namespace];
  },
  write: () => ['sh', '-ec', visit, 'sh', first],
});
