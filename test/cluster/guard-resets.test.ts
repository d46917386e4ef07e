/** What the guard can not end, a reset ends. Where that is forbidden, nobody takes over. */

import {closeSync, existsSync, openSync, readFileSync, readlinkSync, statfsSync} from 'node:fs';
import {join} from 'node:path';
import {describe, expect} from 'vitest';
import {clusterTest} from './harness/cluster-test.ts';
import {diskPath, projectRoot} from './harness/node.ts';
import {waitFor} from './harness/wait-for.ts';
import {cutOff, expectTakeover, guardDeeds, leases, runGuarded} from './kit/guarded.ts';
import {pairTest, type Pair, type PairOptions} from './kit/pair.ts';

/** The guard has no kill target of such a resource, as on a mount. */
const unheld = {resources: ['leftovers = keep'], smallState: true};
const loose = ['app#1'];

/** node1 has reset itself before the takeover, and its journal blames `rid` after the boot. */
async function expectReset(pair: Pair, rid: string): Promise<void> {
  const node = pair.node('node1');
  await node.untilOff();
  await expectTakeover(pair);
  await node.powerOn();
  await pair.start('node1');
  const resets = (await pair.journal('node1')).filter(({cause}) => cause.reason === 'guard-reset');
  expect(resets.map(({service, cause}) => [service, cause.detail])).toEqual([
    ['web', expect.stringContaining(`${rid}: `)],
  ]);
}

describe.each(['disk', 'etcd', 'majority'] as const)('with a lease by %s', (lease) => {
  const options: PairOptions = {...leases[lease], ...unheld};

  pairTest('a stop that fails resets the node', options, async (pair) => {
    await runGuarded(pair, {lease, loose});
    pair.service.spoil('node1', 'stop', 'refuse');
    await cutOff(pair, lease);
    await expectReset(pair, 'app#1');
  });

  const never = {...options, settings: [...(options.settings ?? []), 'guard_reset = no']};
  pairTest('guard_reset = no leaves the takeover to a person', never, async (pair) => {
    await runGuarded(pair, {lease, loose});
    pair.service.spoil('node1', 'stop', 'refuse');
    await cutOff(pair, lease);
    await pair.untilRefuses('node2', 'lease-unguarded');
    await expect.poll(() => guardDeeds(pair)).toContain('guard-left');
    expect(await pair.runsOn('node1')).toBe(true);
    expect(pair.starts()).toEqual(['node1']);
    await pair.powerOff('node1');
    await pair.must('node2', 'confirm-dead', 'node1', '--i-have-checked');
    await expectTakeover(pair);
  });
});

describe('a reset', () => {
  for (const cgroups of ['none', 'read-only'] as const) {
    const options = {...leases.disk, cgroups, smallState: true};
    pairTest(`ends a script whose stop hangs, with cgroups: ${cgroups}`, options, async (pair) => {
      await runGuarded(pair, {loose});
      pair.service.spoil('node1', 'stop', 'hang');
      await cutOff(pair);
      await expectReset(pair, 'app#1');
    });
  }

  const read = `dd if=${diskPath} of=/dev/null count=1 bs=4k iflag=direct status=none`;
  const reader = {
    ...leases.disk,
    smallState: true,
    resources: ['[app#2]', 'type = simple', 'start = /etc/ha/read'],
    extra: {
      read: `#!/bin/sh\nwhile sleep 0.02; do ${read}; done\n`,
    },
  };
  pairTest('follows if a process can not be killed', reader, async (pair) => {
    await runGuarded(pair);
    pair.cluster.disk.hang('node1');
    await pair.cluster.network.isolate('node1');
    await waitFor('node1 resets itself', () => !pair.node('node1').isUp);
    pair.cluster.disk.heal('node1'); // A real reset would not wait for the disk.
    await expectReset(pair, 'app#2');
  });

  clusterTest('inside a node ends that node alone', {disk: 'none'}, async (cluster) => {
    const [node, other] = [cluster.node('node1'), cluster.node('node2')];
    // Either of these two keeps it from the machine, so both are checked before it is tried.
    const processes = (await node.must(['readlink', '/proc/self/ns/pid'])).trim();
    expect([readlinkSync('/proc/self/ns/pid'), 'pid:[4026531836]']).not.toContain(processes);
    const trigger = node.path('/proc/sysrq-trigger');
    if (existsSync(trigger)) expect(statfsSync(trigger).type).not.toBe(statfsSync('/proc').type);

    const written = openSync(node.path('/run/sysrq-trigger'), 'r');
    const module = JSON.stringify(join(projectRoot, 'src/base/host/reset.ts'));
    await node.exec(['node', '-e', `import(${module}).then((one) => one.resetMachine())`]);
    await node.untilOff();
    expect(readFileSync(written, 'utf8')).toBe('');
    closeSync(written);
    expect(await other.must(['hostname'])).toBe('node2\n');
  });
});
