import {expect, test} from 'vitest';
import * as rules from '../../../src/drivers/app/postgresql/rules/archive.ts';
import type {PgStatus} from '../../../src/drivers/app/postgresql/rules/status.ts';

const history = [
  {timeline: 1, end: 56},
  {timeline: 2, end: 88},
];
const own = {timeline: 3, position: 100, segmentBytes: 16, history} as unknown as PgStatus;
const file = (timeline: number, segment: number): string =>
  [timeline, 0, segment].map((part) => String(part).padStart(8, '0')).join('');

/** The steps for what the archiver shows at each probe, a minute apart. */
function steps(...shown: readonly Partial<rules.Archiver>[]): readonly rules.Step[] {
  let backlog = rules.noBacklog;
  return shown.map((one, index) => {
    const archiver = {ready: [], accepted: 0, refused: 0, lastRefused: null, ...one};
    const step = rules.stepOf(backlog, archiver, own, index * 60_000);
    backlog = step.backlog;
    return step;
  });
}

test('a new primary archives the whole files of its history that the slot keeps', () => {
  const whole = [file(1, 2), '00000002.history', file(2, 3), file(2, 4)];
  const others = [file(1, 1), file(1, 3), file(2, 5), `${file(2, 5)}.partial`, file(3, 5), ''];
  expect(rules.inherited([...whole, ...others], own, 32)).toEqual(whole);
  expect(rules.inherited(whole, own, 64)).toEqual([file(2, 4)]);
});

test('a refused file is given up only if the archive accepts another after each refusal', () => {
  const name = file(2, 4);
  const refusal = {ready: [name], lastRefused: name};
  const found = steps(
    {...refusal, refused: 3},
    {refused: 3},
    {refused: 3, accepted: 1},
    {...refusal, refused: 6, accepted: 1},
    {refused: 6, accepted: 1},
    {refused: 6, accepted: 2},
  );
  expect(found).toMatchObject([
    {setAside: [name]},
    {offer: [], givenUp: [], needsProof: true},
    {offer: [name], givenUp: []},
    {setAside: [name]},
    {givenUp: [], needsProof: true},
    {offer: [], givenUp: [name], needsProof: false},
  ]);
});

test('a file of the present timeline never stands aside', () => {
  const name = file(3, 5);
  expect(steps({ready: [name], lastRefused: name, refused: 1})[0]!.setAside).toEqual([]);
  expect(rules.unarchivedFrom([name], own)).toBe(80);
  expect(rules.unarchivedFrom([], own)).toBe(96);
});

test('an archiver that hangs is named until it moves', () => {
  const [name, next] = [file(3, 5), file(3, 6)];
  const found = steps({ready: [name]}, {ready: [name, next]}, {ready: [next], accepted: 1});
  expect(found.map(({warning}) => warning)).toEqual([null, expect.stringContaining(name), null]);
});
