/**
 * OpenSVC's guide to remote copy of HP 3PAR, with its files and its commands: a service is
 * relocated between two sites and back, and goes on at the second one when the first is gone. Where
 * ha differs on purpose, the command is read from the screen. array-proxy.test.ts has the guide's
 * proxy.
 */

import {describe, expect} from 'vitest';
import type {Cluster} from '../cluster/harness/cluster.ts';
import {clusterTest} from '../cluster/harness/cluster-test.ts';
import type {ClusterNode} from '../cluster/harness/node.ts';
import {chapter, checked, happens, intended, unseen} from '../cluster/harness/session.ts';
import {waitFor} from '../cluster/harness/wait-for.ts';
import {askStatus} from '../cluster/kit/status.ts';
import {Terminal} from '../cluster/kit/terminal.ts';
import type {Group} from '../emulators/threepar/state.ts';
import {naming} from '../naming.ts';
import {arrays, Geocluster, mountPoint, service} from './arrays/geocluster.ts';
import {arraySections} from './arrays/printed.ts';
import {done, failing, read, readAll, screenOf, type, untilStates} from '../cluster/kit/screen.ts';

const options = {disk: 'none', links: 1} as const;
const clusterFile = `[cluster]
nodes = node1 node2

[hb#1]
type = multicast
intf = eth0
timeout = 10

`;

const build: typeof Geocluster.build = (...parts) => unseen(() => Geocluster.build(...parts));

/** Types a command at a terminal, agrees to its question, and returns the screen. */
async function agreed(node: ClusterNode, line: string): Promise<string> {
  const terminal = await Terminal.type(node, line);
  await terminal.answers('continue: ', 'yes');
  const {code, screen} = await terminal.ends();
  expect(code, screen).toBe(0);
  return screen;
}

