/**
 * Checks two things that a node must do within a time limit, also while faults last:
 * - L12: start a service when all other nodes are off and an operator has confirmed that here.
 * - L13: stop a service that runs against its `hard_affinity` or `hard_anti_affinity`.
 */

import type {ServiceConfig} from '../../../config/types.ts';
import type {Command} from '../../../state/commands.ts';
import type {NodeName, ServiceName} from '../../../base/common/ids.ts';
import type {DaemonEvent, Observer} from '../observer.ts';
import type {Ledger} from './ledger.ts';
import * as duties from './duties.ts';
import {isExcused, type Excuse} from './rule.ts';

export const unstarted: readonly Excuse<duties.AtService>[] = [
  duties.notAutomatic,
  duties.manualTakeover,
  duties.tied,
  duties.noInstance,
  duties.unclearProbe,
  ...duties.unable,
  duties.drained,
  {
    when: 'The service has a disaster recovery site.',
    covers: ({service}) => service.drpnodes.length > 0,
  },
];

export const misplaced: readonly Excuse<duties.AtService>[] = [
  ...duties.unable,
  duties.oldFiles,
  {
    when:
      'A service that is named in `hard_affinity` is STOP_FAILED on the node, so it may still be ' +
      'running there.',
    covers: ({ledger, node, service}) =>
      service.placement.hardAffinity.some(
        (one) => ledger.state(node, one)?.state === 'STOP_FAILED',
      ),
  },
];

export class Overdue implements Observer {
  readonly #ledger: Ledger;
  readonly #confirming = new Map<number, NodeName>();
  /** For each node, the nodes that were confirmed dead there and have been off since. */
  readonly #confirmed = new Map<NodeName, Set<NodeName>>();

  constructor(ledger: Ledger) {
    this.#ledger = ledger;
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
    // After its own reboot a node may need a new confirmation.
    if (event === 'power-off') this.#confirmed.delete(node);
    if (event === 'power-on') for (const dead of this.#confirmed.values()) dead.delete(node);
  }

  onStateReplaced(node: NodeName): void {
    this.#confirmed.delete(node);
  }

  duties(): readonly duties.Duty[] {
    const ledger = this.#ledger;
    const open: duties.Duty[] = [];
    for (const node of ledger.world.nodes) {
      for (const service of ledger.world.configured(node).config.services) {
        if (this.#mustStart(node, service) && !isExcused(unstarted, {ledger, node, service})) {
          const text = 'the service is still down, although all other nodes were confirmed dead';
          open.push({rule: 'L12', node, service: service.name, text});
        }
        if (this.#mustStop(node, service) && !isExcused(misplaced, {ledger, node, service})) {
          const text = 'the service still runs against its affinity';
          open.push({rule: 'L13', node, service: service.name, text});
        }
      }
    }
    return open;
  }

  #mustStart(node: NodeName, {name, nodes}: ServiceConfig): boolean {
    if (this.#confirmed.get(node)?.size !== this.#ledger.world.nodes.length - 1) return false;
    const state = this.#ledger.state(node, name)?.state;
    return nodes.includes(node) && (state === 'STOPPED' || state === 'START_READY');
  }

  #mustStop(node: NodeName, {name, placement}: ServiceConfig): boolean {
    const runs = (service: ServiceName, on: NodeName): boolean =>
      this.#ledger.state(on, service)?.state === 'STARTED';
    const {world} = this.#ledger;
    const hasAffinity = placement.hardAffinity.length + placement.hardAntiAffinity.length > 0;
    if (!hasAffinity || !runs(name, node)) return false;
    const heard = world.nodes.filter(
      (other) => other !== node && this.#ledger.contactMs(node, other) > 0,
    );
    const isBeside = (friend: ServiceName): boolean =>
      runs(friend, node) || this.#ledger.state(node, friend)?.state === 'FROZEN_START';
    return (
      placement.hardAntiAffinity.some((foe) => runs(foe, node)) ||
      placement.hardAffinity.some(
        (friend) => !isBeside(friend) && heard.some((other) => runs(friend, other)),
      )
    );
  }
}
