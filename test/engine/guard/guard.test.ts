/** What the engine tells the guard, and what it does with the guard's news. */

import {describe, expect, it} from 'vitest';
import type {ClusterConfig} from '../../../src/config/types.ts';
import {view} from '../../../src/engine/index.ts';
import type {
  PendingDeadline,
  GuardNews,
  GuardReport,
  ServiceDeadline,
} from '../../../src/guard/types.ts';
import {lastStepsMs} from '../../../src/base/common/ending.ts';
import {
  clusterConfig,
  Desk,
  disk,
  freeze,
  node1,
  node2,
  run,
  startedHere,
  takeSends,
  web,
} from '../rig.ts';
import {asTooOld} from '../too-old.ts';

const leased = clusterConfig({serviceClass: 'exclusive', disk: true});
const facts = new Map([[web, startedHere]]);

function holding(found: readonly PendingDeadline[] = []): readonly GuardReport[] {
  return [{kind: 'holding', pid: 7, resetFault: null, found}];
}

/** node1 runs the service, and both nodes hear each other. The disk is not written. */
function pair(config: ClusterConfig = leased, guardOfTwo = holding()): readonly [Desk, Desk] {
  const one = new Desk(config, {facts, guard: holding()});
  const two = new Desk(config, {node: node2, guard: guardOfTwo});
  one.probe('up');
  two.probe('down');
  run([one, two], 3_000);
  return [one, two];
}

/** The term of the service after all orders so far. */
function termOf({effects}: Desk): ServiceDeadline | null {
  let held: ServiceDeadline | null = null;
  for (const effect of effects) {
    if (effect.type !== 'guard') continue;
    const {terms, released} = effect.order;
    if (released === 'others' || released.includes(web)) held = null;
    held = terms.find(({services}) => services.includes(web)) ?? held;
  }
  return held;
}

function written(desk: Desk): void {
  desk.give({type: 'disk-state', disk, action: 'write', issuedMs: desk.nowMs, fault: null});
}

function hear(desk: Desk, kind: GuardNews['kind']): void {
  const news = {service: web, kind, remains: [], lateMs: 0};
  desk.give({type: 'guard', report: {kind: 'news', news}});
}

function isUnguarded(desk: Desk): boolean {
  return view(desk.engine, desk.nowMs).services[0]!.instances[0]!.unguarded === true;
}

describe('the deadline', () => {
  it('is the end of the disk lease', () => {
    const [one] = pair();
    one.runUntil(4_500);
    written(one);
    expect(termOf(one)).toMatchObject({scope: 'service', stopMs: 8_600, endMs: 12_500});
  });

  it('leaves time for the last steps within the wait of a node that has made a promise', () => {
    const [one] = pair();
    const promisedMs = one.engine.peerView.echoSentMs(node2)!;
    expect(termOf(one)?.endMs).toBe(promisedMs + 5_000 + 4_000 - lastStepsMs);
  });

  it('is not moved by a new daemon that has obtained nothing', () => {
    const guard = holding([{service: web, endMs: 3_000, isDoomed: false}]);
    const one = new Desk(leased, {facts, guard});
    one.probe('up');
    one.runUntil(2_000);
    expect(termOf(one)?.endMs).toBe(3_000);
    written(one);
    expect(termOf(one)?.endMs).toBe(10_000);
  });

  it('holds for a service whose probe does not answer', () => {
    const one = new Desk(leased, {facts, guard: holding()});
    const {endMs} = termOf(one)!;
    one.runUntil(7_000);
    expect([one.state(), termOf(one)?.endMs]).toEqual(['UNKNOWN', endMs]);
  });

  it('ends with the stop', () => {
    const [one] = pair();
    one.command({verb: 'stop', service: web});
    expect(termOf(one)?.isStopping).toBe(true);
    one.finish('done');
    expect(termOf(one)).toBeNull();
  });
});

describe.each([
  ['a freeze of the service', {verb: 'freeze', scope: {kind: 'service', service: web}, freeze}],
  ['a freeze of the node', {verb: 'freeze', scope: {kind: 'node'}, freeze}],
  ['--keep', {verb: 'shutdown', keep: true, keepMs: 60_000}],
] as const)('%s', (_, command) => {
  it('releases the service when the other node has heard it', () => {
    const [one, two] = pair();
    one.command(command);
    expect(termOf(one)).not.toBeNull();
    run([one, two], 2_500);
    expect(termOf(one)).toBeNull();
  });

  it('releases it when the disk carries it', () => {
    const [one] = pair();
    one.command(command);
    written(one);
    expect(termOf(one)).not.toBeNull();
    one.runUntil(one.nowMs + 2_000);
    written(one);
    expect(termOf(one)).toBeNull();
  });

  it('does not release it on a node that is cut off', () => {
    const [one] = pair();
    one.command(command);
    one.runUntil(one.nowMs + 20_000);
    expect(termOf(one)).not.toBeNull();
  });
});

it('releases a service of unknown state too when --keep is known', () => {
  const one = new Desk(leased, {facts, guard: holding()});
  const two = new Desk(leased, {node: node2, guard: holding()});
  run([one, two], 1_000);
  one.command({verb: 'shutdown', keep: true, keepMs: 60_000});
  run([one, two], 2_500);
  expect([one.state(), termOf(one)]).toEqual(['UNKNOWN', null]);
});

describe('a frozen node', () => {
  it('stays guarded beside a node that is too old, which would take over', () => {
    const [one, two] = pair(leased, []);
    for (let round = 0; round < 70; round += 1) {
      if (round === 20) one.command({verb: 'freeze', scope: {kind: 'node'}, freeze});
      for (const desk of [one, two]) desk.runUntil(desk.nowMs + 50);
      const said = takeSends(two).map((frame) => ({
        ...frame,
        bytes: asTooOld(frame.bytes, one.engine.auth),
      }));
      for (const frame of takeSends(one)) two.give({...frame, type: 'packet', from: '::1'});
      for (const frame of said) one.give({...frame, type: 'packet', from: '::1'});
    }
    expect(termOf(one)).not.toBeNull();
  });
});

