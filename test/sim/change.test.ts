/** A fault at every moment of a change of the configuration: no rule breaks, and it completes. */

import {describe, expect, it} from 'vitest';
import {Stage} from './stage.ts';

/** The cluster and its service, and the edits of one node. */
const changes: readonly (readonly [string, readonly string[]])[] = [
  ['cluster links=1; service web', ['ports', 'disks']],
  ['cluster links=1; service web class=data', ['class web exclusive']],
  ['cluster links=1; service web', ['class web data']],
  ['cluster links=1 disks=0 etcd=yes; service web', ['class web data']],
  ['cluster links=1 disks=0 fence=off; service web class=data', ['ports']],
];

const faults = [
  'cut * node1>*',
  'cut * node2>*',
  'cut * *>*; lease node1',
  'cut * *>*; kill-daemon node1; start-daemon node1',
  'cut * *>*; lease node1; crash node2; boot node2',
];

/** From the last reload on. The steps take some ms each, or a write of the old disk in the end. */
const momentsMs = [0, 1, 3, 6, 9, 12, 16, 2_004, 2_010];

function played(cluster: string, lines: readonly string[]): Stage {
  const lease = cluster.includes('etcd') ? 'etcd node1 hang' : 'disk node1 * eio';
  const text = [cluster, 'boot node1; boot node2; run 6s', ...lines].join('; ');
  return new Stage(text.replace('lease node1', lease).replaceAll('; ', '\n'));
}

describe.each(changes)('%s; a change of %j', (cluster, edits) => {
  it.each(faults)('survives %s', {timeout: 120_000}, (fault) => {
    for (const [index, ms] of momentsMs.entries()) {
      const [first, last] = index % 2 === 0 ? ['node1', 'node2'] : ['node2', 'node1'];
      const stage = played(cluster, [
        ...edits.map((edit) => `edit ${first} ${edit}`),
        `run 1s; reload ${last}; run ${ms}ms; ${fault}; run 25s`,
        'heal * *>*; boot node1; boot node2; run 5s; repair-all; run 12s',
      ]);
      expect(stage.broken, `at ${ms} ms`).toEqual([]);
      const views = ['node1', 'node2'].map((node) => stage.view(node));
      expect(views.map((view) => view?.proposal)).toEqual([undefined, undefined]);
      expect(views[0]?.configDigest, `at ${ms} ms`).toBe(views[1]?.configDigest);
    }
  });
});
