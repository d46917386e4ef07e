/**
 * Heartbeats carry one word about the readiness of a node. This fetches the checks behind the word
 * over TCP: at once when it turns to anything but `ready`, regularly while it stays so, and for
 * `ha status SVC`. Roles and lags come the same way, all the time. No decision waits for it.
 */

import {performance} from 'node:perf_hooks';
import {checkedServicesMax, readChecks, withinLimits} from '../../operator/control/parse-checks.ts';
import {apart} from '../../base/host/faults.ts';
import {ownChecks} from '../../engine/index.ts';
import {isAlive} from '../../state/peer.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {NodeName, ServiceName} from '../../base/common/ids.ts';
import type {AgedCheck} from '../../base/common/readiness.ts';
import type {RequestPorts} from './request-ports.ts';
import {hasRoles} from '../../replica/roles.ts';
import {askPeer} from '../peers/ask-peer.ts';
import {Deadline} from '../../base/os/deadline.ts';

const againMs = 2_000;
/** So many known texts of a node are renewed in one round, the oldest first. */
const renewedMax = 2 * checkedServicesMax;
/** How long `ha status SVC` waits for the other nodes before it shows what is known. */
const readerMs = 1_000;
/** After this time a request no longer keeps the next one back. */
const answerMs = 10_000;

type Ports = Pick<RequestPorts, 'node' | 'engine' | 'peer' | 'give'>;

export class CheckExchange {
  readonly #ports: Ports;
  /** The nodes that are being asked. */
  readonly #busy = new Set<NodeName>();
  #newsCount = 0;
  #dueMs = 0;

  constructor(ports: Ports) {
    this.#ports = ports;
  }

  /** Called after each step of the engine, so it is fast, and does the work outside the step. */
  heed(): void {
    const {readyNewsCount, nowMs} = this.#ports.engine();
    const isDue = nowMs >= this.#dueMs;
    if (!isDue && readyNewsCount === this.#newsCount) return;
    this.#newsCount = readyNewsCount;
    if (isDue) this.#dueMs = nowMs + againMs;
    setImmediate(() => {
      for (const node of this.#ports.engine().peers.keys()) {
        apart(`fetching the checks of ${node}`, () => this.#round(node, isDue ? renewedMax : 0));
      }
    });
  }

  /** The answer to another node. */
  own(services: readonly ServiceName[]): Readonly<Record<string, readonly AgedCheck[]>> {
    const checksOf = (name: ServiceName): readonly AgedCheck[] =>
      withinLimits(ownChecks(this.#ports.engine(), performance.now(), name));
    return Object.fromEntries(services.map((name) => [name, checksOf(name)]));
  }

  /** Resolves when the engine has the checks of all nodes for the service, or the time is over. */
  async fetchAll(name: ServiceName): Promise<void> {
    const heard = this.#ports.engine().byName.get(name)?.ready.heard.keys() ?? [];
    const nodes = [...heard].filter((node) => this.#isHeard(node));
    await Promise.all(nodes.map((node) => this.#fetch(node, [name], readerMs)));
  }

  async #round(node: NodeName, renewedCount: number): Promise<void> {
    if (this.#busy.has(node) || !this.#isHeard(node)) return;
    const engine = this.#ports.engine();
    const {readyNewsCount} = engine;
    const names = this.#wanted(node, renewedCount);
    this.#busy.add(node);
    try {
      while (names.length > 0) {
        if (!(await this.#fetch(node, names.splice(0, checkedServicesMax), answerMs))) break;
      }
    } finally {
      this.#busy.delete(node);
    }
    if (engine.readyNewsCount !== readyNewsCount) await this.#round(node, 0);
  }

  #wanted(node: NodeName, renewedCount: number): ServiceName[] {
    const unready = this.#ports.engine().services.flatMap(({config, ready}) => {
      const heard = ready.heard.get(node);
      if (heard === undefined) return [];
      const isWell = heard.report.word === 'ready' && !heard.report.isUnproved;
      if (isWell && !hasRoles(config)) return [];
      return [{name: config.name, atMs: heard.atMs, isTold: heard.checks.length > 0}];
    });
    const told = unready.filter(({isTold}) => isTold).sort((one, other) => one.atMs - other.atMs);
    const untold = unready.filter(({isTold}) => !isTold);
    return [...untold, ...told.slice(0, renewedCount)].map(({name}) => name);
  }

  #isHeard(node: NodeName): boolean {
    const peer = this.#ports.engine().peers.get(node);
    return peer !== undefined && isAlive(peer);
  }

  /** Resolves to false if the node has given no answer in time. */
  #fetch(node: NodeName, services: readonly ServiceName[], withinMs: number): Promise<boolean> {
    const fetch = async (): Promise<boolean> => {
      const deadline = Deadline.in(answerMs);
      const answer = await askPeer(this.#ports, node, {op: 'ready-checks', services}, {deadline});
      await this.#take(node, services, answer.data);
      return answer.exit === exitCodes.done;
    };
    return Deadline.in(withinMs).race(fetch(), false);
  }

  /** Resolves when the engine has seen the checks. */
  #take(node: NodeName, services: readonly ServiceName[], data: unknown): Promise<unknown> {
    const give = (service: ServiceName): Promise<void> =>
      new Promise((resolve) => {
        const checks = readChecks(data, service);
        const isTaken =
          checks !== null &&
          this.#ports.give({type: 'peer-checks', node, service, checks}, resolve);
        if (!isTaken) resolve();
      });
    return Promise.all(services.map(give));
  }
}
