/** Finds out whether Pacemaker moved a service back to a node with a higher score. */

import type {Key} from '../plan.ts';
import {scoreOf, sumOf, type Cib} from './cib.ts';
import type {Unit} from './units.ts';

interface Return {
  readonly keys: readonly Key[];
  readonly remarks: readonly string[];
}

/** `scores` has the nodes that may run the service, the best one first. */
export function returnOf(cib: Cib, unit: Unit, scores: ReadonlyMap<string, number>): Return {
  const stickiness = stickinessOf(cib, unit);
  const ranked = [...scores];
  const pairs = ranked.flatMap(([to, better], at) =>
    ranked.slice(at + 1).map(([from, worse]) => ({
      way: `from ${from} to ${to}`,
      moved: better > sumOf(worse, Math.max(0, stickiness)),
    })),
  );
  if (!pairs.some(({moved}) => moved)) return {keys: [], remarks: []};
  const more = pairs.filter(({moved}) => !moved).map(({way}) => way);
  return {
    keys: [
      ['placement', 'nodes order'],
      ['failback', 'auto'],
    ],
    remarks: [
      `Pacemaker moved this service back at once, because its stickiness (${stickiness}) is ` +
        'below the score of a location. ha waits for failback_delay, by default one minute.',
      ...(more.length === 0 ? [] : [`Unlike Pacemaker, ha also moves it ${more.join(', ')}.`]),
    ],
  };
}

/** The stickiness of all resources that move together adds up. */
function stickinessOf(cib: Cib, {enabled}: Unit): number {
  const common = cib.properties.get('default-resource-stickiness');
  return enabled
    .map(({meta}) => meta.get('resource-stickiness') || common || '0')
    .reduce((sum, text) => sumOf(sum, scoreOf(text)), 0);
}
