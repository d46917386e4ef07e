/** How a watchdog ends: disarmed where nothing counts on it any more, and never left behind. */

import {describe, expect, test} from 'vitest';
import type {WatchdogReport} from '../../src/arbitration/watchdog.ts';
import type {ClusterConfig, ServiceClass} from '../../src/config/types.ts';
import {peerEvidence} from '../../src/ownership/evidence.ts';
import {nextDueMs} from '../../src/engine/index.ts';
import {announcedWatchdogMs} from '../../src/engine/guard/watchdog.ts';
import {buildView} from '../../src/engine/status/view-builder.ts';
import {naming} from '../naming.ts';
import {clusterConfig, Desk, disk, freeze, node1, node2, run, web} from './rig.ts';
import {watchedWaitMs} from '../../src/lease/margins.ts';

const watchdog = {
  mode: 'automatic',
  device: '/dev/watchdog',
  timeoutMs: 4_000,
  assume: 'nothing',
  selfFence: 'sysrq',
  place: {file: 'cluster.conf', line: 1},
} as const;
const armed: WatchdogReport = {
  state: 'armed',
  timeoutMs: 4_000,
  identity: 'iTCO_wdt',
  proof: 'P3',
  detail: 'iTCO_wdt resets this node',
  mayRelease: true,
};
const released: WatchdogReport = {state: 'released'};

const configured = (serviceClass: ServiceClass, watched = true): ClusterConfig => {
  const watchdogs = watched ? new Map([node1, node2].map((node) => [node, watchdog])) : new Map();
  return clusterConfig({serviceClass, disk: true, change: {watchdogs}});
};
const tell = (desk: Desk, report: WatchdogReport): void => desk.give({type: 'watchdog', report});
const did = (desk: Desk): readonly string[] =>
  desk.take().filter((line) => /(arm|release)-watchdog|^exit|^reply/.test(line));

/** Both nodes hear each other; the service runs on the first one. */
function pair(serviceClass: ServiceClass): readonly [Desk, Desk] {
  const config = configured(serviceClass);
  const desks = [new Desk(config), new Desk(config, {node: node2})] as const;
  for (const desk of desks) desk.probe('down');
  beat(desks, 6_000);
  if (serviceClass === 'data') {
    expect(did(desks[0])).toContain('arm-watchdog');
    tell(desks[0], armed);
  }
  desks[0].finish('done');
  desks[0].probe('up');
  beat(desks, 2_000);
  for (const desk of desks) desk.take();
  return desks;
}

/** Time passes, the disk is in order, and all hear each other. */
function beat(desks: readonly Desk[], ms: number): void {
  for (let passedMs = 0; passedMs < ms; passedMs += 1_000) {
    for (const desk of desks) {
      const issuedMs = desk.nowMs;
      desk.give({type: 'disk-state', disk, action: 'write', issuedMs, fault: null});
    }
    run(desks, 1_000);
  }
}

const heard = ({engine}: Desk): number => engine.peers.get(node1)!.watchdogMs;
const keep = {verb: 'shutdown', keep: true, keepMs: 60_000} as const;
const stop = {verb: 'shutdown', keep: false, keepMs: 0} as const;

test.each([
  [node1, 4_000],
  [node2, 7_000],
])('the other node waits for the watchdog of %s by its time-out', (node, timeoutMs) => {
  const times = new Map([
    [node1, {...watchdog, timeoutMs: 4_000}],
    [node2, {...watchdog, timeoutMs: 7_000}],
  ]);
  const nodes = node === node1 ? [node1, node2] : [node2, node1];
  const change = {watchdogs: times};
  const config = clusterConfig({serviceClass: 'data', disk: true, service: {nodes}, change});
  const desks = nodes.map((name) => new Desk(config, {node: name}));
  const [owner, other] = [desks[0]!, desks[1]!];
  for (const desk of desks) desk.probe('down');
  beat(desks, 6_000);
  const order = owner.effects.find((effect) => effect.type === 'arm-watchdog');
  expect(order?.config.timeoutMs).toBe(timeoutMs);
  tell(owner, {...armed, timeoutMs});
  beat(desks, 2_000);
  const [seen] = peerEvidence(other.engine, other.engine.peers.get(node)!).disks;
  const {leaseMs} = config.disks[0]!;
  expect(seen?.watchdogMs).toBe(timeoutMs);
  expect(seen?.waitMs).toBe(watchedWaitMs(leaseMs, timeoutMs, config.timing.clockErrorRatio));
});

describe('a daemon that leaves its services running', () => {
  test('arms nothing where it runs nothing that needs it', () => {
    for (const [serviceClass, index] of [
      ['data', 1],
      ['exclusive', 0],
    ] as const) {
      const desks = pair(serviceClass);
      desks[index].command(keep);
      beat(desks, 3_000);
      expect(did(desks[index])).toMatchSnapshot();
    }
  });

  test('disarms it once the other node knows, and has heard that it is worth nothing', () => {
    const desks = pair('data');
    expect(heard(desks[1])).toBe(4_000);
    desks[0].command(keep);
    desks[0].runUntil(desks[0].nowMs + 900);
    expect(did(desks[0])).toEqual([]);
    beat(desks, 3_000);
    expect(did(desks[0])).toMatchSnapshot();
    expect(heard(desks[1])).toBe(0);
  });

  test('leaves it armed where the other node does not know, and says what comes of it', () => {
    const [desk] = pair('data');
    desk.command(keep);
    beat([desk], 60_000);
    expect(did(desk)).toMatchSnapshot();
  });

  test('says so where the driver does not let it be disarmed', () => {
    const desks = pair('data');
    tell(desks[0], {...armed, mayRelease: false});
    desks[0].command(keep);
    beat(desks, 3_000);
    expect(did(desks[0])).toMatchSnapshot();
  });
});

