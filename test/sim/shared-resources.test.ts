/** Two services on one node hold the same resource. Only the last of them removes it. */

import {describe, expect, test} from 'vitest';
import {serviceName} from '../../src/base/common/ids.ts';
import {forGuard} from '../../src/engine/index.ts';
import {Stage} from './stage.ts';

/** `web` runs on node1. `other` claims its first resource too, and has a program of its own. */
function rivals(thing: string, own = '+app:3'): Stage {
  return new Stage(`cluster links=1 disks=1
service web class=exclusive orchestrate=no has=${thing}+app:2
service other class=exclusive orchestrate=no has=${thing}${own}
boot node1
boot node2
run 20s
ha node1 start web
run 20s`);
}

/** Somebody starts the program of `other` by hand, so that both services run. */
function bothRun(thing: string): Stage {
  const stage = rivals(thing);
  stage.startByHand('node1', 'other', 'app#1');
  stage.run(120_000);
  expect(states(stage)).toEqual({web: 'STARTED', other: 'STARTED'});
  stage.effectsOf('node1');
  return stage;
}

/** Both services have one read-only mount, which a valid configuration allows. */
function withReadOnlyMount(): Stage {
  const stage = new Stage(`cluster links=1 disks=1
service web class=exclusive orchestrate=no has=fs:1+app:2
service other class=exclusive orchestrate=no has=app:3
boot node1
boot node2
run 20s
write node1 set web fs#1 mnt_opt ro,norecovery
write node1 repeat web fs#1 other fs#1
apply node1
run 20s
ha node1 start web
run 20s`);
  stage.effectsOf('node1');
  return stage;
}

function states(stage: Stage): Record<string, string> {
  return Object.fromEntries(
    stage.engine('node1').services.map((one) => [one.config.name, one.state]),
  );
}

/** The steps of the plans since the last call. */
function steps(stage: Stage): readonly string[] {
  return stage
    .effectsOf('node1')
    .flatMap((effect) => (effect.type === 'run-plan' ? effect.plan : []))
    .flatMap(({service, steps: all}) => all.map(({action, rid}) => `${action} ${service} ${rid}`));
}

describe.each([
  ['ip:1', 'address 10.0.0.1'],
  ['fs:1', 'device /dev/disk1'],
  ['disk.vg:1', 'group vg1'],
  ['app.systemd:1', 'unit1.service'],
])('two services hold %s', (thing, held) => {
  test.each([
    ['other', 'web', '/opt/app2'],
    ['web', 'other', '/opt/app3'],
  ])('the stop of %s leaves it to %s, whose stop removes it', (first, last, program) => {
    const stage = bothRun(thing);
    expect(stage.order('node1', `stop ${first}`)?.exit).toBe(0);
    stage.run(120_000);
    expect(steps(stage)).toEqual([`stop ${first} app#1`]);
    expect(states(stage)).toEqual({[first]: 'STOPPED', [last]: 'STARTED'});
    expect(stage.up('node1').toSorted()).toEqual([held, `program ${program} start`].toSorted());
    expect(stage.order('node1', `stop ${last}`)?.exit).toBe(0);
    expect(stage.up('node1')).toEqual([]);
    expect(stage.broken).toEqual([]);
  });
});

test('a stop of only that resource leaves it to the other holder', () => {
  const stage = bothRun('ip:1');
  expect(stage.order('node1', 'stop other --rid ip#1')?.exit).toBe(0);
  stage.run(60_000);
  expect(steps(stage)).toEqual([]);
  stage.order('node1', 'stop web');
  expect(stage.up('node1')).toEqual(['program /opt/app3 start']);
});

test('a shutdown stops both services, and removes the resource once', () => {
  const stage = bothRun('ip:1');
  stage.do('ha node1 shutdown');
  stage.run(30_000);
  expect(steps(stage).filter((one) => one.endsWith('ip#1'))).toHaveLength(1);
  expect(stage.up('node1')).toEqual([]);
});

