/** The guard's process, with a daemon and helpers that the test plays. */

import {describe, expect, it} from 'vitest';
import type {ChildListener, FromLeaseWatcher, FromStopHelper} from '../../../src/guard/messages.ts';
import {GuardProcess} from '../../../src/guard/process.ts';
import type {ProcessPorts} from '../../../src/guard/process-ports.ts';
import type {Connection} from '../../../src/guard/process-ports.ts';
import type {DeadlineMessage, ServiceDeadline} from '../../../src/guard/types.ts';
import {program, rig, web} from '../rig.ts';
import {machine, orderAt} from './host.ts';

function site(shared: ProcessPorts['shared'] = null) {
  const {host, world, file, log, runTo} = machine();
  const children = {} as {
    helper: ChildListener<FromStopHelper>;
    watcher: ChildListener<FromLeaseWatcher>;
  };
  const limitsMs: number[] = [];
  const child = (name: string) => {
    log(`${name} starts`);
    return {
      tell: (one: unknown) => log(`${name} ${JSON.stringify(one)}`),
      kill: () => log(`${name} killed`),
    };
  };
  const guard = new GuardProcess({
    host,
    version: '1',
    shared,
    deadMan: (ms, work) => (limitsMs.push(ms), work()),
    startStopHelper: (listener) => ((children.helper = listener), child('helper')),
    startLeaseWatcher: (listener) => ((children.watcher = listener), child('watcher')),
    exit: () => log('exit'),
  });
  const said: unknown[] = [];
  const connect = (): Connection => {
    const daemon: Connection = {
      say: (one) => (said.push(one), 'news' in one ? log(`says ${one.news.kind}`) : undefined),
      close: () => log('closes'),
    };
    guard.accept(daemon);
    return daemon;
  };
  const order = (
    term: Partial<ServiceDeadline> | null = {},
    rest: Partial<DeadlineMessage> = {},
  ): void => guard.hear({order: orderAt(host.nowMs(), term, rest)});
  /** A daemon that has given a deadline, and has described the service. */
  const hold = (term: Partial<ServiceDeadline> = {}): Connection => {
    const daemon = connect();
    guard.hear({service: web, grips: {'app#1': program}, stop: 'it'});
    guard.hear({service: web, grips: {'app#1': program}});
    order(term);
    return daemon;
  };
  return {guard, world, file, children, said, limitsMs, runTo, connect, order, hold};
}

describe('the process', () => {
  it('waits ten seconds for its first daemon', () => {
    const {guard, runTo} = site();
    guard.wake();
    expect(runTo(60_000)).toEqual(['10000 exit']);
  });

  it('stays for as long as its daemon', () => {
    const {guard, runTo, connect} = site();
    const [first, second] = [connect(), connect()];
    guard.closed(first);
    expect(runTo(1_000)).toEqual(['0 closes']);
    guard.closed(second);
    expect(runTo(60_000)).toEqual(['1000 exit']);
  });

  it('greets with its deadlines, and answers each order', () => {
    const {said, connect, hold} = site();
    hold();
    connect();
    expect(said).toStrictEqual([
      {hello: {version: '1', found: []}},
      {alive: true},
      {hello: {version: '1', found: [{service: web, endMs: 8_000, isDoomed: false}]}},
    ]);
  });

  it('names the memory that it shares', () => {
    const place = {fd: 3, file: 'memory'};
    const {said, connect} = site({place, memory: {read: () => false, write: () => false}});
    connect();
    expect(said).toMatchObject([{hello: {shared: place}}]);
  });

  it('takes the last order of a daemon that is gone', () => {
    const {guard, children, runTo, order, connect} = site();
    guard.closed(connect());
    guard.hear({watch: 'a'});
    children.watcher.hear({keptMs: 1_000});
    order();
    children.watcher.hear({keptMs: 2_000});
    expect(runTo(9_000)).toContain('8400 note reset');
  });

  it('tells a living daemon of a suspension, and leaves no note', () => {
    const {runTo, order, hold} = site();
    hold({suspendMs: 60_000});
    runTo(7_000);
    order({stopMs: 8_000, endMs: 8_000, suspendMs: 60_000});
    expect(runTo(8_100)).toEqual(['8000 freeze', '8000 says suspended']);
    order({suspendMs: 60_000}, {resumed: [web]});
    expect(runTo(8_200)).toEqual(['8100 thaw', '8100 says resumed']);
  });

  it('takes the time of the first deadline as the limit of each step', () => {
    const {limitsMs, runTo, hold} = site();
    hold();
    runTo(8_000);
    expect([limitsMs[0], ...new Set(limitsMs.slice(-3))]).toEqual([4_500, 500]);
  });

  it('stays for its reset, and tells if that fails', () => {
    const {guard, world, runTo, hold} = site();
    Object.assign(world, {survives: true, resetFault: 'EPERM'});
    guard.closed(hold());
    runTo(7_999);
    expect(runTo(60_000)).toEqual([
      '8000 kill',
      '8400 note reset',
      '8410 reset',
      '8410 note left',
      '8420 exit',
    ]);
  });

  it('gives a daemon that is starting half of the time for the stop', () => {
    const {guard, runTo, hold} = site();
    guard.closed(hold());
    guard.hearStartupNotice();
    expect(runTo(7_000)).toEqual(['6000 helper starts']);
  });
});

