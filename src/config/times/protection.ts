/**
 * Says which protection the services lose by a change. Both configurations are measured in the same
 * way, mostly by what the judge could prove with them, and each measure that falls is a loss.
 */

import {intervalOf, policyOf} from '../service/repair-policy.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {someOf} from '../../base/common/plural.ts';
import {proofNeeded, proofRank} from '../../base/common/proof.ts';
import {renamesBetween} from '../service/renames.ts';
import {serviceClasses} from '../types.ts';
import type {ClusterConfig, ResourceConfig, ServiceConfig} from '../types.ts';
import {leasedResources, reachOf, resetBarrier} from './guard.ts';
import {mainNodes} from './sites.ts';
import {isStrictPair, strictResource} from './strict-mode.ts';
import {proofsOf, takeoverOf} from './takeover.ts';

/** By the text that names its loss: how much there is of a protection. */
type Measures = ReadonlyMap<string, number>;
type Measure = readonly [loss: string, amount: number | boolean];

const measures = (all: readonly Measure[]): Measures =>
  new Map(all.map(([loss, amount]) => [loss, Number(amount)]));

/** So many resources take about 10 ms. */
const resourcesPerTurn = 512;

/**
 * One line for each loss, with the services that it concerns. The largest configuration takes over
 * a second, so a daemon passes a `pause` in which it sends its heartbeats.
 */
export async function lostProtection(
  before: ClusterConfig,
  after: ClusterConfig,
  pause?: () => Promise<unknown>,
): Promise<readonly string[]> {
  const lossesOf = comparer(before, after);
  const losses: {readonly loss: string; readonly name: string}[] = [];
  let count = 0;
  for (const service of after.services) {
    losses.push(...lossesOf(service).map((loss) => ({loss, name: service.name})));
    count += service.resources.length;
    if (count < resourcesPerTurn) continue;
    count = 0;
    await pause?.();
  }
  return [...Map.groupBy(losses, ({loss}) => loss)].map(
    ([loss, all]) => `less protection for ${someOf(all.map(({name}) => name))}: ${loss}`,
  );
}

/** Returns a function that names the losses of one service of `after`. */
function comparer(before: ClusterConfig, after: ClusterConfig): (now: ServiceConfig) => string[] {
  const oldNames = new Map(renamesBetween(before, after).map(({from, to}) => [to, from]));
  const old = new Map(before.services.map((service) => [service.name, service]));
  // The proofs depend on few keys of a service, and there may be a thousand services.
  const known = new Map<string, readonly string[]>();
  return (now) => {
    const was = old.get(oldNames.get(now.name) ?? now.name);
    if (was === undefined) return [];
    const stay = was.nodes.filter((node) => now.nodes.includes(node));
    const keys = [was, now].map((one) => [
      one.serviceClass,
      one.orchestrate,
      one.nodes,
      one.drpnodes,
    ]);
    const key = JSON.stringify(keys);
    if (!known.has(key))
      known.set(key, fallen(ofCluster(before, was, stay), ofCluster(after, now, stay)));
    const isWeaker = rankOf(now) < rankOf(was);
    return [
      ...(isWeaker ? [`the class is lowered from ${was.serviceClass} to ${now.serviceClass}`] : []),
      ...known.get(key)!,
      ...fallen(ofChecks(was), ofChecks(now)),
    ];
  };
}

const rankOf = ({serviceClass}: ServiceConfig): number => serviceClasses.indexOf(serviceClass);

/** What only one side measures is not lost: it has gone with its resource, or is not needed. */
function fallen(before: Measures, after: Measures): readonly string[] {
  return [...before].filter(([loss, was]) => (after.get(loss) ?? was) < was).map(([loss]) => loss);
}

