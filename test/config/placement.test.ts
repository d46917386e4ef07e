/** Keys about nodes and other services, read over all files together. */

import {describe, expect, test} from 'vitest';
import {isPlacedByLoad, plainPlacement} from '../../src/config/options/placement.ts';
import {naming} from '../naming.ts';
import {accept, parse, render, twoLinks} from './support.ts';

const file = (lines = ''): string =>
  `[DEFAULT]\nnodes = node1 node2\n${lines}[app#1]\nstart = /bin/true\n`;
const texts = (files: Readonly<Record<string, string>>) => ({
  'cluster.conf': twoLinks,
  ...Object.fromEntries(
    Object.entries(files).map(([name, lines]) => [`${name}.conf`, file(lines)]),
  ),
});
const placements = (files: Readonly<Record<string, string>>) =>
  Object.fromEntries(accept(texts(files)).services.map(({name, placement}) => [name, placement]));
const errors = (files: Readonly<Record<string, string>>): string =>
  render(parse(texts(files)).findings.filter(({severity}) => severity === 'error'));

describe('the placement of a service', () => {
  test('is read with what it wants of others, and children are parents the other way round', () => {
    const {db, mail, web} = placements({
      db: 'placement = spread\nchildren = web\n',
      mail: '',
      web: 'parents = mail\nhard_anti_affinity = mail\nsoft_affinity = db\n',
    });
    expect(db).toEqual({...plainPlacement, policy: 'spread'});
    expect(mail).toEqual(plainPlacement);
    expect(web).toEqual({
      ...plainPlacement,
      parents: ['db', 'mail'],
      hardAntiAffinity: ['mail'],
      softAffinity: ['db'],
    });
  });

  test('takes the standby of a service that has one', () => {
    const db = '[app#pg]\ntype = postgresql\ndata = /var/lib/pgsql/data\npassword_file = /pw\n';
    const [hard, soft] = ['hard_affinity = db:standby\n', 'soft_affinity = db:standby\n'];
    expect(placements({db, hard, soft})).toMatchObject({
      hard: {hardAffinity: [], hardStandby: ['db']},
      soft: {softAffinity: [], softStandby: ['db']},
    });
    expect(errors({db: '', hard})).toEqual(naming('hard.conf:3', 'db:standby'));
    expect(errors({hard})).toEqual(naming('hard.conf:3', 'db'));
    expect(errors({db, web: 'hard_affinity = db db:standby\n'})).toEqual(
      naming('web.conf:3', 'db:standby'),
    );
    expect(errors({db, web: 'hard_anti_affinity = db:standby\n'})).toEqual(
      naming('web.conf:3', 'db:standby'),
    );
  });

  test('takes a parent on one node, which must be one of its nodes', () => {
    const {web} = placements({db: '', web: 'parents = db@node2\n'});
    expect(web!.parents).toEqual(['db@node2']);
    const message = 'parents names db@node3, but node3 is not a node of the service db';
    expect(errors({db: '', web: 'parents = db@node3\n'})).toContain(message);
    expect(errors({db: 'children = web@node1\n', web: ''})).toContain('"children" must list names');
  });

  test('may be by load, which the nodes tell each other only then', () => {
    const read = (policy: string) => accept(texts({db: '', web: `placement = ${policy}\n`}));
    const asked = ['load avg', 'score', 'spread'].map((one) => isPlacedByLoad(read(one).services));
    expect(asked).toEqual([true, true, false]);
  });

  test('takes the older names of affinity', () => {
    const {web} = placements({db: '', web: 'affinity = db\n'});
    expect(web!.hardAffinity).toEqual(['db']);
  });

  test('needs a parent on its own node, beside parents with other references', () => {
    const {web} = placements({db: '', web2: '', web: 'parents = db@{nodename} {svcname}2@node1\n'});
    expect(web).toEqual({...plainPlacement, parents: ['db', 'web2@node1'], hardAffinity: ['db']});
  });

  test('has soft parents, on which the nodes must agree', () => {
    expect(placements({db: '', web: 'soft_parents = db\n'})['web']).toEqual({
      ...plainPlacement,
      softParents: ['db'],
    });
    const digests = ['', 'parents = db\n', 'soft_parents = db\n'].map(
      (web) => accept(texts({db: '', web})).digest,
    );
    expect(new Set(digests).size).toBe(3);
  });

  test('may have an affinity in both directions, as in earlier releases', () => {
    expect(Object.keys(placements({a: 'hard_affinity = b\n', b: 'hard_affinity = a\n'}))).toEqual([
      'a',
      'b',
    ]);
  });

  test('changes the digest where it asks for something, and only there', () => {
    const digest = (lines: string): string =>
      accept(texts({db: '', web: lines})).services.find(({name}) => name === 'web')!.digest;
    expect(digest('placement = last start\n')).toBe(digest(''));
    const others = ['placement = spread\n', 'parents = db\n', 'soft_affinity = db\n'].map(digest);
    expect(new Set([digest(''), ...others]).size).toBe(4);
  });

  test.each<[string, Readonly<Record<string, string>>, string]>([
    [
      'a name that is misspelt',
      {db: '', web: 'parents = bd\n'},
      'parents names the service bd, which does not exist',
    ],
    ['itself', {web: 'hard_affinity = web\n'}, 'must not name the service web itself'],
    [
      'a circle of parents',
      {a: 'parents = b\n', b: 'parents = c\n', c: 'children = b\nparents = a\n'},
      'these services wait for each other through the key "parents", ' +
        'so none of them can\n  start: a -> b -> c -> a',
    ],
    [
      'a circle over nodes',
      {a: 'parents = b@node1\n', b: 'parents = a@node2\n'},
      'these services wait for each other through the key "parents", ' +
        'so none of them can\n  start: a -> b -> a',
    ],
    ['a circle with a soft parent', {a: 'soft_parents = b\n', b: 'parents = a\n'}, 'a.conf:3'],
    ['a circle of children', {a: 'children = b\n', b: 'children = a\n'}, 'b.conf:3'],
    ['a circle with an affinity', {a: 'hard_affinity = b\n', b: 'parents = a\n'}, 'b -> a -> b'],
    [
      'a circle of affinities with a clone',
      {a: 'hard_affinity = b\n', b: 'topology = flex\nhard_affinity = a\n'},
      'a -> b -> a',
    ],
    ['an unknown soft parent', {web: 'soft_parents = bd\n'}, 'soft_parents'],
    ['an unknown parent on the own node', {web: 'parents = bd@{nodename}\n'}, 'service bd,'],
    ['an unknown policy', {web: 'placement = best\n'}, '"placement" must be'],
    ['no policy at all', {web: 'placement = none\n'}, '"placement" must be'],
  ])('refuses %s', (_name, files, message) => {
    expect(errors(files)).toContain(message);
  });

  test('does not suggest the name that it has just refused', () => {
    expect(errors({web: 'hard_affinity = web\n'})).toMatchSnapshot();
  });
});

