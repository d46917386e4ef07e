/** Real servers on loopback addresses, each with its own driver. The test plays the engine. */

import {execFile, execFileSync} from 'node:child_process';
import {randomInt} from 'node:crypto';
import {existsSync} from 'node:fs';
import {appendFile, chmod, mkdir, mkdtemp, rm, writeFile} from 'node:fs/promises';
import {setTimeout as sleep} from 'node:timers/promises';
import {promisify} from 'node:util';
import {expect, onTestFinished} from 'vitest';
import type {ConfirmedPosition} from '../../../src/replica/position.ts';
import {allOf, isSameSyncSet, type ReplicationRecord} from '../../../src/replica/record.ts';
import {nodeName} from '../../../src/base/common/ids.ts';
import type {Part, Roles} from '../../../src/replica/roles.ts';
import type {Carried} from '../../../src/drivers/app/postgresql/config/carried.ts';
import {createPostgresqlDriver} from '../../../src/drivers/app/postgresql/driver.ts';
import {Memory} from '../../../src/drivers/app/postgresql/memory.ts';
import {Server} from '../../../src/drivers/app/postgresql/server.ts';
import type {PostgresqlResource} from '../../../src/drivers/app/postgresql/type.ts';
import {actOf} from '../../../src/drivers/kit/act.ts';
import type {DriverHost} from '../../../src/drivers/kit/call.ts';
import type {DriverContext} from '../../../src/failover/types.ts';
import {accept} from '../../config/support.ts';
import {asking, contextFor} from '../scripts.ts';

/** `HA_TEST_POSTGRESQL` names the programs of another version. */
export const programs = process.env['HA_TEST_POSTGRESQL'] ?? '/usr/lib/postgresql/15/bin';
export const canRun = process.getuid?.() === 0 && existsSync(`${programs}/postgres`);
const version = canRun ? String(execFileSync(`${programs}/pg_ctl`, ['--version'])) : '';
export const major = Number(/\) (\d+)/.exec(version)?.[1]);
export const password = String.raw`it's a: \secret`;
export const port = '25432';
const exec = promisify(execFile);

export async function asOwner(...argv: readonly string[]): Promise<string> {
  const {stdout} = await exec('runuser', ['-u', 'postgres', '--', ...argv], {
    cwd: '/',
    timeout: 120_000,
  });
  return stdout.trim();
}

/** Each try starts programs, so there is a pause between two. */
export async function eventually(check: () => Promise<unknown>): Promise<void> {
  const dueMs = performance.now() + 90_000;
  while (performance.now() < dueMs) {
    if (
      await check().then(
        () => true,
        () => false,
      )
    )
      return;
    await sleep(150);
  }
  await check();
}

const listOf = (nodes: readonly Node[]): string => nodes.map(({name}) => name).join(' ');

export class World {
  readonly nodes: Node[] = [];
  readonly lines: string[] = [];
  readonly network = `127.${randomInt(100, 250)}.${randomInt(256)}`;
  base = '';
  /** Further sections of the service. */
  sections = '';
  primary: Node | null = null;
  out: readonly Node[] = [];
  epoch = 0;
  record: ReplicationRecord | undefined;
  confirmed: ConfirmedPosition | undefined;
  /** The disaster site: the last of the nodes. */
  far: readonly Node[] = [];
  /** What else a daemon gives the drivers that are made from now on. */
  host: Partial<DriverHost> = {};

  static async of(count: number): Promise<World> {
    const world = new World();
    world.base = await mkdtemp('/tmp/ha-pg-');
    onTestFinished(async () => {
      for (const node of world.nodes) await node.crash();
      await rm(world.base, {recursive: true, force: true});
    }, 120_000);
    await chmod(world.base, 0o755);
    await writeFile(`${world.base}/password`, `${password}\n`, {mode: 0o600});
    for (let at = 1; at <= count; at += 1) world.nodes.push(new Node(world, at));
    for (const node of world.nodes) await node.install();
    await world.nodes[0]!.initdb();
    return world;
  }

  /** The first node writes, and has the table `t`. */
  async begin(): Promise<void> {
    const [first, ...others] = this.nodes;
    await first!.must('start', 'instance');
    await this.promote(first!);
    await first!.sql('create table t (n int)');
    for (const node of others) await node.must('start', 'instance');
    await this.settle(others);
  }

  async promote(node: Node, changes: Partial<DriverContext> = {}): Promise<void> {
    this.primary = null;
    this.epoch += 1;
    const copies = (this.record === undefined ? [] : this.roles.living).filter(
      (name) => name !== node.name && !this.far.some((one) => one.name === name),
    );
    const record = {epoch: this.epoch, version: 0, writer: node.name, ...allOf(copies)};
    await node.must('start', 'primary', {record, ...changes});
    this.record = record;
    this.primary = node;
    await eventually(async () => {
      const {state, impaired, detail} = await node.probe('primary');
      expect([state, impaired], detail).toEqual(['up', undefined]);
    });
  }

  settle(standbys: readonly Node[]): Promise<void> {
    return eventually(async () => {
      for (const node of standbys) await node.probe('instance');
      const seen = await this.primary!.probe('primary');
      const near = standbys.filter((one) => !this.far.includes(one));
      expect(seen.quorum?.copies, seen.detail).toEqual(near.map(({name}) => name));
      for (const node of standbys) {
        const {word, detail} = await node.ready();
        expect(word, detail).toBe('ready');
      }
    });
  }

  get roles(): Roles {
    return {
      primary: this.primary?.name ?? null,
      promoting: null,
      demoting: null,
      ...(this.record && {record: this.record}),
      ...(this.confirmed && {confirmed: this.confirmed}),
      living: this.nodes.filter((one) => !this.out.includes(one)).map(({name}) => name),
      out: this.out.map(({name}) => name),
    };
  }
}

