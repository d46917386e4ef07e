/** The client of the server, and that of PostgreSQL. All products of a service have the same. */

import {fork} from 'node:child_process';
import {once} from 'node:events';
import {join} from 'node:path';
import {addressOf, Clients} from '../../chaos/postgresql/clients.ts';
import {nowMs} from '../../chaos/postgresql/sightings.ts';
import type {Cluster} from '../../cluster/harness/cluster.ts';
import {must} from '../../cluster/harness/command.ts';
import type {ClusterNode} from '../../cluster/harness/node.ts';
import {port} from '../products/web.ts';
import type {Seen} from './client-process.ts';

export interface Client {
  readonly look: () => Promise<Seen>;
  /** Confirmed commits that the node lacks, and two primaries at once. */
  readonly faults: (active: ClusterNode) => Promise<readonly string[]>;
  readonly close: () => void;
}

/** Connects a cluster to the outside, once. The result begins the client of a trial. */
export type Plug = (
  cluster: Cluster,
  active: ClusterNode,
  isTimed: boolean,
) => Promise<() => Client>;

/** Between two questions: in an event, and where a crash or a switch is timed. */
export const everyMs = {event: 100, server: 5, database: 20} as const;
const lookMsMax = 60_000;

export const serverAt =
  (address: string): Plug =>
  async ({network}, _active, isTimed) => {
    await network.plug('client', 9);
    const inside = ['netns', 'exec', network.namespaceOf('client')];
    // Else it would search for a machine once a second, and chance would add up to that second.
    const search = 'ip ntable change name arp_cache dev eth0 retrans 100';
    await must(['ip', ...inside, ...search.split(' ')]);
    const program = join(import.meta.dirname, 'client-process.ts');
    const words = [address, port, isTimed ? everyMs.server : everyMs.event].map(String);
    return () => {
      const child = fork(program, words, {execPath: 'ip', execArgv: [...inside, process.execPath]});
      const look = async (): Promise<Seen> => {
        child.send('look');
        const [seen] = await once(child, 'message', {signal: AbortSignal.timeout(lookMsMax)});
        return seen as Seen;
      };
      return {look, faults: () => Promise.resolve([]), close: () => void child.kill()};
    };
  };

/** It is connected to both nodes and commits wherever it can, so it needs no load balancer. */
export const database: Plug = async (cluster, active, isTimed) => {
  const pauseMs = isTimed ? everyMs.database : everyMs.event;
  const clients = await Clients.start(cluster, addressOf(active), pauseMs);
  return () => ({
    look: async () => ({answersMs: clients.answersMs(), atMs: nowMs(), waits: false, lost: 0}),
    faults: async (node) => [...(await clients.lost(addressOf(node))), ...clients.overlaps()],
    close: () => undefined,
  });
};
