/** A state directory that is full, damaged or old: what is not known for certain is not done. */

import {cpSync, readdirSync, readFileSync, rmSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {describe, expect} from 'vitest';
import {naming} from '../naming.ts';
import {pairTest, serviceName} from './kit/pair.ts';
import type {Pair} from './kit/pair.ts';
import {must} from './harness/command.ts';
import {waitFor} from './harness/wait-for.ts';

const state = '/var/lib/ha';

describe('a full disk', () => {
  pairTest('takes nothing over until there is room', {}, async (pair) => {
    const node = pair.node('node2');
    await node.must(['mount', '-t', 'tmpfs', '-o', 'size=1m,mode=700', 'small', state]);
    await pair.start();
    await pair.untilRuns('node1', 'node2');
    await node.exec(['dd', 'if=/dev/zero', `of=${state}/rest`, 'bs=4k']);

    await pair.powerOff('node1');
    await waitFor('node2 can not write down that it takes over', async () =>
      (await pair.status('node2')).codes.includes('PERSIST_FAILED'),
    );
    await pair.untilRefuses('node2', 'journal-refused');
    expect(pair.starts()).toEqual(['node1']);

    await node.must(['rm', `${state}/rest`]);
    await waitFor(
      'node2 can write again',
      async () => (await pair.ha('node2', 'clear', 'web')).code === 0,
    );
    await pair.untilState('node2', 'STARTED');
    expect(pair.starts()).toEqual(['node1', 'node2']);
    expect(pair.doubleOwners()).toEqual([]);
  });
});

async function killDaemon(pair: Pair): Promise<void> {
  pair.daemon('node1').signal('SIGKILL');
  await pair.daemon('node1').ended;
}

describe('an order that can not be written down', () => {
  // A killed daemon must be back before the other node may take over.
  const patient = {dead: '15s'};
  pairTest('is in force, and the answer says that a restart forgets it', patient, async (pair) => {
    const node = pair.node('node1');
    const image = join(pair.cluster.shared, 'state.img');
    await must(['truncate', '-s', '4M', image]);
    await must(['mkfs.ext4', '-q', '-m', '0', image]);
    const loop = (await must(['losetup', '--find', '--show', image])).trim();
    await node.must(['mknod', '/dev/state', 'b', '7', loop.replace('/dev/loop', '')]);
    const mount = ['mount', '-o', 'errors=remount-ro', '/dev/state', state];
    await node.must(mount);
    await node.must(['chmod', '700', state]);
    await pair.start();
    await pair.untilRuns('node1', 'node2');

    await node.exec(['dd', 'if=/dev/zero', `of=${state}/rest`, 'bs=1k']);
    await waitFor('node1 has used up its last blocks', async () => {
      const {code} = await pair.ha('node1', 'clear', serviceName);
      return code !== 0;
    });
    await expectUnrecorded(pair, 'freeze', 'web is frozen on node1');
    await pair.untilState('node1', 'FROZEN_START');
    await node.must(['rm', `${state}/rest`]);
    await waitFor('node1 can write again', async () => {
      return !(await pair.status('node1')).codes.includes('PERSIST_FAILED');
    });
    await killDaemon(pair);
    await pair.start('node1');
    await pair.untilState('node1', 'FROZEN_START'); // written down as soon as that was possible

    // As after an error of the disk.
    await node.must(['mount', '-o', 'remount,abort', state]);
    await expectUnrecorded(pair, 'unfreeze', 'web is unfrozen on node1');
    await pair.untilState('node1', 'STARTED');
    await killDaemon(pair);
    await node.must(['umount', state]);
    await node.must(mount);
    await pair.start('node1');
    await pair.untilState('node1', 'STARTED'); // forgotten here, but node2 has saved it
    expect(pair.starts()).toEqual(['node1']);
  });
});

async function expectUnrecorded(pair: Pair, verb: string, inForce: string): Promise<void> {
  const {code, stdout, stderr} = await pair.ha('node1', verb, serviceName, '--node', 'node1');
  const said = stdout + stderr;
  expect([code, said]).toEqual([1, expect.stringContaining(inForce)]);
  expect(said).toEqual(naming('saved', 'lost'));
}

describe('the state of a former life', () => {
  pairTest('starts nothing where it is damaged, until a person has looked', {}, async (pair) => {
    await pair.start();
    await pair.untilRuns('node1', 'node2');
    await pair.powerOff('node2');
    await pair.powerOff('node1');
    const facts = join(pair.node('node2').directory, 'state', 'facts.json');
    writeFileSync(facts, readFileSync(facts, 'utf8').slice(0, -30));

    await pair.node('node2').powerOn();
    await pair.start('node2');
    await pair.untilState('node2', 'FROZEN_STOP');
    await pair.untilPeer('node2', 'node1', 'silent');
    expect(pair.starts()).toEqual(['node1']);
    expect(await pair.must('node2', 'explain', serviceName)).toContain('facts.json is damaged');
    await pair.must('node2', 'unfreeze', serviceName, '--node', 'node2');
    await pair.untilState('node2', 'STARTED');
    expect(pair.doubleOwners()).toEqual([]);
  });

  pairTest('that was put back from a copy counts on from what the disk knows', {}, async (pair) => {
    const epochOf = async (name: string): Promise<number> =>
      (await pair.status(name)).services[serviceName]?.instances[name]?.epoch ?? 0;
    const saved = join(pair.node('node2').directory, 'state');
    const copy = join(pair.cluster.shared, 'copy');
    await pair.start();
    await pair.untilRuns('node1', 'node2');
    // The daemon replaces files there all the time.
    await pair.node('node2').freeze();
    cpSync(saved, copy, {recursive: true});
    pair.node('node2').thaw();
    await pair.must('node1', 'switch', serviceName, '--to', 'node2');
    await pair.untilRuns('node2', 'node1');
    await waitFor('node1 knows that it arrived, and can have it back', async () => {
      const {code} = await pair.ha('node2', 'switch', serviceName, '--to', 'node1');
      return code === 0;
    });
    await pair.untilRuns('node1', 'node2');
    const before = await epochOf('node1');

    await pair.powerOff('node2');
    await pair.powerOff('node1');
    for (const name of readdirSync(saved)) rmSync(join(saved, name), {recursive: true});
    cpSync(copy, saved, {recursive: true});
    await pair.node('node2').powerOn();
    await pair.start('node2');
    await pair.untilState('node2', 'STARTED');
    expect(await epochOf('node2')).toBeGreaterThan(before);
    expect(pair.starts()).toEqual(['node1', 'node2', 'node1', 'node2']);
    expect(pair.doubleOwners()).toEqual([]);
  });
});
