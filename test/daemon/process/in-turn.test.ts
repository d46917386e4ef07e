import {describe, expect, test} from 'vitest';
import {atOnce, closeInTurn, inTurn} from '../../../src/daemon/process/in-turn.ts';
import {naming} from '../../naming.ts';

const broken = (): never => {
  throw new Error('it is broken');
};

describe('steps of which one throws', () => {
  test('at once: the others are done before anything else is, and why it failed comes back', () => {
    const done: string[] = [];
    const failed = atOnce({
      first: () => done.push('first'),
      second: broken,
      third: () => done.push('third'),
    });
    expect(done).toEqual(['first', 'third']);
    expect(failed).toEqual([naming(/^second /, 'it is broken')]);
  });

  test('in turn: each waits for the end of the one before it', async () => {
    const done: string[] = [];
    const slow = async (): Promise<void> => {
      await new Promise(setImmediate);
      done.push('slow');
    };
    const failed = await inTurn({slow, bad: async () => broken(), next: () => done.push('next')});
    expect(done).toEqual(['slow', 'next']);
    expect(failed).toEqual([naming(/^bad /, 'it is broken')]);
  });

  test('what can not be closed keeps nothing open', async () => {
    const closed: string[] = [];
    await closeInTurn([{close: broken}, null, {close: () => closed.push('last')}]);
    expect(closed).toEqual(['last']);
  });
});
