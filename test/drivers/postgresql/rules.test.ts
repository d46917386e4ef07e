import {describe, expect, test} from 'vitest';
import {nodeName} from '../../../src/base/common/ids.ts';
import {mendingFor} from '../../../src/drivers/app/postgresql/rules/following.ts';
import {readLook, type Look, type Standby} from '../../../src/drivers/app/postgresql/rules/look.ts';
import {
  markText,
  newcomer,
  readMark,
  type Mark,
} from '../../../src/drivers/app/postgresql/rules/mark.ts';
import {doubtAbout, type Candidate} from '../../../src/drivers/app/postgresql/rules/promotion.ts';
import {slotOf} from '../../../src/drivers/app/postgresql/rules/settings.ts';
import {
  isCovered,
  toAwait,
  type Company,
} from '../../../src/drivers/app/postgresql/rules/waiting.ts';

const look = (changes: Partial<Look> = {}): Look => ({
  system: '7',
  major: 15,
  writes: false,
  timeline: 1,
  position: 100,
  applied: 100,
  history: [],
  checkpointTimeline: 1,
  oldest: 0,
  segmentBytes: 16,
  mark: null,
  hasAsked: true,
  receives: false,
  isPaused: false,
  standbys: [],
  slots: {},
  checkpoint: 0,
  names: '',
  commitLevel: 'on',
  waitsSince: null,
  pending: [],
  limits: {},
  isRaised: false,
  login: null,
  ...changes,
});
const mark = (epoch: number, changes: Partial<Mark> = {}): Mark => ({
  ...newcomer,
  isAlone: false,
  epoch,
  ...changes,
});

describe('a copy beside a primary that left timeline 1 at 100', () => {
  const second = {timeline: 2, history: [{timeline: 1, end: 100}]};
  const primary = {...second, position: 500, mark: mark(5, {timeline: 2})};
  const alone = mark(4, {isAlone: true});
  test.each<[string, Partial<Look>, Partial<Look>, string | undefined]>([
    ['ends at the fork', {mark: alone}, {}, undefined],
    ['has half a record more', {position: 110}, {}, undefined],
    ['follows already', {...second, applied: 500}, {}, undefined],
    ['was marked, but never promoted', {mark: mark(4, {timeline: 2})}, {}, undefined],
    ['went on', {applied: 101, mark: mark(4)}, {}, 'rewind'],
    ['went on alone', {applied: 101, mark: alone}, {}, 'keep'],
    ['was passed over', {applied: 101}, {mark: mark(5, {isForced: true})}, 'keep'],
    ['began timeline 2 too', {...second, mark: mark(4, {timeline: 2})}, {}, 'fetch'],
    ['knows another timeline 2', {history: [{timeline: 1, end: 90}]}, {}, 'fetch'],
    ['needs WAL that is gone', {}, {oldest: 101}, 'fetch'],
    ['still replays its own WAL', {hasAsked: false}, {oldest: 101}, undefined],
  ])('%s', (_, own, other, way) => {
    expect(mendingFor(look(own), look({...primary, ...other}))?.way).toBe(way);
  });
});

