/** Which of several standbys the primary node1 waits for, on a lease alone. */

import {expect, test} from 'vitest';
import {nodeName} from '../../src/base/common/ids.ts';
import {byPreference, namedSyncSet, type StandbyFacts} from '../../src/replica/named-standby.ts';
import {allOf} from '../../src/replica/record.ts';

const nodes = (numbers: string) => numbers.split('').map((one) => nodeName(`node${one}`));

test.each([
  ['names only the preferred standby', {working: '23', named: '', informed: ''}, '2'],
  ['replaces a lost standby', {working: '3', named: '2', informed: '2'}, '3'],
  [
    'waits for both while a working one is replaced',
    {working: '23', named: '3', informed: '3'},
    '23',
  ],
  [
    'keeps both until the new one knows the record',
    {working: '23', named: '23', informed: '3'},
    '23',
  ],
  ['then lets the former one go', {working: '23', named: '23', informed: '2'}, '2'],
  ['never names a read replica', {working: '4', named: '2', informed: '2'}, ''],
])('the primary %s', (_title, {working, named, informed}, expected) => {
  const naming = {preferred: nodes('23'), named: nodes(named), informed: nodes(informed)};
  expect(namedSyncSet(nodes(working), naming)).toEqual(allOf(nodes(expected)));
});

test.each<[string, Partial<StandbyFacts>, Partial<StandbyFacts>, string]>([
  ['the order of the nodes', {}, {}, '23'],
  ['the target of a switchover', {}, {isTarget: true}, '32'],
  ['a node that is ready', {isSound: false}, {}, '32'],
  ['any node that would start', {wouldStart: false, isTarget: true}, {isSound: false}, '32'],
])('the primary prefers %s', (_title, second, third, expected) => {
  const usual = {isTarget: false, wouldStart: true, isSound: true};
  const standbys = nodes('23').map((name, at) => ({name, ...usual, ...[second, third][at]}));
  expect(byPreference(standbys)).toEqual(nodes(expected));
});
