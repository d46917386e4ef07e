/** Reports a service that runs nowhere, but has some of its resources up on another node. */

import type {ServiceView} from '../../state/view-services.ts';
import type {Item} from './item.ts';
import {runningNodes} from './model.ts';

/**
 * The other node's readiness check names the resources, and has the command that resolves the
 * situation. While the service runs somewhere, that check is shown as NOT_READY instead.
 */
export function partlyUpElsewhere(service: ServiceView): readonly Item[] {
  if (runningNodes(service).length > 0) return [];
  return service.instances.flatMap(({node, state, local, readiness}): readonly Item[] => {
    const check = readiness?.checks.find(({about}) => about === 'state');
    if (local !== null || state !== 'UNKNOWN' || check?.remedy === undefined) return [];
    return [
      {
        code: 'PARTIAL',
        node,
        subject: service.name,
        title: `${service.name} is only partly up on ${node}`,
        ageMs: null,
        sentences: [`The last check on ${node} gave ${check.detail}.`],
        commands: [check.remedy],
      },
    ];
  });
}
