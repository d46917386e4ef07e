/** A copy from `tank/a` on one host to `dr/site/a` on another, each with an emulated OpenZFS. */

import {baseDefaults} from '../../../src/config/declare/base.ts';
import type {ZfsCopyResource} from '../../../src/drivers/copy/zfs/type.ts';
import type {Copier, CopyOutcome} from '../../../src/drivers/copy/copier.ts';
import {createZfsCopyDriver} from '../../../src/drivers/copy/zfs/driver.ts';
import type {DriverContext} from '../../../src/failover/types.ts';
import {nodeName, resourceId} from '../../../src/base/common/ids.ts';
import {emptyDataset, type Dataset} from '../../emulators/openzfs/dataset.ts';
import {OpenZfsPair} from '../../emulators/openzfs/pair.ts';
import {contextFor, makeFolder} from '../scripts.ts';

export const zfsCopy: ZfsCopyResource = {
  ...baseDefaults,
  rid: resourceId('sync#1'),
  type: 'task.zfs',
  neutral: true,
  startMs: 1,
  stopMs: 5_000,
  probeMs: 5_000,
  src: 'tank/a',
  dst: 'dr/site/a',
  targets: ['nodes'],
  recursive: true,
  intermediary: true,
  bandwidth: 0,
  exclude: [],
  keepHere: [],
  keepThere: [],
  before: null,
  after: null,
  schedule: {entries: []},
  maxDelayMs: 0,
  runMs: 60_000,
  place: {file: 'web.conf', line: 1},
};

export interface ZfsRig {
  readonly pair: OpenZfsPair;
  readonly copier: Copier<ZfsCopyResource>;
  /** What was said while it sent. */
  readonly told: string[];
  readonly source: () => Dataset;
  readonly target: () => Dataset;
  context(changes?: Partial<DriverContext>): DriverContext;
  copy(resource?: ZfsCopyResource, changes?: Partial<DriverContext>): Promise<CopyOutcome>;
  end(): Promise<void>;
}

export async function makeZfsRig(dataset: Partial<Dataset> = {}): Promise<ZfsRig> {
  const folder = await makeFolder();
  const pair = await OpenZfsPair.start(folder);
  pair.served.push(zfsCopy.dst);
  pair.node1.datasets.set('tank/a', emptyDataset({data: 'one', ...dataset}));
  pair.node2.datasets.set('dr', emptyDataset());
  const node = nodeName('node1');
  const environment = {HA_RUN: `${folder.path}/run`};
  const copier = createZfsCopyDriver({node, programs: pair.programs, environment});
  const told: string[] = [];
  const context = (changes: Partial<DriverContext> = {}): DriverContext =>
    contextFor(zfsCopy, {deadlineMs: 60_000, ...changes});
  return {
    pair,
    copier,
    told,
    context,
    source: () => pair.node1.find('tank/a'),
    target: () => pair.node2.find('dr/site/a'),
    async copy(resource = zfsCopy, changes = {}) {
      const begun = await copier.begin!(resource, context(changes));
      if (begun.kind !== 'done') return begun;
      const outcome = await copier.copy(resource, nodeName('node2'), context(changes), ({text}) => {
        told.push(text);
      });
      await copier.end!(resource, context(changes));
      return outcome;
    },
    async end() {
      await pair.end();
      await folder.remove();
    },
  };
}
