/**
 * The smallest restart that makes a node run what the files want. `ha apply` asks before a change,
 * and the engine afterwards, for the status, `ha explain` and the answer of `ha restart`.
 */

import type {NodeName} from '../base/common/ids.ts';
import {isRetired, stopsAlone, waitsFor, type Started} from '../config/service/as-started.ts';
import type {ClusterConfig, ResourceConfig, ServiceConfig} from '../config/types.ts';
import {startRank, traitsOf} from '../drivers/traits.ts';
import {followersOf} from './plan.ts';

export interface Comparison {
  readonly cluster: ClusterConfig;
  /** With the resources that today's file wants on the node. */
  readonly wanted: ServiceConfig;
  readonly node: NodeName;
  /** False if the node only has the standby resources of the service. */
  readonly runs: boolean;
  /** What is up there, but not as it is wanted: with other settings, an old program, or broken. */
  readonly differing: readonly Started[];
}

/** The commands to type, in their order. */
export function restartPlan(comparison: Comparison): readonly string[] {
  const {wanted, node, runs, differing} = comparison;
  const {name, flex} = wanted;
  // A restart of the whole service takes its promotable instances along, but no other standbys.
  const isOfService = ({resource}: Started): boolean =>
    !resource.standby || (runs && resource.part !== undefined);
  const [own, standby] = [
    differing.filter(isOfService),
    differing.filter((one) => !isOfService(one)),
  ];
  const ofStandby = partCommands(comparison, standby, ` --node ${node}`);
  const isUsed = runs && usersOf(wanted, standby).some((one) => !one.standby);
  const mustLeave = own.length > 0 && !wanted.nodes.includes(node);
  if (isUsed || mustLeave) return [`ha switch ${name}`, ...ofStandby];
  if (own.length === 0) return ofStandby;
  const where = flex === undefined ? '' : ` --node ${node}`;
  return needsWhole(comparison, own)
    ? [`ha restart ${name}${where}`, ...ofStandby]
    : [...partCommands(comparison, own, where), ...ofStandby];
}

/** True if today's file lacks it, or no longer wants it up where the service does not run. */
export function isUnwanted(
  resource: ResourceConfig,
  {written, runs}: {readonly written: readonly ResourceConfig[]; readonly runs: boolean},
): boolean {
  const today = written.find(({rid, disabled}) => rid === resource.rid && !disabled);
  return today === undefined || (resource.standby && !today.standby && !runs);
}

function partCommands(
  {wanted, runs}: Comparison,
  differing: readonly Started[],
  where: string,
): readonly string[] {
  const {stop = [], restart = []} = Object.groupBy(
    differing.map(({resource}) => resource),
    (one) => (isUnwanted(one, {written: wanted.resources, runs}) ? 'stop' : 'restart'),
  );
  const command = (verb: string, all: readonly ResourceConfig[]): readonly string[] => {
    const rids = [...new Set(all.map(({rid}) => rid))].join(',');
    return rids === '' ? [] : [`ha ${verb} ${wanted.name} --rid ${rids}${where}`];
  };
  const users = usersOf(wanted, differing).filter(({standby}) => standby);
  const restarted = withFollowers(wanted, [...restart, ...users]);
  return [...command('stop', stop), ...command('restart', restarted)];
}

/** What starts after the storage among these, and so may use it. */
function usersOf(wanted: ServiceConfig, differing: readonly Started[]): readonly ResourceConfig[] {
  const storage = differing.map(({resource}) => resource).filter((one) => !stopsAlone(one));
  const first = Math.min(...storage.map(startRank));
  return wanted.resources.filter((one) => !one.disabled && !one.neutral && startRank(one) > first);
}

/** A command that names standby resources and others leaves the standbys out. */
function withFollowers(
  wanted: ServiceConfig,
  resources: readonly ResourceConfig[],
): readonly ResourceConfig[] {
  const rids = resources.map(({rid}) => rid);
  const followers = followersOf(wanted, rids);
  return [...resources, ...followers.filter(({standby}) => standby === resources[0]?.standby)];
}

function needsWhole({cluster, wanted, runs}: Comparison, own: readonly Started[]): boolean {
  const enabled = wanted.resources.filter(({disabled}) => !disabled);
  const isEnclosed = enabled.some((one) => one.encap || 'container' in one);
  const carries = (one: ResourceConfig): boolean =>
    !stopsAlone(one) || (isEnclosed && traitsOf(one).encloses === true);
  const hasSuccessor = (old: Started): boolean =>
    enabled.some((one) => one.rid !== old.resource.rid && waitsFor(old, one, cluster));
  const isTied = (old: Started): boolean => {
    const {resource} = old;
    const isPlain = resource.part === undefined && resource.stopRequires.length === 0;
    return !isPlain || carries(resource) || hasSuccessor(old);
  };
  const restarted = withFollowers(
    wanted,
    own.map(({resource}) => resource).filter((one) => !isRetired(one)),
  );
  const isSpared = ({rid, standby, neutral}: ResourceConfig): boolean =>
    !standby && !neutral && restarted.every((one) => one.rid !== rid);
  return !runs || own.some(isTied) || !enabled.some(isSpared);
}
