/** What the status says about each copy. */

import {describe, expect, test} from 'vitest';
import {allOf} from '../../src/replica/record.ts';
import {newestNode} from '../../src/operator/status/copy-states.ts';
import {statusJson} from '../../src/operator/status/json.ts';
import {status} from '../../src/operator/web/status-schema/status.ts';
import {Place, serve} from '../cli/cli.ts';
import {naming} from '../naming.ts';
import {aged, at, copiesOf, n1, n2, n3, viewOf, type Scene} from './copy-scenes.ts';

const words = (scene: Scene): string =>
  [...copiesOf(scene).values()].map((one) => one.word).join(' ');
const oneOfTwo = {copies: [n2, n3], acks: 1};
const positions = new Map([
  [n2, 5],
  [n3, 9],
]);
const restored = {quorum: allOf([]), barred: [n1], confirmed: {database: 1, era: 1, offset: 500}};
const diverged = {
  ...aged(1),
  copy: {writer: n1, isWhole: true, lacks: null, isDiverged: true},
} as const;

describe('the words of three copies, of which node1 wrote last', () => {
  test.each<[string, Scene, string]>([
    ['one was left behind', {quorum: allOf([n3])}, 'complete incomplete complete'],
    ['the writer was alone', {quorum: allOf([])}, 'complete incomplete incomplete'],
    ['a newer record may exist', {quorum: allOf([n3]), doubt: 'why'}, 'unknown incomplete unknown'],
    [
      'one has lost its state',
      {quorum: allOf([n2, n3]), unsure: [n2]},
      'complete unknown complete',
    ],
    ['an agent copies', {quorum: allOf([n3]), kind: 'agent'}, 'complete incomplete asynchronous'],
    [
      'one has got the last transfer',
      {quorum: allOf([n2, n3]), kind: 'scheduled', node2: [aged(60_000)], node3: [aged(0)]},
      'complete asynchronous complete',
    ],
    [
      'an array was in step at the last check before the writer was lost',
      {quorum: allOf([n2, n3]), kind: 'scheduled', receivers: [], node2: [aged(0)]},
      'complete asynchronous asynchronous',
    ],
    ['there is no record', {quorum: null}, 'unknown unknown unknown'],
    ['commits wait for either', {quorum: oneOfTwo, active: n1}, 'complete in-quorum in-quorum'],
    [
      'both have told how far they are',
      {quorum: oneOfTwo, positions},
      'complete incomplete complete',
    ],
    ['only one has', {quorum: oneOfTwo, positions: new Map([[n3, 9]])}, 'complete unknown unknown'],
    [
      'a named one was written',
      {quorum: allOf([n2, n3]), node2: [diverged]},
      'complete incomplete complete',
    ],
    [
      'the writer was restored from a backup',
      {quorum: allOf([n3]), node1: [at(1, 100)], node3: [at(1, 900)]},
      'unknown incomplete complete',
    ],
    [
      'the writer was alone, and ends before its confirmed position',
      {...restored, node1: [at(1, 100)]},
      'incomplete incomplete incomplete',
    ],
    [
      'the writer has continued from a backup on a later timeline',
      {...restored, quorum: allOf([n3]), node1: [at(2, 900)], node3: [at(1, 500)]},
      'unknown incomplete complete',
    ],
    ['the writer cannot be examined', {...restored, node1: []}, 'unknown incomplete incomplete'],
    [
      'a listed standby was restored',
      {...restored, quorum: allOf([n3]), barred: [n3], node3: [at(1, 100)]},
      'complete incomplete incomplete',
    ],
  ])('%s', (_title, scene, expected) => {
    expect(words(scene)).toBe(expected);
  });
});

