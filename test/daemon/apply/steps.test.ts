/** What the leader of a change makes of another node's answer. */

import {expect, test} from 'vitest';
import {nodeName} from '../../../src/base/common/ids.ts';
import type {Parts} from '../../../src/daemon/apply/catch-up.ts';
import type {Claim} from '../../../src/daemon/apply/member.ts';
import {stepOn} from '../../../src/daemon/apply/steps.ts';
import type {PeerPorts} from '../../../src/daemon/peers/ask-peer.ts';

const staged = {digest: 'd', warnings: [], older: []};

test.each([
  ['0.5', staged, {ok: false, error: {code: 'HA_APPLY_OLD_NODE'}}],
  ['0.6', {...staged, nearMisses: []}, {ok: true}],
])('a node of %s takes part in a change only if it is not too old', async (_, value, result) => {
  const ports: PeerPorts = {
    node: nodeName('node1'),
    peer: () => ({
      forget: () => undefined,
      request: (_request, listener) =>
        listener({kind: 'end', exit: 0, text: '', data: {ok: true, value}}),
    }),
  };
  const answer = await stepOn({ports} as Parts, nodeName('node2'), {} as Claim, 'stage');
  expect(answer).toMatchObject(result);
});