describe('the status says before a stop with --keep', () => {
  const riskOf = ({engine}: Desk): unknown => buildView(engine).watchdog?.keepRisk;

  test('that the watchdog would be disarmed', () => {
    const [owner, other] = pair('data');
    expect([riskOf(owner), riskOf(other)]).toEqual([null, null]);
  });

  test('that it would reset this node, because the other one is silent', () => {
    const [owner, other] = pair('data');
    beat([owner], 5_000);
    expect(riskOf(owner)).toMatchSnapshot();
    owner.command({verb: 'stop', service: web});
    owner.finish('done');
    beat([owner], 1_000);
    tell(owner, released);
    expect([riskOf(owner), riskOf(other)]).toEqual([null, null]);
  });

  test('that it would reset this node, because the driver does not let it be disarmed', () => {
    const [owner] = pair('data');
    tell(owner, {...armed, mayRelease: false});
    expect(riskOf(owner)).toMatchSnapshot();
  });
});

describe('the watchdog', () => {
  test('is disarmed over a frozen service only when no other node counts on it', () => {
    const desks = pair('data');
    const [owner, other] = desks;
    owner.command({verb: 'freeze', scope: {kind: 'service', service: web}, freeze});
    for (let turns = 0; turns < 200 && !did(owner).includes('release-watchdog'); turns += 1) {
      expect(owner.engine.watchdog.state).toBe('armed');
      run(desks, 50);
    }
    expect(owner.engine.watchdog.state).toBe('releasing');
    expect(heard(other)).toBe(0);
    tell(owner, released);
    owner.command({verb: 'unfreeze', scope: {kind: 'service', service: web}});
    owner.probe('up');
    beat(desks, 2_000);
    expect(did(owner)).toContain('arm-watchdog');
    tell(owner, armed);
    beat(desks, 2_000);
    expect(heard(other)).toBe(4_000);
  });

  test('that is being opened when the daemon is told to end is waited for, and disarmed', () => {
    const desks = pair('data');
    const [owner] = desks;
    tell(owner, {state: 'failed', detail: 'busy'});
    beat(desks, 12_000);
    expect(did(owner)).toEqual(['arm-watchdog']);
    owner.command(stop);
    owner.finish('done');
    beat(desks, 2_000);
    expect(did(owner)).toEqual([]);
    tell(owner, armed);
    beat(desks, 2_000);
    expect(did(owner)).toMatchSnapshot();
  });

  test('that has failed, and is configured no more, asks for no turn of its own', () => {
    const desks = pair('data');
    const [owner] = desks;
    tell(owner, {state: 'failed', detail: 'busy'});
    owner.give({type: 'reload', config: configured('data', false)});
    beat(desks, 12_000);
    expect(did(owner)).toEqual([]);
    expect(nextDueMs(owner.engine)).toBeGreaterThan(owner.nowMs);
  });

  test('that is configured no more guards what runs until it rests', () => {
    const desks = pair('data');
    const [owner] = desks;
    for (const desk of desks) desk.give({type: 'reload', config: configured('data', false)});
    beat(desks, 5_000);
    expect([did(owner), announcedWatchdogMs(owner.engine)]).toEqual([[], 4_000]);
    owner.command({verb: 'stop', service: web});
    owner.finish('done');
    beat(desks, 1_000);
    expect(did(owner)).toContain('release-watchdog');
  });

  test('that would reset this node in a stall that is allowed is disarmed and not used', () => {
    const desks = pair('data');
    const [owner] = desks;
    tell(owner, {state: 'failed', detail: 'busy'});
    beat(desks, 12_000);
    tell(owner, {...armed, timeoutMs: 1_000});
    expect(did(owner)).toEqual(['arm-watchdog', 'release-watchdog']);
    tell(owner, released);
    expect(owner.engine.watchdog).toMatchObject({
      state: 'failed',
      detail: naming('1000 ms', 'too short'),
    });
  });

  test('that the daemon before has left armed is taken over, and disarmed or fed on', () => {
    for (const mayRelease of [true, false]) {
      const desks = pair('exclusive');
      const [owner] = desks;
      tell(owner, {state: 'counting'});
      beat(desks, 1_000);
      expect(did(owner)).toEqual(['arm-watchdog']);
      tell(owner, {...armed, mayRelease});
      beat(desks, 3_000);
      expect(did(owner)).toEqual(mayRelease ? ['release-watchdog'] : []);
      expect(owner.engine.watchdog.state).toBe(mayRelease ? 'releasing' : 'armed');
    }
  });

  test('that another program feeds is left to it where nothing here needs it', () => {
    const desks = pair('exclusive');
    const [owner] = desks;
    tell(owner, {state: 'counting'});
    beat(desks, 1_000);
    tell(owner, {state: 'failed', detail: 'another program has it open'});
    beat(desks, 30_000);
    expect(did(owner)).toEqual(['arm-watchdog']);
    expect(owner.engine.watchdog.state).toBe('off');
  });
});
