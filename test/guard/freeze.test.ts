import {spawn} from 'node:child_process';
import {randomUUID} from 'node:crypto';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import {tmpdir} from 'node:os';
import {describe, expect, onTestFinished, test} from 'vitest';
import {
  emptyKillTarget,
  joinKillTargets,
  type KillTarget,
} from '../../src/base/common/kill-target.ts';
import {
  hasFreezer,
  isFrozen,
  isPopulated,
  isToldToFreeze,
  setFrozen,
} from '../../src/base/host/freezer.ts';
import {killAll, membersOf} from '../../src/base/host/process-set.ts';
import {ownGroups} from '../../src/base/os/linux/cgroups.ts';
import {kill} from '../../src/base/host/kill.ts';
import {freeze, thaw} from '../../src/guard/io/last-steps.ts';
import {until} from '../drivers/scripts.ts';
import {removeGroups} from '../suite/own-cgroup.ts';

const own = (name: string): string => readFileSync(`/proc/self/${name}`, 'utf8');
const homes = process.getuid?.() === 0 ? ownGroups(own('mountinfo'), own('cgroup')) : [];
const unified = homes.find(({way}) => way === 'cgroup2')?.group;
const freezer = homes.find(({group}) => group.includes('freezer'))?.group;

/** A group, and below it a process that appends to a file without a pause. */
async function writerIn(home: string, suffix = '') {
  const set = {group: `${home}/ha-freeze-${randomUUID()}${suffix}`};
  const folder = mkdtempSync(`${tmpdir()}/ha-freeze-`);
  onTestFinished(async () => {
    killAll(set);
    await until('the group is empty', () => membersOf(set).length === 0);
    // A process that is no longer listed holds the group until its exit is complete.
    await expect.poll(() => removeGroups(set.group), {timeout: 10_000}).toBeUndefined();
    rmSync(folder, {recursive: true});
  });
  const written = (): number => statSync(`${folder}/log`).size;
  const start = async (): Promise<void> => {
    mkdirSync(`${set.group}/below`, {recursive: true});
    writeFileSync(`${folder}/log`, '');
    const line = `echo 0 >${set.group}/below/cgroup.procs; while echo >>${folder}/log; do :; done`;
    spawn('/bin/sh', ['-c', line], {stdio: 'ignore'});
    await until('it writes', () => written() > 0);
  };
  await start();
  const killTarget: KillTarget = {processes: [set, {group: `${set.group}-none`}], isWhole: true};
  return {set, killTarget, written, start};
}

async function frozen(killTarget: KillTarget): Promise<() => string | null> {
  const check = freeze(killTarget);
  await until('it is frozen', () => check() === null);
  return check;
}

describe.each(['cgroup2', 'cgroup1'])('a frozen group of %s', (way) => {
  const home = way === 'cgroup2' ? unified : freezer;
  const test_ = test.skipIf(home === undefined);

  test_('goes on with the same processes when it is thawed', async () => {
    const {set, killTarget, written} = await writerIn(home!);
    const pids = membersOf(set);
    await frozen(killTarget);
    const size = written();
    thaw(killTarget);
    await until('it writes again', () => written() > size);
    expect([hasFreezer(set.group), membersOf(set)]).toEqual([true, pids]);
  });

  test_('is killed without running again, and takes the next start', async () => {
    const {set, killTarget, written, start} = await writerIn(home!);
    await frozen(killTarget);
    const size = written();
    const left = kill(killTarget);
    await until('nothing is left', () => left() === null);
    expect([written(), isToldToFreeze(set.group)]).toEqual([size, false]);
    await start();
  });

  test_('is missed if somebody thaws it, or makes it anew', async () => {
    const {set, killTarget, start} = await writerIn(home!);
    const check = await frozen(killTarget);
    setFrozen(set.group, false);
    expect(check()).toContain(`${membersOf(set)[0]}`);
    killAll(set);
    await until('the group is empty', () => check() === null);
    await expect.poll(() => removeGroups(set.group)).toBeUndefined();
    await start();
    expect(check()).toContain(`${membersOf(set)[0]}`);
  });
});

