import {afterEach, expect, onTestFinished, test, vi} from 'vitest';
import type {LinkConfig} from '../../../src/config/types.ts';
import {createLog} from '../../../src/daemon/log/log.ts';
import {Media} from '../../../src/daemon/node/media.ts';
import type {Input} from '../../../src/state/inputs.ts';
import {UdpLink} from '../../../src/heartbeat/io/udp-link.ts';
import {linkId} from '../../../src/base/common/ids.ts';
import {clusterConfig, node1, node2} from '../../engine/rig.ts';

const told: Input[] = [];
const log = createLog({
  level: 'error',
  node: 'node1',
  out: process.stdout,
  place: 'file',
  format: () => 'json' as const,
});
const media = new Media({node: node1, keys: () => [], give: (input) => told.push(input), log});
afterEach(() => media.close());

function link(id: string, address: string): LinkConfig {
  const here = {address, port: 0};
  const end = {iface: null, address, listen: [here], sendTo: []};
  const place = {file: 'cluster.conf', line: 1};
  const ends = new Map([node1, node2].map((node) => [node, end]));
  return {id: linkId(id), kind: 'unicast', deadMs: 5_000, ttl: 1, loopback: false, ends, place};
}

/** What is known of the links after that configuration, by whoever knew nothing before. */
function faultsAfter(links: readonly LinkConfig[]): Readonly<Record<string, string | null>> {
  told.length = 0;
  media.apply(clusterConfig({change: {links}}));
  const states = told.flatMap((input) => (input.type === 'link-state' ? [input] : []));
  return Object.fromEntries(states.map(({link: id, fault}) => [id, fault]));
}

test('each configuration is told which links are out of order, also of those that it keeps', () => {
  const away = link('hb#1', '192.0.2.77');
  const fault = 'this host does not have the address 192.0.2.77';
  expect(faultsAfter([away])).toEqual({'hb#1': fault});
  expect(faultsAfter([away, link('hb#2', '127.0.0.1')])).toEqual({'hb#1': fault, 'hb#2': null});
  expect(faultsAfter([link('hb#1', '127.0.0.1')])).toEqual({'hb#1': null});
});

test('a link gets the address of another node at once, and again if it is opened anew', () => {
  const learnPeer = vi.spyOn(UdpLink.prototype, 'learnPeer');
  onTestFinished(() => learnPeer.mockRestore());
  const links = [link('hb#1', '127.0.0.1'), link('hb#2', '127.0.0.1')];
  faultsAfter(links);
  media.learn(linkId('hb#1'), node2, '127.0.0.2');
  media.learn(linkId('hb#1'), node2, '127.0.0.3');
  faultsAfter(links.map((one) => ({...one, deadMs: 6_000})));
  expect(learnPeer.mock.calls.map((call) => call.join(' '))).toEqual([
    'node2 127.0.0.2',
    'node2 127.0.0.3',
    'node2 127.0.0.3',
  ]);
  expect(new Set(learnPeer.mock.contexts).size).toBe(2);
});
