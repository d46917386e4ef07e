/** Nodes that ZFS can not tell apart are told of long before a pool has to move. */

import {describe, expect, test} from 'vitest';
import {baseDefaults} from '../../src/config/declare/base.ts';
import type {ZpoolResource} from '../../src/drivers/disk/zpool/type.ts';
import {hostIdAlarms} from '../../src/daemon/peers/host-ids.ts';
import {hostIdOf, readHostId, type HostId} from '../../src/base/common/host-id.ts';
import {resourceId} from '../../src/base/common/ids.ts';
import {clusterConfig, node1} from '../engine/rig.ts';
import {naming} from '../naming.ts';

const pool: ZpoolResource = {
  ...baseDefaults,
  rid: resourceId('disk#1'),
  type: 'disk.zpool',
  name: 'tank',
  devices: [],
  multihost: null,
  statMs: 1,
  startMs: 1,
  stopMs: 1,
  probeMs: 1,
  place: {file: 'web.conf', line: 1},
};

function said(own: HostId | undefined, other?: HostId, resource = pool): readonly string[] {
  const config = clusterConfig({service: {resources: [resource]}});
  const others = new Map(other === undefined ? [] : [['node2', other]]);
  return hostIdAlarms(config, node1, {own, others}).map(({text}) => text);
}

describe('the alarm HOST_ID', () => {
  test('is there for a pool whose nodes have one host id, or none', () => {
    const [text] = said(hostIdOf(7), hostIdOf(7));
    expect(text).toEqual(naming('node2', 'host id, 7', 'tank'));
    expect(said(hostIdOf(0), hostIdOf(7))[0]).toMatchSnapshot();
    expect(said({kind: 'unreadable', why: 'EIO'})[0]).toEqual(naming('(EIO)'));
  });

  test('is not there where they differ, or nothing is known or shared', () => {
    expect(said(hostIdOf(7), hostIdOf(8))).toEqual([]);
    expect(said(hostIdOf(7), hostIdOf(0))).toEqual([]);
    expect(said(hostIdOf(7))).toEqual([]);
    expect(said(undefined, hostIdOf(7))).toEqual([]);
    expect(said(hostIdOf(0), hostIdOf(0), {...pool, disabled: true})).toEqual([]);
  });

  test('rests on what another node says of itself, and an older one says nothing', () => {
    expect(readHostId({kind: 'set', id: 'feedface', more: 1})).toEqual(hostIdOf(0xfeedface));
    for (const odd of [undefined, null, 7, {}, {kind: 'set'}, {kind: 'set', id: '0'}]) {
      expect(readHostId(odd)).toBeUndefined();
    }
  });
});
