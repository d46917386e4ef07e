/** Debian's Patroni with an etcd of three members. docs/benchmarks.md shows `patroniSettings`. */

import {addressOf} from '../../chaos/postgresql/clients.ts';
import {sql} from '../../chaos/postgresql/database.ts';
import type {Cluster} from '../../cluster/harness/cluster.ts';
import type {ClusterNode} from '../../cluster/harness/node.ts';
import {EtcdMembers} from '../../cluster/kit/etcd.ts';
import {Machine} from '../../recipes/kit/machine.ts';
import {readyMs} from '../../recipes/kit/ready.ts';
import {names} from './names.ts';
import {Unit, until, type Installed, type Product} from './product.ts';

const conf = '/etc/patroni.yml';
const asPostgres = 'setpriv --reuid=postgres --regid=postgres --init-groups --reset-env'.split(' ');

/** `ttl` is our dead time, `loop_wait` our beat. Its rule: loop_wait + 2 retry_timeout <= ttl. */
export const patroniSettings = {
  ttl: 5,
  loop_wait: 1,
  retry_timeout: 2,
  synchronous_mode: true,
};

/** JSON is YAML. */
export function patroniConf(name: string, address: string): string {
  const parameters = {wal_retrieve_retry_interval: '1s'};
  return JSON.stringify({
    scope: 'db',
    name,
    restapi: {listen: `${address}:8008`, connect_address: `${address}:8008`},
    // With `etcd3`, Patroni 3.0.2 overwrites its successor's leader key when it resumes from a
    // pause. That is a defect of this version, and must not count against the product.
    etcd: {hosts: [91, 92, 93].map((number) => `10.50.0.${number}:2379`)},
    watchdog: {mode: 'off'},
    bootstrap: {dcs: {...patroniSettings, postgresql: {use_pg_rewind: true, parameters}}},
    postgresql: {
      listen: '0.0.0.0:5432',
      connect_address: `${address}:5432`,
      data_dir: '/var/lib/postgresql/15/patroni',
      bin_dir: '/usr/lib/postgresql/15/bin',
      use_unix_socket: true,
      use_unix_socket_repl: true,
      basebackup: {checkpoint: 'fast'},
      parameters: {unix_socket_directories: '/run/postgresql'},
      pg_hba: ['all', 'replication'].flatMap((database) => [
        `local ${database} all trust`,
        `host ${database} all 10.50.0.0/24 scram-sha-256`,
      ]),
      authentication: {
        superuser: {username: 'postgres', password: 'secret1'},
        replication: {username: 'replica', password: 'secret2'},
      },
    },
  });
}

/** What `patronictl` sends. Fails unless the answer is good. */
const ask = (node: ClusterNode, path: string, ...more: readonly string[]): Promise<string> =>
  node.must(['curl', '-fsS', `http://${addressOf(node)}:8008/${path}`, ...more]);

async function primaryOf(nodes: readonly ClusterNode[]): Promise<ClusterNode> {
  for (const standby of nodes) {
    if ((await ask(standby, 'synchronous').catch(() => null)) === null) continue;
    const primary = nodes.find((one) => one !== standby)!;
    if ((await ask(primary, 'primary')).includes('"sync_state": "sync"')) return primary;
  }
  throw new Error('there is no synchronous standby');
}

/** As `patronictl pause --wait`, and `resume`. */
async function setPause(nodes: readonly ClusterNode[], pause: boolean): Promise<void> {
  const change = ['-X', 'PATCH', '-d', JSON.stringify({pause})];
  await until('Patroni takes the change', () => ask(nodes[0]!, 'config', ...change));
  for (const node of nodes) {
    const isPaused = async (): Promise<boolean> =>
      (await ask(node, 'patroni')).includes('"pause": true');
    await until(`${node.name} knows of it`, async () => (await isPaused()) === pause);
  }
}

async function install(cluster: Cluster): Promise<Installed> {
  const {nodes} = cluster;
  await EtcdMembers.start(cluster, ['--enable-v2']);
  const setup = ['install -d -o postgres -g postgres /run/postgresql'];
  const machines = await Machine.install(cluster, {}, {setup});
  const daemon = new Unit('patroni', [...asPostgres, 'patroni', conf]);
  for (const machine of machines) {
    const {node} = machine;
    await machine.type(`cat >${conf} <<'END'\n${patroniConf(node.name, addressOf(node))}\nEND`);
    await daemon.start(node);
  }
  const first = await until('Patroni is ready', () => primaryOf(nodes), readyMs);
  const database = "create role app login password 'secret'; create database app owner app";
  await sql(machines[nodes.indexOf(first)]!, database);
  return {
    machines,
    start: (node) => daemon.start(node),
    active: () => primaryOf(nodes),
    move: (from, to) =>
      ask(from, 'switchover', '-d', JSON.stringify({leader: from.name, candidate: to.name})),
    stop: (node) => daemon.end(node, 'SIGTERM'),
    restart: async (node) => {
      await setPause(nodes, true);
      await daemon.restart(node, 'SIGTERM');
      await setPause(nodes, false);
    },
    crash: (node) => daemon.restart(node, 'SIGKILL'),
  };
}

export const patroni: Product = {
  name: names.patroni,
  hardware: {disk: 'none'},
  beatMs: patroniSettings.loop_wait * 1_000,
  install,
};
