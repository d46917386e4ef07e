/** The status of a cluster, as far as `ha patch` reads it. */

import type {PatchClusterStatus} from '../../../src/engine/directives/patch-obstacles.ts';
import type {InstanceView, ServiceView} from '../../../src/state/view-services.ts';
import type {NodeView} from '../../../src/state/view-nodes.ts';
import {nodeName, serviceName} from '../../../src/base/common/ids.ts';
import type {ReadyWord} from '../../../src/base/common/readiness.ts';
import type {ServiceState} from '../../../src/base/common/words.ts';

export interface Given {
  readonly here: string;
  /** Each is alive unless it says otherwise. */
  readonly nodes: Readonly<Record<string, Partial<NodeView>>>;
  /** The instances of each service. A word of readiness stands for STOPPED. */
  readonly services: Readonly<Record<string, Readonly<Record<string, ServiceState | ReadyWord>>>>;
  readonly service?: Partial<ServiceView>;
}

export function sceneOf({here, nodes, services, service}: Given): PatchClusterStatus {
  const flags = {frozen: false, drained: false, leaving: false, keeping: false};
  return {
    node: nodeName(here),
    clusterFrozen: null,
    nodes: Object.entries(nodes).map(([name, more]) => {
      const plain = {name, local: name === here, state: 'alive', stateAgeMs: 1e9, ...flags};
      return {...plain, ...more} as NodeView;
    }),
    services: Object.entries(services).map(([name, states]) => {
      const instances = Object.entries(states).map(([node, word]) => instanceOf(node, word));
      return {name: serviceName(name), orchestrate: 'ha', instances, ...service} as ServiceView;
    }),
  };
}

function instanceOf(node: string, word: string): InstanceView {
  if (word === word.toUpperCase()) return {node, state: word} as InstanceView;
  const readiness = {word, startWord: word, why: null, checks: []};
  return {node, state: 'STOPPED', readiness} as unknown as InstanceView;
}
