/** The daemon's side, with guards that the test plays. The guard's clock is 1,000 ms ahead. */

import {describe, expect, it} from 'vitest';
import {serviceName} from '../../../src/base/common/ids.ts';
import {err, ok} from '../../../src/base/common/result.ts';
import type {Hello} from '../../../src/guard/messages.ts';
import {sharedSize} from '../../../src/guard/renewals.ts';
import type {GuardNews} from '../../../src/guard/types.ts';
import {memoryOf} from '../../../src/tools/sim/guard/guard.ts';
import {clusterConfig} from '../../engine/rig.ts';
import {program, web} from '../rig.ts';
import {orderAt} from './host.ts';
import {config, holding, site} from './supervisor-rig.ts';

const held = {service: web, endMs: 9_000, isDoomed: false};
const suspended: GuardNews = {service: web, kind: 'suspended', remains: [], lateMs: 0};

describe('the saved deadlines', () => {
  const savedAt = (endMs: number) => ({deadlines: [{service: web, endMs}], isAlone: false});

  it('follow each order, on the clock of the guard', () => {
    const {file, order} = holding();
    expect(file.saved).toEqual(savedAt(9_000));
    order({stopMs: 1_000, endMs: 2_000});
    expect(file.saved).toEqual(savedAt(3_000));
    order(null);
    expect(file.saved?.deadlines).toEqual([]);
  });

  it('are reported to a new daemon, unless a guard still holds them', () => {
    const recovered = (found: Hello['found']) => {
      const {supervisor, file, lineOf, reports} = site();
      file.saved = savedAt(5_000);
      supervisor.open(config, [lineOf(2, {version: '1', found})]);
      return reports.filter(({kind}) => kind === 'recovered');
    };
    expect(recovered([])).toEqual([{kind: 'recovered', saved: savedAt(4_000)}]);
    expect(recovered([held])).toEqual([]);
  });

  it('are not replaced by a provisional deadline', () => {
    const {supervisor, file, files, begin, order} = site();
    file.saved = savedAt(500);
    files.isAnswering = false;
    supervisor.open(config, []);
    begin(2);
    order();
    expect(file.saved).toEqual(savedAt(500));
  });

  it('are replaced once the drivers have described the service', () => {
    const {supervisor, file, begin, order} = site();
    file.saved = savedAt(500);
    supervisor.open(config, []);
    begin(2);
    order();
    expect(file.saved).toEqual(savedAt(9_000));
  });

  it('are not overwritten before the first order', () => {
    const {supervisor, file, lineOf} = site();
    const line = lineOf(2, {version: '1', found: [held]});
    file.saved = savedAt(9_000);
    supervisor.open(config, [line]);
    supervisor.hear(line, {keptMs: 11_000});
    expect(file.saved).toEqual(savedAt(9_000));
  });

  it('are reported as missing only if no earlier guard is found either', () => {
    const recovered = (pids: readonly number[]) => {
      const {supervisor, file, lineOf, reports} = site();
      const lines = pids.map((pid) => lineOf(pid));
      file.saved = null;
      supervisor.open(config, lines);
      return reports;
    };
    expect([recovered([]), recovered([2])]).toEqual([[{kind: 'recovered', saved: null}], []]);
  });

  it('are ignored if no service needs a guard, unless an earlier guard is still running', () => {
    const recovered = (pids: readonly number[]) => {
      const {supervisor, file, lineOf, reports} = site();
      const lines = pids.map((pid) => lineOf(pid));
      file.saved = savedAt(5_000);
      supervisor.open(clusterConfig({}), lines);
      return reports;
    };
    expect(recovered([])).toEqual([]);
    expect(recovered([2])).toEqual([{kind: 'recovered', saved: savedAt(4_000)}]);
  });
});

