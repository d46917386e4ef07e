/** What becomes of the output of a provider's client. */

import {expect, test} from 'vitest';
import {nodeName} from '../../../src/base/common/ids.ts';
import {ask, type Claimed} from '../../../src/drivers/ip/address/claim/commands.ts';
import {actOf} from '../../../src/drivers/kit/act.ts';
import {accept, withDisk} from '../../config/support.ts';

function holder(script: string) {
  const address = '[ip#1]\nipname = 192.0.2.1\nipdev = eth0';
  const keys = `claim = /bin/true\nholder = sh -c '${script}'\nenvironment = API_TOKEN=hunter2`;
  const [service] = accept({
    'cluster.conf': withDisk,
    'web.conf': `[DEFAULT]\nnodes = node1 node2\n${address}\n${keys}\n`,
  }).services;
  const {signal} = new AbortController();
  const context = {service: service!, epoch: 1, deadlineMs: 30_000, signal, log: () => undefined};
  const act = actOf({node: nodeName('node1')}, service!.resources[0] as Claimed, context);
  return ask(act, 'holder', '192.0.2.1');
}

test('the last line names the holder, and a secret in it is masked', async () => {
  const reply = await holder('echo a warning; echo $HA_MACHINE $HA_ADDRESS $API_TOKEN');
  expect(reply).toEqual({said: 'node1 192.0.2.1 ***'});
});

test.each([
  ['echo 403 rateLimitExceeded; exit 1', 'holder_interval'],
  ['echo RequestExpired; exit 1', 'clock'],
  ['echo 401 for $API_TOKEN; exit 1', 'credentials'],
  ['echo InvalidNetworkInterfaceID.NotFound; exit 1', '"machine"'],
  ['echo no way to https://api.example/auth/tokens; exit 1', 'API'],
  ['no-such-client', 'Install'],
])('the remedy for "%s" names %s', async (script, word) => {
  const reply = await holder(script);
  expect(reply).toEqual(expect.stringContaining(word));
  expect(JSON.stringify(reply)).not.toContain('hunter2');
});
