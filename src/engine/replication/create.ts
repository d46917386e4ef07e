/**
 * Determines how a service replicates its data, and restores what a new daemon knows about the
 * service's replicas. A *feed* is a resource that replicates data to other nodes. record.ts
 * describes the kinds of replication, and the record that says which replicas are up to date.
 */

import {leavesByStore} from '../../config/times/inequalities.ts';
import {copyReceivers} from '../../base/common/copy-receivers.ts';
import type {NodeName} from '../../base/common/ids.ts';
import type {ResourceConfig, ServiceConfig} from '../../config/types.ts';
import {traitsOf} from '../../drivers/traits.ts';
import {Positions} from '../../state/positions.ts';
import {Replica} from '../../replica/replica.ts';
import type {ServiceFacts} from '../../state/saved-state.ts';
import type {ServiceRuntime} from '../../state/service.ts';
import type {Engine} from '../../state/state.ts';
import {singleNodeSyncSets} from './adopt-records.ts';
import {losesInCrash, type ReplicationScheme, type Feed} from '../../replica/scheme.ts';
import {standbyRulesOf} from '../../config/times/standbys.ts';

/**
 * The kinds of replication: commits wait for a standby (`awaited`, as in PostgreSQL), writes are
 * mirrored (`mirror`, as in DRBD), a resource agent replicates asynchronously (`agent`), or data is
 * transferred periodically (`scheduled`).
 */
const strictestFirst = ['awaited', 'mirror', 'agent', 'scheduled'] as const;
const schemeCache = new WeakMap<ServiceConfig, ReplicationScheme | null>();

/**
 * Returns how a service replicates, or null if it does not. If its resources use several kinds of
 * replication, the strictest kind counts. The result is cached for each configuration.
 */
export function schemeOf(config: ServiceConfig): ReplicationScheme | null {
  let scheme = schemeCache.get(config);
  if (scheme === undefined) {
    const feeds = config.resources.flatMap((one) =>
      one.disabled ? [] : (feedOf(config, one) ?? []),
    );
    // On a lease alone, a mirror continues without its peer by the same rules as a database.
    const kind = feeds.some(({awaitsRecord}) => awaitsRecord)
      ? 'awaited'
      : strictestFirst.find((one) => feeds.some((feed) => feed.kind === one));
    // `isSynchronous` means that an up-to-date replica has every confirmed write.
    const isSynchronous = kind === 'awaited' || kind === 'mirror';
    // A clone (`flex`) runs on several nodes at once, so it has no single primary.
    scheme =
      kind === undefined || config.flex !== undefined
        ? null
        : {kind, isSynchronous, feeds, ...standbyRulesOf(config)};
    schemeCache.set(config, scheme);
  }
  return scheme;
}

/** Describes a resource as a feed, or returns null if the resource replicates nothing. */
function feedOf(config: ServiceConfig, resource: ResourceConfig): Feed | null {
  // The driver's `traits` say how it replicates. A feed's `reaches(from, to)` says whether data
  // written on one node arrives on the other.
  const traits = traitsOf(resource);
  const toAll = {rid: resource.rid, reaches: () => true};
  if (traits.mirrors === true) {
    const isByLease =
      config.serviceClass === 'exclusive' && traits.isFencedByPromotion?.(resource) === true;
    return {...toAll, kind: 'mirror', ...(isByLease && {awaitsRecord: true})};
  }
  // The resource keeps a synchronous replica on the other nodes.
  if (traits.keepsCopy?.(resource) === true) {
    // `isDoubted` makes the replicas of a resource without roles, such as a script, count as
    // outdated until it reports otherwise.
    const site = traits.staysOnSite?.(resource) === true && {staysOnSite: true as const};
    return {
      ...toAll,
      ...site,
      kind: 'awaited',
      ...(resource.part === undefined && {isDoubted: true}),
    };
  }
  // The resource is the primary role (`part`) of a promotable resource agent.
  if (traits.hasStandbys === true && resource.part === 'primary')
    return {
      ...toAll,
      kind: 'agent',
      ...(traits.losesInCrash?.(resource) === true && {losesInCrash: true}),
    };
  // The resource starts on data that periodic transfers deliver, if `startsOn` describes any.
  const copy = traits.startsOn?.(resource);
  if (copy === undefined) return null;
  const reaches = (from: NodeName, to: NodeName): boolean =>
    copyReceivers(config, {targets: copy.targets, from}).includes(to);
  return {kind: 'scheduled', rid: copy.rid, reaches};
}

/** Builds a service's initial replication state from the data that the previous daemon saved. */
export function savedReplication(
  {node, peers, bootId, config: cluster}: Engine,
  config: ServiceConfig,
  facts: ServiceFacts,
): Pick<ServiceRuntime, 'replica' | 'replication'> {
  const {copies: saved, epoch} = facts;
  const hasCrashed = facts.lastAction === 'started' && facts.bootId !== bootId;
  const record = saved?.record ?? null;
  const named = record === null ? [] : [record.writer, ...record.copies];
  // Until a node reports otherwise, assume that it may have created a newer record. The exception
  // is a brand-new service (epoch 0), which cannot have run on a node that we have had contact
  // with.
  const unheard = [...peers.keys(), ...named].filter(
    (name) => name !== node && !(epoch === 0 && peers.get(name)?.wasEverConnected === true),
  );
  const others = config.nodes.filter((name) => name !== node);
  return {
    replica: new Replica(node, {record, isUnsure: saved?.unsure === true}, unheard),
    replication: {
      schemeOf,
      heard: new Map(),
      sent: null,
      follows: false,
      // True if the local instance may have lost writes in a crash.
      isReloaded: saved?.reloaded === true || (hasCrashed && losesInCrash(schemeOf(config))),
      hasRunUninterrupted: false,
      isSuperseded: false,
      // True if the previous daemon may have told its peers that it would read the record on the
      // shared disk or witness before a takeover.
      hasPromised: leavesByStore(cluster, config),
      storePromise: {
        promisedBy: new Set(),
        isRelied: saved?.relies === true,
        // The previous daemon may have ended its reliance in a write that is not yet on the disk.
        mayBeSaved: record !== null,
        awaitedWrite: null,
        writeCount: 0,
        releasedBy: new Set(),
        excluded: {nodes: [], version: 0},
      },
      primaryBoot: saved?.primaryBoot ?? null,
      positions: new Positions(config, saved?.positions),
      reports: new Map(),
      // The replica sets of earlier records on which another node may still base a promotion. Only
      // the nodes that they name are saved, so assume that each of those could be promoted alone.
      earlierSyncSets: saved?.open === true ? singleNodeSyncSets(saved.openTo ?? others) : [],
      start: null,
      isInterrupted: false,
    },
  };
}
