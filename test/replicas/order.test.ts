/** A parent and its child on two real nodes. */

import {readFileSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {describe, expect} from 'vitest';
import {waitFor} from '../cluster/harness/wait-for.ts';
import {pairTest} from '../cluster/kit/pair.ts';

/** A service that notes each action when it ends. The child takes longer than its parent. */
function serviceFile(name: string, folder: string, defaults: string): string {
  const script = join(folder, `order-${name}`);
  const lines = [
    '#!/bin/sh',
    `case $1 in start) touch /run/${name}.up;; stop) rm -f /run/${name}.up;;`,
    `*) exec test -e /run/${name}.up;; esac`,
    name === 'shop' ? 'sleep 1' : '',
    `echo "$1 ${name}" >> ${folder}/order.log`,
  ];
  writeFileSync(script, `${lines.join('\n')}\n`, {mode: 0o755});
  const app = `script = ${script}\nstart = yes\nstop = yes\ncheck = yes`;
  return `[DEFAULT]\n${defaults}\n[app#1]\n${app}\n`;
}

describe('a child on the other node', () => {
  pairTest('stops first at a restart and a shutdown', {disk: 'none', dead: '10s'}, async (pair) => {
    const {shared, nodes} = pair.cluster;
    const log = join(shared, 'order.log');
    writeFileSync(log, '');
    const files = {
      ...pair.files(),
      'db.conf': serviceFile('db', shared, 'nodes = node1 node2'),
      'shop.conf': serviceFile('shop', shared, 'nodes = node2\nparents = db\nparents_down = stop'),
    };
    for (const node of nodes) node.configure(files);
    const done = async (): Promise<readonly string[]> => {
      await waitFor('shop has started', () => readFileSync(log, 'utf8').includes('start shop'));
      await pair.must('node2', 'start', 'shop');
      const actions = readFileSync(log, 'utf8').trim().split('\n');
      writeFileSync(log, '');
      return actions;
    };
    await pair.start();
    expect(await done()).toEqual(['start db', 'start shop']);
    for (const command of [
      ['restart', 'db'],
      ['daemon', 'stop', '--yes'],
    ]) {
      await pair.must('node1', ...command);
      expect(await done()).toEqual(['stop shop', 'stop db', 'start db', 'start shop']);
    }
  });
});