export class Node {
  readonly name;
  readonly root;
  readonly data;
  readonly address;
  /** Outside of the data, as on Debian. */
  configFile: string | null;
  /** The folder of the socket on which the test asks. */
  socket: string;
  /** More lines for its section. */
  keys = '';
  readonly #world: World;
  #driver;

  constructor(world: World, at: number) {
    this.#world = world;
    this.name = nodeName(`node${at}`);
    this.address = `${world.network}.${at}`;
    this.root = `${world.base}/${this.name}`;
    this.data = `${this.root}/lib/data`;
    this.socket = `${this.root}/run/postgresql`;
    this.configFile = `${this.root}/postgresql.conf`;
    this.#driver = createPostgresqlDriver({node: this.name, root: this.root});
  }

  async install(): Promise<void> {
    for (const name of ['lib', 'run']) await mkdir(`${this.root}/${name}`, {recursive: true});
    const lines = [
      'local all all peer',
      'host postgres,replication ha_replica 127.0.0.0/8 scram-sha-256',
    ];
    await writeFile(`${this.root}/pg_hba.conf`, `${lines.join('\n')}\n`);
    await this.configure(`listen_addresses = '${this.address}'
unix_socket_directories = '${this.root}/run/postgresql'
shared_buffers = 2MB
dynamic_shared_memory_type = mmap
max_wal_size = 8MB
min_wal_size = 2MB
log_statement = ddl
wal_sender_timeout = 10min
wal_receiver_timeout = 10min
fsync = off`);
    await exec('chmod', ['-R', 'a+rX', this.root]);
    await exec('chown', ['postgres', `${this.root}/lib`]);
  }

  configure(text: string): Promise<void> {
    return appendFile(`${this.root}/postgresql.conf`, `${text}\n`);
  }

  async initdb(): Promise<void> {
    await asOwner(`${programs}/initdb`, '-N', '--no-locale', '--wal-segsize=1', this.data);
  }

  sql(...commands: readonly string[]): Promise<string> {
    const words = ['-XqtA', '-v', 'ON_ERROR_STOP=1', '-h', this.socket, '-p', port];
    return asOwner(`${programs}/psql`, ...words, ...commands.flatMap((one) => ['-c', one]));
  }

  /** Ends PostgreSQL, if it runs, and the daemon. */
  async crash(): Promise<void> {
    this.#driver.close();
    this.#driver = createPostgresqlDriver({...this.#world.host, node: this.name, root: this.root});
    if (this.#world.primary === this) this.#world.primary = null;
    if (!existsSync(`${this.data}/postmaster.pid`)) return;
    await asOwner(`${programs}/pg_ctl`, 'stop', '-m', 'immediate', '-D', this.data);
  }

  /** What the primary reports is the next record, and counts at once. */
  async probe(part: Part, changes: Partial<DriverContext> = {}) {
    const {record} = this.#world;
    const seen = await this.#driver.probe(
      ...this.#order(part, {...(record && {record}), ...changes}),
    );
    if (record?.writer === this.name && seen.quorum && !isSameSyncSet(seen.quorum, record))
      this.#world.record = {...record, ...seen.quorum, version: record.version + 1};
    if (record?.writer === this.name && seen.confirmed)
      this.#world.confirmed = {...seen.confirmed, epoch: record.epoch};
    return seen;
  }

  ready(question: {isForMove?: true} = {}) {
    const [resource, context] = this.#order('instance', {});
    return this.#driver.ready(resource, {...asking(context), ...question});
  }

  /** For a part of the driver alone. */
  server(): Server {
    const host = {node: this.name, root: this.root};
    return new Server(actOf(host, ...this.#order('instance', {})), new Memory());
  }

  stored() {
    const [resource, {service}] = this.#order('instance', {});
    return this.#driver.stored(resource, service);
  }

  tryFiles(texts: Carried) {
    const [resource, {service}] = this.#order('instance', {});
    return this.#driver.tryFiles(texts, resource, service);
  }

  handBack(isDry = false) {
    const [resource, {service}] = this.#order('instance', {});
    return this.#driver.handBack(isDry, resource, service);
  }

  act(action: 'start' | 'stop', part: Part, changes: Partial<DriverContext> = {}) {
    return this.#driver[action](...this.#order(part, changes));
  }

  async must(...order: Parameters<Node['act']>): Promise<void> {
    const {kind, detail} = await this.act(...order);
    expect(kind, detail).toBe('done');
  }

  #order(part: Part, changes: Partial<DriverContext>): [PostgresqlResource, DriverContext] {
    const {base, nodes, far, epoch, roles, lines} = this.#world;
    const names = `nodes = ${listOf(nodes)}`;
    const text = `[DEFAULT]
nodes = ${listOf(nodes.filter((one) => !far.includes(one)))}
drpnodes = ${listOf(far)}
${this.#world.sections}[app#1]
type = postgresql
data = ${this.data}
programs = ${programs}
${this.configFile === null ? '' : `config_file = ${this.configFile}`}
port = ${port}
slot_limit = 16m
${this.keys}
await_other_site = no
password_file = ${base}/password
${nodes.map(({name, address}) => `address@${name} = ${address}\n`).join('')}`;
    const service = accept({
      'cluster.conf': `[cluster]\n${names}\n[hb#1]\ntype = multicast\niface = lo\n`,
      'db.conf': text,
    }).services[0]!;
    const resource = service.resources.find((one) => one.part === part) as PostgresqlResource;
    const log = (line: string): void => void lines.push(line);
    return [
      resource,
      contextFor(resource, {service, epoch, roles, log, deadlineMs: 120_000, ...changes}),
    ];
  }
}
