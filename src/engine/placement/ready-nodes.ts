/** What each node has announced about its readiness, for placement and planned moves. */

import type {NodeName} from '../../kernel/ids.ts';
import type {ReadyClaim} from '../../kernel/readiness.ts';
import {lastOwner} from '../../ownership/title.ts';
import type {ServiceRuntime} from '../state/service.ts';
import type {Engine} from '../state/state.ts';

/** Null if the node does not check, or was not heard yet. */
export function readyOn(
  engine: Engine,
  {ready}: ServiceRuntime,
  node: NodeName,
): ReadyClaim | null {
  return node === engine.node ? ready.told : (ready.heard.get(node)?.claim ?? null);
}

/**
 * Leaves out the nodes that are behind or not ready, if another one is ready. The last owner
 * stays, because it has the newest data. The very first start does not wait for the checks, so
 * they do not count for it.
 */
export function withReady(
  engine: Engine,
  service: ServiceRuntime,
  able: readonly NodeName[],
): readonly NodeName[] {
  const owner = lastOwner(engine, service);
  const wordOn = (node: NodeName): string => {
    const claim = readyOn(engine, service, node);
    return claim?.isUnproved === true ? 'not-ready' : (claim?.word ?? 'unknown');
  };
  if (service.epoch === 0 || !able.some((node) => wordOn(node) === 'ready')) return able;
  return able.filter((node) => node === owner || ['ready', 'unknown'].includes(wordOn(node)));
}
