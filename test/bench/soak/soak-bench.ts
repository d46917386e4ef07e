/**
 * Runs 50 services for hours: a PostgreSQL database with clients that write, an address for its
 * readers, and 48 small servers. The nodes keep their leases in a real MinIO bucket, send alerts to
 * a receiver, and answer readers of the HTTP port. In each round, the database and some of the
 * servers are switched over, and then a link fails for a while. The dead time is long, so that the
 * benchmark can run beside other tests.
 */

import {readFileSync, writeFileSync} from 'node:fs';
import {loadavg} from 'node:os';
import {dirname, join} from 'node:path';
import {setTimeout as delay} from 'node:timers/promises';
import {addressOf} from '../../chaos/postgresql/clients.ts';
import {equipment, faultsOf, setUp, unblock} from '../../chaos/postgresql/database.ts';
import type {Database} from '../../chaos/postgresql/database.ts';
import {recipeSection, replaced, undamped} from '../../chaos/postgresql/set-up.ts';
import {explained} from '../../cluster/harness/cluster-test.ts';
import {startCluster} from '../../cluster/harness/cluster.ts';
import {clusterObstacle} from '../../cluster/harness/obstacle.ts';
import {renewClaim} from '../../cluster/harness/run-names.ts';
import {startOnStation} from '../../cluster/harness/station-process.ts';
import {bucketKey, bucketUrl, plugBucket} from '../../cluster/kit/bucket.ts';
import {row, type Row} from '../measure.ts';
import {compared, lineOf, sampleOf, type Sample} from './samples.ts';

const sampleMs = 30_000;
/** Each node is the primary for the same part of each half hour. */
const roundMs = 300_000;
const linkDownMs = 60_000;
const alertPort = '8080';
const visitor = new URL('./visitor-process.ts', import.meta.url);

const serverCount = 48;
/**
 * Each server moves twice in each half hour. Every quarter of a run of two hours then sees the same
 * placement, so that the quarters can be compared.
 */
const serversPerRound = 16;

/**
 * These rounds are played without a pause before the measurement begins, so that what a daemon does
 * only rarely, such as compacting its saved state, has happened once. The number is a multiple of
 * six, after which each service is back on its first node.
 */
const warmUpRounds = 30;

const sections = `[hb#3]
type = bucket
url = ${bucketUrl}
credentials_file = /etc/ha/bucket.key

[web]
listen = *:7780
look = everyone

[alert#1]
webhook = http://10.50.0.77:${alertPort}/
after = 5s
remind = 5m

`;

/** A second service, for which the nodes run their guard. */
const readers = `cat >/etc/ha/reads.conf <<'END'
[DEFAULT]
nodes = node1 node2
class = address
soft_affinity = db:standby

[ip#1]
ipname = 10.50.0.101
ipdev = eth0
END
`;

/** Each server has an address and a process. */
const servers = `for number in $(seq ${serverCount}); do
cat >/etc/ha/server$number.conf <<END
[DEFAULT]
nodes = node1 node2
class = address

[ip#1]
ipname = 10.50.0.$((110 + number))
ipdev = eth0

[app#1]
type = simple
start = /bin/sleep 100000$number
END
done
`;

const saveKey = `(umask 077; echo '${bucketKey.trim()}' >/etc/ha/bucket.key)\n`;

const dropBeats = `table inet blocked { chain in {
  type filter hook input priority 0; iifname eth1 meta l4proto udp drop; }; }`;

const say = (text: string): void =>
  void process.stderr.write(`${new Date().toISOString().slice(11, 19)} ${text}\n`);

export async function soakBench(minutes: number): Promise<readonly Row[]> {
  const obstacle = clusterObstacle();
  if (obstacle !== null) throw new Error(obstacle);
  const cluster = await startCluster(equipment);
  try {
    const patient = replaced(undamped(recipeSection('Set up')), '[cluster]\n', '$&dead = 20s\n');
    const watched = replaced(patient, '[hb#1]\n', `${sections}$&`);
    const keyed = replaced(watched, /^ha init$/gm, `${saveKey}$&`);
    const more = `${readers}${servers}`.replaceAll('$', '$$$$');
    const blocks = replaced(keyed, 'cat >/etc/ha/db.conf', `${more}$&`);
    await plugBucket(cluster, 'minio');
    return await soak(await setUp(cluster, blocks, {pauseMs: 500}), minutes * 60_000);
  } catch (error) {
    throw explained(error, cluster);
  } finally {
    await cluster.close();
  }
}

