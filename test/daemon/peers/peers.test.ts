import {once} from 'node:events';
import {createServer} from 'node:net';
import type {AddressInfo} from 'node:net';
import {afterEach, beforeEach, expect, test, vi} from 'vitest';
import {createLog} from '../../../src/daemon/log/log.ts';
import {Peers} from '../../../src/daemon/peers/peers.ts';
import type {PeerRuntime} from '../../../src/state/peer.ts';
import type {EngineView} from '../../../src/state/view.ts';
import {clusterConfig, node1, node2} from '../../engine/rig.ts';
import {eventually} from '../../eventually.ts';
import {freePort} from '../../free-port.ts';

beforeEach(() => void vi.useFakeTimers({toFake: ['setTimeout', 'clearTimeout']}));
afterEach(() => void vi.useRealTimers());

test('a port that could not be had is given up once there is another one', async () => {
  const blocker = createServer().listen(0);
  await once(blocker, 'listening');
  const {port: taken} = blocker.address() as AddressInfo;
  const log = createLog({
    level: 'error',
    node: 'node1',
    out: process.stdout,
    place: 'file',
    format: () => 'json' as const,
  });
  const warn = vi.spyOn(log, 'warn').mockReturnValue(undefined);
  const withPort = (port: number) =>
    clusterConfig({change: {nodes: [node1], peerPort: new Map([[node1, port]])}});
  const peers = new Peers({
    config: withPort(taken),
    identity: {cluster: 'desk', node: node1, keys: () => []},
    log,
    heard: () => expect.unreachable(),
    handle: () => undefined,
    reached: () => undefined,
    turnedAway: () => undefined,
  });
  await peers.apply(withPort(taken));
  expect(warn).toHaveBeenCalledTimes(1);
  blocker.close();
  await once(blocker, 'close');
  await peers.apply(withPort(await freePort()));
  expect(vi.getTimerCount()).toBe(0);
  await peers.close();
});

test('a node that is heard but accepts no connection is an alarm, until it does', async () => {
  vi.useRealTimers();
  const port = await freePort();
  const keys = () => [{id: 1, secret: new Uint8Array(32)}];
  const heard = {
    state: 'alive',
    stateSinceMs: -60_000,
    addresses: new Map([['hb#1', '127.0.0.1']]),
  };
  const [one, two] = [node1, node2].map(
    (node) =>
      new Peers({
        config: clusterConfig({change: {links: [], peerPort: new Map([[node2, port]])}}),
        identity: {cluster: 'desk', node, keys},
        log: createLog({
          level: 'error',
          node,
          out: process.stdout,
          place: 'file',
          format: () => 'json' as const,
        }),
        heard: () => heard as unknown as PeerRuntime,
        handle: () => undefined,
        reached: () => undefined,
        turnedAway: () => undefined,
      }),
  ) as [Peers, Peers];
  const codes = (state: string): readonly string[] => {
    const seen = {nodes: [{name: node2, state, stateAgeMs: 60_000}], media: []};
    return one.alarms(seen as unknown as EngineView).map(({code}) => code);
  };
  await eventually(() => expect(one.get(node2)?.trouble).not.toBeNull());
  expect(codes('alive')).toEqual([]);
  const later = vi.spyOn(performance, 'now').mockReturnValue(performance.now() + 6_000);
  expect([codes('alive'), codes('silent')]).toEqual([['PEER_CHANNEL'], []]);
  await two.apply(
    clusterConfig({change: {nodes: [node1, node2], peerPort: new Map([[node2, port]])}}),
  );
  await eventually(() => expect(codes('alive')).toEqual([]));
  later.mockRestore();
  await Promise.all([one.close(), two.close()]);
});
