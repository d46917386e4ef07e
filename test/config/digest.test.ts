import {describe, expect, it} from 'vitest';
import {accept, openhaFiles, webService, withDisk, type Texts} from './support.ts';
import {agreedLines} from '../../src/config/options/cluster-keys.ts';
import {withFormerDefaults} from '../../src/daemon/files/former-defaults.ts';
import {key} from '../../src/config/read/key.ts';

const base: Texts = {'cluster.conf': withDisk, 'web.conf': webService};

function digest(texts: Texts): string {
  return accept(texts).digest;
}

/** The base with one replacement in the file that holds it. */
function changed(from: string, to: string): Texts {
  const entries = Object.entries(base).map(([file, text]) => [file, text.replace(from, to)]);
  const texts = Object.fromEntries(entries) as Texts;
  expect(texts).not.toEqual(base);
  return texts;
}

describe('the digest', () => {
  it.each([
    ['name', 'name = blue', 'name = red'],
    ['takeover', 'name = blue', 'name = blue\ntakeover = manual'],
    ['beat', 'name = blue', 'name = blue\nbeat = 900ms'],
    ['dead', 'name = blue', 'name = blue\ndead = 6s'],
    ['grace', 'name = blue', 'name = blue\ngrace = 10s'],
    ['group', 'type = multicast', 'type = multicast\ngroup = 239.9.9.9'],
    ['address', '10.0.0.1', '10.0.0.9'],
    ['device', '/dev/shared', '/dev/other'],
    ['slots', '/dev/shared', '/dev/shared\nslot_blocks = 8'],
    ['lease', '/dev/shared', '/dev/shared\nlease = 9s'],
    ['order of a service', '[DEFAULT]\nnodes = node1 node2', '[DEFAULT]\nnodes = node2 node1'],
    ['class', '[app#1]', 'class = none\n[app#1]'],
    ['orchestrate', '[app#1]', 'orchestrate = no\n[app#1]'],
    ['stop_timeout', 'check = yes', 'check = yes\nstop_timeout = 3s'],
    ['resource', '[app#1]', '[app#2]'],
  ])('changes with %s', (_, from, to) => {
    expect(digest(changed(from, to))).not.toBe(digest(base));
  });

  it.each([
    ['comments', '[cluster]', '# hello\n[cluster]'],
    ['order of the nodes of the cluster', 'nodes = node1 node2\n[hb', 'nodes = node2 node1\n[hb'],
    ['interface names', 'type = multicast', 'type = multicast\niface = eth7'],
    ['paths of commands', '/opt/web/ctl', '/srv/web/ctl'],
    ['peer port', 'name = blue', 'name = blue\npeer_port = 9999'],
    ['monitor', '[app#1]', 'monitor = 1m\n[app#1]'],
    ['words for one value', 'check = yes', 'check = true\nstart_timeout = 300s'],
  ])('does not change with %s', (_, from, to) => {
    const texts = changed(from, to);
    // Slots are given by position where none is written: an order that has a meaning.
    const fixed = (one: Texts): Texts => ({
      ...one,
      'cluster.conf': `${one['cluster.conf']!}slot@node1 = 0\nslot@node2 = 64\n`,
    });
    expect(digest(fixed(texts))).toBe(digest(fixed(base)));
  });

  // Computed by release 0.3. An upgraded daemon keeps the former defaults until all nodes agree.
  it.each([
    ['', 'ac902e7c83869c7c'],
    ['takeover = manual', '2aa3d9abdf72d3e6'],
    ['stop_failed = latch', '780059b10bb252a1'],
    ['no_quorum = freeze', '6a9945385e9f13ee'],
    ['profile = fast', '63a26a868e6e8fd9'],
    [
      'beat = 900ms\ndead = 6s\nstall = 800ms\ndelay = 60ms\ngrace = 10s\ndamping = 1m',
      '5017fce13ee56622',
    ],
    [
      'peer_port@node2 = 99\nfreeze_secondary_on_start = yes\nguard_reset = no\nhold_down = 5s',
      'ac902e7c83869c7c',
    ],
  ])('is that of 0.3 with %j', (lines, expected) => {
    const cluster = `[cluster]\nname = blue\nnodes = node1 node2 node3\n${lines}\n`;
    const texts = {'cluster.conf': `[hb#1]\ntype = multicast\n${cluster}`, 'web.conf': webService};
    const former = withFormerDefaults(new Map(Object.entries(texts)), accept(texts));
    expect(digest(former === null ? texts : Object.fromEntries(former))).toBe(expected);
  });

  it('has a line for a new key with `agree` only if that differs from its default', () => {
    const keys = {
      nap_time: key.duration('', {range: [0, '1m'], default: '5s', agree: true}),
      colour: key.word('', {scoped: true, agree: true}),
      quiet: key.boolean('', {default: false}),
    };
    const colour = new Map<string, string | null>([
      ['node2', null],
      ['node1', null],
    ]);
    expect(agreedLines({napTimeMs: 5_000, colour, quiet: true}, keys)).toEqual([]);
    colour.set('node2', 'red').set('node1', 'blue');
    expect(agreedLines({napTimeMs: 7_000, colour, quiet: true}, keys)).toEqual([
      'nap_time 7000',
      'colour@node1 blue',
      'colour@node2 red',
    ]);
  });

  it('does not change with the order of sections, lines and files', () => {
    const one = `${openhaFiles['services']!}b /opt/b node1 node2 /bin/true\n`;
    const two = `b /opt/b node1 node2 /bin/true\n${openhaFiles['services']!}`;
    expect(digest({...openhaFiles, services: two})).toBe(digest({...openhaFiles, services: one}));
  });
});