async function soak(database: Database, lengthMs: number): Promise<readonly Row[]> {
  const {cluster, clients} = database;
  const file = join(cluster.shared, 'visits');
  writeFileSync(file, '');
  const hosts = cluster.nodes.map(addressOf);
  await startOnStation(cluster.network.namespaceOf('client'), visitor, [alertPort, file, ...hosts]);
  const counts = (): Readonly<Record<string, number>> => {
    const lines = readFileSync(file, 'utf8').split('\n');
    const kinds = ['alerts', 'answers', 'streams', 'failed reads'];
    const found = kinds.map((kind) => [kind, lines.filter((line) => line === kind).length]);
    return {commits: clients.confirmed, ...Object.fromEntries(found)};
  };
  const daemons = (): readonly string[] =>
    cluster.nodes.map((node) => readFileSync(node.path('/run/ha/daemon.pid'), 'utf8'));
  const first = daemons();
  const early = await warmUp(database);
  const [samples, late] = await Promise.all([
    watch(database, lengthMs, counts),
    playRounds(database, lengthMs),
  ]);
  const switches = [...early, ...late];
  const faults = await faultsOf(database);
  for (const fault of faults) say(fault);
  const none = (what: string, value: number): Row => row({what, value, unit: '', atMost: 0});
  const some = (what: string, value: number): Row => {
    return {...row({what, value, unit: ''}), target: '> 0', met: value > 0};
  };
  const {'failed reads': failedReads = 0, ...done} = counts();
  return [
    ...Object.entries(done).map(([what, value]) => some(what, value)),
    row({what: 'failed reads', value: failedReads, unit: ''}),
    some('switches', switches.filter(Boolean).length),
    none('failed switches', switches.filter((isDone) => !isDone).length),
    none('lost commits, or two primaries', faults.length),
    none('daemons that ended', daemons().filter((pid, index) => pid !== first[index]).length),
    ...compared(samples),
  ];
}

async function watch({cluster}: Database, lengthMs: number, counts: () => object) {
  const samples: Sample[] = [];
  const beganMs = performance.now();
  for (let dueMs = sampleMs; dueMs <= lengthMs; dueMs += sampleMs) {
    await delay(Math.max(0, beganMs + dueMs - performance.now()));
    renewClaim(dirname(cluster.shared));
    const found = cluster.nodes.map(sampleOf);
    samples.push(found.flat());
    say(`minute ${dueMs / 60_000}, load ${loadavg()[0]!.toFixed(1)}: ${JSON.stringify(counts())}`);
    for (const [index, {name}] of cluster.nodes.entries()) say(`${name}: ${lineOf(found[index]!)}`);
  }
  return samples;
}

/** Returns the services that are switched over in a round. The servers take turns. */
function switchedIn(round: number): readonly string[] {
  const serverAt = (_: unknown, index: number): string =>
    `server${((round * serversPerRound + index) % serverCount) + 1}`;
  return ['db', ...Array.from({length: serversPerRound}, serverAt)];
}

/** Returns for each switchover whether it has worked. */
async function switchOver({machines}: Database, round: number): Promise<readonly boolean[]> {
  const {node} = machines[round % machines.length]!;
  const switches: boolean[] = [];
  for (const service of switchedIn(round)) {
    const words = ['ha', 'switch', service, '--wait=120s'];
    const {code, stdout, stderr} = await node.exec(words, {deadlineMs: 180_000});
    say(`ha switch: exit ${String(code)}: ${code === 0 ? stdout.trim() : stdout + stderr}`);
    switches.push(code === 0);
  }
  return switches;
}

async function warmUp(database: Database): Promise<readonly boolean[]> {
  const switches: boolean[] = [];
  for (let round = 0; round < warmUpRounds; round += 1) {
    renewClaim(dirname(database.cluster.shared));
    switches.push(...(await switchOver(database, round)));
  }
  return switches;
}

async function playRounds(database: Database, lengthMs: number): Promise<readonly boolean[]> {
  const {machines} = database;
  const switches: boolean[] = [];
  const beganMs = performance.now();
  for (let round = 0; round * roundMs < lengthMs; round += 1) {
    await delay(Math.max(0, beganMs + round * roundMs - performance.now()));
    const machine = machines[round % machines.length]!;
    switches.push(...(await switchOver(database, round)));
    await machine.node.must(['nft', '-f', '-'], {input: dropBeats});
    await delay(linkDownMs);
    await unblock(machine);
  }
  return switches;
}
