/** When a lease ends, nothing of the service runs on that node, whatever its daemon does. */

import {describe, expect} from 'vitest';
import {addressResource, cutOff, expectTakeover, guardDeeds, hasAddress} from './kit/guarded.ts';
import {
  killDaemon,
  leases,
  neverSuspended,
  pulsing,
  runGuarded,
  untilGuardEnds,
} from './kit/guarded.ts';
import {pairTest} from './kit/pair.ts';

describe.each(['disk', 'etcd', 'majority'] as const)('with a lease by %s', (lease) => {
  const options = {...leases[lease], ...pulsing, resources: addressResource};
  const stopped = {...leases[lease], ...neverSuspended, resources: addressResource};

  pairTest('a service whose stop is slow is killed, and its node stays', stopped, async (pair) => {
    await runGuarded(pair, {lease});
    pair.service.spoil('node1', 'stop', 'slow');
    await cutOff(pair, lease);
    await expectTakeover(pair);
    expect(await hasAddress(pair, 'node1')).toBe(false);
    expect(await guardDeeds(pair)).toContain('guard-ended');
  });

  pairTest('the guard suspends the service of a daemon that hangs', options, async (pair) => {
    await runGuarded(pair, {lease});
    pair.daemon('node1').signal('SIGSTOP');
    await expectTakeover(pair);
    expect(await hasAddress(pair, 'node1')).toBe(false);
    pair.daemon('node1').signal('SIGCONT');
    await pair.untilRuns('node2', 'node1');
    expect(await guardDeeds(pair)).toEqual(['guard-suspended', 'guard-ended']);
    await expectTakeover(pair);
  });
});

describe('a daemon that is killed', () => {
  // This lease leaves the ordinary stop enough time on a busy machine too.
  const long = {...neverSuspended, io: '1s'};
  pairTest('has its service stopped in the ordinary way', long, async (pair) => {
    await runGuarded(pair);
    await killDaemon(pair);
    await expectTakeover(pair);
    expect(pair.doubleOwners()).toEqual([]);
    await untilGuardEnds(pair);
    await pair.start('node1');
    await pair.untilRuns('node2', 'node1');
    expect(await guardDeeds(pair)).toEqual(['guard-stopping', 'guard-stopped']);
  });

  const small = {...pulsing, smallState: true};
  pairTest('again and again on a full disk keeps nothing alive', small, async (pair) => {
    const node = pair.node('node1');
    await runGuarded(pair);
    await node.exec(['dd', 'if=/dev/zero', 'of=/var/lib/ha/rest', 'bs=4k']);
    await pair.cluster.network.isolate('node1');
    await killDaemon(pair);
    await node.start(['sh', '-c', 'while sleep 0.5; do ha daemon; done'], 'supervisor');
    await expectTakeover(pair);
    expect(node.isUp).toBe(true);
  });
});

describe('class address', () => {
  const options = {disk: 'none', serviceClass: 'address', resources: addressResource} as const;

  pairTest('loses the address of a daemon that hangs, and nothing else', options, async (pair) => {
    await runGuarded(pair);
    pair.daemon('node1').signal('SIGSTOP');
    await pair.untilState('node2', 'STARTED');
    expect([await hasAddress(pair, 'node1'), await hasAddress(pair, 'node2')]).toEqual([
      false,
      true,
    ]);
    expect(await pair.runsOn('node1')).toBe(true);
  });
});