test('the stop of a copy leaves the program too, and the copy stays stopped', () => {
  const stage = rivals('ip:1', '+app:2');
  const restartDaemon = (): void => {
    stage.do('kill-daemon node1');
    stage.do('start-daemon node1');
    stage.run(20_000);
  };
  restartDaemon();
  expect(states(stage)).toEqual({web: 'STARTED', other: 'STARTED'});
  stage.effectsOf('node1');
  stage.order('node1', 'stop other');
  restartDaemon();
  expect(steps(stage)).toEqual([]);
  expect(states(stage)).toEqual({web: 'STARTED', other: 'STOPPED'});
});

test('the rollback of a failed start leaves a shared mount up', () => {
  const stage = withReadOnlyMount();
  stage.do('script node1 other start fail');
  expect(stage.order('node1', 'start other')?.exit).not.toBe(0);
  const undone = stage.records.filter(({data}) => data['action'] === 'undo');
  expect(undone.map(({data}) => data['rid'])).toEqual(['app#1']);
  expect(states(stage)).toEqual({web: 'STARTED', other: 'START_FAILED'});
});

test('a shared standby resource ends with the forced stop of its last holder', () => {
  const stage = new Stage(`cluster links=1 disks=1
service web class=exclusive has=app:2
service other class=exclusive has=app:3
boot node1
boot node2
run 10s
write node1 add web systemd#1 app.systemd:1
write node1 set web systemd#1 standby yes
write node1 repeat web systemd#1 other systemd#1
apply node1
run 90s`);
  const units = (): readonly string[] => stage.up('node2');
  expect(units()).toEqual(['unit1.service']);
  stage.effectsOf('node1');
  stage.do('ha-all node2 stop other --force');
  stage.run(90_000);
  expect(steps(stage)).toEqual(['stop other app#1']);
  expect(units()).toEqual(['unit1.service']);
  stage.do('ha-all node2 stop web --force');
  stage.run(10_000);
  expect(units()).toEqual([]);
});

test('a volume group passes to the service that holds one of its volumes', () => {
  const stage = new Stage(`cluster links=1 disks=1
service web class=exclusive orchestrate=no has=disk.lv:1+app:2
service other class=exclusive orchestrate=no has=disk.vg:1+app:3
boot node1
boot node2
run 20s
write node1 set web disk#1 vg vg1
apply node1
run 20s
ha node1 start web
run 20s`);
  for (const rid of ['disk#1', 'app#1']) stage.startByHand('node1', 'other', rid);
  stage.run(120_000);
  stage.order('node1', 'stop other');
  expect(stage.up('node1')).toContain('group vg1');
  stage.order('node1', 'stop web');
  expect(stage.up('node1')).toEqual([]);
});

describe('when the lease expires, the guard', () => {
  const ended = (stage: Stage): readonly string[] =>
    forGuard(stage.engine('node1'), serviceName('other'))!.config.resources.flatMap((one) =>
      one.disabled ? [] : one.rid,
    );

  test('removes a resource whose holders it both ends', () => {
    expect(ended(bothRun('ip:1'))).toEqual(['ip#1', 'app#1']);
  });

  test('leaves the resource to a frozen holder', () => {
    const stage = bothRun('ip:1');
    stage.do('ha-all node1 freeze web');
    stage.run(20_000);
    stage.do('pause node1');
    stage.run(120_000);
    expect(stage.up('node1')).toContain('address 10.0.0.1');
    stage.do('resume node1');
    stage.run(5_000);
    const acted = stage.records.filter(({cause}) => cause.reason === 'guard-suspended');
    expect(new Set(acted.map(({service}) => service))).toEqual(new Set(['other']));
  });
});

test('an expired lease does not free a resource that a service without a lease holds', () => {
  const stage = new Stage(`cluster links=1 disks=1
service web class=none orchestrate=no has=ip:1+app:2
service other class=exclusive orchestrate=no has=ip:1+app:3
boot node1
boot node2
run 20s
ha node1 start web
run 20s
cut * *>*
disk node1 hb#2 eio
run 120s`);
  expect(stage.order('node2', 'start other')?.exit).not.toBe(0);
  expect(stage.up('node2')).toEqual([]);
});
