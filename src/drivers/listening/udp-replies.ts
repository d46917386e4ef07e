/**
 * Finds UDP servers that answer from the wrong address. A server that listens on all addresses, and
 * does not ask the kernel where a request was sent, answers from the node's own address. The
 * clients of the service address then drop the answers.
 *
 * The socket does not show this fault, and a server that never answers does not have it. The packet
 * filter therefore watches the real traffic of such a service, without changing it.
 */

import {createHash} from 'node:crypto';
import type {IpAddress} from '../../base/common/ip-address.ts';
import {run} from '../../base/host/run.ts';
import type {BoundSocket, Connections} from '../../base/os/parts/connections.ts';
import {isWildcard} from './rules.ts';
import {shared, type Question} from './survey.ts';

/** By default, Linux gives clients the ports from this number on. */
const clientPortMin = 32_768;
const nftMsMax = 5_000;

interface Watched {
  /** The ids of all wildcard sockets of the node when the service's own were picked from them. */
  readonly among: string;
  /** The ids of the service's own. The evidence is kept for as long as these stay the same. */
  readonly own: string;
  readonly hasTable: boolean;
}

export class UdpReplies {
  readonly #connections: Connections;
  readonly #node: string;
  readonly #servers: (sinceMs: number) => Promise<readonly BoundSocket[]>;
  readonly #watched = new Map<string, Watched>();
  /** The changes of the packet filter run in the order in which they were requested. */
  #changes: Promise<unknown> = Promise.resolve();

  constructor(connections: Connections, node: string) {
    this.#connections = connections;
    this.#node = node;
    let earlier = new Set<number>();
    // A socket with a high port counts once it has lasted, because most of those belong to clients.
    this.#servers = shared(async () => {
      const all = ((await connections.udpSockets()) ?? []).filter(isWildcard);
      const lasting = all.filter(({id, port}) => port < clientPortMin || earlier.has(id));
      earlier = new Set(all.map(({id}) => id));
      return lasting;
    });
  }

  /** Returns the ports from which the running service has answered with another address. */
  async misanswered(service: string, question: Question): Promise<readonly number[]> {
    const servers = await this.#servers(question.sinceMs);
    if (this.#watched.get(service)?.among !== idsOf(servers))
      await this.#watch(service, servers, question);
    if (this.#watched.get(service)?.hasTable !== true) return [];
    const argv = ['nft', 'list', 'set', 'inet', this.#tableOf(service), 'misanswered'];
    const {stdout} = await run({argv, deadlineMs: nftMsMax});
    return (/elements = \{([^}]*)/.exec(stdout)?.[1]?.match(/\d+/g) ?? []).map(Number);
  }

  /** Ends the watch, because one of the service's resources is started or stopped. */
  forget(service: string): void {
    if (this.#watched.get(service)?.hasTable === true) void this.#replace(service, '');
    this.#watched.delete(service);
  }

  async #watch(service: string, servers: readonly BoundSocket[], question: Question) {
    const pids = servers.length === 0 ? [] : await question.pids();
    if (pids === null) return;
    const ids = await this.#connections.socketsOf(pids);
    const own = servers.filter(({id}) => ids?.has(id) === true);
    const last = this.#watched.get(service) ?? {own: '', hasTable: false};
    const next = {among: idsOf(servers), own: idsOf(own), hasTable: own.length > 0};
    const isSame = next.own === last.own;
    this.#watched.set(service, isSame ? {...next, hasTable: last.hasTable} : next);
    if (isSame) return;
    const ports = [...new Set(own.map(({port}) => port))];
    const rules = next.hasTable ? rulesFor(question.addresses, ports) : '';
    // Without nftables, the answers are not watched.
    if (!(await this.#replace(service, rules)) && this.#watched.get(service) === next)
      this.#watched.set(service, {...next, hasTable: false});
  }

  /** Replaces the content of the service's table, or removes the table if `rules` is empty. */
  #replace(service: string, rules: string): Promise<boolean> {
    const table = `table inet ${this.#tableOf(service)}`;
    const input = `${table}\ndelete ${table}\n${rules === '' ? '' : `${table} {\n${rules}}\n`}`;
    const change = this.#changes.then(async () => {
      const {code} = await run({argv: ['nft', '-f', '-'], input, deadlineMs: nftMsMax});
      return code === 0;
    });
    this.#changes = change;
    return change;
  }

  #tableOf(service: string): string {
    const digest = createHash('sha256').update(`${this.#node} ${service}`).digest('hex');
    return `ha_udp_${digest.slice(0, 12)}`;
  }
}

const idsOf = (sockets: readonly BoundSocket[]): string => sockets.map(({id}) => id).join();

/**
 * The set `asked` remembers who has just sent a request to a service address. A client that then
 * asks at another address is removed from it, because the answer to that request is correct.
 */
function rulesFor(addresses: readonly IpAddress[], ports: readonly number[]): string {
  const served = `{ ${ports.join(', ')} }`;
  const families = [...Map.groupBy(addresses, ({family}) => family)].map(([family, own]) => {
    const ip = family === 4 ? 'ip' : 'ip6';
    const ours = `{ ${own.map(({text}) => text).join(', ')} }`;
    const client = `{ ${ip} saddr . udp sport . udp dport }`;
    return `
      set asked${family} {
        type ipv${family}_addr . inet_service . inet_service
        size 1024; flags dynamic, timeout; timeout 5s
      }
      chain requests${family} {
        type filter hook input priority 100
        udp dport ${served} ${ip} daddr ${ours} add @asked${family} ${client}
        udp dport ${served} ${ip} daddr != ${ours} delete @asked${family} ${client}
      }
      chain answers${family} {
        type filter hook postrouting priority 200
        udp sport ${served} ${ip} saddr != ${ours} \\
          ${ip} daddr . udp dport . udp sport @asked${family} add @misanswered { udp sport }
      }\n`;
  });
  return `set misanswered { type inet_service; size 64; flags dynamic; }\n${families.join('')}`;
}
