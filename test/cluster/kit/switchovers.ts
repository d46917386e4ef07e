/**
 * A series of switchovers of a replicated database on two nodes. A client on each node writes about
 * 100 numbers a second to its local server, and the replication link has a fault in every third
 * round. After each round, the primary must have every number that any server has confirmed.
 */

import {setTimeout as delay} from 'node:timers/promises';
import {expect} from 'vitest';
import type {ClusterNode} from '../harness/node.ts';
import {waitFor} from '../harness/wait-for.ts';
import {askView} from './status.ts';

interface Database {
  readonly port: number;
  /** A command that reads statements, and goes on after an error. */
  readonly client: string;
  /** The statement that stores the number `$n`, and prints it once the write is confirmed. */
  readonly write: string;
  /** The statement that prints all stored numbers. */
  readonly read: string;
}

export const redisDatabase: Database = {
  port: 6379,
  client: 'redis-cli -s /run/redis/redis.sock',
  write: 'incrby $n $n',
  read: 'keys 1*',
};

/** Requires the table `series`, with one column of type `bigint`. */
export const mariadbDatabase: Database = {
  port: 3306,
  client: 'mariadb -N --force --reconnect --unbuffered --user=app --password=secret app',
  write: 'insert into series values ($n) returning number;',
  read: 'select number from series;',
};

/** `match` selects the packets to drop. A negative `afterMs` precedes the command. */
interface Fault {
  readonly match: string;
  readonly afterMs: () => number;
  readonly lastsMs: number;
  readonly isForced?: true;
}

const faults: Readonly<Record<string, Fault>> = {
  // The option --force skips the readiness check, so only the demotion can notice the fault.
  'broken and forced': {match: '', afterMs: () => -500, lastsMs: 30_000, isForced: true},
  'slow': {match: 'limit rate over 3 kbytes/second', afterMs: () => -1_000, lastsMs: 6_000},
  'breaking': {match: '', afterMs: () => 1_500 * Math.random(), lastsMs: 12_000},
  'lossy': {match: 'numgen random mod 100 < 30', afterMs: () => -500, lastsMs: 6_000},
  'broken': {match: '', afterMs: () => -500, lastsMs: 6_000},
};
const roundMs = 180_000;

interface Series {
  readonly nodes: readonly ClusterNode[];
  readonly service: string;
  readonly database: Database;
  readonly rounds: number;
  /** The number of the first round, which decides its fault. The default is 1. */
  readonly firstRound?: number;
}

/** Returns the node that is the primary at the end. */
export async function switchUnderLoad(series: Series): Promise<ClusterNode> {
  const {nodes, service, database, rounds, firstRound = 1} = series;
  const writers = await Promise.all(nodes.map((node) => startWriter(node, series)));
  const confirmed = (): string[] =>
    writers.flatMap((one) => one.output().match(/^\d{17}$/gm) ?? []);
  let primary = await untilSettled(series);
  for (let round = firstRound; round < firstRound + rounds; round += 1) {
    const all = Object.entries(faults);
    const [name, fault] = round % 3 === 0 ? all[(round / 3 - 1) % all.length]! : ['sound', null];
    const count = confirmed().length;
    await waitFor(`${service} confirms writes`, () => confirmed().length > count + 10, roundMs);
    const [before, sinceMs] = [primary, performance.now()];
    const code = await switchOnce(series, primary, fault);
    const tookMs = Math.round(performance.now() - sinceMs);
    primary = await untilSettled(series);
    const numbers = confirmed();
    const read = `echo '${database.read}' | ${database.client}`;
    const stored = new Set((await primary.must(['sh', '-c', read])).split('\n'));
    const story = `${service}, round ${round}, ${name} link: exit code ${code} after ${tookMs} ms`;
    expect(
      numbers.filter((number) => !stored.has(number)),
      story,
    ).toEqual([]);
    expect(primary !== before, story).toBe(code === 0);
    if (fault === null || fault.isForced) expect(code === 0, story).toBe(fault === null);
    console.info(`${story}, ${numbers.length} writes verified`);
  }
  await Promise.all(nodes.map((node) => node.must(['rm', `/run/${service}.writes`])));
  await Promise.all(writers.map(({ended}) => ended));
  return primary;
}

async function startWriter(node: ClusterNode, {service, database}: Series) {
  await node.must(['touch', `/run/${service}.writes`]);
  // Reading from an empty pipe pauses without starting a process.
  const script = `exec 3<> <(:)
    while [ -e /run/${service}.writes ]; do
      for _ in {1..200}; do
        n=\${EPOCHREALTIME//[!0-9]}${node.number}; echo "${database.write}"; read -t 0.01 -u 3
      done | ${database.client} 2>/dev/null | grep --line-buffered '^[0-9]*[0-9]$'
    done`;
  return node.start(['bash', '--norc', '-c', script], `writer-${service}`);
}

async function switchOnce(
  {service, database}: Series,
  primary: ClusterNode,
  fault: Fault | null,
): Promise<number | null> {
  const argv = ['ha', 'switch', service, ...(fault?.isForced ? ['--force'] : [])];
  const run = async () => (await primary.exec(argv, {deadlineMs: roundMs})).code;
  if (fault === null) return run();
  const table = `table inet ${service}`;
  const rule = `oifname != lo tcp sport ${database.port} ${fault.match} drop`;
  const text = `${table} { chain out { type filter hook output priority 0; ${rule}; }; }`;
  const afterMs = fault.afterMs();
  const begun = delay(Math.max(0, afterMs)).then(() => primary.must(['nft', text]));
  if (afterMs < 0) await begun.then(() => delay(-afterMs));
  const running = run();
  await begun;
  await Promise.race([running, delay(fault.lastsMs, null, {ref: false})]);
  await primary.must(['nft', `delete ${table}`]);
  return running;
}

/** Waits until one node is the primary and knows that the other one is ready, and returns it. */
function untilSettled({nodes, service}: Series): Promise<ClusterNode> {
  const look = async (): Promise<ClusterNode | undefined> => {
    for (const node of nodes) {
      const {instances} = (await askView(node)).services.find(({name}) => name === service)!;
      const isSettled = instances.every((one) =>
        one.node === node.name
          ? one.state === 'STARTED'
          : one.state === 'STOPPED' && one.readiness?.word === 'ready',
      );
      if (isSettled) return node;
    }
    return undefined;
  };
  return waitFor(`${service} has a primary and a ready standby`, look, roundMs);
}
