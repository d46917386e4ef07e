/** The emulated hastd, so that what rests on it can be believed: the rules of hastd(8). */

import {once} from 'node:events';
import {existsSync, readFileSync, writeFileSync} from 'node:fs';
import {connect, createServer} from 'node:net';
import {afterEach, beforeEach, describe, expect, it, onTestFinished} from 'vitest';
import {eventually} from '../../eventually.ts';
import {HastPair} from './pair.ts';

let pair: HastPair;
beforeEach(async () => {
  pair = await HastPair.start({names: ['d1'], bytes: 262_144});
});
afterEach(() => pair.end());

function write(node: 'node1' | 'node2', text: string): void {
  const disk = Buffer.alloc(262_144);
  disk.write(text);
  // A disk is never empty: hastd may read it at this moment.
  writeFileSync(pair.pathOf(node, 'd1'), disk, {flag: 'r+'});
}

const holds = (node: 'node1' | 'node2', text: string): boolean =>
  readFileSync(pair.pathOf(node, 'd1')).toString().startsWith(text);
const list = (node: 'node1' | 'node2'): string => pair.hastctl(node, 'list', 'd1');
const hasDevice = (node: 'node1' | 'node2'): boolean => existsSync(pair.pathOf(node, 'dev/d1'));

async function pairUp(): Promise<void> {
  pair.hastctl('node2', 'role', 'secondary', 'd1');
  pair.hastctl('node1', 'role', 'primary', 'd1');
  await eventually(() => expect(list('node1')).toContain('status: complete'));
}

describe('the emulated hastd', () => {
  it('copies what a primary writes, and swaps the roles without a loss', async () => {
    expect(list('node1')).toContain('role: init');
    await pairUp();
    expect([hasDevice('node1'), hasDevice('node2')]).toEqual([true, false]);
    write('node1', 'first');
    pair.hastctl('node1', 'role', 'secondary', 'd1');
    await eventually(() => expect(holds('node2', 'first')).toBe(true));
    pair.hastctl('node2', 'role', 'primary', 'd1');
    await eventually(() => expect(list('node2')).toContain('status: complete'));
    write('node2', 'second');
    await eventually(() => expect(holds('node1', 'second')).toBe(true));
    expect(hasDevice('node1')).toBe(false);
  });

  it('ends a flush only when the other node has what was written', async () => {
    // Neither node may give up the other one while that stands still.
    for (const node of ['node1', 'node2'] as const) pair.setFaults(node, {lingerMs: 600_000});
    await pairUp();
    const ended: string[] = [];
    const ask = async (verb: string, extents: readonly number[] = []): Promise<void> => {
      const control = connect(pair.pathOf('node1', '../node1.ctl'));
      control.end(JSON.stringify({verb, names: ['d1'], extents}));
      await once(control.resume(), 'close');
      ended.push(verb);
    };
    const other = Number(readFileSync(pair.pathOf('node2', 'hastd.pid'), 'utf8'));
    // The first flush compares all extents, the next ones only the extents that they name.
    for (const extents of [[], [0]]) {
      const text = `written before ${extents.length}`;
      process.kill(other, 'SIGSTOP');
      write('node1', text);
      const flush = ask('flush', extents);
      await ask('list').finally(() => process.kill(other, 'SIGCONT'));
      await flush;
      expect(holds('node2', text)).toBe(true);
    }
    expect(ended).toEqual(['list', 'flush', 'list', 'flush']);
  });

  it('outlives a hastctl that was ended before it said anything', async () => {
    const control = connect(pair.pathOf('node1', '../node1.ctl'));
    control.end();
    await once(control, 'close');
    expect(list('node1')).toContain('role: init');
  });

  it('sends later what was written alone, and tells its hook', async () => {
    await pairUp();
    await pair.halt('node2');
    await eventually(() => expect(list('node1')).toContain('status: degraded'));
    write('node1', 'alone');
    await eventually(() => expect(list('node1')).toContain('dirty: 65536'));
    // Each event starts a process of its own, and hastd waits for none of them.
    const before = ['connect d1', 'disconnect d1', 'role d1 init primary'];
    await eventually(() => expect(pair.events('node1').toSorted()).toEqual(before));
    await pair.boot('node2');
    expect(list('node2')).toContain('role: init');
    pair.hastctl('node2', 'role', 'secondary', 'd1');
    await eventually(() => expect(holds('node2', 'alone')).toBe(true));
    await eventually(() =>
      expect(pair.events('node1').slice(before.length).toSorted()).toEqual([
        'connect d1',
        'syncdone d1',
        'syncstart d1',
      ]),
    );
  });

  it('counts as dirty what is still on its way to a node that came back', async () => {
    pair.setFaults('node1', {lingerMs: 600_000});
    await pairUp();
    await pair.halt('node2');
    await eventually(() => expect(list('node1')).toContain('status: degraded'));
    write('node1', 'alone');
    await eventually(() => expect(list('node1')).toContain('dirty: 65536'));
    // It greets the primary, and then stores nothing.
    const slow = createServer((socket) => {
      socket
        .on('error', () => undefined)
        .resume()
        .write('{"localcnt":0}\n');
    });
    const [, port] = /on node2 \{ listen \S+:(\d+)/.exec(readFileSync(pair.conf, 'utf8'))!;
    slow.listen(Number(port), '127.0.0.1');
    onTestFinished(() => void slow.close());
    await eventually(() => expect(list('node1')).toContain('status: complete'));
    expect(list('node1')).toContain('dirty: 65536');
  });

  it('finds a split brain where both wrote alone', async () => {
    await pairUp();
    await pair.halt('node2');
    await eventually(() => expect(list('node1')).toContain('status: degraded'));
    write('node1', 'one');
    await eventually(() => expect(list('node1')).not.toContain('dirty: 0'));
    await pair.halt('node1');
    await pair.boot('node2');
    pair.hastctl('node2', 'role', 'primary', 'd1');
    await eventually(() => expect(hasDevice('node2')).toBe(true));
    write('node2', 'two');
    await eventually(() => expect(list('node2')).not.toContain('dirty: 0'));
    await pair.boot('node1');
    pair.hastctl('node1', 'role', 'secondary', 'd1');
    await eventually(() => expect(pair.log('node1')).toContain('Split-brain detected'));
    expect([holds('node1', 'one'), holds('node2', 'two')]).toEqual([true, true]);
  });

  it('says with exit codes what hastctl says', async () => {
    const code = (...words: readonly string[]): number => {
      try {
        pair.hastctl('node1', ...words);
        return 0;
      } catch (error) {
        return (error as {status: number}).status;
      }
    };
    expect([code('list', 'x'), code('create', 'x'), code('role', 'first', 'd1')]).toEqual([
      1, 65, 64,
    ]);
    expect(pair.hastctl('node1', 'dump', 'd1')).toContain('localcnt: 0');
    await pair.halt('node1');
    expect(code('status')).toBe(71);
  });
});
