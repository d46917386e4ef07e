/** Which copies a service has, and what a new daemon knows about them. */

import {allOf} from '../base/common/copy-record.ts';
import {leavesByStore} from '../config/times/inequalities.ts';
import {copyReceivers} from '../base/common/copy-receivers.ts';
import type {NodeName} from '../base/common/ids.ts';
import type {ResourceConfig, ServiceConfig} from '../config/types.ts';
import {traitsOf} from '../drivers/traits.ts';
import {losesInCrash, type Copying, type Feed} from '../state/copies.ts';
import {Replica} from '../state/replica.ts';
import type {ServiceFacts} from '../state/saved-state.ts';
import type {ServiceRuntime} from '../state/service.ts';
import type {Engine} from '../state/state.ts';
import {eachAlone} from './proof/copy-reports.ts';

const strictestFirst = ['awaited', 'mirror', 'agent', 'scheduled'] as const;
const known = new WeakMap<ServiceConfig, Copying | null>();

function copyingOf(config: ServiceConfig): Copying | null {
  let copying = known.get(config);
  if (copying === undefined) {
    const feeds = config.resources.flatMap((one) =>
      one.disabled ? [] : (feedOf(config, one) ?? []),
    );
    const kind = strictestFirst.find((one) => feeds.some((feed) => feed.kind === one));
    const isWhole = kind === 'awaited' || kind === 'mirror';
    copying = kind === undefined || config.flex !== undefined ? null : {kind, isWhole, feeds};
    known.set(config, copying);
  }
  return copying;
}

function feedOf(config: ServiceConfig, resource: ResourceConfig): Feed | null {
  const traits = traitsOf(resource);
  const toAll = {rid: resource.rid, reaches: () => true};
  if (traits.mirrors === true) return {...toAll, kind: 'mirror'};
  if (traits.keepsCopy?.(resource) === true) {
    const site = traits.staysOnSite?.(resource) === true && {staysOnSite: true as const};
    return {
      ...toAll,
      ...site,
      kind: 'awaited',
      ...(resource.part === undefined && {isDoubted: true}),
    };
  }
  if (traits.hasStandbys === true && resource.part === 'primary')
    return {
      ...toAll,
      kind: 'agent',
      ...(traits.losesInCrash?.(resource) === true && {losesInCrash: true}),
    };
  const copy = traits.startsOn?.(resource);
  if (copy === undefined) return null;
  const reaches = (from: NodeName, to: NodeName): boolean =>
    copyReceivers(config, {targets: copy.targets, from}).includes(to);
  return {kind: 'scheduled', rid: copy.rid, reaches};
}

export function savedCopies(
  {node, peers, bootId, config: cluster}: Engine,
  config: ServiceConfig,
  facts: ServiceFacts,
): Pick<ServiceRuntime, 'replica' | 'copies'> {
  const {copies: saved, ahead, epoch} = facts;
  const hasCrashed = facts.lastAction === 'started' && facts.bootId !== bootId;
  // Release 0.3 has saved only that another node is ahead.
  const old = ahead === undefined ? null : {epoch, version: 0, writer: ahead, ...allOf([])};
  const record = saved?.record ?? old;
  const named = record === null ? [] : [record.writer, ...record.copies];
  // A service that a reload adds has not run on a node that is heard.
  const unheard = [...peers.keys(), ...named].filter(
    (name) => name !== node && !(epoch === 0 && peers.get(name)?.heardThisLife === true),
  );
  return {
    replica: new Replica(node, copyingOf, {record, isUnsure: saved?.unsure === true}, unheard),
    copies: {
      heard: new Map(),
      sent: null,
      isAhead: false,
      follows: false,
      isReloaded: saved?.reloaded === true || (hasCrashed && losesInCrash(copyingOf(config))),
      isWatched: false,
      hasPromised: leavesByStore(cluster, config),
      reports: new Map(),
      open: saved?.open === true ? eachAlone(config.nodes.filter((name) => name !== node)) : [],
      start: null,
      isCut: false,
    },
  };
}
