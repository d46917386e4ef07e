/** Adds to a configuration what this machine and the running nodes tell about their guards. */

import {holdOf, withoutReset} from '../../config/times/guard-hold.ts';
import {
  leasedResources,
  needsCgroup,
  reachOf,
  resetBarrier,
  sharesMachine,
} from '../../config/times/guard.ts';
import {mainNodes} from '../../config/times/sites.ts';
import type {ClusterConfig, Outliving, ServiceConfig} from '../../config/types.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {tooOldText} from '../../base/common/too-old.ts';

/** What this machine lacks. Each is a clause that says why, or null. */
export interface Machine {
  readonly noReset: string | null;
  readonly noCgroups: string | null;
  /** Why the cgroups that it has can not be frozen or killed. */
  readonly noFreezer?: string | null;
}

/** What the local daemon knows of the nodes. */
export interface Reported {
  /** The running services. `loose` is null if the guard of the node can end the service. */
  readonly running: readonly (Omit<Outliving, 'loose'> & {
    readonly loose: readonly string[] | null;
  })[];
  /** For each service that runs on this node, the resources that its guard can not end now. */
  readonly loose?: ReadonlyMap<string, readonly string[]>;
  /** The other nodes that can not reset themselves. */
  readonly unable: readonly NodeName[];
  readonly tooOld: readonly string[];
}

export interface GuardFacts {
  /** The node on which the command runs. */
  readonly node: NodeName;
  readonly machine: Machine;
  /** Absent if no daemon answers. */
  readonly reported?: Reported;
}

/** The configuration as it works out with these facts. */
export function asKnown(written: ClusterConfig, facts: GuardFacts): ClusterConfig {
  const {node, machine, reported} = facts;
  const unable = [...(machine.noReset === null ? [] : [node]), ...(reported?.unable ?? [])];
  const config = unable.reduce(withoutReset, written);
  const outliving = config.services.flatMap((service) =>
    mainNodes(service).flatMap((on) => outlivingOn(config, facts, {service, on})),
  );
  const lease = cannotSuspend(config, machine) ? 'long' : config.lease;
  return {...config, lease, ...(outliving.length > 0 && {outliving})};
}

/**
 * True if all nodes run on this machine, and it lacks the cgroups that are needed to suspend one of
 * the services. The nodes then use the long lease, whatever the configuration says.
 */
function cannotSuspend(config: ClusterConfig, {noCgroups}: Machine): boolean {
  if (noCgroups === null || !sharesMachine(config)) return false;
  return config.services.some(
    (service) =>
      leasedResources(service).some((one) => reachOf(one) === 'measured' || needsCgroup(one)) &&
      mainNodes(service).some((node) => holdOf(config, service, node, new Set()).suspends),
  );
}

interface Instance {
  readonly service: ServiceConfig;
  readonly on: NodeName;
}

function reportOf(
  {reported}: GuardFacts,
  {service, on}: Instance,
): Reported['running'][number] | undefined {
  return reported?.running.find((one) => one.service === service.name && one.node === on);
}

/** What a node has measured counts first. Without cgroups the result is certain beforehand. */
function outlivingOn(
  config: ClusterConfig,
  facts: GuardFacts,
  instance: Instance,
): readonly Outliving[] {
  const {service, on: node} = instance;
  const resources = leasedResources(service);
  const said = reportOf(facts, instance)?.loose;
  if (said === null || sharesMachine(config)) return [];
  if (said !== undefined) {
    const loose = resources.map(({rid}) => rid).filter((rid) => said.includes(rid));
    return [{service: service.name, node, loose}];
  }
  const isBlind = node === facts.node && facts.machine.noCgroups !== null;
  if (!isBlind || resetBarrier(config, node) === null) return [];
  const loose = resources.filter(needsCgroup).map(({rid}) => rid);
  return loose.length === 0 ? [] : [{service: service.name, node, loose}];
}

/** Sentences that say what a forecast assumes or leaves out. `config` comes from `asKnown`. */
export function caveatsOf(config: ClusterConfig, facts: GuardFacts): readonly string[] {
  const {node, machine, reported} = facts;
  const instances = config.services.flatMap((service) =>
    mainNodes(service).map((on) => ({
      service,
      on,
      way: holdOf(config, service, on, new Set()).way,
    })),
  );
  const open = instances.filter(
    (one) => one.way === 'measured' && reportOf(facts, one) === undefined,
  );
  const isBound = instances.some(
    ({on, way}) => on === node && (way === 'unguarded' || way === 'measured'),
  );
  const guess =
    `No daemon answers, so this assumes that the guard cannot reset ${node}, because ` +
    `${machine.noReset}. Of the other nodes only the configuration is known.`;
  return [
    ...(reported?.tooOld ?? []).map((one) => `This does not hold yet: ${tooOldText(one)}.`),
    ...(reported === undefined && machine.noReset !== null && isBound ? [guess] : []),
    ...[...Map.groupBy(open, ({on}) => on)].map(
      ([on, group]) =>
        `This assumes that the daemon of ${on} knows the processes of ` +
        `${group.map(({service}) => service.name).join(', ')}, which is measured only while a ` +
        'service runs there. If it does not, an expired lease permits no takeover.',
    ),
  ];
}