describe('the file with the deadlines', () => {
  const savedAt = (endMs: number) => ({deadlines: [{service: web, endMs}], isAlone: false});

  it('is written by the guard only while no daemon is connected', () => {
    const {guard, file, runTo, hold} = site();
    const daemon = hold();
    runTo(1_000);
    expect(file.saved).toBeNull();
    guard.closed(daemon);
    runTo(1_000);
    expect(file.saved).toEqual(savedAt(8_000));
  });

  it('is written again only when a deadline has changed', () => {
    const {guard, file, children, runTo, hold} = site();
    const daemon = hold();
    guard.hear({watch: 'a'});
    guard.closed(daemon);
    runTo(1_000);
    file.saved = null;
    guard.wake();
    runTo(2_000);
    expect(file.saved).toBeNull();
    children.watcher.hear({keptMs: 9_000});
    runTo(2_000);
    expect(file.saved).toEqual(savedAt(9_000));
  });

  it('is not overwritten by a guard that has received no order', () => {
    const {guard, file, runTo, connect} = site();
    file.saved = savedAt(500);
    guard.closed(connect());
    expect([runTo(1_000), file.saved]).toEqual([['0 exit'], savedAt(500)]);
  });
});

describe('the stop helper', () => {
  function stopping() {
    const all = site();
    const daemon = all.hold();
    expect(all.runTo(4_100)).toEqual(['4000 helper starts']);
    all.children.helper.hear({ready: true});
    expect(all.runTo(5_000)).toEqual([
      '4100 helper {"stop":"it"}',
      '4100 note stopping',
      '4100 says stopping',
    ]);
    return {...all, daemon};
  }

  it('ends with its stop, and the process after its note', () => {
    const {guard, children, runTo, daemon} = stopping();
    guard.closed(daemon);
    children.helper.hear({service: web, isClean: true});
    expect(runTo(60_000)).toEqual(['5000 note stopped', '5000 helper killed', '5010 exit']);
  });

  it('is started anew for the next stop', () => {
    const {children, runTo, order} = stopping();
    children.helper.hear({service: web, isClean: true});
    runTo(6_000);
    order();
    expect(runTo(11_000)).toEqual(['10000 helper starts']);
  });

  it('spares the kill of what it has stopped', () => {
    const {children, runTo} = stopping();
    children.helper.hear({service: web, rid: 'app#1'});
    expect(runTo(9_000)).toEqual(['8000 note ended', '8000 says ended']);
  });

  it('is told to cancel, and keeps the process until it has', () => {
    const {guard, children, runTo, order, daemon} = stopping();
    order(null);
    guard.closed(daemon);
    expect(runTo(6_000)).toEqual(['5000 helper {"cancel":"web"}']);
    children.helper.hear({service: web, isClean: false});
    expect(runTo(7_000)).toEqual(['6000 helper killed', '6000 exit']);
  });

  it('that dies leaves the service to the kill', () => {
    const {guard, children, runTo, daemon} = stopping();
    guard.closed(daemon);
    children.helper.ended();
    expect(runTo(9_000)).toEqual(['8000 kill', '8000 note ended', '8010 exit']);
  });

  it('that does not load is started again after a pause', () => {
    const {guard, children, runTo, hold} = site();
    hold();
    runTo(4_100);
    children.helper.ended();
    guard.wake();
    expect(runTo(5_000)).toEqual(['4600 helper starts']);
  });

  it('is not needed for a service that was released, or never described', () => {
    const {runTo, order, hold} = site();
    hold();
    order(null);
    order();
    expect(runTo(7_000)).toEqual([]);
  });

  it('gets no order to cancel what it does not run', () => {
    const {runTo, order, hold} = site();
    hold();
    runTo(4_100);
    order(null);
    expect(runTo(5_000)).toEqual([]);
  });

  it('stops a server that was restarted from outside', () => {
    const {guard, world, runTo, hold} = site();
    hold({suspendMs: 60_000});
    guard.hear({service: web, grips: {'app#1': {...program, mains: [{pid: 2, started: 1}]}}});
    runTo(4_100);
    world.holds = false;
    guard.wake();
    expect(runTo(5_000)).toEqual(['4100 helper starts']);
  });
});

