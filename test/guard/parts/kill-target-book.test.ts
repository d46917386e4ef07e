/** What the guard is told about the resources, as the drivers answer and the actions go on. */

import {describe, expect, it} from 'vitest';
import {serviceName} from '../../../src/base/common/ids.ts';
import {noKillTarget, type KillTarget} from '../../../src/base/common/kill-target.ts';
import type {ServiceConfig} from '../../../src/config/types.ts';
import type {PlanProgress} from '../../../src/failover/types.ts';
import {KillTargetBook, reportOf} from '../../../src/guard/kill-target-book.ts';
import type {ServiceDeadline} from '../../../src/guard/types.ts';
import {serviceConfig} from '../../engine/rig.ts';
import {address, program, web} from '../rig.ts';
import {orderAt} from './host.ts';

const db = serviceName('db');

function withResources(...resources: readonly object[]): ServiceConfig {
  const [script] = serviceConfig().resources;
  const all = resources.map((one, index) => ({...script, rid: 'ab'[index], ...one}));
  return serviceConfig({resources: all as never});
}

function site(first = withResources({}, {})) {
  const files = {config: first};
  const told: string[] = [];
  const questions: {name: string; done: (found: readonly (KillTarget | null)[]) => void}[] = [];
  const book = new KillTargetBook({
    service: (name) =>
      name === web ? files.config : name === 'gone' ? undefined : {...first, name},
    ask: ({name}, _resources, done) => void questions.push({name, done}),
    changed: (_name, targets, isMeasured) => {
      const each = Object.entries(targets).map(
        ([rid, {isWhole}]) => `${rid}${isWhole ? '+' : '-'}`,
      );
      told.push(`${each.join(' ')}${isMeasured ? '' : ' ?'}`);
    },
  });
  const hold = (term: Partial<ServiceDeadline> = {}) => book.trackOrder(orderAt(0, term));
  const answer = (...found: readonly (KillTarget | null)[]) => questions.pop()!.done(found);
  const step = (action: string, phase: string, service = web) =>
    book.step({service, rid: 'a', action, phase} as PlanProgress);
  return {book, files, told, questions, hold, answer, step};
}

function measured(...of: Parameters<typeof site>) {
  const all = site(...of);
  all.hold();
  all.answer(program, program);
  all.told.length = 0;
  return all;
}

describe('the kill targets', () => {
  it('are unknown until the drivers answer, and are told once', () => {
    const {book, told, questions, hold, answer} = site();
    hold({services: [web, serviceName('gone')]});
    book.resendAll();
    hold();
    answer(program, null);
    book.measureNext();
    answer(null);
    expect([told, questions]).toEqual([['a- b- ?', 'a+ b-'], []]);
    book.resendAll();
    expect(told.slice(2)).toEqual(['a+ b-']);
  });

  it('of the last daemon stay until then', () => {
    const {book, told, hold} = site();
    book.inherit(web);
    hold();
    expect(told).toEqual([]);
  });

  it('are measured and told again after a reload', () => {
    const {files, told, hold, answer} = measured();
    files.config = {...files.config};
    hold();
    answer(program, program);
    expect(told).toEqual(['a+ b+']);
  });

  it('come from the last question only, and from none of a released service', () => {
    const {book, told, questions, hold, answer} = measured();
    book.measureNext();
    book.measureNext();
    questions.shift()!.done([noKillTarget, noKillTarget]);
    book.trackOrder(orderAt(0, null));
    answer(noKillTarget, program);
    hold();
    expect(told).toEqual(['a- b- ?']);
  });

  it('stay as they were during a stop', () => {
    const {book, told, hold, answer, step} = site();
    hold();
    answer(program, null);
    hold({isStopping: true});
    step('start', 'done');
    answer(noKillTarget, program);
    expect([told.at(-1), book.mayChange]).toEqual(['a+ b+', false]);
  });

  it('leave out a resource from its stop until its start', () => {
    const {told, questions, step} = measured();
    for (const phase of ['begin', 'settling', 'failed']) step('stop', phase);
    step('start', 'begin');
    step('start', 'settling');
    step('stop', 'done', db);
    expect([told, questions]).toEqual([[], []]);
    step('stop', 'done');
    step('start', 'begin');
    step('start', 'done');
    expect([told, questions.length]).toEqual([['b+ ?', 'a+ b+ ?'], 1]);
  });

  it('are not measured while a start is still in progress', () => {
    const {questions, step} = measured();
    step('start', 'working');
    expect(questions).toEqual([]);
  });

  it('do not include a stopped resource again when its stop is repeated', () => {
    const {told, step} = measured();
    step('stop', 'done');
    step('stop', 'begin');
    expect(told).toEqual(['b+ ?']);
  });

  it('of one service may still change while another service is stopping', () => {
    const {book} = measured();
    book.trackOrder(orderAt(0, {services: [db], isStopping: true}, {released: []}));
    expect(book.mayChange).toBe(true);
  });

  it('are forgotten for the services that an order releases', () => {
    const {book, hold} = site();
    hold({services: [web, db]});
    expect(book.trackOrder(orderAt(0, null, {released: [db, serviceName('gone')]}))).toEqual([db]);
    expect([hold(), book.trackOrder(orderAt(0, null))]).toEqual([[], [web]]);
  });

  it('are asked in turn, 32 at a time', () => {
    const {book, questions, hold} = site();
    hold({services: Array.from({length: 40}, (_, index) => serviceName(`s${index}`))});
    questions.length = 0;
    book.measureNext();
    expect(questions.map(({name}) => name)).toEqual(
      Array.from({length: 32}, (_, index) => `s${index + 1}`),
    );
  });
});

const marked: KillTarget = {isWhole: true, processes: [{group: '/web'}, {marks: []} as never]};

it.each([
  ['a script', {}, program, true],
  ['a whole address', {type: 'ip'}, address, false],
  ['one that is not whole', {type: 'ip'}, noKillTarget, true],
  ['one without an answer', {type: 'ip'}, null, true],
  ['processes that are known by marks', {type: 'task'}, marked, true],
  ['such processes that can be suspended', {type: 'task'}, {...marked, suspend: 'end'}, false],
  ['processes in a group', {type: 'task'}, {isWhole: true, processes: [{group: '/web'}]}, false],
  ['a resource without processes', {type: 'task'}, {isWhole: true}, false],
  ['a program that may be a wrapper', {type: 'app.simple', start: ['/opt/web']}, program, true],
  ['a mount', {type: 'fs'}, noKillTarget, false],
] as const)(
  'the kill target of %s may change by itself, or not',
  (_, resource, found, mayChange) => {
    const {book, hold, answer, questions} = site(withResources(resource, {type: 'ip'}));
    hold();
    answer(found, address);
    book.measureNext();
    expect([book.mayChange, questions.length]).toEqual([mayChange, Number(mayChange)]);
  },
);

it('the engine learns what is loose, and what a suspension removes', () => {
  const targets = {
    a: program,
    b: noKillTarget,
    c: {isWhole: true, suspend: 'end'},
    d: {...program, addresses: address.addresses!},
  } as const;
  expect(reportOf(web, targets)).toEqual({
    kind: 'kill-targets',
    service: web,
    loose: ['b'],
    removed: ['c', 'd'],
    canSuspend: false,
  });
});
