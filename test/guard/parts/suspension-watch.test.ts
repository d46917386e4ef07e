import {describe, expect, it} from 'vitest';
import {serviceName} from '../../../src/base/common/ids.ts';
import type {
  ChildListener,
  FromSuspensionWatcher,
  ToSuspensionWatcher,
} from '../../../src/guard/messages.ts';
import {GuardProcess} from '../../../src/guard/process.ts';
import {program, web} from '../rig.ts';
import {machine, orderAt} from './host.ts';

const db = serviceName('db');
const suspendMs = 60_000;
const starts = (atMs: number): string[] => [`${atMs} start`, `${atMs} tell services,groups`];

/** A guard that suspends `web` at 8,000. Its daemon counts as present for `quietMs`. */
function site(quietMs = Infinity, hasInstructions = true) {
  const {host, world, log, runTo} = machine();
  const watchers: ChildListener<FromSuspensionWatcher>[] = [];
  const told: ToSuspensionWatcher[] = [];
  const guard = new GuardProcess({
    host: {...host, note: (_, done) => done()},
    version: '1',
    shared: null,
    deadMan: (_, work) => work(),
    startStopHelper: () => expect.unreachable(),
    startLeaseWatcher: () => expect.unreachable(),
    startSuspensionWatcher(listener) {
      watchers.push(listener);
      log('start');
      return {
        tell: (one) => (told.push(one), log(`tell ${Object.keys(one).join()}`)),
        kill: () => log('end'),
      };
    },
    exit: () => log('exit'),
  });
  guard.accept({say: () => undefined, close: () => undefined});
  guard.hear({service: web, grips: {'app#1': program}});
  guard.hear({order: orderAt(0, {suspendMs}, {quietMs})});
  if (hasInstructions) guard.hear({lookout: 'how'});
  /** Adds the service `db`, which the guard suspends at `endMs`. */
  const holdDb = (endMs: number): void => {
    guard.hear({service: db, grips: {'app#1': {...program, processes: [{group: '/db'}]}}});
    guard.hear({order: orderAt(0, {services: [db], endMs, suspendMs}, {released: [], quietMs})});
  };
  return {guard, world, watchers, told, runTo, holdDb};
}

describe('the suspension watcher', () => {
  it('lives from the pause to the resumption', () => {
    const {guard, runTo} = site();
    expect(runTo(9_000)).toEqual(['8000 freeze', ...starts(8_000)]);
    guard.hear({order: orderAt(9_000, {suspendMs}, {resumed: [web]})});
    expect(runTo(10_000)).toEqual(['9000 thaw', '9000 end']);
  });

  it('does not start before the processes have paused', () => {
    const {world, runTo} = site();
    world.survives = true;
    expect(runTo(8_095)).toEqual(['8000 freeze']);
    world.survives = false;
    expect(runTo(9_000)).toEqual(starts(8_100));
  });

  it('does not start shortly before the deadline of another service', () => {
    const {guard, runTo} = site();
    guard.hear({service: db, grips: {'app#1': program}});
    guard.hear({order: orderAt(600, {services: [db], suspendMs}, {released: [], quietMs: 1e6})});
    expect(runTo(9_000)).toEqual(['8000 freeze', '8600 freeze', ...starts(8_600)]);
  });

  it('is replaced by one for both services when a second service is suspended', () => {
    const {told, runTo, holdDb} = site();
    holdDb(12_000);
    runTo(11_000);
    expect(runTo(13_000)).toEqual(['12000 freeze', '12000 end', ...starts(12_000)]);
    expect(told).toEqual([
      {services: [web], groups: ['/web']},
      {services: [web, db], groups: ['/web', '/db']},
    ]);
  });

  it('is replaced by one for the remaining service when one of two resumes', () => {
    const {guard, told, runTo, holdDb} = site();
    holdDb(8_000);
    runTo(9_000);
    guard.hear({order: orderAt(9_000, {suspendMs}, {resumed: [web], released: []})});
    expect(runTo(10_000)).toEqual(['9000 thaw', '9000 end', ...starts(9_000)]);
    expect(told.at(-1)).toEqual({services: [db], groups: ['/db']});
  });

  it.each([
    [9_000, []],
    [9_001, starts(8_000)],
  ])('starts before a deadline at %i only if that is more than a second away', (endMs, lines) => {
    const {runTo, holdDb} = site();
    holdDb(endMs);
    expect(runTo(8_999)).toEqual(['8000 freeze', ...lines]);
  });

  it('does not look for a takeover until the guard has instructions for that', () => {
    const {guard, told, runTo} = site(10_000, false);
    expect(runTo(30_000)).toEqual(['8000 freeze', ...starts(8_000)]);
    guard.hear({lookout: 'how'});
    expect([runTo(31_000), told.at(-1)]).toEqual([['30000 tell lookout'], {lookout: 'how'}]);
  });

  it('looks out once the daemon is absent, and a takeover ends the service', () => {
    const {watchers, runTo} = site(10_000);
    expect(runTo(30_000)).toEqual(['8000 freeze', ...starts(8_000), '10000 tell lookout']);
    watchers[0]!.hear({taken: web});
    expect(runTo(31_000)).toEqual(['30000 kill', '30000 end']);
  });

  it('is replaced after a pause if it exits', () => {
    const {watchers, runTo} = site();
    runTo(9_000);
    watchers[0]!.ended();
    expect(runTo(20_000)).toEqual(['9000 end', ...starts(11_000)]);
  });
});
