/** Debian's keepalived. It moves the address, and the server runs on both nodes all the time. */

import {writeFileSync} from 'node:fs';
import type {Cluster} from '../../cluster/harness/cluster.ts';
import type {ClusterNode} from '../../cluster/harness/node.ts';
import {waitFor} from '../../cluster/harness/wait-for.ts';
import {names} from './names.ts';
import {Unit, type Installed, type Product} from './product.ts';
import {installScript, script, serviceAddress} from './web.ts';

const conf = '/etc/keepalived.conf';
const leaveFile = '/run/leave';
/** A backup waits for 3 advertisements and (256 - priority) / 256 of one: 1 s, or 5 s. */
export const advertMs = {address: 310, server: 1_550, default: 1_000} as const;

const check = `global_defs {
  script_user root
  enable_script_security
}
vrrp_script web {
  script "${script} status"
  interval 10
}
`;

function confOf(number: number, address: string, kind: keyof typeof advertMs): string {
  const [head, track] = kind !== 'address' ? [check, 'track_script {\n    web\n  }'] : ['', ''];
  const priority = kind === 'default' ? '' : `priority ${number === 1 ? 210 : 200}`;
  return `${head}track_file leave {
  file ${leaveFile}
  init_file 0
}
vrrp_instance site {
  version 3
  state BACKUP
  nopreempt
  interface eth0
  virtual_router_id 51
  ${priority}
  advert_int ${advertMs[kind] / 1_000}
  virtual_ipaddress {
    ${address}
  }
  track_file {
    leave weight 0
  }
  ${track}
}
`;
}

/** Both nodes have this file in the comparison. */
export const defaultConf = confOf(1, serviceAddress, 'default');

function install(cluster: Cluster, address: string, kind: keyof typeof advertMs): Installed {
  const {nodes} = cluster;
  const daemon = new Unit('keepalived', ['keepalived', '--dont-fork', '--log-console', '-f', conf]);
  const stateOf = (node: ClusterNode): string | undefined =>
    daemon
      .output(node)
      .match(/(?<=Entering )\w+(?= STATE)/g)
      ?.at(-1);
  if (kind !== 'address') installScript(cluster);
  return {
    start: async (node) => {
      if (kind !== 'address') await node.must([script, 'start']);
      writeFileSync(node.path(conf), confOf(node.number, address, kind));
      await daemon.start(node);
    },
    active: async () => {
      const states = nodes.map(stateOf);
      const master = nodes[states.indexOf('MASTER')];
      if (master === undefined || !states.includes('BACKUP')) throw new Error(states.join());
      return master;
    },
    move: async (from, to) => {
      writeFileSync(from.path(leaveFile), '1\n');
      await waitFor(`${to.name} is master`, () => stateOf(to) === 'MASTER');
      writeFileSync(from.path(leaveFile), '0\n');
    },
    stop: (node) => daemon.end(node, 'SIGTERM'),
    restart: (node) => daemon.restart(node, 'SIGTERM'),
    crash: async (node) => {
      await daemon.end(node, 'SIGKILL');
      await waitFor('its child has ended', () => node.pidsOf('keepalived').length === 0);
      await daemon.start(node);
    },
  };
}

const productOf = (address: string, kind: keyof typeof advertMs): Product => ({
  name: names.keepalived,
  hardware: {disk: 'none'},
  beatMs: advertMs[kind],
  install: (cluster) => install(cluster, address, kind),
});

export const keepalivedForAddress = (address: string): Product => productOf(address, 'address');
export const keepalived = productOf(serviceAddress, 'server');
export const keepalivedByDefault = productOf(serviceAddress, 'default');
