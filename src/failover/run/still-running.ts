/**
 * Lists the resources that may still be running after an attempt to stop them, with the reasons.
 */

import type {ResourceId} from '../../base/common/ids.ts';
import {lingeringKey} from './act.ts';
import type {Execution} from './execution.ts';
import {traitsOf} from '../../drivers/traits.ts';

export class Standing {
  readonly #execution: Pick<Execution, 'service' | 'lingering'>;
  readonly #faults = new Map<ResourceId, string>();

  constructor(execution: Pick<Execution, 'service' | 'lingering'>) {
    this.#execution = execution;
  }

  /** Returns one line for each resource. */
  get lines(): readonly string[] {
    return [...this.#faults].map(([rid, fault]) => `${rid}: ${fault}`);
  }

  add(rid: ResourceId, fault: string): void {
    this.#faults.set(rid, fault);
  }

  /**
   * Call this when a resource has stopped. If it is a container, the resources in it have ended
   * too, even if their own stop failed. So they are removed from this list.
   */
  dropInside(rid: ResourceId): void {
    const {service, lingering} = this.#execution;
    const stopped = service.resources.find((one) => one.rid === rid);
    if (stopped === undefined || traitsOf(stopped).encloses !== true) return;
    for (const one of service.resources) {
      const isIn = one.encap && (one.inside === undefined || one.inside === rid);
      if (isIn && !lingering.has(lingeringKey(service, one))) this.#faults.delete(one.rid);
    }
  }
}
