/** `[watchdog]` of two nodes that differ in every key: each gets its own, and so do the rules. */

import {describe, expect, it} from 'vitest';
import {inequalities} from '../../src/config/times/rules.ts';
import type {ClusterConfig, WatchdogConfig} from '../../src/config/types.ts';
import {watchdogKeys} from '../../src/config/options/watchdog.ts';
import {nodeName} from '../../src/base/common/ids.ts';
import {naming} from '../naming.ts';
import {accept, withDisk} from './support.ts';

type Key = keyof typeof watchdogKeys;

/** Key -> what node1 has, what all others have, and where it stands in the configuration. */
const samples: Readonly<Record<Key, readonly [string, string, keyof WatchdogConfig]>> = {
  mode: ['required', 'automatic', 'mode'],
  device: ['/dev/watchdog1', '/dev/watchdog0', 'device'],
  timeout: ['9s', '6s', 'timeoutMs'],
  assume: ['no-vm-pause', 'external-watchdog', 'assume'],
  self_fence: ['sysrq', 'reboot', 'selfFence'],
};
const typed: Readonly<Record<string, number>> = {'9s': 9_000, '6s': 6_000};

const configOf = (lines: readonly string[]): ClusterConfig =>
  accept({'cluster.conf': `${withDisk}[watchdog]\n${lines.join('\n')}\n`});
const ownOf = (config: ClusterConfig, node: string): WatchdogConfig | undefined =>
  config.watchdogs.get(nodeName(node));

describe('the watchdogs of two nodes', () => {
  it.each(Object.keys(watchdogKeys) as Key[])('have a %s of their own', (key) => {
    expect(watchdogKeys[key].scoped).toBe(true);
    const [own, others, field] = samples[key];
    const config = configOf([`${key} = ${others}`, `${key}@node1 = ${own}`]);
    const found = ['node1', 'node2'].map((node) => ownOf(config, node)?.[field]);
    expect(found).toEqual([typed[own] ?? own, typed[others] ?? others]);
  });

  it('may be used on one of them alone', () => {
    const config = configOf(['mode = required', 'mode@node2 = off']);
    expect([...config.watchdogs.keys()]).toEqual(['node1']);
  });

  it('are each waited for by their own time-out (I5), and fed by it (I6)', () => {
    const config = configOf(['timeout = 6s', 'timeout@node1 = 9s']);
    const place = {file: 'cluster.conf', line: 0};
    const rows = inequalities({...config, place}).filter(({id}) => id === 'I5' || id === 'I6');
    const lease = config.disks[0]!.leaseMs / 1_000;
    const numbers = rows.map(({subject, numbers: text}) => `${subject}: ${text}`);
    expect(numbers).toEqual([
      expect.stringMatching(`^hb#3: .*${lease}s`),
      naming('hb#3', 'watchdog', 'node1'),
      naming('hb#3', 'watchdog', 'node2'),
      'node1: 9s - 9s / 3 >= 1s',
      'node2: 6s - 6s / 3 >= 1s',
    ]);
    expect(numbers[1]).toContain(`(${lease}s + 2 x 9s)`);
    expect(numbers[2]).toContain(`(${lease}s + 2 x 6s)`);
  });
});
