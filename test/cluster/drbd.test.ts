/**
 * A service on DRBD that has lost its other copy: it writes on only once that copy is marked as old
 * or its node is out, and nobody starts on what may be old.
 */

import {describe, expect} from 'vitest';
import {naming} from '../naming.ts';
import {waitFor} from './harness/wait-for.ts';
import {bmcFences} from './kit/bmc-fences.ts';
import {DrbdDisks} from './kit/drbd.ts';
import {pairTest, type Pair} from './kit/pair.ts';

const service = 'data';
const conf = `[DEFAULT]
nodes = node1 node2
monitor = 1s
[disk#0]
type = drbd
res = r0
connect_timeout = 5s
[app#0]
script = data
start = yes
stop = yes
check = yes
`;
const script = `#!/bin/sh
case "$1" in
start) echo "$(uname -n)" >>"$(cat /etc/ha/shared)/starts"; : >/run/data ;;
stop) rm -f /run/data ;;
status) [ -e /run/data ] || exit 3 ;;
esac
`;

/** `wanted`: its state there, or how the reason begins for which it waits. */
async function until(pair: Pair, name: string, wanted: string): Promise<void> {
  await waitFor(
    `${service} is ${wanted} on ${name}`,
    async () => {
      const status = await pair.status(name);
      const seen = [status.stateOf(service, name), status.reasonOf(service, name)];
      if (!seen.some((one) => one.startsWith(wanted))) throw new Error(`it is ${seen.join(', ')}`);
      return true;
    },
    60_000,
  );
}

describe('a service on DRBD', () => {
  pairTest('writes on without the other copy only once that is old', bmcFences, async (pair) => {
    const disks = await DrbdDisks.install(pair.cluster);
    const {kernels} = disks;
    const {shared} = pair.cluster;
    const starts = async (name: string): Promise<string> =>
      (await pair.node(name).must(['cat', `${shared}/starts`])).trim().replaceAll('\n', ' ');
    const untilDisk = (what: string, isSo: () => boolean): Promise<boolean> =>
      waitFor(what, isSo, 60_000);
    for (const node of pair.cluster.nodes) {
      node.configure({'data.conf': conf, 'data.d/data': script, 'shared': shared});
    }
    try {
      await pair.start();
      await until(pair, 'node1', 'STARTED');
      await until(pair, 'node2', 'STOPPED');
      await untilDisk('both copies are joined', () =>
        (['node1', 'node2'] as const).every(
          (name) => disks.resourceOn(name).connection === 'Connected',
        ),
      );

      // The nodes hear each other, the copies do not: the other daemon marks its own as old.
      kernels.isCut = true;
      await untilDisk('node1 writes on', () => disks.resourceOn('node1').peerDisk === 'Outdated');
      expect(disks.resourceOn('node1').frozen).toBe(false);
      expect(kernels.disks.get('node2')?.state).toBe('Outdated');
      await waitFor('node1 sees what its other copy lacks', async () => {
        const [seen = ''] = (await pair.must('node1', 'status', service)).split('\n\n');
        return seen.includes('not connected') && !seen.includes('frozen');
      });
      const refused = await pair.ha('node1', 'switch', service);
      expect(refused.code).toBe(107);
      expect(refused.stderr).toEqual(naming('ha status data', 'ha start data --node NODE --force'));
      kernels.isCut = false;
      await untilDisk(
        'node2 has all again',
        () => kernels.disks.get('node2')?.state === 'UpToDate',
      );

      // Nobody answers any more: what counts is the proof that its node is off.
      await disks.powerOff(pair.node('node2'));
      await untilDisk('node1 writes on', () => disks.resourceOn('node1').peerDisk === 'Outdated');
      expect(await pair.must('node1', 'events', '--service', service)).toContain(
        'command by hook drbd  fenced',
      );
      expect(await starts('node1')).toBe('node1');

      // Who comes back alone does not know what was written meanwhile.
      await disks.powerOff(pair.node('node1'));
      await pair.node('node2').powerOn();
      await disks.boot(pair.node('node2'));
      await pair.start('node2');
      await until(pair, 'node2', 'STOPPED');
      await pair.must('node2', 'confirm-dead', 'node1', '--i-have-checked');
      await until(pair, 'node2', 'copy-');
      await pair.must('node2', 'start', service, '--force');
      expect(await starts('node2')).toBe('node1 node2');
    } finally {
      await disks.end();
    }
  });
});
