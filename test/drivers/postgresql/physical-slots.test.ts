import {expect, test} from 'vitest';
import {
  changesOnPrimary,
  changesOnStandby,
  impersonatedNodes,
  inactiveMsMax,
  slotFaultOf,
  slotsWithGap,
  type SlotFacts,
  type SlotState,
} from '../../../src/drivers/app/postgresql/rules/physical-slots.ts';

const name = 'barman';
const slot = (from: number | null, change: Partial<SlotState> = {}): SlotState[] => [
  {name, from, isActive: false, isPhysical: true, isInvalid: false, ...change},
];
const [invalid, logical] = [slot(10, {isInvalid: true}), slot(10, {isPhysical: false})];
const none = {drop: [], create: [], advance: []};

test('the primary creates a missing slot, and does not replace an invalidated one', () => {
  expect(changesOnPrimary([name, 'other'], invalid)).toEqual({...none, create: ['other']});
});

test.each<[string, SlotState[], SlotState[], object]>([
  ['is missing is created', [], slot(50), {create: [name]}],
  [
    'is behind advances to what the consumer has confirmed',
    slot(10),
    slot(50),
    {advance: [[name, 50]]},
  ],
  ['is level stays', slot(50), slot(50), {}],
  ['is ahead stays', slot(70), slot(50), {}],
  ['has reached the replay position stays', slot(100), slot(150), {}],
  ['is in use stays', slot(10, {isActive: true}), slot(50), {}],
  ['is invalid is replaced', invalid, slot(50), {drop: [name], create: [name]}],
  ['retains nothing is replaced', slot(null), slot(50), {drop: [name], create: [name]}],
  ['is invalid on the primary is dropped', slot(10), invalid, {drop: [name]}],
  ['is missing on the primary is dropped', slot(10), [], {drop: [name]}],
  ['is logical on the primary is not created', [], logical, {}],
  ['is logical is left alone', logical, [], {}],
])("a standby's slot that %s", (_title, own, primary, changes) => {
  const found = changesOnStandby({names: [name], former: []}, {own, primary}, 100);
  expect(found).toEqual({...none, ...changes});
});

test('a standby drops a slot that was removed from the key, and no other one', () => {
  const own = [...slot(10), ...slot(10, {name: 'mine'})];
  const found = changesOnStandby({names: [], former: [name]}, {own, primary: slot(50)}, 100);
  expect(found).toEqual({...none, drop: [name]});
});

test('a consumer that connects under the name of a node is found', () => {
  const on = (node: string, used: string) => ({
    node,
    slot: used,
    streams: true,
    isAwaited: true,
    position: 1,
  });
  const standbys = [on('b', 'ha_b'), on('c', 'ha_c'), on('C', name), on('pg_receivewal', 'other')];
  expect(impersonatedNodes({standbys}, ['b', 'c'], [name, 'other'])).toEqual(['c']);
});

const facts: SlotFacts = {
  writes: true,
  position: 1_000,
  checkpoint: 900,
  segmentBytes: 16,
  limitBytes: 500,
  freeBytes: 9_000,
  inactiveMs: new Map([[name, inactiveMsMax - 1]]),
};

test.each<[SlotState[], Partial<SlotFacts>, string | null]>([
  [slot(600), {}, null],
  [slot(null), {}, null],
  [slot(400), {}, 'over-limit'],
  [slot(400, {isActive: true}), {writes: false}, 'over-limit'],
  [slot(400), {checkpoint: 400}, null],
  [slot(600), {freeBytes: 300}, 'fills-disk'],
  [slot(600), {inactiveMs: new Map([[name, inactiveMsMax]])}, 'inactive'],
  [invalid, {}, 'invalid'],
  [invalid, {writes: false}, null],
  [logical, {}, 'logical'],
])('the slot %j with %j has the fault %s', ([one], change, fault) => {
  expect(slotFaultOf(one!, {...facts, ...change})).toBe(fault);
});

test.each<[SlotState[], SlotState[], boolean]>([
  [slot(40), slot(50), false],
  [slot(60), slot(48), false],
  [slot(60), slot(47), true],
  [[], slot(50), true],
  [invalid, slot(50), true],
  [[], invalid, false],
])('with %j here and %j on the primary, a promotion leaves a gap: %s', (own, primary, hasGap) => {
  expect(slotsWithGap([name], {own, primary}, 16)).toEqual(hasGap ? [name] : []);
});
