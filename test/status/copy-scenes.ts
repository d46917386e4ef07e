/** The service `db` with a copy on three nodes. node1 wrote last, and node2 is asked. */

import type {SyncSet} from '../../src/replica/record.ts';
import {nodeName} from '../../src/base/common/ids.ts';
import type {AgedCheck} from '../../src/base/common/readiness.ts';
import {compareReplicas, type ReplicaFacts} from '../../src/engine/status/compare-replicas.ts';
import type {DaemonView} from '../../src/operator/control/daemon-view.ts';
import type {ServiceView} from '../../src/state/view-services.ts';
import {healthy, local, node, other, own, peerNode, service} from './views.ts';

export const [n1, n2, n3] = [nodeName('node1'), nodeName('node2'), nodeName('node3')];

export interface Scene extends Partial<Omit<ReplicaFacts, 'record' | 'nodes' | 'checks'>> {
  readonly quorum: SyncSet | null;
  /** The checks of a node. Without any, node1 is off. */
  readonly node1?: readonly AgedCheck[];
  readonly node2?: readonly AgedCheck[];
  readonly node3?: readonly AgedCheck[];
}

const check = {about: 'app#1', word: 'ready', detail: '', ageMs: 0} as const;

/** A copy that knows its position. */
export const at = (era: number, bytes: number): AgedCheck => ({
  ...check,
  reach: {era, bytes, ms: 60_000},
});

/** A scheduled copy. */
export const aged = (ms: number): AgedCheck => ({
  ...check,
  copy: {writer: n1, isWhole: true, lacks: {ms}},
});

export function copiesOf(scene: Scene): ReturnType<typeof compareReplicas> {
  const {quorum: syncSet, node1, node2 = [], node3 = [], ...rest} = scene;
  const checks = new Map([
    [n2, node2],
    [n3, node3],
  ]);
  if (node1 !== undefined) checks.set(n1, node1);
  return compareReplicas({
    record: syncSet && {epoch: 3, version: 1, writer: n1, ...syncSet},
    kind: 'awaited',
    doubt: null,
    isDisputed: false,
    unsure: [],
    owner: n1,
    active: null,
    positions: new Map(),
    barred: [],
    confirmed: undefined,
    nodes: [n1, n2, n3],
    receivers: [n2, n3],
    unnamed: [],
    checks,
    ...rest,
  });
}

export function viewOf(scene: Scene, change: Partial<ServiceView> = {}): DaemonView {
  const copies = copiesOf(scene);
  const waiting = {reason: 'copy-behind', detail: 'bring node1 back'} as const;
  const instances = [
    other('UNKNOWN', {node: n1, owner: true}),
    own('STOPPED', {node: n2, local: local({waiting})}),
    other('STOPPED', {node: n3}),
  ].map((one) => ({...one, copy: copies.get(one.node)!}));
  return healthy({
    node: n2,
    nodes: [peerNode({name: n1, state: 'dead'}), node({name: n2}), peerNode({name: n3})],
    media: [],
    services: [service('db', {nodes: [n1, n2, n3], instances, ...change})],
  });
}
