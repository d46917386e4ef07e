/**
 * An upgrade from the last release while the service runs, and the commands of an operator while
 * the releases differ. test/upgrade has the takeovers, the other media and PostgreSQL.
 */

import {join} from 'node:path';
import {expect} from 'vitest';
import {order, replace, start, untilWell, versions} from '../upgrade/mixed-pair.ts';
import {builtVersion, neighbourCommit} from '../upgrade/version.ts';
import {pairTest, serviceName} from './kit/pair.ts';

pairTest('an upgrade stops nothing, and both releases obey each other', {}, async (pair) => {
  versions.old = join(await builtVersion(neighbourCommit), 'bin/ha');
  await Promise.all([start(pair, 'node1', 'old'), start(pair, 'node2', 'old')]);
  await pair.untilRuns('node1', 'node2');
  await untilWell(pair);
  await replace(pair, 'node1', 'old', 'new');
  const file = `${serviceName}.conf`;
  for (const [node, version] of [
    ['node1', 'new'],
    ['node2', 'old'],
  ] as const) {
    await order(pair, node, version, 'freeze', serviceName, '--why', 'test');
    await pair.untilState('node1', 'FROZEN_START');
    await pair.untilState('node2', 'FROZEN_STOP');
    await order(pair, node, version, 'unfreeze', serviceName);
    await pair.untilRuns('node1', 'node2');
    pair.node(node).configure({[file]: `# edited on ${node}\n${pair.files()[file]!}`});
    await order(pair, node, version, 'apply');
    for (const one of pair.cluster.nodes) {
      expect(await one.must(['head', '-1', `/etc/ha/${file}`])).toBe(`# edited on ${node}\n`);
    }
  }
  await replace(pair, 'node2', 'old', 'new');
  // The last release reads the state that this one has saved.
  await replace(pair, 'node1', 'new', 'old');
  await pair.untilRuns('node1', 'node2');
  expect(pair.starts()).toEqual(['node1']);
  expect(pair.holders()).toEqual(['node1']);

  await order(pair, 'node1', 'old', 'switch', serviceName, '--to', 'node2');
  await pair.untilRuns('node2', 'node1');
  await order(pair, 'node2', 'new', 'switch', serviceName, '--to', 'node1');
  expect(pair.starts()).toEqual(['node1', 'node2', 'node1']);
  expect(pair.doubleOwners()).toEqual([]);
});
