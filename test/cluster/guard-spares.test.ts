/** The guard ends nothing that may run, and is itself replaced without harm. */

import {cpSync, readFileSync, symlinkSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {setTimeout as delay} from 'node:timers/promises';
import {describe, expect} from 'vitest';
import {lastStepsMs} from '../../src/base/common/ending.ts';
import {projectRoot} from './harness/node.ts';
import {waitFor} from './harness/wait-for.ts';
import {addressResource, expectTakeover, guardDeeds, guardsOf, hasAddress} from './kit/guarded.ts';
import {holdOf, killDaemon, pulsing, runGuarded, untilGuardEnds} from './kit/guarded.ts';
import {pairTest, serviceName, type Pair} from './kit/pair.ts';

/** A daemon that starts on a busy machine is back within this lease of 12 s. */
const patient = {io: '1500ms'};

async function expectUntouched(pair: Pair): Promise<void> {
  expect(await pair.runsOn('node1')).toBe(true);
  expect(pair.service.entries().map(({what}) => what)).toEqual(['start', 'started']);
}

/** Starts the next daemon, and waits until the deadline that the last one set is over. */
async function restart(pair: Pair, command = 'ha'): Promise<void> {
  const {leftMs} = (await holdOf(pair))!;
  const over = delay(leftMs + lastStepsMs); // an end that must not come can only be waited for
  await killDaemon(pair);
  await pair.startAs('node1', [command, 'daemon']);
  await pair.untilRuns('node1', 'node2');
  await over;
}

/** A copy of the program that differs in its version. Returns its command. */
function otherVersion({cluster}: Pair): string {
  const copy = join(cluster.shared, 'other');
  for (const part of ['bin', 'dist']) {
    cpSync(join(projectRoot, part), join(copy, part), {recursive: true});
  }
  symlinkSync(join(projectRoot, 'node_modules'), join(copy, 'node_modules'));
  const about = JSON.parse(readFileSync(join(projectRoot, 'package.json'), 'utf8')) as object;
  writeFileSync(join(copy, 'package.json'), JSON.stringify({...about, version: '99.0.0'}));
  return join(copy, 'bin/ha');
}

describe('nothing is ended', () => {
  pairTest('by a restart of the daemon, which adopts the guard', patient, async (pair) => {
    await runGuarded(pair);
    const guards = guardsOf(pair);
    await restart(pair);
    await expectUntouched(pair);
    expect([guardsOf(pair), guards.length]).toEqual([guards, 1]);
    expect(await guardDeeds(pair)).toEqual([]);
  });

  pairTest('after ha daemon stop --keep', {}, async (pair) => {
    await runGuarded(pair);
    await pair.must('node1', 'daemon', 'stop', '--keep', '--yes');
    await untilGuardEnds(pair);
    await expectUntouched(pair);
  });

  pairTest('of a frozen service whose daemon is killed', {}, async (pair) => {
    await runGuarded(pair);
    await pair.must('node1', 'freeze', serviceName);
    await expect.poll(() => holdOf(pair)).toBeNull();
    await killDaemon(pair);
    await untilGuardEnds(pair);
    await expectUntouched(pair);
  });

  const address = {disk: 'none', serviceClass: 'address', resources: addressResource} as const;
  pairTest('of class address if no other node is there to take it', address, async (pair) => {
    await runGuarded(pair);
    await pair.node('node2').powerOff();
    await expect.poll(() => holdOf(pair)).toBeNull();
    await killDaemon(pair);
    await untilGuardEnds(pair);
    await expectUntouched(pair);
    expect(await hasAddress(pair, 'node1')).toBe(true);
  });
});

describe('a guard is replaced', () => {
  pairTest('if it is killed or paused, and the new one holds on', pulsing, async (pair) => {
    await runGuarded(pair);
    const replaced: string[] = [];
    for (const signal of ['SIGKILL', 'SIGSTOP'] as const) {
      const [old] = guardsOf(pair);
      process.kill(old!, signal);
      replaced.push('guard-replaced');
      await expect.poll(() => guardDeeds(pair)).toEqual(replaced);
      expect(guardsOf(pair).map((pid) => pid === old)).toEqual([false]);
    }
    await expectUntouched(pair);
    await killDaemon(pair);
    await expectTakeover(pair);
    expect(pair.node('node1').isUp).toBe(true);
  });

  pairTest('if it is of another version, and the new one is there first', patient, async (pair) => {
    const command = otherVersion(pair);
    await runGuarded(pair);
    const [old] = guardsOf(pair);
    const [successors] = await Promise.all([
      waitFor('the old guard has ended', () => {
        const guards = guardsOf(pair);
        return !guards.includes(old!) && guards;
      }),
      restart(pair, command),
    ]);
    expect([guardsOf(pair), successors.length]).toEqual([successors, 1]);
    await expectUntouched(pair);
    expect((await holdOf(pair))?.loose).toEqual([]);
  });
});
