/** `[sync#N]` with `type = hp3par`: as each node reads it, and what is refused. */

import {describe, expect, it} from 'vitest';
import {accept, parse, twoLinks} from '../support.ts';

const arrays = ['array1', 'array2']
  .map((name) => `[array#${name}]\ntype = hp3par\nmethod = cli\npwf = /etc/ha/${name}.pwf\n`)
  .join('');
const group =
  'array@node1 = array1\narray@node2 = array2\nrcg@node1 = MYRCG\nrcg@node2 = MYRCG.r12345\n';
const texts = (lines: string): Record<string, string> => ({
  'cluster.conf': `${twoLinks}${arrays}`,
  'svc1.conf':
    '[DEFAULT]\nnodes = node1 node2\nclass = data\n[app#1]\nstart = /bin/true\nstop = /bin/true\n' +
    `check = /bin/true\n[sync#1]\ntype = hp3par\n${lines}`,
});

function resourceOf(lines: string, nodeName = 'node1'): unknown {
  const {resources} = accept(texts(lines), {nodeName}).services[0]!;
  return resources.find(({type}) => type === 'sync.hp3par');
}

function said(lines: string): readonly string[] {
  const {findings} = parse(texts(lines));
  return findings.filter(({file}) => file === 'svc1.conf').map(({message}) => message);
}

describe('a remote copy group', () => {
  it('is read as each node evaluates it, before the disks and beside their state', () => {
    expect(resourceOf(`${group}mode = async\nsync_max_delay = 5\n`)).toMatchObject({
      rid: 'sync#1',
      neutral: true,
      starts: true,
      here: {array: 'array1', group: 'MYRCG', node: 'node1'},
      others: [{array: 'array2', group: 'MYRCG.r12345', node: 'node2'}],
      mode: 'async',
      delayMs: 300_000,
      forceSync: true,
      autoTakeover: false,
      schedule: {entries: []},
    });
    expect(resourceOf(`${group}mode = sync\n`, 'node2')).toMatchObject({
      here: {array: 'array2', group: 'MYRCG.r12345', node: 'node2'},
      others: [{array: 'array1', group: 'MYRCG', node: 'node1'}],
      delayMs: 97_200_000,
    });
    const {resources} = accept(texts(`${group}mode = async\n`)).services[0]!;
    expect(resources.map(({rid}) => rid)).toEqual(['sync#1', 'app#1']);
  });

  it('makes its service one of class data', () => {
    const files = texts(`${group}mode = async\n`);
    files['svc1.conf'] = files['svc1.conf']!.replace('class = data\n', '');
    expect(accept(files).services[0]!.serviceClass).toBe('data');
  });

  it('is one thing to all nodes', () => {
    const digest = (nodeName: string): string =>
      accept(texts(`${group}mode = async\n`), {nodeName}).services[0]!.digest;
    expect(digest('node1')).toBe(digest('node2'));
  });

  it.each([
    ['', '[sync#1] lacks the key "array" for node1'],
    [group, '[sync#1] lacks the key "mode" for node1'],
    [`${group}mode = both\n`, '"mode" must be async or sync, but is "both"'],
    [
      `${group.replace('MYRCG\n', 'MYRCG;reboot\n')}mode = sync\n`,
      '"rcg" must be the name of a remote copy group, but is "MYRCG;reboot"',
    ],
    [
      `${group.replace('array2', 'arary2')}mode = sync\n`,
      'sync#1 uses the array "arary2", which cluster.conf does not define',
    ],
    [
      'array = array1\nrcg = MYRCG\nmode = sync\n',
      'sync#1 needs a second array to replicate to, but all nodes use array1',
    ],
  ])('%j: %s', (lines, message) => {
    expect(said(lines).join('\n')).toContain(message.replace(/^\[/, '['));
  });
});
