/**
 * Checks rule S14: a service moves between sites only on an operator's command. A node at the
 * disaster site never starts a service automatically. After a service has run at the disaster site,
 * starting it at the main site needs a command too.
 */

import type {Command} from '../../../state/commands.ts';
import {exitCodes} from '../../../base/common/exit-codes.ts';
import type {NodeName, ServiceName} from '../../../base/common/ids.ts';
import type {Observer, ScriptCall, Turn} from '../observer.ts';
import {noteJudged} from './coverage.ts';
import type {Ledger} from './ledger.ts';
import {repair, isExcused, type Excuse, type Report} from './rule.ts';
import {servers} from './served.ts';

const startVerbs: ReadonlySet<Command['verb']> = new Set([
  'start',
  'takeover',
  'restart',
  'switch',
  // The next two commands also count as start commands: `declare` tells the daemon that the service
  // already runs on this node, and `freeze-start` starts the service and then freezes it.
  'declare',
  'freeze-start',
]);

export const unordered: readonly Excuse<{
  readonly isRepair: boolean;
  readonly isReturn: boolean;
}>[] = [
  repair,
  {
    when: 'A switchover fails, and the service starts again on the node where it ran before.',
    covers: ({isReturn}) => isReturn,
  },
];

export class BySite implements Observer {
  readonly #ledger: Ledger;
  readonly #report: Report;
  /**
   * Services with a pending start command: an operator has given the command, and the service has
   * not started since.
   */
  readonly #ordered = new Set<ServiceName>();
  readonly #starts = new Map<number, ServiceName>();
  /** Switches in progress. If one fails, its services start again on the node that had them. */
  readonly #switches = new Map<number, {node: NodeName; group: ReadonlySet<ServiceName>}>();
  /** Services whose last start was at the disaster site. */
  readonly #away = new Set<ServiceName>();
  /** Services that were started at the disaster site while they ran at the main site. */
  readonly #doubled = new Set<ServiceName>();
  readonly #begun = new Set<string>();

  constructor(ledger: Ledger, report: Report) {
    this.#ledger = ledger;
    this.#report = report;
  }

  onAsked(node: NodeName, id: number, command: Command): void {
    if (!('service' in command) || !startVerbs.has(command.verb)) return;
    for (const name of this.#groupOf(command.service)) this.#ordered.add(name);
    if (command.verb === 'switch') {
      this.#switches.set(id, {node, group: this.#groupOf(command.service)});
    }
    if (command.verb === 'start') this.#starts.set(id, command.service);
  }

  /**
   * Returns the service and all services that must run on the same node. One command moves them
   * all.
   */
  #groupOf(first: ServiceName): ReadonlySet<ServiceName> {
    const group = new Set([first]);
    for (const name of group) {
      for (const {name: other, placement} of this.#ledger.world.config.services) {
        if (placement.hardAffinity.includes(name)) group.add(other);
      }
    }
    return group;
  }

  /**
   * Forgets a start command that was refused for lack of proof. A later start then needs a new
   * command.
   */
  onReply(_node: NodeName, id: number, exit: number): void {
    const service = this.#starts.get(id);
    this.#starts.delete(id);
    this.#switches.delete(id);
    if (service !== undefined && exit === exitCodes.noProof) this.#ordered.delete(service);
  }

  onScript({node, plan, action}: ScriptCall): void {
    const key = `${node}/${plan.id}`;
    if (action !== 'start' || plan.kind !== 'start' || this.#begun.has(key)) return;
    this.#begun.add(key);
    const {world} = this.#ledger;
    const service = world.config.services.find(({name}) => name === plan.service);
    const isRepair = this.#ledger.plan(node, plan.id)?.data['repair'] === true;
    if (service === undefined || service.drpnodes.length === 0) return;
    const isThere = service.drpnodes.includes(node);
    const needsOrder = isThere || this.#away.has(service.name);
    const isReturn = [...this.#switches.values()].some(
      (one) => one.node === node && one.group.has(service.name),
    );
    const isOrdered = this.#ordered.has(service.name);
    const isBroken = needsOrder && !isOrdered && !isExcused(unordered, {isRepair, isReturn});
    if (isBroken || (needsOrder && isOrdered)) noteJudged('S14');
    if (isBroken) {
      const text = isThere
        ? 'the service was started at the disaster site'
        : 'the service was moved back to the main site';
      this.#report({
        rule: 'S14',
        node,
        service: service.name,
        text: `${text} without an operator's command`,
      });
    }
    if (isRepair) return;
    this.#ordered.delete(service.name);
    if (isThere) return;
    this.#away.delete(service.name);
    this.#doubled.delete(service.name);
  }

  /**
   * Records the services that have left the main site. A service that was started at the disaster
   * site while it still ran at the main site has left only once it is stopped there.
   */
  onDecision({node, effects}: Turn): void {
    const {world} = this.#ledger;
    for (const effect of effects) {
      if (effect.type !== 'record' || effect.entry.kind !== 'transition') continue;
      const {service: name, data} = effect.entry;
      const service = world.config.services.find((one) => one.name === name);
      if (service === undefined) continue;
      const isThere = service.drpnodes.includes(node);
      if (!isThere && data['to'] === 'STOPPING' && this.#doubled.delete(service.name))
        this.#away.add(service.name);
      // Count only starts by a daemon. A service that was started outside of ha has not moved to
      // the disaster site.
      if (!isThere || data['from'] !== 'STARTING' || data['to'] !== 'STARTED') continue;
      const runsAtMainSite = servers(world, service).some(
        (machine) => !service.drpnodes.includes(machine.node),
      );
      (runsAtMainSite ? this.#doubled : this.#away).add(service.name);
    }
  }
}
