/** The short lease is predicted only where it would have an effect. */

import {expect, test} from 'vitest';
import {nodeName} from '../../src/base/common/ids.ts';
import {shortLeaseLines} from '../../src/cli/output/lease-lines.ts';
import {hasShortLease} from '../../src/config/times/short-lease.ts';
import {timeline} from '../../src/config/times/timeline.ts';
import {asKnown} from '../../src/operator/forecast/guard-known.ts';
import {accept, withDisk} from '../config/support.ts';
import {naming} from '../naming.ts';

/** Only a cgroup holds the processes that a script has started. */
const web =
  '[DEFAULT]\nnodes = node1 node2\n[app#1]\nscript = /opt/web/ctl\n' +
  'start = yes\nstop = yes\ncheck = yes\n';

test('the short lease is the default, and ha check says what prevents it', () => {
  const linesFor = (cluster: string) => {
    const config = accept({'cluster.conf': cluster, 'web.conf': web});
    return [hasShortLease(config), JSON.stringify(shortLeaseLines(config, new Set()))];
  };
  expect(linesFor(withDisk)).toEqual([true, '[]']);
  expect(linesFor(`${withDisk}slot_blocks = 2\n`)).toEqual([false, naming('hb#3')]);
});

test('nodes on one machine without cgroups get the times of the long lease', () => {
  const usualMs = (lease: string, noCgroups: string | null): number => {
    const cluster = withDisk
      .replaceAll('10.0.0.', '127.0.0.')
      .replace('[hb#1]', `lease = ${lease}\n[hb#1]`);
    const config = accept({'cluster.conf': cluster, 'web.conf': web});
    const known = asKnown(config, {node: nodeName('node1'), machine: {noReset: null, noCgroups}});
    return timeline(known).services[0]!.usualMs!;
  };
  expect(usualMs('short', null)).toBeLessThan(usualMs('long', null));
  expect(usualMs('short', 'they are read-only')).toBe(usualMs('long', null));
});
