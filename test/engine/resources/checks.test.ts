/** The policy of each resource at work: the engine with the real runner, on a virtual clock. */

import {describe, expect, it} from 'vitest';
import {resourceId} from '../../../src/base/common/ids.ts';
import {drive, sleep, type Runtime, type Work} from '../../../src/base/common/work.ts';
import type {ServiceConfig} from '../../../src/config/types.ts';
import {nextDueMs, view} from '../../../src/engine/index.ts';
import type {WorkDriver} from '../../../src/failover/run/act.ts';
import {PlanRunner} from '../../../src/failover/run/runner.ts';
import type {ProbeOutcome, StepOutcome} from '../../../src/failover/types.ts';
import {forecastHung} from '../../../src/operator/forecast/hung.ts';
import {clusterConfig, Desk, node1, web} from '../rig.ts';
import {resource, type Change} from './bench.ts';

/**
 * `hung` answers nothing until it is killed. `starved` answers only a check with priority.
 * `failing` says once that it is broken, and then hangs.
 */
type Condition = 'up' | 'down' | 'hung' | 'starved' | 'queued' | 'failing';

class Node {
  readonly desk: Desk;
  readonly service: ServiceConfig;
  readonly is = new Map<string, Condition>();
  /** What was done to the resources, and when each was checked. */
  readonly done: string[] = [];
  readonly checks: string[] = [];
  isBusy = false;
  isHeld = true;
  #timers: {atMs: number; run: () => void}[] = [];
  readonly #runtime: Runtime = {
    nowMs: () => this.desk.nowMs,
    later: (ms, run) => {
      const timer = {atMs: this.desk.nowMs + ms, run};
      this.#timers.push(timer);
      return () => void (this.#timers = this.#timers.filter((one) => one !== timer));
    },
    soon: (run) => void this.#timers.push({atMs: -1, run}),
    onFault(_place, error) {
      throw error;
    },
  };
  readonly #runner: PlanRunner;

