/** What services want of each other is put together in one look at each of them. */

import {expect, test} from 'vitest';
import {silent} from '../../src/config/findings/findings.ts';
import {placeServices} from '../../src/config/service/relations.ts';
import {serviceName} from '../../src/base/common/ids.ts';
import {accept, twoLinks} from './support.ts';

const conf = '[DEFAULT]\nnodes = node1 node2\n[fs#1]\ntype = flag\n';
const [one] = accept({'cluster.conf': twoLinks, 'web.conf': conf}).services;

/** How often the name of a service is asked for while `count` of them are placed. */
function looksAt(count: number): number {
  let looks = 0;
  const services = Array.from({length: count}, (_, index) => ({
    ...one!,
    get name() {
      looks += 1;
      return serviceName(`s${index}`);
    },
  }));
  expect(placeServices(services, new Map(), silent)).toHaveLength(count);
  return looks;
}

test('ten times the services take ten times the looks', () => {
  expect(looksAt(500)).toBe(10 * looksAt(50));
});