describe('who may and who goes first', () => {
  const nodesOf = (lines: string) =>
    accept(texts({web: lines})).services.flatMap(({nodes}) => nodes);

  test.each([
    ['nothing', '', ['node1', 'node2']],
    ['an expression', 'constraints = $("{nodename}" in ("node2", "node3"))\n', ['node2']],
    ['a word for one node', 'constraints@node2 = no\n', ['node1']],
  ])('%s in constraints says on which nodes it may start', (_name, lines, nodes) => {
    expect(nodesOf(lines)).toEqual(nodes);
  });

  test('constraints that leave a node out say so, and must leave one', () => {
    const found = parse(texts({web: 'constraints@node2 = no\n'})).findings;
    expect(render(found)).toMatch(/web\.conf:3: note .*\n.*constraints" excludes node2/);
    expect(errors({web: 'constraints = no\n'})).toContain(
      'the key "constraints" excludes all nodes',
    );
  });

  test('rollback = no is told to have no effect, rollback = yes has nothing to tell', () => {
    const told = (lines: string) => render(parse(texts({web: lines})).findings);
    expect(told('rollback = false\n')).toEqual(naming(/HA_CONF_NOT_USED\n +rollback /));
    expect(told('rollback = true\npriority = 10\n')).not.toContain('rollback');
  });
});
