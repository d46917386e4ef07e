/** The client of the server, and that of PostgreSQL. All products of a service have the same. */

import {fork, spawn} from 'node:child_process';
import {once} from 'node:events';
import {readFileSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {addressOf, Clients} from '../../chaos/postgresql/clients.ts';
import {nowMs, type Sighting} from '../../chaos/postgresql/sightings.ts';
import type {Cluster} from '../../cluster/harness/cluster.ts';
import {must} from '../../cluster/harness/command.ts';
import {freezer} from '../../cluster/harness/freezer.ts';
import type {ClusterNode} from '../../cluster/harness/node.ts';
import {port} from '../products/web.ts';
import type {Seen} from './client-process.ts';

export interface Client {
  readonly look: () => Promise<Seen>;
  /** Confirmed commits that the node lacks, and two primaries at once. */
  readonly faults: (active: ClusterNode) => Promise<readonly string[]>;
  /** Returns for each node when it has served the service address, or answered as a primary. */
  readonly answersByNode: () => Promise<readonly (readonly number[])[]>;
  /** Counts the confirmed commits that were lost since the last call. Null without a database. */
  readonly newlyLost: (active: ClusterNode) => Promise<number | null>;
  readonly close: () => void;
}

/** Connects a cluster to the outside, once. The result begins the client of a trial. */
export type Plug = (
  cluster: Cluster,
  active: ClusterNode,
  isTimed: boolean,
) => Promise<() => Client>;

/** The time between two requests: in a transient fault, in a timed trial, and on a node itself. */
export const everyMs = {event: 100, server: 5, database: 20, node: 50} as const;
const lookMsMax = 60_000;

function startClient(namespace: string, words: readonly unknown[]): Pick<Client, 'look' | 'close'> {
  const program = join(import.meta.dirname, 'client-process.ts');
  const execArgv = ['netns', 'exec', namespace, process.execPath];
  const child = fork(program, words.map(String), {execPath: 'ip', execArgv});
  const look = async (): Promise<Seen> => {
    child.send('look');
    const [seen] = await once(child, 'message', {signal: AbortSignal.timeout(lookMsMax)});
    return seen as Seen;
  };
  return {look, close: () => void child.kill()};
}

export const serverAt =
  (address: string): Plug =>
  async ({network, nodes}, _active, isTimed) => {
    await network.plug('client', 9);
    const namespace = network.namespaceOf('client');
    // Else it would search for a machine once a second, and chance would add up to that second.
    const search = 'ip ntable change name arp_cache dev eth0 retrans 100';
    await must(['ip', 'netns', 'exec', namespace, ...search.split(' ')]);
    const pauseMs = isTimed ? everyMs.server : everyMs.event;
    return () => {
      const outside = startClient(namespace, [address, port, pauseMs]);
      // A client outside reaches only one node, so it cannot see that both have the address.
      const inside = (isTimed ? nodes : []).map(({name}) =>
        startClient(network.namespaceOf(name), [address, port, everyMs.node, address]),
      );
      return {
        look: outside.look,
        faults: () => Promise.resolve([]),
        answersByNode: () => Promise.all(inside.map(async ({look}) => (await look()).answersMs)),
        newlyLost: () => Promise.resolve(null),
        close() {
          for (const {close} of [outside, ...inside]) close();
        },
      };
    };
  };

/**
 * Asks a server for its role from inside its machine, so that the session survives a pause. A
 * client outside would have to reconnect, and would miss the stale answers of the first second.
 */
function watchRole({network, shared}: Cluster, node: ClusterNode) {
  const file = join(shared, `${node.name}.role`);
  writeFileSync(file, '');
  const program = join(import.meta.dirname, '../../chaos/postgresql/client-process.ts');
  const words = [program, 'watch', addressOf(node), String(everyMs.node), file];
  const inside = ['netns', 'exec', network.namespaceOf(node.name), process.execPath];
  const child = spawn('ip', [...inside, ...words], {stdio: 'ignore'});
  // In a group of the run, the process ends with the cluster in any case.
  writeFileSync(freezer(network.namespaceOf('client')).procsFile, String(child.pid));
  const answersMs = (): readonly number[] => {
    const lines = readFileSync(file, 'utf8').split('\n').slice(0, -1);
    return lines.map((line) => (JSON.parse(line) as Sighting).answeredMs);
  };
  return {answersMs, close: () => void child.kill('SIGKILL')};
}

/** It is connected to both nodes and commits wherever it can, so it needs no load balancer. */
export const database: Plug = async (cluster, active, isTimed) => {
  const pauseMs = isTimed ? everyMs.database : everyMs.event;
  const clients = await Clients.start(cluster, addressOf(active), pauseMs);
  let knownLost = 0;
  return () => {
    const inside = (isTimed ? cluster.nodes : []).map((node) => watchRole(cluster, node));
    return {
      look: async () => ({answersMs: clients.answersMs(), atMs: nowMs(), waits: false, lost: 0}),
      faults: async (node) => [...(await clients.lost(addressOf(node))), ...clients.overlaps()],
      answersByNode: () => Promise.resolve(inside.map(({answersMs}) => answersMs())),
      async newlyLost(node) {
        const before = knownLost;
        knownLost = await clients.lostCount(addressOf(node));
        return knownLost - before;
      },
      close() {
        for (const {close} of inside) close();
      },
    };
  };
};
