/** A service on one desk. Its resources are letters, which are up or down. */

import {expect} from 'vitest';
import {baseDefaults} from '../../../src/config/declare/base.ts';
import type {ResourceConfig} from '../../../src/config/types.ts';
import type {ServiceFacts} from '../../../src/state/saved-state.ts';
import type {Effect} from '../../../src/state/effects.ts';
import type {ActionPlan, ResourceProbe} from '../../../src/failover/types.ts';
import {mergeProbes} from '../../../src/failover/merge-probes.ts';
import {resourceId, type ServiceName} from '../../../src/base/common/ids.ts';
import type {Selection} from '../../../src/base/common/selection.ts';
import {clusterConfig, Desk, web} from '../rig.ts';

export type Change = Partial<ResourceConfig>;

export function resource(rid: string, change: Change = {}): ResourceConfig {
  const own = {type: 'script', script: '/opt/web', checkScript: '', probe: 'status'} as const;
  const limits = {startMs: 10_000, stopMs: 10_000, probeMs: 2_000};
  const place = {file: 'web.conf', line: 1};
  return {
    ...baseDefaults,
    ...limits,
    ...own,
    place,
    rid: resourceId(rid),
    ...change,
  } as ResourceConfig;
}

const alone = {nodes: ['node1' as never]};

export interface Bench {
  readonly desk: Desk;
  /** The letters are up, all others down. */
  readonly see: (up: string) => void;
  /** Plans since the last call, as `start a b`. */
  readonly plans: () => string[];
  readonly last: () => ActionPlan;
  readonly facts: () => ServiceFacts;
  readonly replies: () => string[];
}

/** A service of resources `a`, `b` and so on, alone on its node. */
export function bench(
  changes: Readonly<Record<string, Change>>,
  facts?: ReadonlyMap<ServiceName, ServiceFacts>,
): Bench {
  const resources = Object.entries(changes).map(([rid, change]) => resource(rid, change));
  const service = {...alone, resources, restarts: 1};
  const config = clusterConfig({service, change: {nodes: ['node1' as never]}});
  const desk = new Desk(config, facts === undefined ? {} : {facts});
  const all: Effect[] = [];
  const kept = (): Effect[] => {
    all.push(...desk.effects.splice(0));
    return all;
  };
  const runs = (): ActionPlan[] =>
    kept().flatMap((effect) => (effect.type === 'run-plan' ? [effect.plan] : []));
  let shown = 0;
  let said = 0;
  return {
    desk,
    see(up) {
      const probes = resources.map(({rid}): ResourceProbe => ({
        rid,
        state: up.includes(rid) ? 'up' : 'down',
        verifiable: true,
        detail: '',
      }));
      desk.give({type: 'probe-result', service: web, probe: mergeProbes(probes, resources)});
    },
    plans() {
      const list = runs().slice(shown);
      shown += list.length;
      return list.map(({kind, steps}) => [kind, ...steps.map(({rid}) => rid)].join(' '));
    },
    last: () => runs().at(-1)!,
    facts() {
      const written = kept().flatMap((one) => (one.type === 'persist-service' ? [one.facts] : []));
      return written.at(-1)!;
    },
    replies() {
      const list = kept().flatMap((effect) =>
        effect.type === 'reply' ? [`${effect.answer.exit}: ${effect.answer.text}`] : [],
      );
      const news = list.slice(said);
      said = list.length;
      return news;
    },
  };
}

export const part = (rid: string): Selection => ({
  rid,
  tags: null,
  subset: null,
  upto: null,
  downto: null,
});

/** Running with everything up. */
export function running(changes: Readonly<Record<string, Change>>): Bench {
  const made = bench(changes);
  made.see(Object.keys(changes).join(''));
  expect(made.desk.state()).toBe('STARTED');
  made.plans();
  return made;
}
