/** Derives from a service's configuration which of its standbys can be synchronous. */

import {traitsOf} from '../../drivers/traits.ts';
import type {ReplicationScheme} from '../../replica/scheme.ts';
import type {ServiceConfig} from '../types.ts';

export function standbyRulesOf(
  service: ServiceConfig,
): Pick<ReplicationScheme, 'namesOneStandby' | 'readReplicas'> {
  const {nodes, drpnodes, serviceClass} = service;
  const resources = service.resources.filter(({disabled}) => !disabled);
  const isDatabase = resources.some(
    (one) => one.part === 'primary' && traitsOf(one).isFencedByPromotion?.(one) === true,
  );
  const listed = resources.flatMap((one) => traitsOf(one).readReplicas?.(one) ?? []);
  return {
    // With class `data`, the former primary is off before a standby is promoted.
    namesOneStandby:
      isDatabase && serviceClass !== 'data' && nodes.length > 2 && drpnodes.length === 0,
    readReplicas: nodes.filter((node) => listed.includes(node)),
  };
}
