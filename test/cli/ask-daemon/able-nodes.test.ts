/** What `ha stop SVC --node N` says of the other nodes. */

import type {DaemonView} from '../../../src/operator/control/daemon-view.ts';
import {expect, test} from 'vitest';
import type {ServiceView} from '../../../src/state/view-services.ts';
import {healthy, node, other, own, peerNode, service} from '../../status/views.ts';
import {Place, serve} from '../cli.ts';

const web = (change: Partial<ServiceView>, peer = peerNode()): DaemonView =>
  healthy({nodes: [node(), peer], services: [service('web', change)]});
const nobody = 'and no other node can start it automatically. To start it: ha start web';
const frozen = {instances: [own('STARTED'), other('FROZEN_STOP')]};
const failed = {instances: [own('STARTED'), other('START_FAILED')]};
const stuck = {instances: [own('STOPPED'), other('STOP_FAILED')]};
const elsewhere = {instances: [own('STOPPED'), other('STARTED')]};

test.each<[string, DaemonView, string]>([
  ['is ready', web({}), 'The service is frozen on node1; node2 can run it now.'],
  ['runs it', web(elsewhere), 'The service is frozen on node1; it still runs on node2.'],
  [
    'could not stop it',
    web(stuck),
    'The service might still be running on node2, because node2 failed to stop it',
  ],
  ['has it frozen', web(frozen), nobody],
  ['failed to start it', web(failed), nobody],
  ['is silent', web({}, peerNode({state: 'silent'})), nobody],
  ['is drained', web({}, peerNode({drained: true})), nobody],
  ['waits for a command', web({orchestrate: 'start'}), nobody],
])('a stop on one node says what follows where the other %s', async (_name, view, said) => {
  const place = new Place();
  await serve(place, view);
  expect((await place.ha(['stop', 'web', '--node', 'node1'])).stdout).toContain(said);
});
