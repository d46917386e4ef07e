/** Checks that the arrays named by resources exist in cluster.conf. */

import type {ClusterDraft} from '../draft.ts';
import {quote, type Report} from '../findings/findings.ts';
import {nearest} from '../read/nearest.ts';

export function checkArrays({config}: ClusterDraft, report: Report): void {
  const known = config.arrays.map(({name}) => name);
  for (const {resources} of config.services) {
    for (const resource of resources) {
      if (resource.type !== 'sync.hp3par') continue;
      const {here, others, rid, place} = resource;
      const unknown = [here, ...others].find(({array}) => !known.includes(array));
      if (unknown !== undefined) {
        const near = nearest(unknown.array, known);
        const hint = near === null ? `Write [array#${unknown.array}].` : `Did you mean "${near}"?`;
        const array = quote(unknown.array);
        const message = `${rid} uses the array ${array}, which cluster.conf does not define`;
        report('HA_CONF_ARRAY_UNKNOWN', place, message, hint);
      } else if (others.length === 0) {
        const found = `all nodes use ${here.array}`;
        const message = `${rid} needs a second array to replicate to, but ${found}`;
        report('HA_CONF_ARRAY_ALONE', place, message);
      }
    }
  }
}
