/** The service that all products keep alive: a server that echoes, with an init script. */

import {join} from 'node:path';
import type {Cluster} from '../../cluster/harness/cluster.ts';
import {names} from './names.ts';
import type {Product} from './product.ts';

export const port = 8_080;
export const script = '/etc/ha/web.sh';
export const serviceAddress = '10.50.0.100';

/** The server notes its starts there. */
export const startsFile = ({shared}: Cluster): string => join(shared, 'starts');

export function installScript(cluster: Cluster): void {
  const server = `${process.execPath} ${join(import.meta.dirname, 'server-process.ts')}`;
  const text = `#!/bin/sh
runs() { [ -s /run/web.pid ] && kill -0 "$(cat /run/web.pid)" 2>/dev/null; }
case $1 in
start) runs && exit 0
  setsid ${server} ${port} ${startsFile(cluster)} </dev/null >/dev/null 2>&1 &
  echo $! >/run/web.pid ;;
stop) runs && kill "$(cat /run/web.pid)"
  while runs; do sleep 0.05; done ;;
restart) "$0" stop; "$0" start ;;
status) runs || exit 3 ;;
esac
`;
  for (const node of cluster.nodes) node.configure({'web.sh': text});
}

const nothing = (): Promise<void> => Promise.resolve();

/** No cluster at all. Its server has the machine's own address. */
export const loneMachine: Product = {
  name: names.lone,
  hardware: {nodes: ['node1'], disk: 'faulty'},
  beatMs: 0,
  install: (cluster) => {
    installScript(cluster);
    return {
      start: (node) => node.must([script, 'start']),
      active: () => Promise.resolve(cluster.node('node1')),
      move: nothing,
      stop: nothing,
      restart: nothing,
      crash: nothing,
    };
  },
};