  constructor(changes: Readonly<Record<string, Change>>, more: Partial<ServiceConfig> = {}) {
    const resources = Object.entries(changes).map(([rid, change]) =>
      resource(rid, {stopMs: 300_000, ...change}),
    );
    const retry = {startRetries: 0, retryDelayMs: 300_000, retryDelayMaxMs: 300_000};
    const service = {nodes: [node1], resources, restarts: 1, monitorMs: 10_000, retry, ...more};
    const config = clusterConfig({service, change: {nodes: [node1]}});
    this.service = config.services[0]!;
    this.desk = new Desk(config);
    const driver = this.#driver();
    this.#runner = new PlanRunner({
      runtime: this.#runtime,
      driverFor: () => driver,
      isBusy: () => this.#after(0, this.isBusy),
      onProgress: (progress) => this.desk.give({type: 'plan-progress', progress}),
      onResult: ({id}, outcome) =>
        this.desk.give({type: 'plan-result', plan: id, service: web, outcome}),
      onOverdue: (check) => this.desk.give({type: 'check-overdue', ...check}),
      onLog: () => undefined,
    });
    this.run(1_000);
    this.done.length = this.checks.length = 0;
  }

  *#after<Value>(ms: number, value: Value): Work<Value> {
    yield* sleep(this.#runtime, ms);
    return value;
  }

  #driver(): WorkDriver {
    const act = (text: string, rid: string, to: Condition): Work<StepOutcome> => {
      this.done.push(`${text} ${rid}`);
      this.is.set(rid, to);
      return this.#after(10, {kind: 'done', detail: '', durationMs: 10});
    };
    const late = {code: 'timed-out', detail: 'late'} as const;
    return {
      label: ({rid}) => rid,
      ready: () => this.#after(0, {word: 'ready', detail: ''}),
      probe: ({rid}, {deadlineMs, urgent}): Work<ProbeOutcome> => {
        this.checks.push(rid);
        const now = this.is.get(rid) ?? 'down';
        if (now === 'failing') {
          this.is.set(rid, 'hung');
          return this.#after(10, {state: 'unknown', verifiable: true, broken: true, detail: ''});
        }
        const state = now === 'starved' && urgent ? 'up' : now;
        if (state === 'up' || state === 'down')
          return this.#after(10, {state, verifiable: true, detail: ''});
        const waited = state === 'queued' && ({waited: true} as const);
        return this.#after(deadlineMs, {state: 'unknown', verifiable: true, ...late, ...waited});
      },
      start: ({rid}) => act('start', rid, 'up'),
      stop: ({rid}, {deadlineMs, hangs}) => {
        if (hangs === true && this.isHeld && this.is.get(rid) === 'hung') {
          this.done.push(`kill ${rid}`);
          this.is.set(rid, 'down');
        }
        if (this.is.get(rid) !== 'hung') return act('stop', rid, 'down');
        this.done.push(`ask ${rid}`);
        return this.#after(deadlineMs, {kind: 'unknown', ...late, durationMs: deadlineMs});
      },
      clear: ({rid}, _context, graceMs) => {
        if (!this.isHeld) return this.#after(0, {kind: 'done', detail: '', durationMs: 0});
        if (this.is.get(rid) === 'hung') this.done.push(`kill ${rid}`);
        const waitMs = this.is.get(rid) === 'hung' ? graceMs : 0;
        this.is.set(rid, 'down');
        return this.#after(waitMs, {kind: 'done', detail: '', durationMs: waitMs});
      },
    };
  }

  run(forMs: number): void {
    const {desk} = this;
    for (const endMs = desk.nowMs + forMs; ;) {
      for (const effect of desk.effects.splice(0)) {
        if (effect.type === 'run-plan') this.#runner.run(effect.plan, this.service);
        if (effect.type === 'drain') desk.give({type: 'drained'});
        if (effect.type !== 'probe') continue;
        drive(this.#runtime, this.#runner.probe(this.service, effect), (probe) =>
          desk.give({type: 'probe-result', service: web, probe}),
        );
      }
      const [first] = this.#timers.toSorted((one, other) => one.atMs - other.atMs);
      const dueMs = Math.min(first?.atMs ?? Infinity, nextDueMs(desk.engine));
      if (dueMs > endMs) return void (desk.nowMs = endMs);
      desk.nowMs = Math.max(desk.nowMs, dueMs);
      if (first?.atMs === dueMs) this.#timers.splice(this.#timers.indexOf(first), 1)[0]!.run();
      else desk.give({type: 'tick'});
    }
  }

  /** Sets a condition, and returns what was done in the time after that. */
  after(rid: string, condition: Condition, forMs: number): readonly string[] {
    this.is.set(rid, condition);
    this.run(forMs);
    return this.done.splice(0);
  }

  checksOf(rid: string): number {
    return this.checks.filter((one) => one === rid).length;
  }

  repairs(): unknown {
    return view(this.desk.engine, this.desk.nowMs).services[0]!.instances[0]!.local!.repairs;
  }
}

const fails = {repair: {timeoutFails: true}};
const tolerates = {repair: {timeoutFails: false}};

describe('the checks of a running service', () => {
  it('come at the interval of each resource, or never', () => {
    const every = (checkIntervalMs: number) => ({repair: {checkIntervalMs}});
    const node = new Node({a: every(2_000), b: {}, c: every(0)});
    node.run(60_000);
    expect(['a', 'b', 'c'].map((rid) => node.checksOf(rid))).toEqual([30, 6, 0]);
    expect(node.desk.state()).toBe('STARTED');
  });

  it('go on beside one that hangs, and so do repairs', () => {
    const node = new Node({a: {}, b: {probeMs: 600_000}}, {monitorMs: 2_000});
    expect(node.after('b', 'hung', 30_000)).toEqual([]);
    expect(node.checksOf('b')).toBe(1);
    expect(node.after('a', 'down', 5_000)).toEqual(['stop a', 'start a']);
  });

  it('make a failure only if enough fail in a row', () => {
    const node = new Node({a: {repair: {checkFailures: 3}}, b: {}});
    for (const condition of ['down', 'up', 'down'] as const)
      expect(node.after('a', condition, 20_000)).toEqual([]);
    expect(node.repairs()).toMatchObject([{rid: 'a', failedChecks: 2, next: 'restart'}]);
    expect(node.desk.alarms()).not.toContain('RESOURCE_BROKEN');
    expect(node.after('a', 'down', 10_000)).toEqual(['stop a', 'start a']);
    expect(node.repairs()).toMatchObject([{failedChecks: 0, restarts: 1, next: 'switch'}]);
  });
});

