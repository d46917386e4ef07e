/** Nodes that ZFS can not tell apart are told of long before a pool has to move. */

import {describe, expect, test} from 'vitest';
import {baseDefaults} from '../../src/config/resources/base.ts';
import type {ZpoolResource} from '../../src/drivers/disk/zpool/type.ts';
import type {PeerClient} from '../../src/operator/control/io/peer-client.ts';
import type {Reply} from '../../src/operator/control/io/session.ts';
import type {Request} from '../../src/operator/control/types.ts';
import {Compare, type ComparePorts} from '../../src/daemon/sync/compare.ts';
import {hostIdAlarms} from '../../src/daemon/peers/host-ids.ts';
import {hostIdHere} from '../../src/base/host/host-id.ts';
import {hostIdOf, readHostId, type HostId} from '../../src/base/common/host-id.ts';
import {nodeName, resourceId} from '../../src/base/common/ids.ts';
import {clusterConfig, node1} from '../engine/rig.ts';
import {eventually} from '../eventually.ts';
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

/** Two daemons that ask each other, as far as this needs any of them. */
function twoThatCompare(): readonly [Compare, Compare] {
  const config = clusterConfig({service: {resources: [pool]}});
  const both: Compare[] = [];
  for (const [index, node] of [node1, nodeName('node2')].entries()) {
    const client = {
      request(_: Request, listener: (reply: Reply) => void): void {
        void both[1 - index]!.answer(node, '').then((data) =>
          // As it comes over the wire.
          listener({kind: 'end', exit: 0, text: '', data: JSON.parse(JSON.stringify(data))}),
        );
      },
    } as unknown as PeerClient;
    both.push(
      new Compare({
        node,
        config: () => config,
        peer: () => client,
        tree: () => new Map(),
        skewed: () => [],
        alarms: () => [],
        wallMs: () => 0,
        changed: () => undefined,
      } as unknown as ComparePorts),
    );
  }
  for (const one of both) one.look();
  return both as unknown as readonly [Compare, Compare];
}

test('nodes with a pool tell each other their host ids', async () => {
  const [here, there] = twoThatCompare();
  const id = await hostIdHere();
  await eventually(() => {
    expect(here.hostIds()).toEqual({own: id, others: new Map([['node2', id]])});
    expect(there.hostIds().others.get('node1')).toEqual(id);
  });
  await Promise.all([here.close(), there.close()]);
});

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
