/** A service whose volume is on no shared or replicated storage stays with its data. */

import {describe, expect} from 'vitest';
import {exitCodes} from '../../src/base/common/exit-codes.ts';
import {naming} from '../naming.ts';
import {waitFor} from './harness/wait-for.ts';
import {bmcFences} from './kit/bmc-fences.ts';
import {pairTest} from './kit/pair.ts';

const resources = ['[volume#1]', 'path = /run/data'];

describe('a service with a local volume', () => {
  pairTest('leaves its data behind only with --force', {...bmcFences, resources}, async (pair) => {
    await pair.start();
    await pair.untilRuns('node1', 'node2');
    const refused = await pair.ha('node1', 'switch', 'web', '--to', 'node2');
    expect(refused.code).not.toBe(exitCodes.done);
    expect(refused.stderr).toEqual(naming('/run/data', 'volume#1'));
    const forced = await pair.ha('node1', 'switch', 'web', '--to', 'node2', '--force');
    expect(forced.code).not.toBe(exitCodes.done);
    await pair.untilRuns('node1', 'node2');

    await pair.powerOff('node1');
    await waitFor('node2 refuses the takeover', async () => {
      return (await pair.status('node2')).reasonOf('web', 'node2') === 'copy-behind';
    });
    await pair.must('node2', 'start', 'web', '--node', 'node2', '--force', '--yes');
    await pair.untilState('node2', 'STARTED');
    expect(pair.doubleOwners()).toEqual([]);
  });
});
