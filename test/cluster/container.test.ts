/** A service with a container of LXC in a folder that both nodes have, and a program inside. */

import {readFileSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {describe, expect} from 'vitest';
import {makeLxcContainer} from '../drivers/lxc-container.ts';
import {waitFor} from './harness/wait-for.ts';
import {pairTest, type Pair} from './kit/pair.ts';

/** Writes down which node started it; its process is what its status looks for. */
const program = `#!/bin/sh
case "$1" in
start) echo "$HA_NODE" >> /log; sleep 1000 >/dev/null 2>&1 </dev/null & echo $! > /run/app.pid ;;
stop) kill "$(cat /run/app.pid)"; rm /run/app.pid ;;
status) test -e /run/app.pid && kill -0 "$(cat /run/app.pid)" || exit 3 ;;
esac
`;

const address = '10.50.0.100';
/** The container has an interface of its own on the first network of its node. */
const lines = [
  'type = macvlan',
  'macvlan.mode = bridge',
  'link = eth0',
  'name = eth0',
  'flags = up',
];

const conf = (folder: string): string => `[DEFAULT]
nodes = node1 node2
monitor = 1s
timeout = 20s
[container#0]
type = lxc
name = c1
container_data_dir = ${folder}
[ip#1]
encap = yes
ipname = ${address}
ipdev = eth0
netmask = 24
[app#1]
encap = yes
script = /sbin/app
start = yes
stop = yes
check = yes
`;

/** Ends with 0 as soon as it is answered. */
const ping = ['busybox', 'ping', '-q', '-c', '1', '-w', '10', address];

const untilState = (pair: Pair, name: string, state: string): Promise<unknown> =>
  waitFor(`the container is ${state} on ${name}`, async () => {
    const seen = (await pair.status(name)).stateOf('box', name);
    if (seen !== state) throw new Error(`it is ${seen}`);
    return true;
  });

describe('a service with a container', () => {
  pairTest(
    'moves with what runs inside, and leaves nothing behind',
    {disk: 'none'},
    async (pair) => {
      const folder = pair.cluster.shared;
      await makeLxcContainer(folder, 'c1', {lines: lines.map((line) => `lxc.net.1.${line}`)});
      writeFileSync(join(folder, 'c1/rootfs/sbin/app'), program, {mode: 0o755});
      for (const node of pair.cluster.nodes) node.configure({'box.conf': conf(folder)});
      const owners = (): string => readFileSync(join(folder, 'c1/rootfs/log'), 'utf8');
      await pair.start();
      await untilState(pair, 'node1', 'STARTED');
      await untilState(pair, 'node2', 'STOPPED');
      await pair.untilSeen('node1', 'node2', 'STOPPED', 'box');
      expect(await pair.must('node1', 'status', 'box')).toContain(
        'container#0  up        c1\n' +
          `ip#1         up        ${address}@eth0 (in the container)\n` +
          'app#1        up        /sbin/app (in the container)\n',
      );
      await pair.node('node2').must(ping);
      await pair.must('node1', 'switch', 'box', '--to', 'node2');
      await untilState(pair, 'node2', 'STARTED');
      await untilState(pair, 'node1', 'STOPPED');
      expect(owners()).toBe('node1\nnode2\n');
      await pair.node('node1').must(ping);
      const ask = ['lxc-info', '-P', folder, '-n', 'c1', '-s', '-H'];
      expect(await pair.node('node1').must(ask)).toBe('STOPPED\n');
      expect(await pair.node('node2').must(ask)).toBe('RUNNING\n');
      await pair.must('node2', 'stop', 'box');
      expect(await pair.node('node2').must(ask)).toBe('STOPPED\n');
    },
  );
});
