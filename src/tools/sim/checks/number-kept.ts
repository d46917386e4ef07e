/**
 * Checks rule L17: a flex service comes back to `flex_target` instances, as far as
 * there are nodes for them. If it needs no proof, that also holds while nodes are without power.
 */

import type {NodeName, ServiceName} from '../../../base/common/ids.ts';
import {parentOf} from '../../../config/options/placement.ts';
import type {ServiceConfig} from '../../../config/types.ts';
import {isDown} from '../../../state/reports.ts';
import type {Command} from '../../../state/commands.ts';
import type {Observer} from '../observer.ts';
import type {Contact} from './contact.ts';
import {areInStep, drained, notAutomatic} from './duties.ts';
import type {AtService, Duty} from './duties.ts';
import type {Ledger} from './ledger.ts';
import {isExcused, type Excuse} from './rule.ts';

export const uncounted = [notAutomatic];

export const noPlace: readonly Excuse<AtService>[] = [
  drained,
  {
    when:
      'Parents or hard affinities prevent an instance from running on the node, or the instance ' +
      'is waiting for a soft parent.',
    covers: ({ledger, node, service: {name, placement}}) => {
      const runs = (service: ServiceName, on: NodeName | null): boolean =>
        (on === null ? ledger.world.nodes : [on]).some(
          (one) => ledger.state(one, service)?.state === 'STARTED',
        );
      return (
        (ledger.state(node, name)?.state === 'START_READY' &&
          placement.softParents !== undefined) ||
        placement.hardAntiAffinity.some((foe) => !isDown(ledger.state(node, foe)?.state)) ||
        placement.hardAffinity.some((friend) => !runs(friend, node)) ||
        placement.parents.map(parentOf).some((parent) => !runs(parent.service, parent.node))
      );
    },
  },
];

const reportsUp = (state?: string): boolean => state === 'STARTED' || state === 'FROZEN_START';

export class NumberKept implements Observer {
  readonly #ledger: Ledger;
  readonly #contact: Contact;
  /** After a freeze or `--keep`, an instance may keep its place on a node that is gone. */
  #mayBeKept = false;

  constructor(ledger: Ledger, contact: Contact) {
    this.#ledger = ledger;
    this.#contact = contact;
  }

  onAsked(_node: NodeName, _id: number, command: Command): void {
    const isKeep = command.verb === 'shutdown' && command.keep;
    this.#mayBeKept ||= isKeep || command.verb.startsWith('freeze');
  }

  duties(): readonly Duty[] {
    return this.#ledger.world.config.services.flatMap((one) => this.#open(one));
  }

  #open(service: ServiceConfig): readonly Duty[] {
    const {name, flex, nodes, serviceClass} = service;
    const ledger = this.#ledger;
    const {world} = ledger;
    if (flex === undefined || isExcused(uncounted, {ledger, node: nodes[0]!, service})) return [];
    const isFree =
      serviceClass === 'none' &&
      flex.max === nodes.length &&
      world.config.takeover === 'proven' &&
      !this.#mayBeKept;
    const living = world.nodes.filter((node) => !isFree || world.machine(node).powered);
    if (!areInStep(this.#ledger, this.#contact, living)) return [];
    const own = nodes.filter((node) => living.includes(node));
    const states = own.map((node) => this.#ledger.state(node, name)?.state);
    const duty = {rule: 'L17', service: name} as const;
    if (states.filter((state) => state === 'STARTED').length > flex.target) {
      return [{...duty, node: null, text: 'the service keeps more instances than flex_target'}];
    }
    const placed = states.filter((state) => !isDown(state) && state !== 'START_READY');
    const outside = living.filter(
      (node) => !nodes.includes(node) && reportsUp(ledger.state(node, name)?.state),
    );
    if (placed.length + outside.length >= flex.target) return [];
    const text = 'the service lacks an instance, although this node could run it';
    return own
      .filter((_, index) => states[index] === 'STOPPED' || states[index] === 'START_READY')
      .filter((node) => !isExcused(noPlace, {ledger, node, service}))
      .map((node) => ({...duty, node, text}));
  }
}
