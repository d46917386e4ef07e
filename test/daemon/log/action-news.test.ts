import {afterEach, beforeEach, describe, expect, test, vi} from 'vitest';
import {ActionNews} from '../../../src/daemon/log/action-news.ts';
import {createLog} from '../../../src/daemon/log/log.ts';
import type {PlanProgress} from '../../../src/failover/types.ts';
import {nodeName} from '../../../src/base/common/ids.ts';
import {eventLine} from '../../../src/operator/status/events.ts';
import {toText} from '../../../src/operator/status/lines.ts';
import {scriptResource, serviceOf} from '../../drivers/scripts.ts';

const resource = scriptResource('/bin/true', {startMs: 300_000});
const service = serviceOf([resource]);
const progress: PlanProgress = {
  plan: 'web/1/start/1',
  service: service.name,
  rid: resource.rid,
  action: 'start',
  step: 1,
  steps: 4,
  phase: 'begin',
  detail: '',
  durationMs: 0,
};

describe('what is heard of an action', () => {
  beforeEach(() => void vi.useFakeTimers({now: Date.parse('2026-11-20T22:11:05Z')}));
  afterEach(() => void vi.useRealTimers());

  function makeNews() {
    const logged: string[] = [];
    const out = {write: (line: string) => void logged.push(line)};
    const node = nodeName('node1');
    const news = new ActionNews({
      node,
      log: createLog({level: 'info', node, out, place: 'file', format: () => 'json' as const}),
      wallMs: () => Date.now(),
      service: (name) => (name === service.name ? service : undefined),
    });
    return {news, logged};
  }

  test('is each step from its begin, and seldom again while it lasts', () => {
    const {news} = makeNews();
    const heard: string[] = [];
    const leave = news.follow((event) => {
      heard.push(toText([eventLine(event)], {colour: false}).slice(11, -1));
    });
    news.step(progress);
    vi.advanceTimersByTime(15_000);
    news.step({...progress, phase: 'settling'});
    vi.advanceTimersByTime(85_000);
    news.step({...progress, phase: 'done'});
    vi.advanceTimersByTime(1_000_000);
    expect(heard).toEqual([
      '22:11:05.000Z node1 web step start script begin  step-begun: 1 of 4, at most 5m',
      '22:11:15.000Z node1 web step start script running  step-running: for 10s, at most 5m',
      '22:11:35.000Z node1 web step start script running  step-running: for 30s, at most 5m',
      '22:12:15.000Z node1 web step start script running  step-running: for 1m10s, at most 5m',
    ]);
    leave();
    news.step(progress);
    expect(heard).toHaveLength(4);
    news.close();
    expect(vi.getTimerCount()).toBe(0);
  });

  test('is how far a copy is, ever more seldom, and its end', () => {
    const {news} = makeNews();
    const heard: string[] = [];
    news.follow((event) => {
      heard.push(toText([eventLine(event)], {colour: false}).slice(11, -1));
    });
    const copy = {service: 'web', rid: 'sync#1', to: 'dr1', phase: 'running'} as const;
    for (let share = 0; share < 40; share += 1) {
      news.copies.take({...copy, text: `${share} %`});
      vi.advanceTimersByTime(1_000);
    }
    news.copies.take({...copy, text: 'no room', phase: 'failed'});
    news.copies.take({...copy, text: '0 %'});
    expect(heard).toEqual([
      '22:11:05.000Z node1 web copy sync#1 to dr1 running  copy-running: 0 %',
      '22:11:15.000Z node1 web copy sync#1 to dr1 running  copy-running: 10 %',
      '22:11:35.000Z node1 web copy sync#1 to dr1 running  copy-running: 30 %',
      '22:11:45.000Z node1 web copy sync#1 to dr1 failed  copy-ended: no room',
      '22:11:45.000Z node1 web copy sync#1 to dr1 running  copy-running: 0 %',
    ]);
  });

  test('is each line of the log, which is written as well', () => {
    const {news, logged} = makeNews();
    const read: unknown[] = [];
    const leave = news.read((record) => read.push(record));
    const line = {service: service.name, level: 'info', line: 'spawn: /x start'} as const;
    news.line({...line, rid: resource.rid});
    leave();
    news.line({...line, rid: null, level: 'error'});
    expect(read).toEqual([
      {
        kind: 'log',
        at: '2026-11-20T22:11:05.000Z',
        node: 'node1',
        service: 'web',
        rid: 'script',
        level: 'info',
        text: 'spawn: /x start',
      },
    ]);
    expect(logged.map((text) => JSON.parse(text) as object)).toMatchObject([
      {level: 'info', service: 'web', rid: 'script', msg: 'spawn: /x start'},
      {level: 'error', service: 'web', msg: 'spawn: /x start'},
    ]);
  });

  test('has no secret, for the log and for clients', () => {
    const {news, logged} = makeNews();
    const read: string[] = [];
    news.read(({text}) => void read.push(text));
    news.line({service: service.name, rid: null, level: 'info', line: 'exec x --password hunter2'});
    expect(read).toEqual(['exec x --password ***']);
    expect(logged.join('')).toContain('"exec x --password ***"');
  });
});
