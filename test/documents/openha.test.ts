/**
 * A session with OpenHA as its users know it: their three files, their commands, their words. The
 * transcript is that of OpenSVC's "Getting Started" with OpenHA; pids and times differ. What the
 * script of the service is, "SERVICE.cluster", is a link to us, as it was one to OpenSVC.
 */

import {readFileSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {describe, expect} from 'vitest';
import {naming} from '../naming.ts';
import {partBlocks} from '../recipes/kit/blocks.ts';
import {typeBlocks} from '../recipes/kit/type-blocks.ts';
import {clusterTest} from '../cluster/harness/cluster-test.ts';
import type {Cluster} from '../cluster/harness/cluster.ts';
import {projectRoot, type ClusterNode} from '../cluster/harness/node.ts';
import {makeSecret, transitionsOf} from '../cluster/kit/pair.ts';
import {done, failing} from '../cluster/kit/screen.ts';
import {askStatus} from '../cluster/kit/status.ts';
import {chapter, checked, happens, intended} from '../cluster/harness/session.ts';
import {waitFor} from '../cluster/harness/wait-for.ts';
import {witnessedService, type WitnessedService} from '../cluster/harness/witnessed-service.ts';

const service = 'p26.opensvc.com';
const script = '/etc/opensvc/p26.opensvc.com.cluster';
const lun = '/dev/mapper/14f504e46494c45526967724d32682d553243692d4f336a4c';
const bin = '/usr/local/cluster/bin';
const refusal =
  "a cluster manager controls this service: use the cluster manager's commands, " +
  'or add --cluster to bypass it\n';

const files = {
  nodes: 'node1\nnode2\n',
  monitor: `node1 net eth0 239.131.50.10 1234 10
node1 dio ${lun} 0 10
node2 net eth0 239.131.50.10 4321 10
node2 dio ${lun} 2 10
`,
};
const secret = makeSecret();
const typed = {isTyped: true};

/** What OpenSVC knows of the service; without its last section OpenSVC ran it alone. */
const env = (app: string): string => `[DEFAULT]
nodes = node1 node2
class = data

[app#0]
script = ${app}
start = 10
stop = 90
check = yes

[hb#0]
type = OpenHA
`;

/** The same service. Its start waits until the file exists. */
function slowStart({script: app}: WitnessedService, file: string): string {
  const path = `${app}.slow`;
  const wait = `[ "$1" != start ] || while [ ! -e ${file} ]; do sleep 0.05; done`;
  writeFileSync(path, `#!/bin/sh\n${wait}\nexec ${app} "$@"\n`, {mode: 0o755});
  return path;
}

/** /usr/local/cluster/bin with `service` and `hb`, and the links of OpenSVC where they were. */
async function installOldFiles(node: ClusterNode, app: string): Promise<void> {
  const ha = join(projectRoot, 'bin/ha');
  const old = {
    '/usr/local/cluster/conf/nodes': files.nodes,
    '/usr/local/cluster/conf/monitor': files.monitor,
    '/usr/local/cluster/conf/services': '',
  };
  const write = ([path, text]: readonly string[]): string => `cat >${path} <<'END'\n${text}END`;
  const lines = [
    'set -e',
    'mount -t tmpfs none /usr/local',
    `mkdir -p ${bin} /usr/local/cluster/conf /etc/opensvc`,
    ...['service', 'hb', 'svcmon', 'om', '../ezha.init'].map((one) => `ln -s ${ha} ${bin}/${one}`),
    `ln -s ${ha} ${script}`,
    `ln -s ${ha} /etc/opensvc/${service}`,
    ...Object.entries(old).map(write),
    write([`/etc/opensvc/${service}.env`, env(app)]),
  ];
  await node.must(['sh', '-c', lines.join('\n')]);
}

async function prepare(node: ClusterNode, app: string): Promise<void> {
  node.configure({'secret.key': secret});
  await installOldFiles(node, app);
  for (const words of [
    [`/etc/opensvc/${service}`, 'start'],
    ['/usr/local/cluster/ezha.init', 'start'],
  ]) {
    const why = 'The old commands do not work until the configuration has been imported.';
    const refused = await intended(why, () => node.exec(words, typed));
    expect(refused).toMatchObject({code: 3, stderr: naming('ha import openha')});
  }
  await node.must(['ha', 'import', 'openha'], typed);
  await node.must(['cp', `/etc/opensvc/${service}.env`, '/etc/ha'], typed);
  const created = await node.must(
    [`${bin}/service`, '-a', service, script, 'node1', 'node2', '/bin/true'],
    typed,
  );
  expect(created.split('\n')).toEqual([naming(service), naming('done'), 'Done.', '']);
}

function table(node1: string, node2: string): string {
  return `1 service(s) defined:
Service: ${service}
	Primary  : node1, ${node1}
	Secondary: node2, ${node2}
`;
}

/** Asks as the user does, again and again, and keeps each answer that differs from the last one. */
async function watch(node: ClusterNode, seen: string[], last: string): Promise<void> {
  await waitFor(`\`service -s\` shows ${last.match(/node\d, \w+/g)!.join(' and ')}`, async () => {
    const text = await node.must([`${bin}/service`, '-s'], typed);
    if (seen.at(-1) !== text) seen.push(text);
    if (text !== last) throw new Error(text);
    return true;
  });
}

async function transitions(node: ClusterNode): Promise<readonly string[]> {
  return transitionsOf(await node.must(['ha', 'events', '--json', '--service', service]));
}

async function session(cluster: Cluster): Promise<void> {
  const [node1, node2] = [cluster.node('node1'), cluster.node('node2')];
  const witnessed = witnessedService('p26', cluster.shared);
  const mayStart = join(cluster.shared, 'may-start');
  const app = slowStart(witnessed, mayStart);
  chapter(
    "Import OpenHA's configuration on a new pair of nodes",
    "OpenHA's files define heartbeats by multicast and through a shared disk, but no fencing. " +
      "OpenHA's commands `service` and `hb` are now links to `ha`.",
  );
  for (const node of cluster.nodes) await prepare(node, app);
  for (const node of cluster.nodes) await node.start(['ha', 'daemon'], 'daemon');
  happens('The daemons start on both nodes.');

  for (const node of cluster.nodes) await watch(node, [], table('FROZEN_STOP', 'FROZEN_STOP'));
  await waitFor('`hb -s` shows all four heartbeats as UP', async () => {
    const lines = (await node1.must([`${bin}/hb`, '-s'], typed)).trimEnd().split('\n');
    const at = String.raw`updated at [A-Z][a-z]{2} [ \d]\d \d\d:\d\d:\d\d`;
    const media = ['eth0:239.131.50.10:1234', `${lun}:0`, 'eth0:239.131.50.10:4321', `${lun}:2`];
    return (
      lines.length === media.length &&
      media.every((medium, index) =>
        new RegExp(String.raw`^interface ${medium} pid \d+ status UP, ${at}$`).test(
          lines[index] ?? '',
        ),
      )
    );
  });

  checked('A new service is FROZEN_STOP on both nodes, and all four heartbeats are UP.');

  chapter(
    'Unfreeze the service',
    'As in OpenHA, a new service is frozen. It starts when it is unfrozen.',
  );
  const seen: string[] = [];
  await node1.must([`${bin}/service`, '-A', service, 'unfreeze'], typed);
  await watch(node1, seen, table('STARTING', 'FROZEN_STOP'));
  writeFileSync(mayStart, '');
  await watch(node1, seen, table('STARTED', 'FROZEN_STOP'));
  // All states but STARTING last some milliseconds: who asks may miss them, the journal not.
  const order = ['UNKNOWN', 'STOPPED', 'START_READY', 'STARTING', 'STARTED'];
  const tables = order.map((state) => table(state, 'FROZEN_STOP'));
  expect(tables.filter((one) => seen.includes(one))).toEqual(seen);
  expect((await transitions(node1)).slice(-order.length)).toEqual(order);
  checked(`An unfrozen service passes through ${order.join(', ')}.`);

  await node2.must([`${bin}/service`, '-A', service, 'unfreeze'], typed);
  for (const node of cluster.nodes) await watch(node, [], table('STARTED', 'STOPPED'));

  const tree = await node1.must([`/etc/opensvc/${service}`, 'print', 'status'], typed);
  expect(tree).toMatch(/^p26\.opensvc\.com\noverall {19}up\n\|- avail {18}up\n/);
  expect(tree).toMatch(/ app#0 +\S{4} up /);
  const refused = await failing(
    'This stop would bypass the cluster manager.',
    node1,
    `/etc/opensvc/${service} stop`,
  );
  expect(refused).toMatchObject({code: 1, stdout: expect.stringContaining(refusal)});
  expect(await node1.must([`${bin}/service`, '-s'], typed)).toBe(table('STARTED', 'STOPPED'));
  checked('A stop that bypasses the cluster is refused.');

  expect(witnessed.entries().map(({node, what}) => `${node} ${what}`)).toEqual([
    'node1 start',
    'node1 started',
  ]);
  expect(readFileSync(join(node1.directory, 'conf/services'), 'utf8')).toContain(service);
  expect(await node1.must([`${bin}/svcmon`], typed)).toMatch(
    /^Threads[^]*^Nodes[^]*STARTED +STOPPED/m,
  );
  expect(await node1.must([`${bin}/om`, service, 'print', 'status'], typed)).toMatch(/avail +up/);

  await cutPowerWithoutFencing(cluster, witnessed);
  await node1.powerOn();
  await installOldFiles(node1, app);
  await node1.start(['ha', 'daemon'], 'daemon');
  await watch(node1, [], table('STOPPED', 'STARTED'));
  await addFencing(cluster);
  await cutPowerWithFencing(cluster, witnessed);
}

async function cutPowerWithoutFencing(
  cluster: Cluster,
  witnessed: WitnessedService,
): Promise<void> {
  const [node1, node2] = [cluster.node('node1'), cluster.node('node2')];
  chapter(
    'A power cut without fencing needs an operator',
    'The service holds data, and node2 cannot be sure that node1 has stopped writing. To avoid a ' +
      'split brain, node2 waits until the operator confirms that node1 is powered off. ' +
      'The next act automates this.',
  );
  await node1.powerOff();
  witnessed.noteOff('node1');
  await waitFor('`ha status` asks for a confirmation', async () => {
    const why = 'The service is down, and `ha status` says what to do.';
    return (await failing(why, node2, 'ha status')).stdout.includes('ha confirm-dead node1');
  });
  await waitFor('node2 accepts the confirmation', () =>
    node2.must(['ha', 'confirm-dead', 'node1', '--i-have-checked'], typed),
  );
  await waitFor('node2 runs the service', async () =>
    (await node2.must([`${bin}/service`, '-s'], typed)).includes('node2, STARTED'),
  );
  checked('Without fencing, the other node takes over only after `ha confirm-dead`.');
}

async function addFencing({nodes}: Cluster): Promise<void> {
  chapter(
    'Add fencing',
    'With fencing, a node powers its unreachable peer off through the management controller ' +
      '(IPMI), so it no longer needs a confirmation from the operator.',
  );
  await typeBlocks(
    nodes.map((node) => ({name: node.name, node, type: (lines) => done(node, lines)})),
    partBlocks('docs/migration-opensvc.md#openha').filter(({section}) => section === 'Add fencing'),
  );
  await waitFor('node1 has tested the fence device', async () =>
    (await done(nodes[0]!, 'ha status')).includes('takeover possible'),
  );
}

async function cutPowerWithFencing(cluster: Cluster, witnessed: WitnessedService): Promise<void> {
  const [node1, node2] = [cluster.node('node1'), cluster.node('node2')];
  chapter('A power cut with fencing: unattended failover');
  await node2.powerOff();
  witnessed.noteOff('node2');
  await waitFor('node1 has fenced node2 and runs the service', async () =>
    (await node1.must([`${bin}/service`, '-s'], typed)).includes('node1, STARTED'),
  );
  expect((await askStatus(node1)).nodes['node2']?.state).toBe('dead');
  const starts = witnessed.entries().filter(({what}) => what === 'started');
  expect(starts.map(({node}) => node)).toEqual(['node1', 'node2', 'node1']);
  happens('node1 has fenced node2 and taken over, without any command from the operator.');
  await done(node1, `ha events --service ${service} --limit 5`);
  checked("With fencing added to OpenHA's configuration, the other node takes over unattended.");
}

describe("OpenHA's own session", () => {
  const options = {links: 1, diskPath: lun, bmcs: true};
  clusterTest('with its files, its commands and its states', options, session);
});