describe('the promotion of a copy that', () => {
  const proof = {system: '7', applied: 100, epoch: 4, lapses: 0};
  const sees = (other: Partial<Look>) => ({others: new Map([['b', look(other)]])});
  const ran = (epoch: number) => ({lastRun: {node: nodeName('b'), epoch}});
  const wrote = {own: look({mark: mark(4)})};
  const fresh = {own: look({mark: newcomer})};
  const alone = {
    own: look({mark: mark(4, {isAlone: true})}),
    lastRun: {node: nodeName('a'), epoch: 4},
  };
  const cut = {own: look({mark: mark(4, {timeline: 2})})};
  const three = {nodes: ['a', 'b', 'c']};
  test.each<[string, Partial<Candidate>, string | undefined]>([
    ['was in step', {proof, ...ran(4), lapses: 2}, undefined],
    ['was rebooted', sees({}), 'outdated'],
    ['has missed a run', {proof, ...ran(5)}, 'outdated'],
    ['was replaced by a backup', {proof, own: look({position: 99})}, 'outdated'],
    ['was replaced by another database', {proof, own: look({system: '8'})}, 'outdated'],
    ['was awaited by a failed start', {proof, ...sees({mark: mark(5)})}, undefined],
    ['was not awaited by it', {proof, ...sees({mark: mark(5, {isAlone: true})})}, 'outdated'],
    ['was in step among three', {proof, ...three}, undefined],
    ['may have been dropped among three', {proof, ...three, lapses: 2}, 'outdated'],
    ['sees a writer', {proof, ...sees({writes: true})}, 'held-elsewhere'],
    ['sees another cluster', {proof, ...sees({system: '8'})}, 'mismatch'],
    ['sees another version', {proof, ...sees({major: 16})}, 'mismatch'],
    ['wrote last', {...wrote, ...sees({mark: mark(3)})}, undefined],
    ['wrote earlier', {...wrote, ...sees({mark: mark(5)})}, 'outdated'],
    ['wrote, and does not see all', {...wrote, ...three, ...sees({})}, 'outdated'],
    ['wrote, and sees more WAL', {...wrote, ...sees({applied: 101})}, 'outdated'],
    ['wrote, and sees a later timeline', {...wrote, ...sees({timeline: 2})}, 'outdated'],
    ['was about to write', {...cut, ...sees({applied: 101, mark: mark(3)})}, undefined],
    ['wrote alone, beside a node without a server', alone, undefined],
    ['wrote alone, beside a node that is off', {...alone, living: []}, 'outdated'],
    ['wrote alone, before another start', {...alone, epoch: 6}, 'outdated'],
    ['did not write alone', {...alone, ...wrote}, 'outdated'],
    ['is new on the first node', fresh, undefined],
    ['is new on the second node', {...fresh, node: 'b'}, 'outdated'],
    ['is new in a service that has run', {...fresh, ...ran(1)}, 'outdated'],
  ])('%s', (_, changes, code) => {
    const plain = {
      node: 'a',
      living: ['b'],
      epoch: 5,
      nodes: ['a', 'b'],
      own: look(),
      others: new Map<string, Look>(),
    };
    expect(doubtAbout({...plain, proof: null, lastRun: null, lapses: 0, ...changes})?.code).toBe(
      code,
    );
  });
});

describe('commits', () => {
  const position = 2 ** 30;
  const standby = {node: 'b', streams: true, isAwaited: true, position};
  test.each<[string, Standby[], Partial<Company>, string[]]>([
    ['wait for a lost standby that does not know it', [], {}, ['b']],
    ['go on when it knows', [], {alone: true}, []],
    ['keep waiting for one that streams', [{...standby, position: 0}], {alone: true}, ['b']],
    ['go on when it is off, whatever its connection says', [standby], {out: ['b']}, []],
    ['wait again when it is near', [standby], {awaited: []}, ['b']],
    ['do not wait while it is far behind', [{...standby, position: 0}], {awaited: []}, []],
  ])('%s', (_, standbys, changes, awaited) => {
    const company = {others: ['b'], awaited: ['b'], out: [], alone: false, ...changes};
    expect(toAwait(look({standbys, position}), company)).toEqual(awaited);
  });

  test.each<[Partial<Look>, boolean]>([
    [{}, true],
    [{names: ''}, false],
    [{commitLevel: 'remote_write'}, false],
    [{standbys: [{...standby, isAwaited: false}]}, false],
    [{standbys: [{...standby, position: position - 1}]}, false],
  ])('are on the standby with %j: %s', (changes, isSo) => {
    expect(
      isCovered(look({names: '1 ("b")', standbys: [standby], ...changes}), ['b'], position),
    ).toBe(isSo);
  });
});

test('a mark keeps its length, and one that is not understood protects the data', () => {
  const large = mark(2 ** 48, {timeline: 2 ** 32 - 1, isForced: true});
  expect(readMark(markText(large))).toEqual(large);
  expect(markText(large)).toHaveLength(markText(newcomer).length);
  expect(readMark('12\n')).toEqual({...newcomer, epoch: 12});
  expect(readMark('\0\0')).toEqual(newcomer);
});

test('positions beyond 4 GB are read, and a cut answer is none', () => {
  const facts = {...look(), oldest: '0000000100000002', history: '1\t1/A\tno reason\n'};
  const text = `${JSON.stringify(facts)}\n7|2|2/10|postgres\n`;
  expect(readLook(text)).toMatchObject({
    position: 2 ** 33 + 16,
    oldest: 2 ** 32 + 32,
    history: [{timeline: 1, end: 2 ** 32 + 10}],
  });
  expect(readLook(text.slice(0, -11))).toBeNull();
});

test('similar nodes get different slots', () => {
  expect(['db-1', 'db.1', 'db1'].map(slotOf)).toEqual(['ha_db_2d1', 'ha_db_2e1', 'ha_db1']);
});