describe('a service of class address', () => {
  it('loses its addresses before the dead time after the last heartbeat is over', () => {
    const [one] = pair(clusterConfig({serviceClass: 'address'}));
    one.runUntil(3_900);
    one.give({type: 'guard', report: holding()[0]!});
    expect(termOf(one)!.endMs).toBeLessThan(3_000 + 5_000);
  });

  it('costs one order for each beat, however the beats of the other node fall', () => {
    const config = clusterConfig({serviceClass: 'address'});
    const one = new Desk(config, {facts, guard: holding()});
    one.runUntil(500);
    const two = new Desk(config, {node: node2, guard: holding(), nowMs: 500});
    one.probe('up');
    two.probe('down');
    run([one, two], 5_000);
    one.take();
    run([one, two], 10_000);
    expect(termOf(one)?.scope).toBe('addresses');
    expect(one.take().filter((line) => line === 'guard')).toHaveLength(10);
  });

  it('has its addresses held only while another node is there', () => {
    const [one] = pair(clusterConfig({serviceClass: 'address'}));
    expect(termOf(one)?.scope).toBe('addresses');
    one.runUntil(one.nowMs + 8_000);
    expect(termOf(one)).toBeNull();
  });
});

describe('the other node is told that a service is unguarded', () => {
  const killTargets = (desk: Desk, loose: readonly string[]): void =>
    desk.give({
      type: 'guard',
      report: {kind: 'kill-targets', service: web, loose, removed: [], canSuspend: false},
    });

  it('if the guard can neither end it nor reset the node', () => {
    const [one, two] = pair({...leased, neverReset: [node1]});
    expect(isUnguarded(two)).toBe(true);
    killTargets(one, []);
    run([one, two], 100);
    expect(isUnguarded(two)).toBe(false);
  });

  it('if there is no guard', () => {
    const [one, two] = pair();
    killTargets(one, ['script']);
    run([one, two], 100);
    expect(isUnguarded(two)).toBe(false);
    one.give({type: 'guard', report: {kind: 'failed', detail: 'no memory'}});
    run([one, two], 100);
    expect(isUnguarded(two)).toBe(true);
  });
});

describe('news of the guard', () => {
  it.each(['stopping', 'stopped', 'ended', 'left'] as const)('%s stops the service', (kind) => {
    const [one] = pair();
    hear(one, kind);
    one.runUntil(one.nowMs + 1);
    expect(one.state()).toBe('STOPPING');
  });

  it('keeps its own time if the daemon hung meanwhile', () => {
    const [one] = pair();
    const news = {service: web, kind: 'stopped', remains: [], lateMs: 0} as const;
    one.give({type: 'guard', report: {kind: 'news', news, ageMs: 2_500}});
    expect(view(one.engine, one.nowMs).guard?.last?.ageMs).toBe(2_500);
  });

  it('spends the deadline, so that the next guard does not act on it again', () => {
    const [one] = pair();
    hear(one, 'ended');
    one.runUntil(one.nowMs + 20_000);
    expect([one.state(), termOf(one)]).toEqual(['STOPPING', null]);
  });
});

describe('a node that is alone', () => {
  const isAlone = ({effects}: Desk): boolean =>
    effects.findLast((effect) => effect.type === 'guard')?.order.isAlone === true;

  /** node2 is not heard any more, and node1 renews its lease. */
  function alone(): Desk {
    const [one] = pair();
    one.verifyMedia();
    expect(isAlone(one)).toBe(false);
    for (let ms = 3_000; ms <= 20_000; ms += 1_000) {
      one.runUntil(ms);
      written(one);
    }
    return one;
  }

  function fail(desk: Desk): void {
    desk.give({type: 'disk-state', disk, action: 'write', issuedMs: desk.nowMs, fault: 'EIO'});
    desk.runUntil(desk.nowMs + 1_000);
  }

  function stall(desk: Desk): void {
    desk.nowMs += 60_000;
    desk.give({type: 'tick'});
    desk.give({type: 'drained'});
  }

  it('says so while it has a disk on which to watch', () => {
    const one = alone();
    expect(isAlone(one)).toBe(true);
    fail(one);
    expect([isAlone(one), termOf(one)?.endMs]).toEqual([false, 28_000]);
  });

  it('has no deadline if a confirmation replaces the lease', () => {
    const one = alone();
    one.command({verb: 'confirm-dead', node: node2});
    expect(termOf(one)).not.toBeNull();
    fail(one);
    expect([one.state(), termOf(one)]).toEqual(['STARTED', null]);
  });

  it('keeps the service after a stall, without moving the deadline, until it renews', () => {
    const one = alone();
    stall(one);
    expect([one.state(), termOf(one)?.endMs, isAlone(one)]).toEqual(['STARTED', 28_000, true]);
    written(one);
    expect(termOf(one)?.endMs).toBe(88_000);
  });

  it('keeps it if it stalls again before it has drained', () => {
    const one = alone();
    one.nowMs += 60_000;
    one.give({type: 'tick'});
    stall(one);
    expect(one.state()).toBe('STARTED');
  });

  it('stops it if no renewal follows, or if the guard has acted', () => {
    const [one, other] = [alone(), alone()];
    stall(one);
    one.runUntil(88_100);
    stall(other);
    hear(other, 'stopping');
    other.runUntil(80_100);
    expect([one.state(), other.state()]).toEqual(['STOPPING', 'STOPPING']);
  });
});
