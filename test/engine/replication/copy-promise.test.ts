/** A primary relies on what its standby has announced, because their files may differ. */

import {describe, expect, it} from 'vitest';
import type {NodeName} from '../../../src/base/common/ids.ts';
import type {ClusterConfig, FenceConfig, WatchdogConfig} from '../../../src/config/types.ts';
import {decodeFrame} from '../../../src/heartbeat/decode-frame.ts';
import {encodeFrame} from '../../../src/heartbeat/encode-frame.ts';
import {appResource} from '../../drivers/scripts.ts';
import {clusterConfig, node1, node2} from '../rig.ts';
import {siteWitness, Site, type Machine} from './copy-site.ts';

const place = {file: 'cluster.conf', line: 1};
const device = (node: NodeName): FenceConfig => ({
  node,
  level: 1,
  method: {kind: 'command', off: ['off'], status: ['status']},
  action: 'off',
  timeoutMs: 10_000,
  retries: 0,
  delayMs: null,
  place,
});
const watchdog: WatchdogConfig = {
  mode: 'automatic',
  device: '/dev/watchdog',
  timeoutMs: 4_000,
  assume: 'nothing',
  selfFence: 'sysrq',
  place,
};
const watched = {watchdogs: new Map([node1, node2].map((node) => [node, watchdog]))};
const fences = [node1, node2].map(device);
const service = {resources: [appResource({keepsCopy: true})], monitorMs: 1_000};
const stores = {
  witness: clusterConfig({serviceClass: 'data', service, change: {witness: siteWitness, fences}}),
  disk: clusterConfig({serviceClass: 'data', service, disk: true, change: {fences}}),
};

type Edit = Partial<ClusterConfig>;

function pair(config: ClusterConfig, first: Edit, second: Edit): readonly [Site, Machine, Machine] {
  const site = new Site(config, new Map<NodeName, Edit>().set(node1, first).set(node2, second));
  const [primary, standby] = [...site.machines.values()] as [Machine, Machine];
  expect(primary.state).toBe('STARTED');
  return [site, primary, standby];
}

/** The standby loses its medium and later its links. Returns whether the primary commits alone. */
function commitsAlone([site, primary, standby]: readonly [Site, Machine, Machine]): boolean {
  standby.hasStore = false;
  site.run(15_000);
  standby.hasLink = false;
  primary.says = {behind: true};
  site.run(20_000);
  return primary.isAlone;
}

/** Makes the heartbeats of a standby lack the promise to read the record. */
function dropPromise(standby: Machine): void {
  const {auth} = standby.desk!.engine;
  standby.garble = (bytes) => {
    const frame = decodeFrame(bytes, auth);
    if (!frame.ok) throw new Error(frame.error);
    const reports = frame.value.reports.map(({replica, ...report}) => ({
      ...report,
      replica: {record: replica!.record, isUnsure: false, follows: false},
    }));
    return encodeFrame({...frame.value, reports}, {auth, budgetBytes: 1_200}).bytes;
  };
}

describe.each(Object.entries(stores))('with the record on the %s', (_, config) => {
  it.each([
    ['only the file of the primary has', watched, {}],
    ['only the file of the standby has', {}, watched],
    ['both files have', watched, watched],
  ])('commits wait for a standby that can fence if %s a watchdog', (_which, first, second) => {
    expect(commitsAlone(pair(config, first, second))).toBe(false);
  });

  it('a standby that cannot fence keeps its promise without a medium', () => {
    const found = pair({...config, fences: []}, watched, watched);
    const [site, primary, standby] = found;
    expect(commitsAlone(found)).toBe(true);
    primary.desk = null;
    standby.desk!.command({verb: 'confirm-dead', node: node1});
    site.run(20_000);
    expect([standby.state, standby.starts]).toEqual(['copy-unheard', []]);
  });

  it('commits wait for a standby that has announced no promise, whatever the settings', () => {
    const found = pair({...config, fences: []}, {}, {});
    dropPromise(found[2]);
    expect(commitsAlone(found)).toBe(false);
  });
});
