/** Of nodes with different files, the status says whose to apply. node1 is the node that asks. */

import {expect, test} from 'vitest';
import {nodeName} from '../../../src/base/common/ids.ts';
import {whoseFiles} from '../../../src/daemon/files/node-state.ts';
import {naming} from '../../naming.ts';

/** `applied` is the number of its last change, and `files` has one letter for each file. */
function stateOf(at: number, [applied, files]: readonly [number, string]) {
  const digest = ['', 'a', 'ab'][applied]!;
  return {
    node: nodeName(`node${at + 1}`),
    head: applied === 0 ? null : {id: `${applied}`, number: applied, digest, at: ''},
    disk: files,
    marks: new Map(files.split('').map((letter) => [letter.toLowerCase(), letter])),
    applied,
    loaded: null,
    outside: '',
    change: null,
  };
}

test.each<[string, readonly [number, string], readonly [number, string], readonly string[]]>([
  ['an edit here', [2, 'aB'], [2, 'ab'], ['ha apply']],
  ['an edit there', [2, 'ab'], [2, 'aB'], ['ha apply --node node2']],
  ['the same edit on both', [2, 'aB'], [2, 'aB'], ['ha apply']],
  ['different edits on both', [2, 'aB'], [2, 'Ab'], []],
  ['a node that only has to catch up', [2, 'ab'], [1, 'a'], []],
  [
    'an edit on a node that has missed a change',
    [1, 'A'],
    [2, 'ab'],
    ['ha apply --node node2 --force'],
  ],
  ['a node that was installed with other files', [2, 'ab'], [0, 'abc'], ['ha apply --force']],
  ['a first service on one node', [0, 'a'], [0, 'ab'], ['ha apply --node node2']],
  ['nodes that have never agreed', [0, 'a'], [0, 'A'], []],
])('%s', (_name, one, two, command) => {
  expect(whoseFiles([stateOf(0, one), stateOf(1, two)]).command).toEqual(command);
});

test('files with an error are not offered for ha apply', () => {
  const faulty = {...stateOf(1, [2, 'aB']), hasError: true} as const;
  const {why, command} = whoseFiles([stateOf(0, [2, 'ab']), faulty]);
  expect(command).toEqual([]);
  expect(why).toEqual(naming('node2', 'ha check'));
});