describe('the copy of node2 beside that of node3', () => {
  const alone = allOf([]);
  test.each<[string, Scene, object]>([
    [
      'lacks the bytes that the other has more',
      {quorum: alone, node2: [at(1, 100)], node3: [at(1, 900)]},
      {newer: [n3], lacks: {bytes: 800, ms: 60_000}},
    ],
    [
      'is older if it is of an earlier promotion, however long it is',
      {quorum: alone, node2: [at(1, 900)], node3: [at(2, 100)]},
      {newer: [n3], lacks: {ms: 60_000}},
    ],
    [
      'is newer if it is further, even if a doubtful record names the other',
      {quorum: allOf([n3]), doubt: 'why', node2: [at(1, 900)], node3: [at(1, 100)]},
      {newer: [], uncompared: []},
    ],
    [
      'is older if nothing is measured, and a doubtful record names the other',
      {quorum: allOf([n3]), doubt: 'why'},
      {newer: [n3], lacks: null},
    ],
    [
      'is older if it has missed a transfer',
      {quorum: alone, node2: [aged(900_000)], node3: [aged(60_000)]},
      {newer: [n3], lacks: {ms: 900_000}},
    ],
    [
      'is alike after the same transfer',
      {quorum: alone, node2: [aged(60_400)], node3: [aged(60_000)]},
      {newer: [], uncompared: []},
    ],
    [
      'can not be compared if the records disagree',
      {quorum: alone, doubt: 'why', isDisputed: true, node2: [at(1, 900)], node3: [at(1, 100)]},
      {word: 'unknown', newer: [], uncompared: [n3]},
    ],
    [
      'can not be compared by the record if the other node was reinstalled',
      {quorum: allOf([n3]), unsure: [n3]},
      {newer: [], uncompared: [n3]},
    ],
    [
      'can not be compared if only one tells how far it is',
      {quorum: alone, node2: [at(1, 100)]},
      {newer: [], uncompared: [n3]},
    ],
  ])('%s', (_title, scene, expected) => {
    expect(copiesOf(scene).get(n2)).toMatchObject(expected);
  });
});

describe('the last writer has lost its saved state', () => {
  const forced = (scene: Scene): string => {
    const view = viewOf({kind: 'agent', unsure: [n1], node1: [], ...scene});
    const nodes = view.nodes.map((one) => ({...one, state: 'alive' as const}));
    return newestNode({nodes}, view.services[0]!, n1);
  };

  test('it calls no other copy complete', () => {
    expect(words({quorum: allOf([n2]), unsure: [n1], node1: []})).toBe(
      'unknown unknown incomplete',
    );
  });

  test('--force takes a copy that has followed it, unless the positions say otherwise', () => {
    expect(forced({quorum: allOf([n3])})).toBe(n3);
    expect(forced({quorum: allOf([])})).toBe(n1);
    expect(forced({quorum: allOf([n3]), node1: [at(1, 900)], node3: [at(1, 100)]})).toBe(n1);
  });
});

describe('the last primary was restored, and no replica is complete', () => {
  test('it is older than a replica that has more of the same timeline', () => {
    const copies = copiesOf({...restored, node1: [at(1, 100)], node2: [at(1, 300)]});
    expect(copies.get(n1)).toMatchObject({newer: [n2]});
  });

  test('the status shows the positions and each choice if it is on a later timeline', async () => {
    const scene = {node1: [at(2, 0x120)], node2: [at(1, 0x130)], node3: [at(1, 0x110)]};
    const view = viewOf({...restored, ...scene});
    const nodes = view.nodes.map((one) => ({...one, state: 'alive' as const}));
    const place = new Place();
    await serve(place, {...view, nodes}, (_request, exchange) =>
      exchange.reply({kind: 'end', exit: 69, text: 'not reachable', data: null}),
    );
    const {stdout} = await place.ha(['status']);
    const choices = stdout.replaceAll(/\s+/g, ' ').match(/(?<=ha start db --node )\S+/g);
    expect(choices).toEqual([n1, n2]);
    expect(stdout).toEqual(naming('0/120', '0/130'));
    expect(stdout).toMatchSnapshot();
  });
});

describe('a service for which no copy is promoted', () => {
  const view = viewOf({quorum: allOf([]), node2: [at(1, 100)], node3: [at(1, 24_100)]});

  test.each([[['status']], [['status', 'db']], [['explain', 'db']]])(
    'is shown by ha %j with its copies and the command',
    async (line) => {
      const place = new Place();
      await serve(place, view, (_request, exchange) =>
        exchange.reply({kind: 'end', exit: 69, text: 'not reachable', data: null}),
      );
      const {stdout} = await place.ha(line);
      expect(stdout).toEqual(naming('incomplete', /24\.0\s+kB/, 'ha start db --force'));
      expect(stdout).toMatchSnapshot();
    },
  );

  test('has the copy of a silent node in its JSON too', () => {
    const {services} = status.parse(JSON.parse(JSON.stringify(statusJson(view, null))));
    expect(services['db']!.instances).toMatchObject({
      node1: {state: 'UNKNOWN', copy: {word: 'complete', lacks: {}}},
      node2: {copy: {word: 'incomplete', newer: ['node3'], lacks: {bytes: 24_000}}},
    });
  });
});