describe('the lease watcher', () => {
  it('is replaced by each order for it, and started again after a pause', () => {
    const {guard, children, runTo, connect} = site();
    connect();
    guard.hear({watch: 'a'});
    guard.hear({watch: 'b'});
    expect(runTo(0)).toEqual([
      '0 watcher starts',
      '0 watcher "a"',
      '0 watcher killed',
      '0 watcher starts',
      '0 watcher "b"',
    ]);
    children.watcher.ended();
    expect(runTo(1_000)).toEqual(['500 watcher starts', '500 watcher "b"']);
    children.watcher.ended();
    guard.hear({watch: null});
    expect(runTo(5_000)).toEqual([]);
  });

  it('moves the deadline, of which only a present daemon is told', () => {
    const {guard, children, said, runTo, order, hold} = site();
    const daemon = hold();
    guard.hear({watch: 'a'});
    children.watcher.hear({keptMs: 9_000});
    runTo(3_000);
    children.watcher.hear({keptMs: 10_000});
    order({stopMs: 4_000, endMs: 8_000});
    expect(said.slice(2)).toEqual([{keptMs: 9_000}, {keptMs: 10_000}, {alive: true}]);
    guard.closed(daemon);
    expect(runTo(7_000)).toEqual(['6000 helper starts']);
  });

  it.each([
    [999, [{keptMs: 1_000}, {alive: true}]],
    [1_000, [{alive: true}]],
  ])('has its result repeated to an order at %i only if it lies in the future', (ms, answer) => {
    const {guard, children, said, runTo, order, hold} = site();
    hold();
    guard.hear({watch: 'a'});
    children.watcher.hear({keptMs: 1_000});
    runTo(ms);
    said.length = 0;
    order();
    expect(said).toEqual(answer);
  });
});

