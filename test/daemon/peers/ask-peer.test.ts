import {expect, test, vi} from 'vitest';
import {exitCodes} from '../../../src/base/common/exit-codes.ts';
import {nodeName} from '../../../src/base/common/ids.ts';
import {Deadline} from '../../../src/base/os/deadline.ts';
import {askPeer, dataOf, type PeerPorts} from '../../../src/daemon/peers/ask-peer.ts';

type Client = NonNullable<ReturnType<PeerPorts['peer']>>;

function ask(client: Client | null, asking: Partial<Parameters<typeof askPeer>[3]> = {}) {
  const ports = {node: nodeName('node1'), peer: () => client};
  const deadline = Deadline.in(60_000);
  return askPeer(ports, nodeName('node2'), {op: 'hardware'}, {deadline, ...asking});
}

test.each([
  [exitCodes.done, ['aa']],
  [exitCodes.failed, null],
])('the last line is the answer, and its data count after exit code %i: %j', async (exit, data) => {
  const request: Client['request'] = (_request, listener) => {
    listener({kind: 'progress', text: 'soon'});
    listener({kind: 'end', exit, text: '', data: ['aa']});
  };
  const answer = await ask({request, forget: () => undefined});
  expect([answer.exit, dataOf(answer)]).toEqual([exit, data]);
});

test('a node without a client is unreachable', async () => {
  expect((await ask(null)).exit).toBe(exitCodes.unreachable);
});

test.each([
  ['the deadline', {deadline: Deadline.in(1)}, 0],
  ['the signal', {signal: AbortSignal.abort()}, 0],
  ['the deadline, and the request is withdrawn', {deadline: Deadline.in(1), withdraws: true}, 1],
])('the wait for a silent node ends at %s', async (_title, asking, forgotten) => {
  const forget = vi.fn<Client['forget']>();
  const answer = await ask({request: () => undefined, forget}, asking);
  expect([answer.exit, forget.mock.calls.length]).toEqual([exitCodes.timeout, forgotten]);
});
