/** Daemons on nodes with each kind of cgroups, and with none. */

import {describe, expect} from 'vitest';
import type {ServiceProcesses} from '../../src/base/common/process-view.ts';
import type {NodeCgroups} from './harness/node-cgroups.ts';
import {waitFor} from './harness/wait-for.ts';
import {pairTest, serviceName, type Pair} from './kit/pair.ts';

const serve = '#!/bin/sh\nsleep 2000 &\necho $$ >/run/server\nexec sleep 3000\n';
const options = {
  disk: 'none',
  serviceClass: 'none',
  timeout: '2s',
  // The killed daemon must be back before the other node may take over.
  dead: '15s',
  resources: ['[app#2]', 'type = simple', 'start = /etc/ha/serve'],
  extra: {serve},
} as const;

const said = async (pair: Pair, line: string): Promise<string> =>
  (await pair.node('node1').exec(['sh', '-c', line])).stdout.trim();

const kinds: readonly (readonly [NodeCgroups, number])[] = [
  ['v2', 2],
  ['v1', 2],
  ['read-only', 0],
  ['none', 0],
];

describe('a service', () => {
  for (const [cgroups, groups] of kinds) {
    const title = `follows its main process and leaves nothing, with cgroups: ${cgroups}`;
    pairTest(title, {...options, cgroups}, async (pair) => {
      const groupsNow = async () =>
        Number(await said(pair, "find /sys/fs/cgroup -name 'app#?' | wc -l"));
      await pair.start();
      await pair.untilRuns('node1', 'node2');
      expect(await groupsNow()).toBe(groups);
      const child = await said(pair, "pgrep -fx 'sleep 2000'");
      const server = await said(pair, 'cat /run/server');
      const asked = await pair.must('node2', 'status', serviceName, '--json');
      const {list, noCgroups, ...rest} = (JSON.parse(asked) as {processes: ServiceProcesses})
        .processes;
      expect(rest).toEqual({node: 'node1', count: 3, faults: []});
      expect(noCgroups === undefined).toBe(groups > 0);
      expect(list.map(({rid, name}) => `${rid} ${name}`)).toEqual([
        'app#1 sleep',
        'app#2 sleep',
        'app#2 sleep',
      ]);
      expect(list[1]).toMatchObject({pid: Number(server), cpuMs: expect.any(Number)});
      expect(list[1]?.memoryBytes).toBeGreaterThan(100_000);
      expect(await pair.must('node1', 'status', serviceName)).toMatch(
        new RegExp(`^sleep +app#2 +${child} `, 'm'),
      );

      pair.daemon('node1').signal('SIGKILL');
      await pair.daemon('node1').ended;
      await pair.start('node1');
      await pair.untilRuns('node1', 'node2');
      expect(await said(pair, 'cat /run/server')).toBe(server);

      await pair.node('node1').must(['kill', '-KILL', server]);
      await waitFor('a new server runs', async () => {
        return !['', server].includes(await said(pair, "pgrep -fx 'sleep 3000'"));
      });
      expect((await said(pair, "pgrep -fx 'sleep 2000'")).split('\n')).not.toContain(child);
      await pair.untilRuns('node1', 'node2');

      pair.service.spoil('node1', 'stop', 'lie');
      await pair.must('node1', 'stop', serviceName);
      expect(await said(pair, 'pgrep -x sleep | wc -l')).toBe('1'); // That is the node's own.
      pair.service.noteOff('node1');
      expect(await said(pair, "find /sys/fs/cgroup -name 'ha-*'")).toBe('');
    });
  }
});