describe('a failure', () => {
  it('that is ignored is told, and left alone by the repair of another resource', () => {
    const node = new Node({a: {repair: {onFail: 'ignore'}}, b: {}});
    expect(node.after('a', 'down', 60_000)).toEqual([]);
    expect(node.desk.alarms()).toContain('RESOURCE_BROKEN');
    expect(node.after('b', 'down', 20_000)).toEqual(['stop b', 'start b']);
  });

  it('moves the service at once if its policy says so', () => {
    const node = new Node({a: {repair: {onFail: 'move'}}, b: {}});
    expect(node.after('a', 'down', 11_000).slice(0, 2)).toEqual(['stop b', 'stop a']);
  });

  it.each([
    [200_000, {}, 'stop b'],
    [320_000, {}, 'stop a'],
    [320_000, {failureTimeoutMs: 0}, 'stop b'],
    [40_000, {failureTimeoutMs: 20_000}, 'stop a'],
  ])('after %i ms with %j is followed by "%s"', (wellMs, repair, first) => {
    const node = new Node({a: {repair}, b: {}});
    expect(node.after('a', 'down', wellMs)).toEqual(['stop a', 'start a']);
    expect(node.after('a', 'down', 11_000)[0]).toBe(first);
  });

  it('is not forgotten only because the next check is far away', () => {
    const node = new Node({a: {}, b: {}}, {monitorMs: 600_000});
    expect(node.after('a', 'down', 601_000)).toEqual(['stop a', 'start a']);
    expect(node.after('a', 'down', 601_000)[0]).toBe('stop b');
  });

  it('restarts what follows, which is stopped first and in reverse order', () => {
    const follows = {repair: {restartAfter: true}};
    const node = new Node({a: follows, b: {}, c: follows, d: {}, e: follows});
    const story = ['stop e', 'stop c', 'stop b', 'start b', 'start c', 'start e'];
    expect(node.after('b', 'down', 20_000)).toEqual(story);
    expect(node.repairs()).toMatchObject([{rid: 'b'}]);
  });
});

describe('a process that has ended', () => {
  const end = (node: Node): readonly string[] => {
    node.is.set('a', 'down');
    node.desk.give({type: 'process-ended', service: web, rid: resourceId('a')});
    node.run(500);
    return node.done;
  };

  it('has its resource checked and restarted at once', () => {
    expect(end(new Node({a: {}, b: {}}))).toContain('start a');
  });

  it('has the primary checked with its instance, so that restart = 0 holds for it', () => {
    const node = new Node({
      'a': {part: 'instance', standby: true, restart: 0},
      'a.primary': {part: 'primary', restart: 0},
    });
    expect(node.desk.state()).toBe('STARTED');
    node.is.set('a.primary', 'down');
    expect(end(node)).toEqual(['stop a.primary', 'stop a', 'start a']);
    expect(node.desk.state()).toBe('START_FAILED');
  });

  it('changes nothing for a resource without checks', () => {
    expect(end(new Node({a: {repair: {checkIntervalMs: 0}}, b: {}}))).toEqual([]);
  });
});

