/** A check of a node succeeds only if it exits with 0 in time. */

import {expect, it} from 'vitest';
import {runServiceCommand} from '../../src/drivers/service/command.ts';
import {node1, serviceConfig, web} from '../engine/rig.ts';
import {asDaemon} from '../../src/base/common/run-as.ts';

function faultOf(script: string, deadlineMs = 60_000): Promise<string | null> {
  const {signal} = new AbortController();
  const service = {...serviceConfig({}), name: web};
  return runServiceCommand(
    {node: node1},
    {kind: 'check', name: 'track#1', argv: ['/bin/sh', '-c', script], runAs: asDaemon},
    {service, epoch: 1, deadlineMs, signal, log: () => undefined},
  );
}

it('tells the command its service and its section', async () => {
  expect(await faultOf('test "$HA_SERVICE $HA_ACTION" = "web track#1"')).toBeNull();
});

it.each([
  ['exit 7', 'code 7'],
  ['exit 127', 'code 127'],
  ['exit 255', 'code 255'],
  ['kill -KILL $$', 'SIGKILL'],
])('counts "%s" as a failure', async (script, said) => {
  expect(await faultOf(script)).toContain(said);
});

it('counts a timeout as a failure', async () => {
  expect(await faultOf('exec sleep 600', 100)).not.toBeNull();
});