describe('the request for the long lease', () => {
  const ask = {sinceMs: 0, atMs: 1_300, diskMs: 8_000, arbiterMs: 9_000, addressesMs: 6_000};
  const short = {stopMs: 2_000, endMs: 2_000, suspendMs: 60_000};
  const asking = () => {
    const own = site();
    const daemon = own.hold();
    own.guard.hear({request: 'it'});
    own.order(short, {ask});
    return {...own, daemon};
  };
  const frozenMs = (lines: readonly string[]): number =>
    Number.parseInt(lines.find((line) => line.endsWith(' freeze')) ?? '', 10);

  it.each([
    ['disks', 8_000],
    ['arbiter', 9_000],
  ] as const)('is made once, and gives the deadline of the %s', (stored, endMs) => {
    const {children, runTo} = asking();
    expect(runTo(1_999)).toEqual(['1300 watcher starts', '1300 watcher "it"']);
    children.watcher.hear({stored});
    const lines = runTo(20_000);
    expect(frozenMs(lines)).toBe(endMs);
    expect(lines.join()).not.toContain('watcher starts');
  });

  it('is made at once when the daemon ends', () => {
    const {guard, daemon, runTo} = asking();
    runTo(100);
    guard.closed(daemon);
    expect(runTo(200)).toContain('100 watcher starts');
  });

  it('is reported to the daemon when it has succeeded', () => {
    const {children, said, runTo} = asking();
    runTo(1_500);
    children.watcher.hear({stored: 'disks'});
    const untilMs = {service: 8_000, addresses: 6_000};
    expect(said.at(-1)).toEqual({grant: {askedMs: 1_300, atMs: 1_500, untilMs}});
  });

  it('postpones the deadline after the daemon has exited', () => {
    const {guard, daemon, children, runTo} = asking();
    guard.closed(daemon);
    runTo(100);
    children.watcher.hear({stored: 'disks'});
    expect(frozenMs(runTo(20_000))).toBe(8_000);
  });

  it('stays valid for later orders under the same short lease', () => {
    const {children, order, runTo} = asking();
    runTo(1_500);
    children.watcher.hear({stored: 'disks'});
    order({...short, stopMs: 3_500, endMs: 3_500}, {ask});
    expect(frozenMs(runTo(20_000))).toBe(8_000);
  });

  it('keeps the time that the disks have gained for addresses when etcd answers later', () => {
    const {guard, order} = rig();
    order({scope: 'addresses', stopMs: 2_000, endMs: 2_000}, {ask});
    for (const addresses of [6_000, 0])
      guard.extendByLeaseRequest({askedMs: 0, atMs: 0, untilMs: {service: 8_000, addresses}});
    order({scope: 'addresses', stopMs: 3_000, endMs: 3_000}, {ask});
    expect(guard.pendingDeadlines()).toMatchObject([{endMs: 6_000}]);
  });

  it('cannot be replaced by a report of the lease watcher', () => {
    const {guard, order} = rig();
    order(short, {ask});
    guard.extendByWatcher(20_000);
    expect(guard.pendingDeadlines()).toMatchObject([{endMs: 2_000}]);
  });

  it('is not made while the acknowledgements come', () => {
    const {order, runTo} = asking();
    runTo(1_200);
    order({...short, stopMs: 3_200, endMs: 3_200}, {ask: {...ask, atMs: 2_500}});
    expect(runTo(2_499)).toEqual([]);
  });

  it('does not count if it ends late, even before the guard has acted', () => {
    const {guard, order, runTo} = rig();
    order(short, {ask});
    guard.extendByLeaseRequest({
      askedMs: 1_300,
      atMs: 2_000,
      untilMs: {service: 8_000, addresses: 0},
    });
    runTo(2_000);
    expect(guard.pendingDeadlines()).toMatchObject([{endMs: 2_000, isSuspended: true}]);
  });

  it.each(['before', 'after'])('is void if it ends %s the lease gets short again', (when) => {
    const {children, order, runTo} = asking();
    runTo(1_500);
    if (when === 'before') children.watcher.hear({stored: 'disks'});
    order({...short, stopMs: 3_500, endMs: 3_500}, {ask: {...ask, sinceMs: 1_500, atMs: 9_000}});
    if (when === 'after') children.watcher.hear({stored: 'disks'});
    expect(frozenMs(runTo(20_000))).toBe(3_500);
  });
});
