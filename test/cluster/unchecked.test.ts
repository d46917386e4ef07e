/** Services without a check, which the daemon judges by their processes and by their answers. */

import {setTimeout as sleep} from 'node:timers/promises';
import {expect} from 'vitest';
import {runCommand} from './harness/command.ts';
import {waitFor} from './harness/wait-for.ts';
import {pairTest, type Pair} from './kit/pair.ts';
import {askView} from './kit/status.ts';

const address = '10.50.0.100';
const head = `[DEFAULT]\nnodes = node1 node2\nmonitor = 1s\nrestarts = 5
[ip#1]\nipname = ${address}\nipdev = eth0\n`;
const unchecked = (name: string, rid: string): string =>
  `[${rid}]\nscript = /etc/ha/${name}\nstart = yes\nstop = yes\n`;

/** The server daemonises. The other script leaves only a process that ends by itself. */
const scripts = {
  server: `#!/bin/sh
case $1 in
start) echo server >>/run/starts
  setsid socat TCP-LISTEN:8080,reuseaddr,fork EXEC:cat >&- 2>&- & echo $! >/run/server.pid ;;
stop) kill "$(cat /run/server.pid)" ;;
esac
`,
  once: '#!/bin/sh\n[ $1 = stop ] || { echo once >>/run/starts; sleep 2 >&- 2>&- & }\n',
};

async function run(pair: Pair, sections: string): Promise<void> {
  const files = {...pair.files(), ...scripts, 'web.conf': head + sections};
  for (const node of pair.cluster.nodes) node.configure(files);
  await pair.start();
  await pair.untilRuns('node1', 'node2');
}

const shell = (pair: Pair, line: string): Promise<string> =>
  pair.node('node1').must(['sh', '-c', line]);

const untilLevel = (pair: Pair, wanted: string) =>
  waitFor(`the status is ${wanted}`, async () => {
    const status = await pair.status('node1');
    if (status.level !== wanted) throw new Error(`${status.level}: ${status.summary}`);
    return status;
  });

pairTest('a server that has died or was stopped is started again', {}, async (pair) => {
  await run(pair, unchecked('once', 'app#1') + unchecked('server', 'app#2'));
  const starts = async () => (await shell(pair, 'cat /run/starts')).trim().split('\n');
  const untilWatched = () =>
    waitFor('the server is watched', async () => {
      const pid = (await shell(pair, 'cat /run/server.pid')).trim();
      return JSON.stringify(await askView(pair.node('node1'))).includes(`"process ${pid}"`);
    });
  for (const [index, signal] of ['KILL', 'STOP'].entries()) {
    await untilWatched();
    await shell(pair, `kill -${signal} "$(cat /run/server.pid)"`);
    await waitFor('the server is started again', async () => (await starts()).length > index + 2);
  }
  await untilWatched();
  await pair.must('node1', 'switch', 'web');
  await pair.untilRuns('node2', 'node1');
  expect(await starts()).toEqual(['once', 'server', 'server', 'server']);
});

pairTest('a UDP server is not OK while it answers from another address', {}, async (pair) => {
  const socat = (port: number, rid: string, how: string): string =>
    `[${rid}]\ntype = simple\nstart = socat ${how.replace('PORT', String(port))}\n`;
  const sink = socat(514, 'app#1', '-u UDP4-RECV:PORT /dev/null');
  await pair.cluster.network.plug('client', 99);
  await run(pair, sink + socat(1194, 'app#2', 'UDP4-RECVFROM:PORT,fork EXEC:cat'));
  const client = ['ip', 'netns', 'exec', pair.cluster.network.namespaceOf('client'), 'sh', '-c'];
  const ask = async (to: string): Promise<boolean> => {
    const line = `echo hello | socat -t 1 - UDP4:${to}`;
    return (await runCommand([...client, line], {deadlineMs: 10_000})).stdout.includes('hello');
  };
  const tables = (): Promise<string> => shell(pair, 'nft list tables');
  await waitFor('the answers are watched', async () => (await tables()).includes('ha_udp_'));

  // Neither a server that never answers nor a client of the node's own address is a fault.
  await ask(`${address}:514`);
  await waitFor("the node's address is served", () => ask('10.50.0.1:1194'));
  await sleep(7_000);
  await untilLevel(pair, 'OK');

  expect(await ask(`${address}:1194`)).toBe(false);
  const {codes, summary} = await untilLevel(pair, 'ALARM');
  expect([codes, summary]).toEqual([['NOT_SERVING'], expect.stringContaining('port 1194')]);

  const bound = `app#2.start=socat UDP4-RECVFROM:1194,bind=${address},fork EXEC:cat`;
  await pair.must('node1', 'config', 'set', 'web', '--kw', bound);
  await pair.must('node1', 'apply', '--yes');
  await pair.must('node1', 'restart', 'web', '--rid', 'app#2');
  await waitFor('the service address is served', () => ask(`${address}:1194`));
  await untilLevel(pair, 'OK');
  await pair.must('node1', 'stop', 'web');
  await waitFor('the watch has ended', async () => !(await tables()).includes('ha_udp_'));
});

pairTest('a file into which a password is written becomes private', {}, async (pair) => {
  await pair.start();
  await pair.untilRuns('node1', 'node2');
  await shell(pair, 'cd /etc/ha; chmod 644 *.conf; echo environment = DB_PW=staple >>web.conf');
  await pair.must('node1', 'apply', '--yes');
  for (const node of pair.cluster.nodes) {
    const modes = await node.must(['stat', '-c', '%a', '/etc/ha/web.conf', '/etc/ha/cluster.conf']);
    expect(modes).toBe('600\n644\n');
  }
});