describe('a guard is started', () => {
  it('once, and only if a service needs it', () => {
    const {supervisor, log, runTo, begin, reports} = site();
    supervisor.open(clusterConfig({}), [], () => log('done'));
    supervisor.apply(config, () => log('done'));
    begin(2);
    supervisor.apply(config);
    expect(runTo(0)).toEqual(['0 done', '0 prepare', '0 start', '0 holding', '0 done']);
    expect(reports).toEqual([{kind: 'holding', pid: 2, resetFault: 'EPERM', found: []}]);
  });

  it('again after a failure, which is reported once', () => {
    const {supervisor, starts, reports, runTo, begin} = site();
    supervisor.apply(config);
    starts.pop()!(err('ENOMEM'));
    runTo(2_000);
    starts.pop()!(err('ENOMEM'));
    expect(runTo(4_000)).toEqual(['4000 start']);
    supervisor.closed(begin(2));
    starts.pop()!(err('ENOMEM'));
    const failed = {kind: 'failed', detail: 'ENOMEM'};
    expect(reports).toEqual([failed, expect.objectContaining({found: []}), failed]);
    runTo(4_000);
    expect([supervisor.close(), runTo(60_000)]).toEqual([[], []]);
  });

  it.each([true, false])('in vain if the daemon has ended meanwhile', (isOk) => {
    const {supervisor, starts, runTo, lineOf} = site();
    supervisor.apply(config);
    supervisor.close();
    runTo(0);
    starts.pop()!(isOk ? ok(lineOf(2)) : err('ENOMEM'));
    expect(runTo(60_000)).toEqual([isOk ? '0 2 closed' : '0 failed']);
  });
});

describe('the guard of an earlier daemon', () => {
  it('is adopted with its deadlines and kill targets', () => {
    const {supervisor, reports, log, runTo, lineOf, order} = site();
    supervisor.open(config, [lineOf(2, {version: '1', found: [held]})], () => log('done'));
    order();
    expect(reports[0]).toMatchObject({pid: 2, found: [{...held, endMs: 8_000}]});
    expect(runTo(0)).toEqual([
      '0 prepare',
      '0 holding',
      '0 done',
      '0 2 gets service,grips,stop',
      '0 2 gets order',
      '0 2 gets watch',
    ]);
  });

  it('of another version gets the orders until its successor has answered', () => {
    const {supervisor, reports, runTo, lineOf, order, begin, answer} = site();
    const [old, mute] = [lineOf(2, {version: '0', found: [held]}), lineOf(3)];
    supervisor.open(config, [old, mute]);
    const line = begin(4);
    runTo(0);
    order(null);
    answer(old);
    supervisor.closed(old);
    expect(runTo(0)).toEqual([
      '0 4 gets order',
      '0 2 gets order',
      '0 3 gets order',
      '0 4 gets watch',
    ]);
    answer(line);
    expect(runTo(0)).toEqual(['0 2 killed', '0 3 killed']);
    expect(reports[0]).toMatchObject({pid: 4, found: [{endMs: 8_000}]});
  });

  it('is closed with the daemon', () => {
    const {supervisor, lineOf} = site();
    supervisor.open(config, [lineOf(2), lineOf(3, {version: '1', found: []})]);
    expect(supervisor.close()).toEqual([3, 2]);
  });
});

