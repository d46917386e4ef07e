/** The changes of docs/operations.md, one after the other, while a service runs. */

import {existsSync, readFileSync} from 'node:fs';
import {join} from 'node:path';
import {describe, expect} from 'vitest';
import {naming} from '../naming.ts';
import {waitFor} from './harness/wait-for.ts';
import {joinNodes} from './kit/dialogue.ts';
import {pairTest, type Pair} from './kit/pair.ts';
import {Witness, witnessAddress} from './kit/witness.ts';

const options = {nodes: ['node1', 'node2', 'node3'], io: '250ms'};
const script = `#!/bin/sh
case $1 in
start) touch /run/db ;;
stop) rm -f /run/db ;;
status) [ -e /run/db ] || exit 3 ;;
esac
`;
const dbConf = `[DEFAULT]
nodes = node1 node2
soft_affinity = web # near
[app#1]
script = /etc/ha/db.d/run
start = yes
stop = yes
check = yes
`;

class Day {
  readonly pair: Pair;
  members = ['node1', 'node2'];

  constructor(pair: Pair) {
    this.pair = pair;
  }

  /** The text of a file of a node, or null. */
  read(node: string, name: string): string | null {
    const path = join(this.pair.node(node).directory, 'conf', name);
    return existsSync(path) ? readFileSync(path, 'utf8') : null;
  }

  /** The text of a file that all nodes have alike. */
  common(name: string): string | null {
    const texts = this.members.map((node) => this.read(node, name));
    expect(texts, name).toEqual(texts.map(() => texts[0]));
    return texts[0] ?? null;
  }

  async type(node: string, line: string, exit = 0): Promise<string> {
    const {code, stdout, stderr} = await this.pair.ha(node, ...line.split(' '));
    expect(code, `ha ${line}\n${stdout}${stderr}`).toBe(exit);
    return stdout + stderr;
  }

  /** Waits until all nodes say OK, so that they agree, and each link works. */
  async untilWell(): Promise<void> {
    for (const node of this.members) {
      await waitFor(`${node} is well`, async () => {
        const {level, summary, nodes, links} = await this.pair.status(node);
        expect(level, summary).toBe('OK');
        expect(Object.keys(nodes).toSorted()).toEqual(this.members.toSorted());
        expect(links.flatMap(({peers}) => peers).filter(({state}) => state !== 'up')).toEqual([]);
        return true;
      });
    }
  }

  async hasStore(node: string): Promise<boolean> {
    return (await this.pair.node(node).exec(['test', '-e', '/run/db'])).code === 0;
  }

  async wipe(node: string): Promise<void> {
    await this.pair.node(node).must(['sh', '-c', 'rm -rf /etc/ha/* /var/lib/ha/*']);
  }

  async bring(node: string, {unknown}: {readonly unknown: boolean}): Promise<void> {
    await this.wipe(node);
    await this.pair.node(node).must(['sh', '-c', 'echo 10.50.0.1 node1 >>/etc/hosts']);
    await joinNodes(this.pair.node('node1'), this.pair.node(node), {unknown});
    await this.pair.start(node);
    this.members.push(node);
    await this.untilWell();
  }
}

async function services(day: Day): Promise<void> {
  const {pair} = day;
  pair.node('node2').configure({'db.conf': dbConf, 'db.d/run': script});
  await day.type('node2', 'apply');
  await pair.untilSeen('node2', 'node1', 'STARTED', 'db');
  await day.type('node2', 'config rename web shop --dry-run');
  expect(day.common('shop.conf')).toBeNull();
  await day.type('node2', 'config rename web shop');
  await day.type('node1', 'config rename db store');
  expect(day.common('store.conf')).toBe(dbConf.replace('web', 'shop').replace('db.d', 'store.d'));
  expect(['web.conf', 'db.d/run'].map((name) => day.common(name))).toEqual([null, null]);
  await pair.untilSeen('node2', 'node1', 'STARTED', 'shop');
  await pair.untilSeen('node2', 'node1', 'STARTED', 'store');
  await day.untilWell();
}

async function media(day: Day): Promise<void> {
  const {pair} = day;
  const text = day
    .common('cluster.conf')!
    .replace('iface = eth0\n', '$&port = 12000\n')
    .replace('iface = eth1\n', '$&port = 12001\n')
    .replace('[hb#9]', '[hb#8]\nslot@node1 = 256\nslot@node2 = 320');
  pair.node('node2').configure({'cluster.conf': text});
  await day.type('node2', 'apply');
  await day.untilWell();
  expect((await pair.status('node1')).links.map(({id}) => id)).toEqual(['hb#1', 'hb#2', 'hb#8']);
  const witness = await Witness.plug(pair.cluster);
  await witness.setUp('create', witnessAddress);
  await witness.admit([pair.node('node2')]);
  await witness.untilLeases('node1', 'node2');
  expect(day.common('witness.pem')).not.toBeNull();
  await day.untilWell();
}

