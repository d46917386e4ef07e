/** Whether the report of a peer is recent enough to say that its service serves. */

import {expect, it} from 'vitest';
import {servingOf, type Serving} from '../../src/operator/status/serving.ts';
import type {MediumPeerView} from '../../src/state/view-nodes.ts';
import {disk, healthy, multicast, other, own, peerLink, service} from './views.ts';

function servingWith(onLink: Partial<MediumPeerView>, onDisk: Partial<MediumPeerView>): Serving {
  const web = service('web', {instances: [own('STOPPED'), other('STARTED', {owner: true})]});
  const media = [multicast({peers: [peerLink(onLink)]}), disk({peers: [peerLink(onDisk)]})];
  return servingOf(healthy({services: [web], media}), web);
}

it.each(['down', 'unknown'] as const)(
  'doubts a heartbeat that acknowledges nothing recent, while the sending direction is %s',
  (tx) => {
    expect(servingWith({tx}, {rx: 'down', tx})).toMatchObject({word: 'unknown', doubt: 'late'});
  },
);

it('believes a heartbeat that acknowledges a recent write to the disk', () => {
  expect(servingWith({tx: 'down'}, {})).toEqual({word: 'yes'});
});

it('doubts a report that arrives only through the disk', () => {
  expect(servingWith({rx: 'down'}, {})).toMatchObject({word: 'unknown', doubt: 'late'});
});
