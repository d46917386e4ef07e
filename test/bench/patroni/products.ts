/** A pair of PostgreSQL servers under each product, on the same machines with the same clients. */

import {addressOf, Clients} from '../../chaos/postgresql/clients.ts';
import {setUp, sql, untilWell, type Database, type Roles} from '../../chaos/postgresql/database.ts';
import {recipeSection, undamped} from '../../chaos/postgresql/set-up.ts';
import type {Cluster} from '../../cluster/harness/cluster.ts';
import {waitFor} from '../../cluster/harness/wait-for.ts';
import {EtcdMembers} from '../../cluster/kit/etcd.ts';
import {Machine} from '../../recipes/kit/machine.ts';
import {readyMs} from '../../recipes/kit/ready.ts';
import {patroniConf} from './files.ts';

export const clientPauseMs = 20;

export interface Product extends Database {
  readonly name: string;
  /** Waits until the standby is synchronous, and may take over. */
  readonly untilReady: () => Promise<Roles>;
  readonly switchOver: (roles: Roles) => Promise<unknown>;
}

export async function startUnderstudy(cluster: Cluster): Promise<Product> {
  const database = await setUp(cluster, undamped(recipeSection('Set up')), {
    pauseMs: clientPauseMs,
    isMeasured: true,
  });
  return {
    ...database,
    name: 'understudy',
    untilReady: () => untilWell(database),
    switchOver: ({primary}) => primary.type('ha switch db'),
  };
}

const conf = '/etc/patroni.yml';
const start = `install -d -o postgres -g postgres /run/postgresql
if [ -e ${conf} ]; then
  setsid runuser -u postgres -- patroni ${conf} >>/run/logs/patroni.log 2>&1 </dev/null &
fi`;

export async function startPatroni(cluster: Cluster): Promise<Product> {
  await EtcdMembers.start(cluster);
  const machines = await Machine.install(cluster, {}, {setup: [start]});
  for (const machine of machines) {
    const input = patroniConf(machine.name, addressOf(machine.node));
    await machine.node.must(['tee', conf], {input});
    await machine.type(start);
  }
  const untilReady = (): Promise<Roles> =>
    waitFor('Patroni has a synchronous standby', () => rolesOf(machines), readyMs);
  const {primary: first} = await untilReady();
  await sql(first, "create role app login password 'secret'; create database app owner app");
  return {
    cluster,
    machines,
    clients: await Clients.start(cluster, addressOf(first.node), clientPauseMs),
    name: 'Patroni',
    untilReady,
    switchOver: ({primary, standby}) =>
      ask(primary, 'switchover', JSON.stringify({leader: primary.name, candidate: standby.name})),
  };
}

/** What `patronictl` sends. Fails unless the answer is good. */
function ask({node}: Machine, path: string, body?: string): Promise<string> {
  const url = `http://${addressOf(node)}:8008/${path}`;
  return node.must(['curl', '-fsS', url, ...(body === undefined ? [] : ['-d', body])]);
}

async function rolesOf(machines: readonly Machine[]): Promise<Roles | null> {
  for (const standby of machines) {
    if ((await ask(standby, 'synchronous').catch(() => null)) === null) continue;
    const primary = machines.find((one) => one !== standby)!;
    if ((await ask(primary, 'primary')).includes('"sync_state": "sync"')) return {primary, standby};
  }
  return null;
}