describe('a guard', () => {
  it('gets its times by its own clock, and the stop of a service once', () => {
    const {sent, reports} = holding();
    expect(sent).toEqual([
      {service: web, grips: {script: {isWhole: false}}, stop: 'stop 3'},
      {service: web, grips: {script: program}},
      {order: orderAt(1_000)},
      {watch: null},
    ]);
    expect(reports.slice(1)).toEqual([
      {kind: 'kill-targets', service: web, loose: [], removed: [], canSuspend: true},
    ]);
  });

  it('gets the stop again for a service that was released', () => {
    const {order, runTo} = holding();
    order(null);
    order();
    expect(runTo(0)).toContain('0 2 gets service,grips,stop');
  });

  it('gets an order for its lease watcher when that changes', () => {
    const {sent, order} = holding();
    for (const isAlone of [true, true, false]) order({}, isAlone ? {isAlone} : {});
    expect(sent.filter((one) => 'watch' in one)).toEqual([
      {watch: null},
      {watch: 'watch'},
      {watch: null},
    ]);
  });

  it('learns of a resource that was stopped', () => {
    const {supervisor, sent} = holding();
    supervisor.step({service: web, rid: 'script', action: 'stop', phase: 'done'} as never);
    expect(sent.at(-1)).toEqual({service: web, grips: {}});
  });

  it('still gets the kill targets of a service that was removed from the configuration', () => {
    const {supervisor, files, sent} = holding();
    files.isConfigured = false;
    supervisor.step({service: web, rid: 'script', action: 'stop', phase: 'done'} as never);
    expect(sent.at(-1)).toStrictEqual({service: web, grips: {}});
  });

  it('that replaces one that has exited is reported without deadlines', () => {
    const {supervisor, line, reports, begin} = holding();
    supervisor.closed(line);
    begin(3);
    expect(reports.at(-1)).toEqual({kind: 'holding', pid: 3, resetFault: 'EPERM', found: []});
  });

  it('is replaced if it leaves one order unanswered, and its successor gets everything', () => {
    const {line, runTo, order, answer, begin} = holding();
    order();
    order();
    runTo(1_000);
    answer(line);
    order();
    runTo(1_000);
    expect(runTo(3_500)).toEqual(['3000 2 killed', '3000 start']);
    order();
    const next = begin(3);
    order();
    answer(next);
    expect(runTo(7_000)).toEqual([
      '3500 3 gets service,grips,stop',
      '3500 holding',
      '3500 3 gets order',
      '3500 3 gets watch',
    ]);
  });

  it('is not replaced after the end of the daemon', () => {
    const {supervisor, files, line, runTo, order} = holding();
    order(null);
    supervisor.close();
    order();
    supervisor.closed(line);
    const {askCount} = files;
    runTo(0);
    expect([runTo(7_000), files.askCount]).toEqual([[], askCount]);
  });

  it('has kill targets measured again while they may change', () => {
    const {files, line, runTo, order, answer} = holding({stopMs: 50_000, endMs: 60_000});
    runTo(6_000);
    expect(files.askCount).toBe(4);
    order(null);
    answer(line);
    expect([runTo(60_000), files.askCount]).toEqual([['6000 2 gets order'], 4]);
  });
});

describe('the instructions for detecting a takeover', () => {
  const suspends = {suspendMs: 60_000};

  it('are sent only when at least one service may be suspended', () => {
    const {supervisor, sent} = holding();
    const lookouts = () => sent.filter((one) => 'lookout' in one);
    expect(lookouts()).toEqual([]);
    const {terms} = orderAt(0, {services: [serviceName('db')]});
    supervisor.order(orderAt(0, null, {terms: [...terms, ...orderAt(0, suspends).terms]}));
    expect(lookouts()).toEqual([{lookout: 'first'}]);
  });

  it('are sent once, and again when they change or the guard is replaced', () => {
    const {supervisor, files, line, sent, order, begin} = holding();
    const lookouts = (): unknown => {
      order(suspends);
      return sent.splice(0).filter((one) => 'lookout' in one);
    };
    expect([lookouts(), lookouts()]).toEqual([[{lookout: 'first'}], []]);
    files.lookout = 'second';
    expect(lookouts()).toEqual([{lookout: 'second'}]);
    supervisor.closed(line);
    files.lookout = 'third';
    expect(lookouts()).toEqual([]);
    begin(3);
    expect(lookouts()).toEqual([{lookout: 'third'}]);
  });
});

describe('a guard with shared memory', () => {
  /** The guard has last read the memory at 0, and has not answered its first order yet. */
  function sharing() {
    const all = site();
    const memory = memoryOf(new Float64Array(sharedSize));
    memory.write(0, Float64Array.of(1_000));
    all.supervisor.open(config, []);
    const line = all.begin(2, memory);
    all.order();
    all.runTo(0);
    return {...all, permit: () => all.supervisor.hear(line, {alive: true, ticket: 1})};
  }

  it('gets its orders as messages until it has answered all of them', () => {
    const {order, permit, runTo} = sharing();
    order();
    permit();
    order();
    expect(runTo(0)).toEqual(['0 2 gets order', '0 2 gets order']);
    permit();
    permit();
    order();
    expect(runTo(0)).toEqual([]);
  });

  it.each([
    [499, 2_499],
    [500, 2_000],
  ])('that has not read it for %i ms and does not answer is killed at %i', (ms, killedMs) => {
    const {order, permit, runTo} = sharing();
    permit();
    runTo(ms);
    order({endMs: 7_000});
    expect(runTo(3_000)).toEqual([
      `${ms} 2 gets order`,
      `${killedMs} 2 killed`,
      `${killedMs} start`,
    ]);
  });
});

