/** One event in a cluster of its own, beside a lone machine that has the same server. */

import {fork, type ChildProcess} from 'node:child_process';
import {once} from 'node:events';
import {readFileSync} from 'node:fs';
import {join} from 'node:path';
import {setTimeout as sleep} from 'node:timers/promises';
import type {Cluster} from '../../cluster/harness/cluster.ts';
import {must} from '../../cluster/harness/command.ts';
import {waitFor} from '../../cluster/harness/wait-for.ts';
import {makeSecret} from '../../cluster/kit/pair.ts';
import {askStatus} from '../../cluster/kit/status.ts';
import type {Seen} from './client-process.ts';
import type {Hiccup} from './events.ts';
import {filesOf, lone, Machine, port, serviceAddress, startsFile} from './machine.ts';
import type {Harm} from './verdict.ts';

/** The last node has lived alone for longer than a lease. */
const aloneMs = 10_000;
/** Harm may come late: longer than a lease, and than the time between two probes. */
const watchMs = 12_000;
/** What is not well so long after that needs an operator. */
const patienceMs = 60_000;

async function startClient({network}: Cluster): Promise<ChildProcess> {
  await network.plug('client', 9);
  const inside = ['netns', 'exec', network.namespaceOf('client')];
  // Else it would search for a machine once a second, and chance would add up to that second.
  await must([
    'ip',
    ...inside,
    'ip',
    ...'ntable change name arp_cache dev eth0 retrans 100'.split(' '),
  ]);
  const program = join(import.meta.dirname, 'client-process.ts');
  const words = [String(port), serviceAddress, lone.address];
  return fork(program, words, {execPath: 'ip', execArgv: [...inside, process.execPath]});
}

async function seenBy(client: ChildProcess): Promise<readonly [ours: Seen, lone: Seen]> {
  client.send('look');
  const [seen] = await once(client, 'message', {signal: AbortSignal.timeout(patienceMs)});
  return seen as [Seen, Seen];
}

/** The status is OK. That of the last node is not, so there the service only has to be started. */
async function isWell({node}: Machine, isAlone: boolean): Promise<boolean> {
  const {level, summary, stateOf} = await askStatus(node);
  if (isAlone ? stateOf('web', node.name) === 'STARTED' : level === 'OK') return true;
  throw new Error(summary);
}

export async function play(
  cluster: Cluster,
  {strike, onBoth = false, isAlone = false}: Hiccup,
  note: (text: string) => void,
): Promise<readonly [ours: Harm, lone: Harm]> {
  const machines = cluster.nodes.map(({name}) => new Machine(cluster, name));
  const [active, passive, single] = machines as [Machine, Machine, Machine];
  const files = {...filesOf(cluster), 'secret.key': makeSecret()};
  for (const {node} of machines) node.configure(files);
  await Promise.all(machines.map((machine) => machine.start()));
  await waitFor('the service runs on node1', () => isWell(active, true));
  for (const one of [active, passive]) await waitFor('the status is OK', () => isWell(one, false));
  if (isAlone) {
    await passive.endDaemon((daemon) => daemon.signal('SIGTERM'));
    await passive.powerOff();
    await sleep(aloneMs);
  }
  const client = await startClient(cluster);
  const end = new AbortController();
  const attended = Promise.allSettled(machines.map((machine) => machine.attend(end.signal)));
  try {
    await sleep(2_000);
    const before = await seenBy(client);
    if (before.some(({isServed, lost}) => !isServed || lost > 0)) throw new Error('no service');
    note('the fault begins');
    const struck = onBoth && !isAlone ? machines : [active, single];
    await strike(struck, cluster);
    note('the fault is gone');
    await sleep(watchMs);
    const isOver = async (): Promise<boolean> =>
      (await seenBy(client)).every(({isServed, waits}) => isServed && !waits) &&
      isWell(active, isAlone);
    await waitFor('all is well', isOver, patienceMs).catch((error: Error) => note(error.message));
    const isOk = await isWell(active, isAlone).catch(() => false);
    const after = await seenBy(client);
    const starts = readFileSync(startsFile(cluster), 'utf8').trim().split('\n');
    const harmOf = (side: 0 | 1, own: readonly Machine[]): Harm => ({
      silentMs: after[side].silentMs - before[side].silentMs,
      lost: after[side].lost,
      restarts: starts.filter((name) => own.some(({node}) => node.name === name)).length - 1,
      resets: own.reduce((sum, {resets}) => sum + resets, 0),
      takeover: side === 0 && starts.includes(passive.node.name),
      operator: !after[side].isServed || (side === 0 && !isOk),
    });
    return [harmOf(0, [active, passive]), harmOf(1, [single])];
  } finally {
    client.kill();
    end.abort();
    for (const one of await attended) if (one.status === 'rejected') note(String(one.reason));
  }
}
