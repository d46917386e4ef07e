/** The two products, and how each is started, asked and told to switch. */

import {randomBytes} from 'node:crypto';
import {writeFileSync} from 'node:fs';
import {setTimeout as delay} from 'node:timers/promises';
import type {ClusterNode, NodeProcess} from '../../cluster/harness/node.ts';
import {waitFor} from '../../cluster/harness/wait-for.ts';
import {advertMs, clusterConf, keepalivedConf, leaveFile, serviceConf} from './files.ts';

export interface Product {
  readonly name: 'understudy' | 'keepalived';
  /** Between two heartbeats. */
  readonly beatMs: number;
  /** Writes its files on a node that has just booted. */
  readonly configure: (node: ClusterNode, address: string) => void;
  readonly command: readonly string[];
  /** Until the node runs the address, or would take it over. */
  readonly untilReady: (node: ClusterNode, daemon: NodeProcess) => Promise<unknown>;
  /** Orders a planned switch away from the node. */
  readonly leave: (node: ClusterNode) => Promise<unknown>;
  /** Lets that node take the address again. */
  readonly admit: (node: ClusterNode) => void;
}

const secret = `1 ${randomBytes(32).toString('hex')}\n`;

export const understudy: Product = {
  name: 'understudy',
  beatMs: 200,
  configure: (node, address) =>
    node.configure({
      'secret.key': secret,
      'cluster.conf': clusterConf,
      'site.conf': serviceConf(address),
    }),
  // A session of its own, as a service manager would give it.
  command: ['setsid', 'ha', 'daemon'],
  untilReady: (node) =>
    waitFor(`a takeover is possible for ${node.name}`, async () => {
      const {stdout, stderr} = await node.exec(['ha', 'status']);
      if (/^.*: OK - .*takeover possible/.test(stdout)) return true;
      throw new Error(stdout + stderr);
    }),
  leave: (node) => node.must(['ha', 'switch', 'site']),
  admit: () => undefined,
};

export const keepalived: Product = {
  name: 'keepalived',
  beatMs: advertMs,
  configure: (node, address) => {
    const priority = node.number === 1 ? 210 : 200;
    writeFileSync(node.path('/etc/keepalived.conf'), keepalivedConf(address, priority));
  },
  command: ['setsid', 'keepalived', '--dont-fork', '--log-console', '-f', '/etc/keepalived.conf'],
  untilReady: async (node, daemon) => {
    await waitFor(`keepalived on ${node.name} is master or backup`, () => {
      const states = daemon.output().match(/(?<=Entering )\w+(?= STATE)/g) ?? [];
      if (['MASTER', 'BACKUP'].includes(states.at(-1) ?? '')) return true;
      throw new Error(daemon.output());
    });
    // It does not say when it has heard the master. Until then its timer runs from its own start.
    await delay(advertMs);
  },
  leave: async (node) => writeFileSync(node.path(leaveFile), '1\n'),
  admit: (node) => writeFileSync(node.path(leaveFile), '0\n'),
};