describe.skipIf(unified === undefined)('the group of a unit', () => {
  /** With the check of its suspension, after the call that shelters its processes. */
  async function suspendedUnit() {
    const unit = await writerIn(unified!, '.service');
    const check = await frozen(unit.killTarget);
    expect([check(), isToldToFreeze(unit.set.group)]).toEqual([null, false]);
    return {...unit, check, inside: `${unit.set.group}/ha-frozen`, size: unit.written()};
  }

  /** As systemd starts a command. */
  function startIn(group: string): number {
    const {pid} = spawn('sleep', ['1000'], {stdio: 'ignore'});
    writeFileSync(`${group}/cgroup.procs`, `${pid}`);
    return pid!;
  }

  const procsOf = (group: string): string => readFileSync(`${group}/cgroup.procs`, 'latin1');

  test('is thawed while its processes are not, and gets each back where it was', async () => {
    const {set, killTarget, written, inside, size} = await suspendedUnit();
    const pids = membersOf(set);
    expect([isFrozen(inside), membersOf({group: inside}), written()]).toEqual([true, pids, size]);
    thaw(killTarget);
    await until('it writes again', () => written() > size);
    expect([procsOf(`${set.group}/below`), existsSync(inside)]).toEqual([`${pids[0]}\n`, false]);
  });

  test('keeps a group frozen that the service itself has frozen', async () => {
    const {set, killTarget} = await writerIn(unified!, '.service');
    setFrozen(`${set.group}/below`, true);
    expect((await frozen(killTarget))()).toBeNull();
    thaw(killTarget);
    expect(isToldToFreeze(`${set.group}/below`)).toBe(true);
    expect(procsOf(`${set.group}/below`)).not.toBe('');
  });

  test('has a later command wait with the others, also for the next guard', async () => {
    const {set, killTarget, check, inside} = await suspendedUnit();
    const reload = startIn(set.group);
    expect([check(), procsOf(inside)]).toEqual([null, `${reload}\n`]);
    await until('the command stands still', () => isFrozen(inside));
    expect([(await frozen(killTarget))(), isToldToFreeze(set.group)]).toEqual([null, false]);
    thaw(killTarget);
    expect(procsOf(set.group)).toBe(`${reload}\n`);
  });

  test('is missed if a process is started in place of a frozen one', async () => {
    const {set, check} = await suspendedUnit();
    process.kill(membersOf(set)[0]!, 'SIGKILL');
    await until('it has ended', () => !isPopulated(set.group));
    expect(check()).toBeNull();
    const successor = startIn(set.group);
    expect(check()).toContain(`${successor}`);
  });

  test('is missed if somebody thaws its processes', async () => {
    const {set, check, inside} = await suspendedUnit();
    setFrozen(inside, false);
    expect(check()).toContain(`${membersOf(set)[0]}`);
  });

  test.each([
    ['whose processes are sheltered', 2],
    ['that is frozen as a whole, as by release 0.4', 1],
  ])('%s is thawed for the order to stop, and nothing of it runs', async (_, checks) => {
    const {set, killTarget, written} = await writerIn(unified!, '.service');
    const check = await frozen(killTarget);
    if (checks === 2) check();
    const size = written();
    const order = 'grep -qx 0 "$0/cgroup.freeze" && grep -qx "populated 1" "$0/cgroup.events"';
    const left = kill({...killTarget, commands: [['sh', '-c', order, set.group]]});
    await expect.poll(left).toBeNull();
    expect([written(), membersOf(set)]).toEqual([size, []]);
  });
});

// The freezer of version 1 puts a process to sleep as a device does that does not answer.
test.skipIf(!unified || !freezer)(
  'a process is not frozen while it sleeps in the kernel',
  async () => {
    const {set, killTarget, written} = await writerIn(unified!);
    const device = {group: mkdtempSync(`${freezer}/ha-freeze-`)};
    const [pid] = membersOf(set);
    writeFileSync(`${device.group}/cgroup.procs`, `${pid}`);
    try {
      await frozen({processes: [device], isWhole: true});
      const size = written();
      expect(freeze(killTarget)()).toContain(`${pid}`);
      const left = kill(killTarget);
      expect(left()).toContain(`${pid}`);
      setFrozen(device.group, false);
      await until('nothing is left', () => left() === null);
      expect(written()).toBe(size);
    } finally {
      killAll(device);
      await expect.poll(() => removeGroups(device.group)).toBeUndefined();
    }
  },
);

test('what can not be checked is not frozen', () => {
  expect(freeze({processes: [{group: '/proc/none/ha'}], isWhole: true})()).toContain('/proc/none');
});

describe('a resource of several parts is suspended', () => {
  const parts = {
    nothing: emptyKillTarget,
    address: {addresses: [{address: '192.0.2.1'}], isWhole: true, suspend: 'end'},
    order: {commands: [['true']], isWhole: true, suspend: 'end'},
    server: {processes: [{group: '/web'}], isWhole: true, suspend: 'freeze'},
    other: {isWhole: true},
  } satisfies Record<string, KillTarget>;
  test.each([
    ['nothing', 'nothing', 'freeze'],
    ['nothing', 'address', 'end'],
    ['nothing', 'order', 'end'],
    ['address', 'server', 'freeze'],
    ['order', 'server', undefined],
    ['other', 'server', undefined],
  ] as const)('with %s and %s by %s', (one, other, way) => {
    expect(joinKillTargets([parts[one], parts[other]]).suspend).toBe(way);
  });
});
