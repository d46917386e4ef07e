/**
 * Checks two things that a node must do within a time limit, also while faults last:
 * - L12: start a service when all other nodes are off and an operator has confirmed that here.
 * - L13: stop a service that runs against its `hard_affinity` or `hard_anti_affinity`.
 */

import type {ServiceConfig} from '../../config/types.ts';
import type {Command} from '../../state/types.ts';
import type {NodeName, ServiceName} from '../../base/common/ids.ts';
import type {DaemonEvent, Observer, Turn} from '../observer.ts';
import type {Ledger} from './ledger.ts';
import type {Report} from './rule.ts';
import {isPlain} from '../../config/service/placement.ts';
import {isMute} from './unclear-probe.ts';

const lookEveryMs = 1_000;
/** The time limit is this many dead times, and three grace times. */
const deadTimes = 6;

const texts = {
  L12: 'the service is still down, although all other nodes were confirmed dead',
  L13: 'the service still runs against its affinity',
} as const;

export class Overdue implements Observer {
  readonly #ledger: Ledger;
  readonly #report: Report;
  readonly #confirming = new Map<number, NodeName>();
  /** For each node, the nodes that were confirmed dead there and have been off since. */
  readonly #confirmed = new Map<NodeName, Set<NodeName>>();
  /** Since when each duty has been due. The keys are `rule/node/service`. */
  #dueMs = new Map<string, number>();
  #nextMs = 0;

  constructor(ledger: Ledger, report: Report) {
    this.#ledger = ledger;
    this.#report = report;
  }

  onAsked(_node: NodeName, id: number, command: Command): void {
    if (command.verb === 'confirm-dead') this.#confirming.set(id, command.node);
  }

  onReply(node: NodeName, id: number, exit: number): void {
    const over = this.#confirming.get(id);
    if (over === undefined || exit !== 0 || this.#ledger.world.machine(over).powered) return;
    this.#confirmed.set(node, (this.#confirmed.get(node) ?? new Set<NodeName>()).add(over));
  }

  onDaemon(node: NodeName, event: DaemonEvent): void {
    this.#dueMs.clear();
    // After its own reboot a node may need a new confirmation.
    if (event === 'power-off') this.#confirmed.delete(node);
    if (event === 'power-on') for (const dead of this.#confirmed.values()) dead.delete(node);
  }

  onStateReplaced(node: NodeName): void {
    this.#confirmed.delete(node);
  }

  onEffects({atMs}: Turn): void {
    if (atMs < this.#nextMs) return;
    this.#nextMs = atMs + lookEveryMs;
    const {world} = this.#ledger;
    const before = this.#dueMs;
    this.#dueMs = new Map();
    for (const node of world.nodes) {
      const {services, timing} = world.configured(node).config;
      for (const service of services) {
        const rule = this.#dutyOf(node, service);
        if (rule === null) continue;
        const key = `${rule}/${node}/${service.name}`;
        const sinceMs = before.get(key) ?? atMs;
        if (atMs - sinceMs <= deadTimes * timing.deadMs + 3 * timing.graceMs) {
          this.#dueMs.set(key, sinceMs);
        } else this.#report({rule, node, service: service.name, text: texts[rule]});
      }
    }
  }

  #dutyOf(node: NodeName, service: ServiceConfig): keyof typeof texts | null {
    const ledger = this.#ledger;
    const isDue = isPlain(service.placement)
      ? this.#mustStart(node, service) && 'L12'
      : this.#mustStop(node, service) && 'L13';
    if (isDue === false) return null;
    const isAble =
      ledger.world.daemon(node)?.paused === false &&
      ledger.world.machine(node).storage.mode === 'ok' &&
      !ledger.isNodeFrozen(node) &&
      !ledger.isCloneRemembered();
    return isAble ? isDue : null;
  }

  #mustStart(node: NodeName, {name, nodes, drpnodes, orchestrate}: ServiceConfig): boolean {
    const {world} = this.#ledger;
    if (this.#confirmed.get(node)?.size !== world.nodes.length - 1) return false;
    if (orchestrate !== 'ha' || !nodes.includes(node) || drpnodes.length > 0) return false;
    const state = this.#ledger.state(node, name)?.state;
    return (
      (state === 'STOPPED' || state === 'START_READY') &&
      !world.machine(node).lacksInstance(name) &&
      world.config.takeover === 'proven' &&
      world.machine(node).storage.facts().node.drained === null &&
      !isMute(world.daemon(node)?.engine.byName.get(name)?.probe ?? null)
    );
  }

  #mustStop(node: NodeName, {name, placement}: ServiceConfig): boolean {
    const runs = (service: ServiceName, on: NodeName): boolean =>
      this.#ledger.state(on, service)?.state === 'STARTED';
    const {world} = this.#ledger;
    const isSkewed = world.nodes.some((one) => world.configured(one).config !== world.config);
    if (!runs(name, node) || isSkewed) return false;
    const heard = world.nodes.filter(
      (other) => other !== node && this.#ledger.contactMs(node, other) > 0,
    );
    return (
      placement.hardAntiAffinity.some((foe) => runs(foe, node)) ||
      placement.hardAffinity.some(
        (friend) => !runs(friend, node) && heard.some((other) => runs(friend, other)),
      )
    );
  }
}
