/** Debian's agent `redis` with a real Redis on each node, as the service of a `Pair`. */

import {appendFileSync, chmodSync, mkdirSync, writeFileSync} from 'node:fs';
import {waitFor} from '../harness/wait-for.ts';
import type {Pair} from './pair.ts';
import {askView} from './status.ts';

export class Redis {
  readonly #pair: Pair;

  /** `defaults` are further lines of `[DEFAULT]`. */
  constructor(pair: Pair, defaults = '') {
    this.#pair = pair;
    const names = pair.cluster.nodes.map(({name}) => name);
    const service = `[DEFAULT]
nodes = ${names.join(' ')}
class = exclusive
monitor = 3s
${defaults}
[ocf#1]
type = redis
promotable = yes
config = /etc/redis.conf
timeout = 2m
check_timeout = 1m
`;
    for (const node of pair.cluster.nodes) node.configure({...pair.files(), 'web.conf': service});
    for (const name of names) this.install(name);
  }

  /** Again after each boot. The data are in memory, so a power cut loses them. */
  install(name: string): void {
    const node = this.#pair.node(name);
    const hosts = this.#pair.cluster.nodes.map((one) => `10.50.0.${one.number} ${one.name}\n`);
    appendFileSync(node.path('/etc/hosts'), `\n${hosts.join('')}`);
    writeFileSync(node.path('/etc/nsswitch.conf'), 'passwd: files\ngroup: files\nhosts: files\n');
    mkdirSync(node.path('/etc/pam.d'));
    const permits = ['auth', 'account', 'session'].map(
      (kind) => `${kind} required pam_permit.so\n`,
    );
    writeFileSync(node.path('/etc/pam.d/su'), permits.join(''));
    mkdirSync(node.path('/var/lib/redis'));
    chmodSync(node.path('/var/lib/redis'), 0o777);
    writeFileSync(
      node.path('/etc/redis.conf'),
      'dir /var/lib/redis\nprotected-mode no\nrepl-diskless-sync-delay 0\n',
    );
    for (const file of ['redis.conf', 'nsswitch.conf']) chmodSync(node.path(`/etc/${file}`), 0o644);
  }

  /** Empty if Redis does not answer. */
  async ask(name: string, ...words: readonly string[]): Promise<string> {
    const argv = ['redis-cli', '-s', '/run/redis/redis.sock', ...words];
    return (await this.#pair.node(name).exec(argv)).stdout.trim();
  }

  /** Waits until the standbys follow the primary, and it knows that they are ready. */
  async untilRoles(primary: string, ...standbys: readonly string[]): Promise<void> {
    await this.#pair.untilRuns(primary, ...standbys);
    for (const name of standbys) {
      await waitFor(`${name} is ready`, async () => {
        const [service] = (await askView(this.#pair.node(primary))).services;
        return service?.instances.find(({node}) => node === name)?.readiness?.word === 'ready';
      });
      await waitFor(`${name} follows ${primary}`, async () =>
        (await this.ask(name, 'role')).startsWith(`slave\n${primary}\n6379\nconnected`),
      );
    }
  }

  /** Writes on the primary, and waits until the standbys have it. */
  async write(key: string, primary: string, ...standbys: readonly string[]): Promise<void> {
    await waitFor(
      `${primary} takes ${key}`,
      async () => (await this.ask(primary, 'set', key, '1')) === 'OK',
    );
    for (const name of standbys) {
      await waitFor(`${name} has ${key}`, async () => (await this.ask(name, 'get', key)) === '1');
    }
  }

  async keys(name: string): Promise<readonly string[]> {
    return (await this.ask(name, 'keys', '*')).split('\n').toSorted();
  }
}