describe('a program that hangs', () => {
  const replaced = ['kill a', 'stop a', 'start a'];

  it.each([false, true])('is replaced as forecast, if busy is %s', (isBusy) => {
    const node = Object.assign(new Node({a: fails, b: tolerates}), {isBusy});
    const config = clusterConfig({});
    const {resources} = forecastHung(config, node.service, {hasCgroups: true})!;
    expect(resources).toMatchObject([{outcome: 'restart'}, {outcome: 'never', untilMs: null}]);
    expect(resources[0]!.beginsMs).toBeLessThan(60_000);
    expect(node.after('a', 'hung', resources[0]!.beginsMs!)).toEqual(replaced);
  });

  it.each([
    [{checkUrl: 'tcp://127.0.0.1:80'}, 'never'],
    [{checkUrl: 'tcp://127.0.0.1:80', checkExpect: '220'}, 'restart'],
    [{checkUrl: 'http://127.0.0.1/', repair: {onFail: 'move'}}, 'restart'],
  ] as const)('on the only node, with %j: %s', (check, outcome) => {
    const {service} = new Node({a: {}});
    const resources = [{...service.resources[0]!, check: null, ...check}];
    const forecast = forecastHung(clusterConfig({}), {...service, resources}, {hasCgroups: true});
    expect(forecast).toMatchObject({outcome});
  });

  it('is stopped before its restart, if its check has given up first', () => {
    expect(new Node({a: fails, b: {}}).after('a', 'failing', 60_000)).toEqual(replaced);
  });

  it('is killed on the way out too', () => {
    const node = new Node({a: {repair: {timeoutFails: true, onFail: 'move'}}, b: {}});
    expect(node.after('a', 'hung', 40_000).slice(0, 4)).toEqual([
      'stop b',
      ...replaced.slice(0, 2),
    ]);
  });

  it('gets its whole stop, and does not count as ended, if we do not hold it', () => {
    const node = Object.assign(new Node({a: fails}), {isHeld: false});
    expect(node.after('a', 'hung', 300_000)).toEqual(['ask a']);
    expect(node.after('a', 'hung', 1_000_000)).not.toContain('start a');
    expect(node.desk.state()).toBe('STOP_FAILED');
  });

  it('is replaced as a standby resource where the service does not run', () => {
    const changes = {
      a: {standby: true, repair: {timeoutFails: true, checkIntervalMs: 5_000}},
      b: {},
    };
    const node = new Node(changes, {orchestrate: 'no'});
    expect(node.after('a', 'hung', 30_000)).toEqual(replaced);
    expect(node.desk.state()).toBe('STOPPED');
  });

  it('is replaced after three timeouts in a row by default, as forecast', () => {
    const node = new Node({a: {}});
    for (let count = 0; count < 3; count += 1) {
      const due = node.checksOf('a') + 2;
      node.is.set('a', 'hung');
      while (node.checksOf('a') < due) node.run(100);
      expect(node.after('a', 'up', 60_000)).toEqual([]);
    }
    const {beginsMs} = forecastHung(clusterConfig({}), node.service, {hasCgroups: true})!;
    expect(node.after('a', 'hung', beginsMs!)).toEqual(replaced);
  });

  it('is only unknown with timeout_fails = no', () => {
    const node = new Node({a: tolerates});
    expect(node.after('a', 'hung', 100_000)).toEqual([]);
    expect(node.desk.alarms()).toContain('RESOURCE_UNKNOWN');
  });
});

describe('a timeout on a busy machine', () => {
  const shapes = [{a: fails}, {a: fails, b: {}}];

  it.each(shapes)('is shown while the second check runs, and not after it has passed', (shape) => {
    const node = Object.assign(new Node(shape), {isBusy: true});
    const isUnwell = () =>
      view(node.desk.engine, node.desk.nowMs).services[0]!.instances[0]!.isUnwell;
    node.is.set('a', 'hung');
    while (node.checksOf('a') < 2) node.run(100);
    for (let count = 0; count < 10; count += 1) {
      expect(isUnwell()).toBe(true);
      node.run(100);
    }
    expect(node.desk.alarms()).toContain('NOT_SERVING');
    expect(node.done).toEqual([]);

    const starved = Object.assign(new Node(shape), {isBusy: true});
    starved.is.set('a', 'starved');
    while (starved.checksOf('a') < 2) starved.run(100);
    starved.run(1_000);
    const [own] = view(starved.desk.engine, starved.desk.nowMs).services[0]!.instances;
    expect(own!.isUnwell).toBeUndefined();
    expect(starved.desk.alarms()).not.toContain('NOT_SERVING');
  });
});

describe('a timeout does not count', () => {
  it('if a check with priority gets an answer on a busy machine', () => {
    const node = Object.assign(new Node({a: fails}), {isBusy: true});
    expect(node.after('a', 'starved', 100_000)).toEqual([]);
  });

  it('if the check has waited in a queue', () => {
    expect(new Node({a: fails}).after('a', 'queued', 100_000)).toEqual([]);
  });

  it('if the node has stood still meanwhile', () => {
    const node = new Node({a: fails});
    node.after('a', 'starved', 9_500);
    expect(node.checksOf('a')).toBe(1);
    node.is.set('a', 'up');
    node.desk.nowMs += 800;
    expect(node.after('a', 'up', 30_000)).toEqual([]);
  });
});
