/**
 * Checks rule L17: a flex service comes back to `flex_target` instances, as far as
 * there are nodes for them. If it needs no proof, that also holds while nodes are without power.
 */

import type {NodeName} from '../../base/common/ids.ts';
import {parentOf} from '../../config/service/placement.ts';
import type {ServiceConfig} from '../../config/types.ts';
import {isDown} from '../../state/claims.ts';
import type {Command} from '../../state/types.ts';
import type {Observer, Turn} from '../observer.ts';
import type {Contact} from './contact.ts';
import {areInStep, Duties, type Duty} from './duties.ts';
import type {Ledger} from './ledger.ts';
import type {Report} from './rule.ts';
import {isMute} from './unclear-probe.ts';

export class NumberKept implements Observer {
  readonly #ledger: Ledger;
  readonly #contact: Contact;
  readonly #duties: Duties;
  /** After a freeze or `--keep`, an instance may keep its place on a node that is gone. */
  #mayBeKept = false;

  constructor(ledger: Ledger, contact: Contact, report: Report) {
    this.#ledger = ledger;
    this.#contact = contact;
    this.#duties = new Duties(ledger, report);
  }

  onAsked(_node: NodeName, _id: number, command: Command): void {
    const isKeep = command.verb === 'shutdown' && command.keep;
    this.#mayBeKept ||= isKeep || command.verb.startsWith('freeze');
  }

  onEffects({atMs}: Turn): void {
    this.#duties.look(atMs, () =>
      this.#ledger.world.config.services.flatMap((one) => this.#open(one)),
    );
  }

  #open(service: ServiceConfig): readonly Duty[] {
    const {name, flex, nodes, orchestrate, serviceClass} = service;
    if (flex === undefined || orchestrate !== 'ha') return [];
    const {world} = this.#ledger;
    const isFree =
      serviceClass === 'none' &&
      flex.max === nodes.length &&
      world.config.takeover === 'proven' &&
      !this.#mayBeKept;
    const living = world.nodes.filter((node) => !isFree || world.machine(node).powered);
    if (!areInStep(this.#ledger, this.#contact, living)) return [];
    const own = nodes.filter((node) => living.includes(node));
    if (own.some((node) => isMute(world.daemon(node)!.engine.byName.get(name)?.probe ?? null)))
      return [];
    const states = own.map((node) => this.#ledger.state(node, name)?.state);
    const duty = {rule: 'L17', service: name} as const;
    if (states.filter((state) => state === 'STARTED').length > flex.target) {
      return [{...duty, node: null, text: 'the service keeps more instances than flex_target'}];
    }
    if (states.filter((state) => !isDown(state) && state !== 'START_READY').length >= flex.target)
      return [];
    const text = 'the service lacks an instance, although this node could run it';
    return own
      .filter((node) => this.#couldRun(node, service))
      .map((node) => ({...duty, node, text}));
  }

  #couldRun(node: NodeName, {name, placement}: ServiceConfig): boolean {
    const ledger = this.#ledger;
    const {world} = ledger;
    const own = ledger.state(node, name)?.state;
    const needed = [
      ...placement.parents.map(parentOf),
      ...placement.hardAffinity.map((service) => ({service, node})),
    ];
    return (
      (own === 'STOPPED' || (own === 'START_READY' && placement.softParents === undefined)) &&
      world.machine(node).storage.facts().node.drained === null &&
      world
        .machine(node)
        .resourcesOf(name)
        .every(({behaviour}) => behaviour.start === 'ok') &&
      placement.hardAntiAffinity.every((foe) => isDown(ledger.state(node, foe)?.state)) &&
      needed.every(({service, node: only}) =>
        (only === null ? world.nodes : [only]).some(
          (one) => ledger.state(one, service)?.state === 'STARTED',
        ),
      )
    );
  }
}