/** `stay`: the nodes that the service has before and after. */
function ofCluster(
  config: ClusterConfig,
  service: ServiceConfig,
  stay: readonly NodeName[],
): Measures {
  const {links, disks, pings} = config;
  const nodes = mainNodes(service);
  const {serviceClass, orchestrate} = service;
  const takesOver = orchestrate === 'ha' && takeoverOf(config, serviceClass, {nodes}).possible;
  const takeover = ['no node takes over automatically', takesOver] as const;
  if (nodes.length < 2) return measures([takeover]);
  const needsProof = proofRank(proofNeeded[serviceClass]) >= proofRank('P2');
  return measures([
    takeover,
    ['one broken link makes a healthy node look dead', links.length + disks.length > 1],
    ...only(disks.length > 0, ['the nodes have no second network link', links.length > 1]),
    ['a node has no ping targets', stay.every((node) => pings.has(node))],
    ...(needsProof ? ofProofs(config, service, stay) : []),
  ]);
}

const quorumPolicies = [undefined, 'freeze', 'stop', 'self-fence'];

function ofProofs(
  config: ClusterConfig,
  service: ServiceConfig,
  stay: readonly NodeName[],
): readonly Measure[] {
  const {disks, witness, quorum, fences, watchdogs} = config;
  const proofs = proofsOf(config, {nodes: mainNodes(service)});
  const hasLease = proofs.has('P2') || proofs.has('P3');
  const leaseStores = disks.length + (witness === null ? 0 : 1);
  const ofNodes = stay.flatMap((node): readonly Measure[] => {
    const devices = fences.filter((one) => one.node === node);
    const isVerified = devices.every(({method}) => method.kind === 'agent' || method.status);
    const mode = watchdogs.get(node)?.mode;
    return [
      [`${node} loses a fence device`, devices.length],
      ...only(devices.length > 0, [`the fencing of ${node} is not verified`, isVerified]),
      ...only(hasLease, [`the guard may not reset ${node}`, resetBarrier(config, node) === null]),
      ...only(mode !== undefined, [`${node} may run without its watchdog`, mode === 'required']),
    ];
  });
  return [
    ['no fencing confirms that an unreachable node is powered off', proofs.has('P4')],
    ['no lease ensures that an unreachable node has stopped its services', hasLease],
    ...only(service.serviceClass === 'data', [
      'no watchdog ensures that an unreachable node was reset',
      proofs.has('P3'),
    ]),
    ...only(hasLease, ['fewer disks and witnesses hold the lease', leaseStores]),
    ['no_quorum is weaker', quorumPolicies.indexOf(quorum?.policy)],
    ['a failed stop waits for an operator', config.stopFailed === 'fence'],
    ...ofNodes,
  ];
}

const only = (applies: boolean, measure: Measure): readonly Measure[] => (applies ? [measure] : []);

function ofChecks(service: ServiceConfig): Measures {
  const {track, trackChecks = [], resources} = service;
  const leased = leasedResources(service);
  const enabled = resources.filter(({disabled}) => !disabled);
  const idleBy = (one: ResourceConfig) => policyOf(service, one).idleBy;
  const isVital = (one: ResourceConfig): boolean => [null, 'monitor_action'].includes(idleBy(one));
  const isChecked = (one: ResourceConfig): boolean => intervalOf(service, one) > 0;
  const hasChecks = enabled.some(isChecked);
  return measures([
    ['nothing checks it while it runs', hasChecks],
    ['a failed check has no effect', service.monitorActions[0] !== 'none'],
    ['it does not follow its clients', track !== undefined],
    ['a [track#N] check is gone', trackChecks.length],
    ...only(strictResource(service) !== undefined, [
      'with synchronous_strict, clients cannot write while either node is down',
      !isStrictPair(service),
    ]),
    ...enabled.map((one): Measure => [
      `${one.rid} has no check`,
      hasCheck(one) && (isChecked(one) || !hasChecks),
    ]),
    ...enabled.map((one): Measure => [
      `a failure of ${one.rid} does not cause a failover`,
      isVital(one),
    ]),
    ...leased.map((one): Measure => [`the guard cannot stop ${one.rid}`, reachOf(one) !== 'never']),
  ]);
}

export function hasCheck(resource: ResourceConfig): boolean {
  if (resource.checkUrl !== undefined) return true;
  if ('check' in resource) return resource.check !== null;
  return !('probe' in resource) || resource.probe !== 'none';
}
