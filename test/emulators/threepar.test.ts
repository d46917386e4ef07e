/** The emulator of two arrays refuses what an array would refuse. */

import {describe, expect, test} from 'vitest';
import {answerOf} from './threepar/commands.ts';
import {pairOfArrays, roleOf, setLinks, settle, type State} from './threepar/state.ts';
import {naming} from '../naming.ts';

class Pair {
  readonly state: State;
  nowMs = Date.UTC(2026, 0, 1);

  constructor(change: (state: State) => void = () => undefined) {
    this.state = pairOfArrays({nowMs: this.nowMs});
    change(this.state);
  }

  /** `array1: WORDS`; the answer, or what it refuses with. */
  say(line: string, user = 'understudy'): string {
    const [array = '', words = ''] = line.split(': ');
    const {code, stdout, stderr} = answerOf(this.state, {
      array,
      user,
      words: words.split(' '),
      nowMs: this.nowMs,
    });
    return code === 0 ? stdout : stderr;
  }

  /** Roles and status of both sides. */
  get sides(): string {
    settle(this.state, this.nowMs);
    return Object.values(this.state.arrays)
      .flatMap(({groups}) => Object.values(groups))
      .map((group) => `${roleOf(group)} ${group.status} ${group.volumes[0]!.status}`)
      .join(', ');
  }
}

const stop = 'array1: stoprcopygroup -f MYRCG';
const reverse = 'array2: setrcopygroup reverse -f -waittask MYRCG.r12345';
const failover = 'array2: setrcopygroup failover -f -waittask MYRCG.r12345';

describe('two arrays', () => {
  test('show their groups with commas', () => {
    expect(new Pair().say('array1: showrcopy groups -csvtable -nohdtot')).toBe(
      'MYRCG,array2,Started,Primary,Periodic,"Last-Sync 2026-01-01 01:00:00 CET , Period 5m, ' +
        'auto_recover, over_per_alert"\n ,vv1,2700,vv1,2800,Synced,2026-01-01 01:00:00 CET\n\n',
    );
  });

  test('relocate: stop, reverse, start', () => {
    const pair = new Pair();
    expect(pair.say(reverse)).toBe('Error: group MYRCG.r12345 is not stopped\n');
    expect(pair.say('array2: stoprcopygroup -f MYRCG.r12345')).toContain('is not primary');
    expect(pair.say(stop)).toBe('');
    expect(pair.sides).toBe('Primary Stopped Stopped, Secondary Stopped Stopped');
    expect(pair.say(reverse)).toBe(
      'setrcopygroup for reverse MYRCG.r12345 reverse started with tasks: 2572\n' +
        'Waiting for tasks to complete\nTask 2572 done\n',
    );
    expect(pair.sides).toBe('Secondary Stopped Stopped, Primary Stopped Stopped');
    expect(pair.say('array1: startrcopygroup MYRCG')).toContain('is not primary');
    expect(pair.say('array2: startrcopygroup MYRCG.r12345')).toBe('');
    expect(pair.sides).toBe('Secondary Started Synced, Primary Started Synced');
  });

  test('a task takes its time, also where nobody waits for it', () => {
    const pair = new Pair((state) => {
      state.taskMs = 5_000;
    });
    pair.say(stop);
    pair.say(reverse);
    expect(pair.sides).toBe('Primary Stopped Stopped, Secondary Stopped Stopped');
    expect(pair.say(reverse)).toBe('Error: group MYRCG.r12345 is busy with task 2572\n');
    pair.nowMs += 5_000;
    expect(pair.sides).toBe('Secondary Stopped Stopped, Primary Stopped Stopped');
  });

  test('split: a failover on one side alone, and back', () => {
    const pair = new Pair();
    expect(pair.say(failover)).toBe('Error: target array1 is not failed\n');
    setLinks(pair.state, 'down');
    expect(pair.say('array2: showrcopy links -csvtable -nohdtot')).toContain('array1,0:2:4,');
    expect(pair.say(reverse)).toMatchSnapshot();
    expect(pair.say(failover)).toContain('failover started with tasks: 2572');
    expect(pair.sides).toBe('Primary Stopped Stopped, Primary-Rev Stopped Stopped');
    expect(pair.say(failover)).toBe('Error: group MYRCG.r12345 is Primary-Rev\n');
    setLinks(pair.state, 'up');
    expect(pair.say('array1: startrcopygroup MYRCG')).toContain('on array2 is Primary-Rev');
    const revert = 'setrcopygroup reverse -f -waittask -stopgroups -local -current MYRCG.r12345';
    expect(pair.say(`array2: ${revert}`)).toContain('reverse started');
    expect(pair.sides).toBe('Primary Stopped Stopped, Secondary Stopped Stopped');
  });

  test('what is behind takes its time, and is stale when it is cut short', () => {
    const pair = new Pair((state) => {
      state.msPerMb = 1_000;
      state.arrays['array1']!.groups['MYRCG']!.volumes[0]!.behindMb = 3;
    });
    expect(pair.say('array1: syncrcopy -w MYRCG')).toBe(
      'Completed synchronization for group MYRCG\n',
    );
    expect(pair.sides).toBe('Primary Started Syncing, Secondary Started Syncing');
    pair.say(stop);
    expect(pair.sides).toBe('Primary Stopped Stale, Secondary Stopped Stale');
    pair.say('array1: startrcopygroup MYRCG');
    pair.nowMs += 3_000;
    expect(pair.sides).toBe('Primary Started Synced, Secondary Started Synced');
  });

  test.each([
    ['array1: stoprcopygroup MYRCG', 'asks for a confirmation'],
    ['array1: startrcopygroup MYRCG', 'already started'],
    ['array2: syncrcopy -w MYRCG.r12345', 'is not primary'],
    ['array1: showrcopy groups OTHER', 'OTHER does not exist'],
    ['array1: stoprcopygroup -f OTHER', 'OTHER does not exist'],
    ['array1: removevv vv1', 'invalid command'],
    ['array9: showsys', 'no system is called array9'],
    ['array2: setrcopygroup dissolve -f MYRCG.r12345', 'does not know dissolve'],
  ])('%s is refused', (line, text) => {
    expect(new Pair().say(line)).toContain(text);
  });

  test('a user without the right looks, and changes nothing', () => {
    const pair = new Pair();
    expect(pair.say('array1: showrcopy links', 'viewer')).toContain('array2');
    expect(pair.say(stop, 'viewer')).toContain('Permission denied');
    expect(pair.sides).toBe('Primary Started Synced, Secondary Started Synced');
  });

  test('what was never copied is not turned', () => {
    const pair = new Pair((state) => {
      for (const {groups} of Object.values(state.arrays)) {
        for (const {volumes} of Object.values(groups)) volumes[0]!.status = 'New';
      }
    });
    pair.say(stop);
    expect(pair.say(reverse)).toEqual(naming('vv1', 'not been synchronized'));
  });
});
