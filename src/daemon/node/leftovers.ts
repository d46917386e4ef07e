/**
 * Kills the actions (starts, stops and task runs) that were still running when the previous daemon
 * exited. Until such an action is gone, its service counts as neither running nor stopped. If an
 * action can not be killed or checked, the daemon retries.
 */

import type {LeftoverKind} from '../../state/ports.ts';
import type {Input} from '../../state/inputs.ts';
import type {FoundAction} from '../../base/host/action-lines.ts';
import type {ActionRecords} from '../../base/host/action-records.ts';
import {endLeftover, type EndingPorts, type LeftoverEnd} from '../../base/host/end-leftover.ts';
import {settled} from '../../base/host/faults.ts';
import {serviceName, type ServiceName} from '../../base/common/ids.ts';
import type {Prepared} from '../start/prepare.ts';

export interface LeftoversOptions {
  readonly records: Pick<ActionRecords, 'forget'>;
  readonly found: readonly FoundAction[];
  /**
   * The services that were starting or stopping when the previous daemon exited. They are needed if
   * an entry of `found` is corrupt and names no service: that action is then assigned to every
   * service in this list.
   */
  readonly underWay: readonly ServiceName[];
  readonly give: (input: Input) => void;
  readonly log: (line: string) => void;
  readonly ports?: EndingPorts;
  /** The pause before the next attempt to end an action, ms. Default 5,000. */
  readonly againMs?: number;
}

interface Remains {
  actions: readonly FoundAction[];
  wasEnded: boolean;
  readonly settled: Promise<void>;
  settle: () => void;
}

export class Leftovers {
  readonly #options: LeftoversOptions;
  readonly #remains = new Map<ServiceName, Remains>();
  readonly #timers = new Set<NodeJS.Timeout>();
  #closed = false;

  constructor(options: LeftoversOptions) {
    this.#options = options;
    for (const action of options.found) {
      const {facts} = action;
      for (const name of facts === null ? options.underWay : [serviceName(facts.service)]) {
        this.#add(name, action);
      }
    }
  }

  /**
   * Returns each service that may still have a running action, with the kind of action. The engine
   * needs this information at startup.
   */
  kinds(): ReadonlyMap<ServiceName, LeftoverKind> {
    return new Map([...this.#remains].map(([name, {actions}]) => [name, kindOf(actions)]));
  }

  /** True if a process of the resource `SERVICE/RID` may still be running. */
  has(key: string): boolean {
    const [name = '', rid] = key.split('/');
    const remains = this.#remains.get(serviceName(name));
    return remains?.actions.some(({facts}) => facts === null || facts.rid === rid) === true;
  }

  settled(service: ServiceName): Promise<void> {
    return this.#remains.get(service)?.settled ?? Promise.resolve();
  }

  /**
   * Tries to end the actions. Call this after the engine was created, because the engine gets the
   * results as inputs.
   */
  begin(): void {
    for (const name of this.#remains.keys()) void this.#end(name);
  }

  close(): void {
    this.#closed = true;
    for (const timer of this.#timers) clearTimeout(timer);
    for (const {settle} of this.#remains.values()) settle();
  }

  #add(name: ServiceName, action: FoundAction): void {
    const known = this.#remains.get(name);
    if (known !== undefined) {
      known.actions = [...known.actions, action];
      return;
    }
    let settle = (): void => undefined;
    const whenSettled = new Promise<void>((resolve) => {
      settle = resolve;
    });
    this.#remains.set(name, {actions: [action], wasEnded: false, settled: whenSettled, settle});
  }

  async #end(name: ServiceName): Promise<void> {
    const remains = this.#remains.get(name);
    if (remains === undefined || this.#closed) return;
    const ends = await Promise.all(
      remains.actions.map(async (action) => {
        const end = await settled<LeftoverEnd>(
          `ending ${wordsOf(action)} of ${name}`,
          () => endLeftover(action, this.#options.ports),
          (detail) => ({state: 'lingers', detail}),
        );
        return {action, end};
      }),
    );
    if (this.#closed) return;
    for (const {action, end} of ends) this.#note(name, action, end);
    remains.wasEnded ||= ends.some(({end}) => end.state === 'ended');
    const left = ends.filter(({end}) => end.state === 'lingers');
    remains.actions = left.map(({action}) => action);
    if (left.length === 0) this.#remains.delete(name);
    const state = left.length > 0 ? 'lingers' : remains.wasEnded ? 'ended' : 'gone';
    const detail = left.map(({action, end}) => `${wordsOf(action)}: ${end.detail}`).join('; ');
    this.#options.give({type: 'leftover', service: name, state, detail});
    remains.settle();
    if (left.length > 0) this.#again(name);
  }

  #note(name: ServiceName, action: FoundAction, end: LeftoverEnd): void {
    if (end.state === 'lingers') return;
    this.#options.records.forget(action.id);
    if (end.state === 'gone') return;
    const {log} = this.#options;
    log(`${name}: terminated ${wordsOf(action)}, which the previous daemon had left running`);
  }

  #again(name: ServiceName): void {
    const timer = setTimeout(() => {
      this.#timers.delete(timer);
      void this.#end(name);
    }, this.#options.againMs ?? 5_000);
    this.#timers.add(timer);
  }
}

/** Creates the `Leftovers` from the action records that were read at startup. */
export function leftoversOf(
  prepared: Pick<Prepared, 'actions' | 'foundActions' | 'facts'>,
  ports: Pick<LeftoversOptions, 'give' | 'log'>,
): Leftovers {
  const services = [...prepared.facts.services];
  return new Leftovers({
    ...ports,
    records: prepared.actions,
    found: prepared.foundActions,
    underWay: services.filter(([, {underWay}]) => underWay !== null).map(([name]) => name),
  });
}

/**
 * Classifies the leftover actions of a service: `run` if they are all tasks, `stop` if they are
 * stops (with or without tasks), and otherwise `start`.
 */
function kindOf(actions: readonly FoundAction[]): LeftoverKind {
  const changes = actions.filter(({facts}) => facts?.action !== 'run');
  if (changes.length === 0) return 'run';
  return changes.every(({facts}) => facts?.action === 'stop') ? 'stop' : 'start';
}

function wordsOf({facts}: FoundAction): string {
  return facts === null
    ? 'an unknown action (its record is damaged)'
    : `${facts.action} of ${facts.rid}`;
}
