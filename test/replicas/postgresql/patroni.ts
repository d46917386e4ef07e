/** A real Patroni cluster behind HAProxy, with a WAL archive, pg_receivewal and a client. */

import {spawn} from 'node:child_process';
import {chmodSync, mkdirSync, readdirSync, readFileSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {expect} from 'vitest';
import {addressOf, psql} from '../../chaos/postgresql/clients.ts';
import {sql} from '../../chaos/postgresql/database.ts';
import {nowMs, type Sighting} from '../../chaos/postgresql/sightings.ts';
import type {Cluster} from '../../cluster/harness/cluster.ts';
import {must} from '../../cluster/harness/command.ts';
import {freezer} from '../../cluster/harness/freezer.ts';
import {startOnStation} from '../../cluster/harness/station-process.ts';
import {waitFor} from '../../cluster/harness/wait-for.ts';
import {EtcdMembers} from '../../cluster/kit/etcd.ts';
import {debian13Patroni, newestPatroni} from '../../packages/base.ts';
import {Machine} from '../../recipes/kit/machine.ts';
import {readyMs} from '../../recipes/kit/ready.ts';

export const patroniConf = '/etc/patroni/config.yml';
export const patroniData = '/var/lib/postgresql/15/patroni';
export const patroniSecrets = ['super-secret', 'replica-secret', 'rest-secret'] as const;
export const restLogin = 'PATRONI_RESTAPI_USERNAME=admin PATRONI_RESTAPI_PASSWORD=rest-secret';
const programs = '/usr/lib/postgresql/15/bin';
const proxyAddress = '10.50.0.77';

/** The directory with each release of Patroni. That of Debian 12 is installed. */
const rootsOf = {'3.0': () => Promise.resolve(''), '4.0': debian13Patroni, '4.1': newestPatroni};
type Release = keyof typeof rootsOf;

/** The members are not named like their hosts, and listen only on their own addresses. */
const configOf = ({node}: Machine, archive: string): string => `scope: db
name: pg-${node.number}
etcd3:
  hosts: 10.50.0.91:2379,10.50.0.92:2379,10.50.0.93:2379
restapi:
  listen: ${addressOf(node)}:8008
  connect_address: ${addressOf(node)}:8008
bootstrap:
  initdb: [no-sync, data-checksums, wal-segsize: '1']
  dcs:
    loop_wait: 2
    synchronous_mode: true
    slots: {receiver: {type: physical}}
    postgresql:
      use_pg_rewind: true
      parameters:
        shared_buffers: 24MB
        max_connections: 150
        work_mem: 13MB
        wal_level: logical
        archive_mode: 'on'
        archive_timeout: 2
        archive_command: 'cp %p ${archive}/.%f && mv ${archive}/.%f ${archive}/%f'
      pg_hba:
        - local all postgres peer
        - host all all 10.50.0.0/24 scram-sha-256
        - host replication replicator 10.50.0.0/24 scram-sha-256
postgresql:
  listen: ${addressOf(node)}:5432
  connect_address: ${addressOf(node)}:5432
  data_dir: ${patroniData}
  bin_dir: ${programs}
  basebackup: {checkpoint: fast}
  authentication:
    superuser: {username: postgres, password: ${patroniSecrets[0]}}
    replication: {username: replicator, password: ${patroniSecrets[1]}}
`;

/** The example from Patroni's repository. */
const proxyConfig = (machines: readonly Machine[]): string => `defaults
  mode tcp
  retries 2
  timeout client 30m
  timeout connect 4s
  timeout server 30m
  timeout check 5s
listen primary
  bind *:5432
  option httpchk
  http-check expect status 200
  default-server inter 3s fall 3 rise 2 on-marked-down shutdown-sessions
${machines.map(serverLine).join('')}`;
const serverLine = ({name, node}: Machine): string =>
  `  server ${name} ${addressOf(node)}:5432 check port 8008\n`;

export class PatroniCluster {
  readonly machines: readonly Machine[];
  readonly archive: string;
  /** The directory that pg_receivewal writes to. */
  readonly received: string;
  readonly #cluster: Cluster;
  /** The directory into which Patroni's package is unpacked. It is empty for the installed one. */
  readonly #root: string;

  private constructor(cluster: Cluster, machines: readonly Machine[], root: string) {
    this.#root = root;
    this.#cluster = cluster;
    this.machines = machines;
    this.archive = join(cluster.shared, 'archive');
    this.received = join(cluster.shared, 'received');
  }

  /** The last machine becomes the primary. */
  static async start(cluster: Cluster, release: Release): Promise<PatroniCluster> {
    const root = await rootsOf[release]();
    await EtcdMembers.start(cluster);
    const setup = [
      'mount -o remount,nobarrier /run/vda',
      'install -d -o postgres -g postgres /run/postgresql',
    ];
    const site = new PatroniCluster(cluster, await Machine.install(cluster, {}, {setup}), root);
    for (const directory of [site.archive, site.received]) {
      mkdirSync(directory);
      chmodSync(directory, 0o777);
    }
    const primary = site.machines.at(-1)!;
    const version = await primary.type(`${site.program('patroni')} --version`);
    expect(version).toContain(`patroni ${release}.`);
    for (const machine of site.machines.toReversed()) {
      const text = configOf(machine, site.archive);
      await machine.type(`mkdir -p /etc/patroni; cat >${patroniConf} <<'END'\n${text}END`);
      await site.startPatroni(machine);
      await site.untilHealthy(machine, machine === primary ? 'primary' : 'replica');
    }
    await sql(primary, `create role app login password 'secret'; create database app owner app`);
    await site.#startClients();
    return site;
  }

  /** Returns the command for `patroni` or `patronictl`. */
  program(name: string): string {
    const root = this.#root;
    return `env PYTHONPATH=${root}/usr/lib/python3/dist-packages ${root}/usr/bin/${name}`;
  }

  /** The password of the REST API is only in Patroni's environment. */
  async startPatroni(machine: Machine): Promise<void> {
    await machine.type(`cd /; ${restLogin} HOME=/var/lib/postgresql LC_ALL=C.UTF-8 \\
      setsid setpriv --reuid=postgres --regid=postgres --init-groups \\
      ${this.program('patroni')} ${patroniConf} >>/run/logs/patroni.log 2>&1 </dev/null &
      echo $! >/run/patroni.pid`);
  }

  async untilHealthy({node}: Machine, path: string): Promise<void> {
    const url = `http://${addressOf(node)}:8008/${path}`;
    const ask = ['curl', '--noproxy', '*', '-fsS', '-m', '3', '-o', '/dev/null', url];
    await waitFor(`${url} answers`, async () => (await node.must(ask)) === '', readyMs);
  }

  get #namespace(): string {
    return this.#cluster.network.namespaceOf('client');
  }

  /** The program ends with the cluster. */
  #startOnClient(argv: readonly string[], env = {}): void {
    const how = {detached: true, stdio: 'ignore', env: {...process.env, ...env}} as const;
    const child = spawn('ip', ['netns', 'exec', this.#namespace, ...argv], how);
    writeFileSync(freezer(this.#namespace).procsFile, String(child.pid));
  }

  async #startClients(): Promise<void> {
    const {network, shared} = this.#cluster;
    await network.plug('client', 77);
    writeFileSync(join(shared, 'haproxy.cfg'), proxyConfig(this.machines));
    this.#startOnClient(['haproxy', '-db', '-f', join(shared, 'haproxy.cfg')]);
    await waitFor('a table', () =>
      this.query('create table numbers (number bigint)').then(() => true),
    );
    const source = `host=${proxyAddress} user=replicator target_session_attrs=primary`;
    const receiver = [`${programs}/pg_receivewal`, '-d', source, '-S', 'receiver', '--no-sync'];
    // It exits if its first connection reaches a standby, before HAProxy has checked the servers.
    const again = ['sh', '-c', 'while :; do "$@"; sleep 1; done', 'sh'];
    const argv = [...again, ...receiver, '-D', this.received];
    this.#startOnClient(argv, {PGPASSWORD: patroniSecrets[1]});
    writeFileSync(join(shared, 'commits'), '');
    const client = new URL('../../chaos/postgresql/client-process.ts', import.meta.url);
    await startOnStation(this.#namespace, client, [
      'write',
      proxyAddress,
      '20',
      join(shared, 'commits'),
    ]);
    await this.served();
    await waitFor('pg_receivewal streams', () => segmentsIn(this.received).length > 0);
  }

  /** Runs a query through HAProxy. */
  query(text: string): Promise<string> {
    const url = `postgresql://app:secret@${proxyAddress}/app`;
    return must(['ip', 'netns', 'exec', this.#namespace, ...psql, '-c', text, url]);
  }

  commits(): readonly Sighting[] {
    const lines = readFileSync(join(this.#cluster.shared, 'commits'), 'utf8').split('\n');
    return lines.slice(0, -1).map((line) => JSON.parse(line) as Sighting);
  }

  /** Waits for a commit that begins after this call. */
  async served(): Promise<void> {
    const sinceMs = nowMs();
    await waitFor('a commit', () => (this.commits().at(-1)?.askedMs ?? 0) > sinceMs, readyMs);
  }
}

/** Returns the numbers of the complete WAL segments of 1 MB in a directory, on any timeline. */
export function segmentsIn(directory: string): readonly number[] {
  const names = readdirSync(directory).filter((name) => /^[\dA-F]{24}$/.test(name));
  return [...new Set(names.map(segmentOf))].sort((one, other) => one - other);
}

export const segmentOf = (name: string): number => Number.parseInt(name.slice(16), 16);