/** From the files of OpenSVC to a service that runs on node1. */
async function moveIn(cluster: Cluster): Promise<void> {
  const [node1, node2] = [cluster.node('node1'), cluster.node('node2')];
  chapter(
    "Import OpenSVC's configuration, and start the service",
    'node1 and node2 are at different sites, each with its own 3PAR array. The service is a ' +
      'container whose disk the arrays replicate asynchronously.',
  );
  const first = await failing(
    'The configuration has not been imported yet.',
    node1,
    `${service} print status`,
  );
  const unsafe = "The arrays' ssh keys belong to the user opensvc, who could replace them.";
  const imported = screenOf(
    await failing(unsafe, node1, read(screenOf(first), /ha import opensvc/)),
  );
  await failing(unsafe, node1, 'ha init');

  const found = await failing(unsafe, node1, 'ha check');
  expect([found.code, screenOf(found)]).toEqual([78, naming('HA_CONF_FILE_WRITABLE')]);
  for (const line of readAll(screenOf(found), /install [^"]+/)) {
    for (const node of cluster.nodes) await done(node, line);
  }
  for (const line of readAll(screenOf(found), /key = \S+\.key/)) {
    await done(node1, `sed -i '0,\\|^key = /home.*|s||${line}|' /etc/ha/cluster.conf`);
  }
  const checks = readAll(imported, /ha array check [\w.]+\w/);
  expect(checks).toEqual(arrays.map((name) => `ha array check ${name}`));
  for (const line of checks) {
    expect(await agreed(node1, line)).toEqual(naming('SHA256', 'super', 'MYRCG'));
  }
  for (const name of ['cluster.conf', `${service}.env`, 'secret.key']) {
    node2.configure({[name]: await node1.must(['cat', `/etc/ha/${name}`])});
  }
  happens('The operator copies /etc/ha to node2, and starts both daemons.');
  for (const node of cluster.nodes) await node.start(['ha', 'daemon'], 'daemon');
  for (const node of cluster.nodes) {
    await untilStates(node, service, {node1: 'STOPPED', node2: 'STOPPED'});
  }
  await done(node1, `${service} start`);
  await untilStates(node2, service, {node1: 'STARTED'});
}

/** Waits until `print status` has these resources, in this order. */
async function untilTree(node: ClusterNode, word: 'up' | 'down', group: string): Promise<void> {
  const disk = node.name === 'node1' ? '/dev/sdgq' : '/dev/sdfi';
  const rows = [
    `avail ${word}`,
    `container#0 .... ${word} ${service}`,
    ...(word === 'up' ? [`ip#1 ...E up ${service}@eth0`] : []),
    `vg#1pr .... ${word} ${disk}`,
    `vg#1 .... ${word} vg_svc1`,
    `fs#1 .... ${word} /dev/mapper/vg_svc1-rootdisk@${mountPoint}`,
    'sync up',
    `sync#1 .... up hp3par async ${group}`,
  ];
  await waitFor(`the service is ${word} on ${node.name}`, async () => {
    const {stdout} = await type(node, `${service} print status`);
    const lines = stdout.split('\n').map((line) => line.replace(/^[-|' ]+/, '').split(/ +/));
    const seen = lines.map((line) => line.join(' ')).filter((line) => rows.includes(line));
    if (seen.join() !== rows.join()) throw new Error(stdout);
    return true;
  });
}

/** The commands in a log, of the programs that the guide shows. */
const commandsOf = (screen: string): readonly string[] =>
  readAll(
    screen,
    /(?<=#\w+ +)(?:lxc-\w+|(?:u?mount|vgchange|kpartx|e2fsck|blockdev|\w+rcopy\w*) (?!for ).*)/,
  );

const note = (node: ClusterNode, text: string): Promise<string> =>
  done(node, `echo ${text} >>${mountPoint}/notes && sync -f ${mountPoint}/notes`);
const notes = (node: ClusterNode): Promise<string> => done(node, `xargs <${mountPoint}/notes`);

async function relocation(cluster: Cluster): Promise<void> {
  const [node1, node2] = [cluster.node('node1'), cluster.node('node2')];
  const sites = await build(cluster, {'cluster.conf': clusterFile + arraySections});
  await moveIn(cluster);
  await untilTree(node1, 'up', 'MYRCG');
  await untilTree(node2, 'down', 'MYRCG.r12345');
  const report = await intended(
    'The report finds that the emulated LVM differs from the real one.',
    () => type(node2, 'ha report --platform'),
  );
  expect(report.stdout).toMatch(/^as expected .* sync#1: /m);
  await note(node1, 'one');
  await sites.mapPartition(node1);

  chapter('Switch the service over to the second site');
  const stopped = await done(node1, `${service} stop`);
  expect(commandsOf(stopped)).toEqual([
    'lxc-stop',
    `umount ${mountPoint}`,
    'kpartx -d /dev/vg_svc1/rootdisk',
    'vgchange -a n vg_svc1',
    'vgchange --deltag @node1 vg_svc1',
  ]);
  expect(stopped).toMatch(/VG#1PR .*sg_persist .*--out /);
  await untilTree(node1, 'down', 'MYRCG');
  await done(node1, `${service} sync update`);
  expect(sites.sent()).toEqual([`${arrays[0]}: syncrcopy -w MYRCG`]);

  // The second node has seen its disk write-protected, and e2fsck would fail on it.
  await untilStates(node2, service, {node1: 'FROZEN_STOP'});
  const started = await done(node2, `${service} start`);
  expect(commandsOf(started)).toEqual([
    `syncrcopy -w MYRCG (on ${arrays[0]})`,
    `stoprcopygroup -f MYRCG (on ${arrays[0]})`,
    'setrcopygroup reverse -f -waittask MYRCG.r12345',
    'blockdev --setrw /dev/sdfi',
    'vgchange --addtag @node2 vg_svc1',
    'vgchange -a y vg_svc1',
    'e2fsck -p /dev/mapper/vg_svc1-rootdisk',
    `mount -t ext4 -o defaults,discard /dev/mapper/vg_svc1-rootdisk ${mountPoint}`,
    'lxc-start',
  ]);
  expect(started).toMatch(/VG#1PR .*sg_persist .*--reserve .*\/dev\/sdfi/);
  await done(node1, `busybox ping -q -c 1 -w 30 ${service}`);
  await note(node2, 'two');
  // Replication is not restarted: what is tested here does no harm there.
  await waitFor('the status shows that the replication is stopped', async () =>
    / sync#1 .* warn [^]*Stopped/.test((await type(node2, `${service} print status`)).stdout),
  );
  expect(sites.sent()).toHaveLength(3);
  for (const verb of ['resume', 'break', 'resume']) await done(node2, `${service} sync ${verb}`);
  expect(sites.sent()).toEqual(
    ['startrcopygroup', 'stoprcopygroup -f', 'startrcopygroup'].map(
      (command) => `${arrays[1]}: ${command} MYRCG.r12345`,
    ),
  );
  await untilTree(node2, 'up', 'MYRCG.r12345');

  checked('A switchover replicates the last changes before it reverses the Remote Copy group.');
  checked('The replication stays stopped until the operator runs `sync resume`.');

  chapter('Switch back with the same commands');
  await unseen(() => sites.protect(node1));
  for (const verb of ['stop', 'sync update']) await done(node2, `${service} ${verb}`);
  await untilStates(node1, service, {node2: 'FROZEN_STOP'});
  for (const verb of ['start', 'sync resume']) await done(node1, `${service} ${verb}`);
  expect(await notes(node1)).toBe('one two\n');
  checked('After the switch back, the data written at both sites is present.');

  chapter("Swap the arrays' roles");
  await untilStates(node2, service, {node1: 'STARTED'});
  const early = await failing('The service is still running.', node2, `${service} sync swap`);
  await done(node1, read(screenOf(early), /ha stop \S+/));
  await untilStates(node2, service, {node1: 'FROZEN_STOP', node2: 'FROZEN_STOP'});
  const atPrimary = await failing(
    'A swap must be run at the secondary site.',
    node1,
    `${service} sync swap`,
  );
  expect(atPrimary.stderr).toContain('(wrong-role)');
  await done(node2, `${service} sync swap`);
  const group = sites.bench.read().arrays[arrays[1]]!.groups['MYRCG.r12345'];
  expect(group).toMatchObject({current: 'primary', status: 'Started'});
  checked('A swap is refused while the service runs, and at the primary site.');
}

async function disaster(cluster: Cluster): Promise<void> {
  const [node1, node2] = [cluster.node('node1'), cluster.node('node2')];
  // Where OpenSVC 1.x has the arrays.
  const auth = arraySections.replaceAll('array#', '');
  const sites = await build(cluster, {'cluster.conf': clusterFile, 'auth.conf': auth});
  chapter(
    'Disaster recovery needs an operator',
    'A new pair of nodes is set up as before, and then loses its first site. A failover to an ' +
      'asynchronous replica loses the latest writes, so understudy never performs it ' +
      'unattended.',
  );
  await unseen(() => moveIn(cluster));
  await note(node1, 'one');
  await done(node1, `${service} sync update`);
  // Written after the last update: it is lost, and nothing else.
  await note(node1, 'late');
  await sites.loseFirst();
  happens('The array at the first site fails too.');
  sites.sent();
  await waitFor('node2 reports node1 as unreachable', async () => {
    return (await askStatus(node2)).nodes['node1']?.state === 'silent';
  });

  // The guide types `start` alone. But nothing proves that node1 is off, and data will be lost.
  const unproved = await failing(
    'Nobody has confirmed that node1 is powered off.',
    node2,
    `${service} start`,
  );
  expect(unproved.code).toBe(106);
  const explained = screenOf(
    await failing(
      'The service is down, and `ha explain` says what to do.',
      node2,
      read(screenOf(unproved), /ha explain \S+/),
    ),
  );
  await done(node2, read(explained, /ha confirm-dead node1 --i-have-checked/));
  const unordered = await failing(
    'A start that loses data requires --force.',
    node2,
    `${service} start`,
  );
  expect([unordered.code, unordered.stderr]).toEqual([1, naming('(no-order)')]);
  expect(sites.sent()).toEqual([]);
  checked('After a disaster, no array is changed without `ha confirm-dead` and --force.');
  const forced = await agreed(node2, read(screenOf(unordered), /ha start \S+ --force/));
  const failover = 'setrcopygroup failover -f -waittask MYRCG.r12345';
  expect(forced.split('continue: ')[0]).toEqual(naming(failover, / after \d{4}-/));
  expect(sites.sent()).toEqual([`${arrays[1]}: ${failover}`]);
  expect(await notes(node2)).toBe('one\n');
  checked('Only the writes since the last replication are lost.');
  await note(node2, 'two');

  // The dead node does not hold back a revert. Only the loss of data does.
  await done(node2, `${service} stop`);
  const revert = await failing(
    'A revert would discard the writes made at the second site.',
    node2,
    `${service} sync revert`,
  );
  expect([revert.code, revert.stderr]).toEqual([107, naming('--force')]);
  await done(node2, `${service} start`);

  chapter('Fail back to the first site');
  await unseen(() => sites.bringFirstBack());
  happens('The first site is back online, but its data is outdated.');
  await node1.start(['ha', 'daemon'], 'daemon');
  for (const node of cluster.nodes) {
    await untilStates(node, service, {node1: 'STOPPED', node2: 'STARTED'});
  }
  await wayBack(cluster, sites);
}

/** In whatever state the first array returns, its old data is not used. */
async function wayBack(cluster: Cluster, sites: Geocluster): Promise<void> {
  const [node1, node2] = [cluster.node('node1'), cluster.node('node2')];
  const returnsAs = async (change: Partial<Group>, reason: string): Promise<string> => {
    sites.bench.change((state) => Object.assign(state.arrays[arrays[0]]!.groups['MYRCG']!, change));
    const why = `The first array's outdated data must not be used (${reason}).`;
    const asked = await failing(why, node1, `${service} sync verify`);
    expect([asked.code, asked.stderr]).toEqual([1, naming(`(${reason})`)]);
    return asked.stderr;
  };
  const form = /ha sync recover \S+ --node node2 --force/;
  const recover = read(await returnsAs({}, 'promoted-elsewhere'), form);
  expect(await returnsAs({current: 'secondary'}, 'stopped-before')).toContain(recover);
  expect(await returnsAs({current: 'primary', status: 'Failsafe'}, 'failsafe')).toContain(recover);

  const recovered = await done(node1, recover);
  await done(node2, read(recovered, /ha stop [^,]+/));
  await untilStates(node2, service, {node1: 'FROZEN_STOP', node2: 'FROZEN_STOP'});
  await done(node2, read(recovered, /ha sync restore \S+ --node node2/));
  await untilStates(node1, service, {node2: 'FROZEN_STOP'});
  expect(await done(node1, `${service} start`)).toContain('blockdev --setrw /dev/sdgq');
  expect(await notes(node1)).toBe('one two\n');
  await untilTree(node1, 'up', 'MYRCG');
  checked("The first array's outdated data is never used, in whatever state the array returns.");
}

describe('a service of two sites', () => {
  clusterTest('is relocated, and back', options, relocation);
  clusterTest('goes on at the second site when the first is gone', options, disaster);
});
