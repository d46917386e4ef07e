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

/** The file has the name of the first web server. */
const visit = `
now=$(curl --silent --show-error --fail --max-time 2 http://10.50.0.100/)
[ -s "$1" ] || echo "$now" >"$1"
[ "$now" = "$(cat "$1")" ] || { echo "another web server has answered: $now" >&2; exit 1; }
`;

/** Waits until node2 knows the client. A connection between the peers does not show that yet. */
const firstVisits = `
ip addr add 10.50.0.78/24 dev eth0
curl --silent --fail --interface 10.50.0.78 http://10.50.0.100/
curl --silent --fail http://10.50.0.100/ >"$1"
until echo 'show table web' | socat - "$2" | grep -q key=10.50.0.77; do sleep 0.1; done
`;
let first = '';
let socket = (): string => '';

recipeTest('haproxy', {
  service: 'balancer',
  watched: 'haproxy',
  hangsInGate: true,
  around: async (cluster) => {
    first = join(cluster.shared, 'first-web-server');
    socket = () => cluster.node('node2').path('/run/haproxy.sock');
    await siteIn(cluster, '10.50.0.254');
    for (const address of ['10.50.0.21', '10.50.0.22']) await startWebServer(cluster, address);
  },
  whileAllOff: () => rmSync(first, {force: true}),
  get prepare() {
    return ['sh', '-ec', firstVisits, 'sh', first, socket()];
  },
  write: () => ['sh', '-ec', visit, 'sh', first],
});
