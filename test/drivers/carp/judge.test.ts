import {describe, expect, it} from 'vitest';
import {judgeCarp} from '../../../src/drivers/ip/carp/judge.ts';
import {parseCarpLines} from '../../../src/base/host/carp/ifconfig-text.ts';
import {carpResource} from './resource.ts';

const address = '\tinet 10.0.0.10 netmask 0xffffffff broadcast 10.0.0.10 vhid 1\n';
const head = 'em0: flags=8943<UP,BROADCAST,RUNNING> metric 0 mtu 1500\n';

function judged(lines: string): string {
  const text = `${head}${lines}`;
  const [line = null] = parseCarpLines(text);
  const {state, adrift} = judgeCarp(carpResource(), {line, text});
  return adrift ? `${state}, adrift` : state;
}

describe('a group of CARP', () => {
  it.each([
    ['up', 'MASTER', 1, 'the master, as a start ordered it'],
    ['down, adrift', 'BACKUP', 1, 'ordered, and another host answers'],
    ['up', 'INIT', 1, 'ordered, without carrier'],
    ['down, adrift', 'MASTER', 0, 'elected after a boot: nobody ordered it'],
    ['down, adrift', 'BACKUP', 100, 'as rc.conf made it'],
    ['down', 'BACKUP', 254, 'passive'],
    ['down', 'MASTER', 254, 'passive, and nobody else answers: an election is no order'],
    ['unknown', 'SLEEPING', 1, 'a word of a later version'],
  ])('is %s where it is %s at advskew %d: %s', (expected, word, skew) => {
    expect(judged(`${address}\tcarp: ${word} vhid 1 advbase 1 advskew ${skew}\n`)).toBe(expected);
  });

  it('is unknown where its address is there and its state is not told', () => {
    expect(judged(address)).toBe('unknown');
  });

  it.each([
    ['em0\n[... 300 bytes cut ...]\n\tstatus: active\n'],
    [`${head}\tcarp: MASTER vhid 1 advbase 1 advskew 1\n[... 9 bytes cut ...]\ntive\n`],
    [''],
  ])('is unknown where %j is all there is of the answer', (text) => {
    const [line = null] = parseCarpLines(text);
    expect(judgeCarp(carpResource(), {line, text}).state).toBe('unknown');
  });

  it('is down where it was never set up, or has other addresses', () => {
    expect(judged('')).toBe('down');
    expect(judged('\tcarp: MASTER vhid 1 advbase 1 advskew 1\n')).toBe('down');
  });
});
