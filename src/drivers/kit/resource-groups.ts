/**
 * Knows the processes of the resources that run the user's programs. A resource has up to three
 * cgroups: one for what its start or its task runs, one for its start triggers, and one for its
 * stop. Probes run in none. Processes outside of these are found by marks in their environment.
 */

import type {ResourceConfig} from '../../config/types.ts';
import type {DriverContext} from '../../failover/types.ts';
import type {ProcessSet} from '../../base/common/kill-target.ts';
import {Cgroups} from '../../base/host/cgroups.ts';
import {pidsInGroup} from '../../base/host/process-set.ts';
import {exists} from '../../base/host/process-facts.ts';
import {system} from '../../base/os/system.ts';
import {treeOf} from './main-processes.ts';
import {traitsOf} from '../traits.ts';

const roles = ['main', 'trigger', 'stop'] as const;
export type Role = (typeof roles)[number];

/** A resource of a service. */
export interface Subject {
  readonly resource: Pick<ResourceConfig, 'rid'>;
  readonly context: Pick<DriverContext, 'service' | 'log'>;
}

export interface MarkedNode {
  readonly node: string;
  readonly environment?: Readonly<Record<string, string>>;
}

/** What runs in a container belongs to that container. */
export function isTracked({type, encap}: ResourceConfig): boolean {
  return traitsOf({type}).tracked !== undefined && !encap;
}

/** The variables of the processes of a start or a task. A probe or a stop has others. */
export function marksOf(
  {node, environment = {}}: MarkedNode,
  {resource, context}: Subject,
  action: 'start' | 'run',
): readonly string[] {
  const run = environment['HA_RUN'];
  return [
    `HA_SERVICE=${context.service.name}`,
    `HA_RESOURCE=${resource.rid}`,
    `HA_NODE=${node}`,
    action === 'start' ? 'HA_ACTION=start' : 'HA_ACTION=run',
    ...(run === undefined ? [] : [`HA_RUN=${run}`]),
  ];
}

export function keyOf({resource, context}: Subject): string {
  return `${context.service.name}/${resource.rid}`;
}

export class ResourceGroups {
  readonly #cgroups: Cgroups;
  /** The resources whose last start by this process had its cgroup, or had none. */
  readonly #hadGroup = new Map<string, boolean>();

  /** Returns null without a run directory, because nothing would tell our processes from others. */
  static of({node, environment = {}}: MarkedNode): ResourceGroups | null {
    const {HA_RUN: run, HA_STATE: state} = environment;
    return run === undefined ? null : new ResourceGroups(new Cgroups({node, run, state}));
  }

  private constructor(cgroups: Cgroups) {
    this.#cgroups = cgroups;
  }

  /**
   * Calls `work` with the directory of the group that its process must enter, or with null if there
   * is none. `obstacle` says why this process can not enter a group.
   */
  async within<Value>(
    order: Subject & {readonly role: Role; readonly obstacle?: string | null},
    work: (group: string | null) => Promise<Value>,
  ): Promise<Value> {
    const group = this.#pathOf(order, order.role);
    if (group === null) return work(null);
    return this.#cgroups.within(group, (refusal) => {
      const fault = order.obstacle ?? refusal;
      if (order.role === 'main') this.#hadGroup.set(keyOf(order), fault === null);
      if (fault !== null) order.context.log(`the command runs without a cgroup: ${fault}`);
      return work(fault === null ? group : null);
    });
  }

  /** The groups of the resource, whether they exist or not. */
  setsOf(subject: Subject, wanted: readonly Role[] = roles): readonly ProcessSet[] {
    return wanted.flatMap((role) => this.#pathOf(subject, role) ?? []).map((group) => ({group}));
  }

  /** The processes that the start of the resource has in its cgroup now. */
  pidsOf(subject: Subject): readonly number[] {
    const group = this.#pathOf(subject, 'main');
    return group === null ? [] : pidsInGroup(group);
  }

  /** False if the resource may have been started outside of its cgroup, as by release 0.2. */
  isContained(subject: Subject): boolean {
    return this.#hadGroup.get(keyOf(subject)) ?? this.pidsOf(subject).length > 0;
  }

  /** Moves the processes of a start to the groups of another resource. */
  async move(from: Subject, to: Subject): Promise<void> {
    for (const role of ['main', 'trigger'] as const) {
      const [source, target] = [this.#pathOf(from, role), this.#pathOf(to, role)];
      if (source !== null && target !== null) await this.#cgroups.move(source, target);
    }
  }

  /** Moves these processes, and all that descend from them, to the group of the start. */
  async adopt(subject: Subject, roots: readonly number[]): Promise<void> {
    const group = this.#pathOf(subject, 'main');
    if (group === null) return;
    await this.#cgroups.gather(group, async () => {
      const table = (await system.processes.list('none')).filter(exists);
      const inside = new Set(pidsInGroup(group));
      const living = new Set(table.map(({pid}) => pid));
      return treeOf(roots, table).filter((pid) => living.has(pid) && !inside.has(pid));
    });
  }

  /** Removes the empty groups of a resource that has stopped. */
  async release(subject: Subject): Promise<void> {
    this.#hadGroup.delete(keyOf(subject));
    const groups = roles.flatMap((role) => this.#pathOf(subject, role) ?? []);
    for (const group of groups) await this.#cgroups.prune(group);
  }

  #pathOf({resource: {rid}, context}: Subject, role: Role): string | null {
    return this.#cgroups.pathOf(context.service.name, role === 'main' ? rid : `${rid}:${role}`);
  }
}
