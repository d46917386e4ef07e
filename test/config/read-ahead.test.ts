/** Services are read one by one before all of them are needed at once. */

import {expect, test} from 'vitest';
import {unknownHost} from '../../src/config/check/host-facts.ts';
import {parseConfig, parseSteps} from '../../src/config/parse.ts';
import {readAhead} from '../../src/config/service/read-ahead.ts';
import {twoLinks} from './support.ts';

const conf = '[DEFAULT]\nnodes = node1 node2\n[fs#1]\ntype = flag\n';

test.each([3, 30])('of %i services each is read in a turn of its own, and once', (count) => {
  const names = Array.from({length: count}, (_, index) => `ahead${index + 100}`);
  const texts = new Map([['cluster.conf', twoLinks]]);
  for (const name of names) texts.set(`${name}.conf`, `# ${count}\n${conf}`);
  const files = {texts, directory: '/etc/ha', facts: unknownHost('node1')};
  const ahead = [...readAhead(files)];
  expect(ahead.map((service) => service?.name)).toEqual(names);
  const {config} = parseConfig(files);
  const isSame = config?.services.map(
    ({resources}, index) => resources === ahead[index]?.resources,
  );
  expect(isSame).toEqual(names.map(() => true));
});

test('the checks of the whole configuration rest after each service', () => {
  const names = Array.from({length: 40}, (_, index) => `step${index + 100}`);
  const texts = new Map([['cluster.conf', twoLinks]]);
  for (const name of names) texts.set(`${name}.conf`, conf);
  const files = {texts, directory: '/etc/ha', facts: unknownHost('node1')};
  const steps = parseSteps(files);
  let count = 0;
  let step = steps.next();
  for (; step.done !== true; step = steps.next()) count += 1;
  // The files that others may change are checked once, and then the needs of the resources.
  expect(count).toBeGreaterThan(2 * names.length);
  expect(step.value).toEqual(parseConfig(files));
});
