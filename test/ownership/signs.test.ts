/** Every sign of life against every proof. */

import {describe, expect, it} from 'vitest';
import {keepQuestion} from '../../src/arbitration/kept-question.ts';
import {parseQuestion} from '../../src/arbitration/question.ts';
import type {PeerEvidence} from '../../src/judge/types.ts';
import {nodeName} from '../../src/base/common/ids.ts';
import {witness, ask, expiredDisk, questionOf, silentLink} from '../arbitration/question.ts';

type Known = Partial<PeerEvidence>;

const endings: Readonly<Record<string, Known>> = {
  goodbye: {left: true},
  fencing: {fence: 'confirmed'},
  confirmation: {confirmedDead: {by: 'root'}},
};
const proofs: Readonly<Record<string, Known>> = {
  ...endings,
  'expired lease': {disks: [expiredDisk]},
  'silence': {},
};
const renewed = {...witness, changeAgeMs: 900};
const hearsay = {node: nodeName('node3'), ageMs: 300, restMs: 4_700};
const signs: readonly (readonly [string, Known, string])[] = [
  ['a second machine', {twinMs: 30_000}, 'refuse duplicate-node P0 D18'],
];

describe.each(Object.entries(proofs))('%s', (name, proof) => {
  const verdict = (more: Known): string => ask({peer: {...proof, ...more}, class: 'address'});

  it('is a proof while nothing contradicts it', () => {
    expect(verdict({})).toMatch(/^take /);
  });

  it.each(signs)('is vetoed by %s', (_title, sign, says) => {
    expect(verdict(sign)).toBe(says);
  });

  it('is vetoed by a slot that changes on the witness, unless that was the goodbye', () => {
    const says = name === 'goodbye' ? 'take clean-leave P4 D15' : 'refuse peer-disk-alive P0 D5';
    expect(verdict({disks: [renewed]})).toBe(says);
  });

  it('is vetoed by a third node, unless that heard the goodbye', () => {
    const says = name === 'goodbye' ? 'take clean-leave P4 D15' : 'refuse peer-alive P0 D22';
    expect(verdict({hearsay})).toBe(says);
  });
});

describe.each(Object.entries(endings))('%s', (_name, ending) => {
  it('proves nothing if a later incarnation may exist', () => {
    const disks = [{...expiredDisk, readAgeMs: null}];
    expect(ask({peer: {...ending, disks, outdated: true}})).toBe(
      'refuse disk-unreadable P0 D9,D24',
    );
  });
});

describe('a confirmation', () => {
  const confirmedDead = {by: 'root'};

  it('counts after a dead time of silence, also during maintenance', () => {
    const links = [{...silentLink, watchedMs: 1_000}];
    expect(ask({peer: {confirmedDead, links}})).toBe('wait peer-silent-briefly P0 D2');
    const peer = {confirmedDead, keepingMs: 60_000};
    expect(ask({peer})).toBe('take operator-confirmed-dead P4 D23');
  });

  it('is replayed from the journal with all signs of life', () => {
    const peer: Known = {confirmedDead, hearsay, twinMs: 1, outdated: true};
    const kept = keepQuestion(questionOf({peer: {...peer, disks: [renewed]}}));
    expect(parseQuestion(kept)).toEqual({ok: true, value: kept});
    expect(parseQuestion({...kept, peer: {...kept.peer, twinMs: 'soon'}}).ok).toBe(false);
  });
});

it('no automatic proof takes a service from a frozen node', () => {
  const watched = {...expiredDisk, watchdogMs: 5_000};
  const refused = 'refuse peer-node-frozen P0 D26';
  expect(ask({peer: {disks: [watched], frozen: true}})).toBe(refused);
  expect(ask({peer: {fence: 'confirmed', frozen: true}})).toBe(refused);
  expect(ask({peer: {disks: [watched], unguarded: 'frozen'}})).toBe(
    'refuse lease-unguarded P0 D25',
  );
});

describe('a lease that nothing enforces', () => {
  it.each(['service', 'frozen'] as const)('is no proof (%s)', (unguarded) => {
    expect(ask({peer: {disks: [expiredDisk], unguarded}})).toBe('refuse lease-unguarded P0 D25');
  });

  it('leaves a watchdog and a fencing their proof', () => {
    const watched = {...expiredDisk, watchdogMs: 5_000};
    expect(ask({peer: {disks: [watched], unguarded: 'service'}})).toMatch(/^take \S+ P3/);
    expect(ask({peer: {fence: 'confirmed', unguarded: 'service'}})).toMatch(/^take \S+ P4/);
  });
});
