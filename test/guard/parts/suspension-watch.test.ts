import {describe, expect, it} from 'vitest';
import {serviceName} from '../../../src/base/common/ids.ts';
import type {ChildListener, FromSuspensionWatcher} from '../../../src/guard/messages.ts';
import {GuardProcess} from '../../../src/guard/process.ts';
import {program, web} from '../rig.ts';
import {machine, orderAt} from './host.ts';

const suspendMs = 60_000;
const starts = (atMs: number): string[] => [`${atMs} start`, `${atMs} tell services,groups`];

/** A guard that suspends `web` at 8,000. Its daemon counts as present for `quietMs`. */
function site(quietMs = Infinity) {
  const {host, world, log, runTo} = machine();
  const watchers: ChildListener<FromSuspensionWatcher>[] = [];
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
      return {tell: (one) => log(`tell ${Object.keys(one).join()}`), kill: () => log('end')};
    },
    exit: () => log('exit'),
  });
  guard.accept({say: () => undefined, close: () => undefined});
  guard.hear({service: web, grips: {'app#1': program}});
  guard.hear({order: orderAt(0, {suspendMs}, {quietMs})});
  guard.hear({lookout: 'how'});
  return {guard, world, watchers, runTo};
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
    const db = serviceName('db');
    guard.hear({service: db, grips: {'app#1': program}});
    guard.hear({order: orderAt(600, {services: [db], suspendMs}, {released: [], quietMs: 1e6})});
    expect(runTo(9_000)).toEqual(['8000 freeze', '8600 freeze', ...starts(8_600)]);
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
