/** Checks that the arrays named by resources exist in cluster.conf. */

import type {Hp3parResource} from '../hp3par/type.ts';
import type {ArrayConfig} from './array.ts';
import {quote, type Report} from '../../../config/findings/findings.ts';
import {nearest} from '../../../config/read/nearest.ts';

interface Typed {
  readonly type: string;
}

interface Cluster {
  readonly arrays: readonly ArrayConfig[];
  readonly services: readonly {readonly resources: readonly Typed[]}[];
}

const is3par = (one: Typed): one is Hp3parResource => one.type === 'sync.hp3par';

export function checkArrayNames(config: Cluster, report: Report): void {
  const known = config.arrays.map(({name}) => name);
  for (const {resources} of config.services) {
    for (const {here, others, rid, place} of resources.filter(is3par)) {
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