async function newKey(day: Day): Promise<void> {
  const {pair} = day;
  const keys = (): readonly string[] => day.common('secret.key')!.match(/^\d.*/gm) ?? [];
  const [old] = keys();
  const first = await pair.node('node1').start(['ha', 'key', 'change', '--yes'], 'key');
  await waitFor('the new key signs', () => first.output().includes('waiting'));
  first.signal('SIGKILL');
  await first.ended;
  const [fresh, second] = keys();
  expect(second).toBe(old);
  await day.type('node2', 'key change --yes');
  expect(keys()).toEqual([fresh]);
  await day.untilWell();
}

async function membership(day: Day): Promise<void> {
  expect(await day.type('node1', 'node add node3', 78)).toEqual(naming('--kw hb#8.slot=384'));
  await day.type('node1', 'node add node3 --kw hb#8.slot=384');
  await day.type('node1', 'key change --yes', 107);
  await day.bring('node3', {unknown: false});
  for (const name of ['secret.key', 'witness.pem', 'store.d/run']) {
    expect(day.common(name)).not.toBeNull();
  }
  expect(day.common('shop.conf')).toContain('node1 node2 node3');
  // Its last round closes the connections that were opened with the old key.
  await day.type('node3', 'key change --yes');
  await day.type('node3', 'node remove node2 --yes');
  day.members = ['node1', 'node3'];
  await day.untilWell();
  await day.bring('node2', {unknown: true});
  expect(day.common('cluster.conf')).toContain('slot@node2 = 320');
  await day.type('node1', 'node remove node2 --yes');
  await day.type('node1', 'switch store --to node3');
  await day.type('node1', 'freeze store');
  const kept = await day.type('node1', 'node replace node3 node2 --yes', 1);
  expect(kept).toEqual(naming('ha undrain node3'));
  await day.type('node1', 'undrain node3');
  await day.type('node1', 'unfreeze store');
  await day.type('node1', 'node replace node3 node2 --dry-run');
  await day.type('node1', 'node replace node3 node2', 107);
  expect([await day.hasStore('node1'), await day.hasStore('node3')]).toEqual([false, true]);
  await day.type('node1', 'node replace node3 node2 --yes');
  expect([await day.hasStore('node1'), await day.hasStore('node3')]).toEqual([true, false]);
  day.members = ['node1'];
  await day.bring('node2', {unknown: false});
  expect(day.common('cluster.conf')).toContain('slot@node2 = 384');
}

describe('the second day', () => {
  pairTest('takes one command for each change, and stops nothing', options, async (pair) => {
    const day = new Day(pair);
    const two = Object.entries(pair.files()).map(([name, text]) => [
      name,
      text.replace(' node3', ''),
    ]);
    for (const name of day.members) pair.node(name).configure(Object.fromEntries(two));
    await pair.start(...day.members);
    await pair.untilRuns('node1', 'node2');
    for (const step of [services, media, newKey, membership]) await step(day);
    expect(pair.service.entries().map(({what}) => what)).toEqual(['start', 'started']);

    await day.type('node2', 'config remove store --dry-run');
    expect(await day.hasStore('node1')).toBe(true);
    await day.type('node2', 'config remove store --yes');
    expect(await day.hasStore('node1')).toBe(false);
    expect(['store.conf', 'store.d/run'].map((name) => day.common(name))).toEqual([null, null]);
    await day.untilWell();

    // A node that has not joined yet keeps nobody from a takeover.
    await day.type('node2', 'node add node4');
    expect(day.common('shop.conf')).toContain('node4');
    await pair.untilPeer('node2', 'node1', 'alive');
    await pair.powerOff('node1');
    await pair.untilSeen('node2', 'node2', 'STARTED', 'shop');
    await day.type('node2', 'node remove node1', 107);
    await day.type('node2', 'confirm-dead node1 --i-have-checked');
    await day.type('node2', 'node remove node1');
    await day.type('node2', 'node remove node4');
    expect(Object.keys((await pair.status('node2')).nodes)).toEqual(['node2']);
    expect([pair.starts(), pair.doubleOwners()]).toEqual([['node1', 'node2'], []]);
  });
});
