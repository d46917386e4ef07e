/** Asks the parser of `ha check` which sections of a plan it refuses, on any host. */

import {unknownHost} from '../../../config/check/host-facts.ts';
import {parseConfig} from '../../../config/parse.ts';
import {filesOf, textOfBundle, type Plan} from '../plan.ts';

export interface Refusal {
  /** The name of a service, or `cluster`. */
  readonly owner: string;
  readonly section: string;
  readonly why: string;
}

export function refusalsOf(plan: Plan, node: string): readonly Refusal[] {
  const {cluster, services} = filesOf(plan);
  const texts = new Map(services.map((one) => [`${one.service}.conf`, textOfBundle(one)]));
  texts.set('cluster.conf', cluster);
  const {findings} = parseConfig({texts, directory: '/etc/ha', facts: unknownHost(node)});
  return findings
    .filter(({severity}) => severity === 'error')
    .map(({file, line, code, message}) => {
      const above = (texts.get(file) ?? '').split('\n').slice(0, line);
      return {
        owner: file.replace(/\.conf$/, ''),
        section: above.findLast((one) => one.startsWith('['))?.slice(1, -1) ?? '',
        why: `ha check refuses it with ${code}: ${message}`,
      };
    });
}
