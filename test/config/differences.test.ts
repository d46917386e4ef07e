/** What differs between two nodes, by file and key. */

import {describe, expect, test} from 'vitest';
import {
  differenceLines,
  differencesMax,
  differingParts,
  entriesOf,
} from '../../src/config/edit/differences.ts';

const hide = (value: string): string => `sum of ${value.length}`;
const names = {ours: 'here', theirs: 'node2'};
const ini = (text: string) => ({'cluster.conf': entriesOf('cluster.conf', text, hide)});

describe('two configurations', () => {
  test('are compared key by key, whatever their order and their comments', () => {
    const ours = ini(
      '# ours\n[cluster]\nname = blue\nbeat = 1s\n[hb#1]\nport@node1 = 1\nttl = 2\n',
    );
    const theirs = ini('[hb#1]\nttl = "2"\n[cluster]\nbeat = 2s # slow\nname = blue\ndead = 9s\n');
    expect(differenceLines(ours, theirs, names)).toEqual([
      'cluster.conf [cluster] beat: "1s" here, "2s" on node2',
      'cluster.conf [hb#1] port@node1: "1" only here',
      'cluster.conf [cluster] dead: "9s" only on node2',
    ]);
    expect(differenceLines(ours, ours, names)).toEqual([]);
  });

  test('say that a secret differs, and never what it is', () => {
    const ours = ini('[fence#node1]\npassword = hunter2\n');
    const lines = [
      ...differenceLines(ours, ini('[fence#node1]\npassword = hunter22\n'), names),
      ...differenceLines(ours, ini('[fence#node1]\n'), names),
    ];
    expect(lines).toEqual([
      'cluster.conf [fence#node1] password: the values differ (not shown)',
      'cluster.conf [fence#node1] password: a value (not shown) only here',
    ]);
    expect(JSON.stringify([ours, lines])).not.toContain('hunter');
  });

  test('are compared line by line where a file has no keys', () => {
    const ours = {services: entriesOf('services', 'web\t/a  node1\n# x\n', hide)};
    const theirs = {services: entriesOf('services', 'web /a node1\ndb /b node1\n', hide)};
    expect(differenceLines(ours, theirs, names)).toEqual(['services db /b node1: only on node2']);
  });

  test('name a launcher that is missing, another one, and one with another mode', () => {
    const ours = {
      'web.d': {
        'web.d': 'folder',
        'web.d/S1': 'aa 755',
        'web.d/S2': 'bb 755',
        'web.d/S3': 'cc 755',
      },
    };
    const theirs = {
      'web.d': {'web.d': 'folder', 'web.d/S1': 'ab 755', 'web.d/S2': 'bb 644', 'web.d/S4': 'x 1'},
    };
    expect(differenceLines(ours, theirs, names)).toEqual([
      'web.d/S1: the contents differ',
      'web.d/S2: mode 755 here, 644 on node2',
      'web.d/S3: only here',
      'web.d/S4: only on node2',
    ]);
  });

  test('are told in a bounded number of lines', () => {
    const keys = Array.from({length: 40}, (_, at) => `k${at} = ${'x'.repeat(100)}`).join('\n');
    const lines = differenceLines(ini(`[cluster]\n${keys}\n`), ini('[cluster]\n'), names);
    expect(lines).toHaveLength(differencesMax + 1);
    expect(lines.at(-1)).toBe(`and ${40 - differencesMax} more`);
    expect(Math.max(...lines.map((line) => line.length))).toBeLessThan(130);
  });

  test('differ in the parts whose digests differ', () => {
    expect(
      differingParts({'cluster': '1', 'service a': '2'}, {'cluster': '1', 'service b': '2'}),
    ).toEqual(['service a', 'service b']);
  });
});