describe('with the short lease', () => {
  const ask = {sinceMs: 10, atMs: 1_300, diskMs: 8_000, arbiterMs: 9_000, addressesMs: 6_000};
  const short = {stopMs: 2_000, endMs: 2_000};

  it('a guard gets the times of its request by its own clock', () => {
    const {sent, order} = holding();
    order({}, {ask});
    const shifted = {sinceMs: 1_010, atMs: 2_300, diskMs: 9_000, arbiterMs: 10_000};
    expect(sent.at(-1)).toEqual({
      order: orderAt(1_000, {}, {ask: {...shifted, addressesMs: 7_000}}),
    });
  });

  it('it gets the request once, and again for new files, a new lease or as a successor', () => {
    const {supervisor, files, line, sent, order, begin} = holding();
    const requests = (): unknown => {
      order({}, {ask});
      return sent.splice(0).filter((one) => 'request' in one);
    };
    expect([requests(), requests()]).toEqual([[{request: `request ${config.name}`}], []]);
    files.config = {...config};
    expect(requests()).toEqual([{request: `request ${config.name}`}]);
    files.config = {...config, name: 'b'};
    expect(requests()).toEqual([{request: 'request b'}]);
    supervisor.closed(line);
    files.config = {...config, name: 'c'};
    expect(requests()).toEqual([]);
    begin(3);
    expect(requests()).toEqual([{request: 'request c'}]);
  });

  it.each([
    ['a granted request', 1_010, 8_200],
    ['no request from before the lease became short', 1_009, 2_200],
  ])('the stand-in follows %s', (_title, askedMs, killedMs) => {
    const {supervisor, line, order, answer, runTo} = holding();
    order(short, {ask});
    answer(line);
    runTo(1_500);
    const untilMs = {service: 9_000, addresses: 7_000};
    supervisor.hear(line, {grant: {askedMs, atMs: 2_500, untilMs}});
    expect(runTo(60_000)).toEqual([`${killedMs} kill`, `${killedMs} news`]);
  });
});

it('orders are taken while there is no guard, also for an unknown service', () => {
  const {supervisor, runTo, order} = site();
  supervisor.apply(config);
  order({services: [web, serviceName('gone')]});
  expect(runTo(0)).toEqual(['0 prepare', '0 start']);
});

describe('the stand-in', () => {
  it('takes the last steps 200 ms after the guard should have', () => {
    const {world, reports, runTo} = holding();
    Object.assign(world, {survives: true, resetFault: 'EPERM'});
    expect(runTo(60_000)).toEqual(['8200 kill', '8600 note reset', '8610 reset', '8610 news']);
    expect(reports.at(-1)).toMatchObject({kind: 'news', news: {kind: 'left'}});
  });

  it('does nothing about a deadline that was released, or that the guard has met', () => {
    const [released, met] = [holding(), holding()];
    released.order(null);
    released.answer(released.line);
    met.supervisor.hear(met.line, {news: {...suspended, kind: 'stopped'}, atMs: 1_000});
    expect([released.runTo(60_000), met.runTo(60_000)]).toEqual([
      ['0 2 gets order'],
      ['0 drop', '0 news'],
    ]);
  });

  it('of a new daemon waits six seconds for the kill targets of a suspended service', () => {
    const {supervisor, files, lineOf, order, answer, runTo} = site();
    const line = lineOf(2, {version: '1', found: [held]});
    files.isAnswering = false;
    supervisor.open(config, [line]);
    order({suspendMs: 60_000});
    answer(line);
    runTo(8_000);
    supervisor.hear(line, {news: suspended, atMs: 9_000});
    expect(runTo(60_000)).toEqual(['8000 drop', '8000 news', '14400 note reset', '14410 reset']);
  });

  it('follows the lease watcher', () => {
    const {supervisor, line, runTo} = holding();
    supervisor.hear(line, {keptMs: 11_000});
    expect(runTo(60_000)).toEqual(['10200 kill', '10200 news']);
  });

  it.each([
    [500, {}],
    [501, {ageMs: 501}],
  ])('reports the age of news of %i ms ago as %j', (ageMs, more) => {
    const {supervisor, line, reports, runTo} = holding();
    runTo(700);
    supervisor.hear(line, {news: suspended, atMs: 1_700 - ageMs});
    expect(reports.at(-1)).toStrictEqual({kind: 'news', news: suspended, ...more});
  });
});
