/** The daemon's side, with guards that the test plays. The guard's clock is 1,000 ms ahead. */

import {describe, expect, it} from 'vitest';
import {serviceName} from '../../../src/base/common/ids.ts';
import {err, ok, type Result} from '../../../src/base/common/result.ts';
import type {Hello, ToGuard} from '../../../src/guard/messages.ts';
import {Supervisor} from '../../../src/guard/supervisor.ts';
import type {GuardConnection} from '../../../src/guard/supervisor-ports.ts';
import type {
  GuardNews,
  GuardOrder,
  GuardReport,
  ServiceDeadline,
} from '../../../src/guard/types.ts';
import {clusterConfig, node1} from '../../engine/rig.ts';
import {program, web} from '../rig.ts';
import {machine, orderAt} from './host.ts';

const config = clusterConfig({serviceClass: 'exclusive', disk: true});
const held = {service: web, endMs: 9_000, isDoomed: false};
const suspended: GuardNews = {service: web, kind: 'suspended', remains: [], lateMs: 0};

function site() {
  const {host, world, file, log, runTo} = machine();
  file.saved = {deadlines: [], isAlone: false};
  const [sent, reports] = [[] as ToGuard[], [] as GuardReport[]];
  const starts: ((line: Result<GuardConnection, string>) => void)[] = [];
  const files = {
    service: config.services[0]!,
    askCount: 0,
    config,
    leaseId: 'a',
    isAnswering: true,
  };
  const supervisor = new Supervisor({
    host,
    offsetMs: 1_000,
    version: '1',
    service: (name) => (name === web ? {config: files.service, epoch: 3} : undefined),
    ask: (_service, _resources, done) => {
      files.askCount += 1;
      if (files.isAnswering) done([program]);
    },
    pack: ({epoch}) => `stop ${epoch}`,
    watch: () => 'watch',
    request: () => ({node: node1, config: files.config, leaseId: files.leaseId}),
    packRequest: ({leaseId}) => `request ${leaseId}`,
    prepare: () => log('prepare'),
    start: (done) => (log('start'), void starts.push(done)),
    resetFault: () => 'EPERM',
    dropNotes: () => log('drop'),
    saved: () => file.saved,
    report: (one) => (reports.push(one), one.kind === 'kill-targets' ? undefined : log(one.kind)),
  });
  const lineOf = (pid: number, hello: Hello | null = null): GuardConnection => ({
    pid,
    hello,
    memory: null,
    send: (one) => (sent.push(one), log(`${pid} gets ${Object.keys(one).join()}`)),
    kill: () => log(`${pid} killed`),
    close: () => (log(`${pid} closed`), pid),
  });
  const answer = (line: GuardConnection): void => supervisor.hear(line, {alive: true});
  const order = (
    term: Partial<ServiceDeadline> | null = {},
    rest: Partial<GuardOrder> = {},
  ): void => supervisor.order(orderAt(host.nowMs(), term, rest));
  const begin = (pid: number): GuardConnection => {
    const line = lineOf(pid);
    starts.pop()!(ok(line));
    return line;
  };
  return {
    supervisor,
    world,
    file,
    files,
    sent,
    reports,
    starts,
    log,
    runTo,
    lineOf,
    answer,
    order,
    begin,
  };
}

/** With a guard that has answered its first order. */
function holding(term: Partial<ServiceDeadline> = {}) {
  const all = site();
  all.supervisor.open(config, []);
  const line = all.begin(2);
  all.order(term);
  all.answer(line);
  all.runTo(0);
  return {...all, line};
}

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
    expect([requests(), requests()]).toEqual([[{request: 'request a'}], []]);
    files.config = {...config};
    expect(requests()).toEqual([{request: 'request a'}]);
    files.leaseId = 'b';
    expect(requests()).toEqual([{request: 'request b'}]);
    supervisor.closed(line);
    files.leaseId = 'c';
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
