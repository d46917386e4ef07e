/** What wakes the active node of an idle pair with one address, beside the packets. */

import {readdirSync, readFileSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {expect} from 'vitest';
import {projectRoot} from '../tidy/files.ts';
import {waitFor} from './harness/wait-for.ts';
import {pairTest, serviceName} from './kit/pair.ts';

const beatsPerSecond = 2.5;
/** Two rounds of what is done every 5 s. */
const spanSeconds = 10;
const most = {
  /** Two for each heartbeat, one for the connections, and one for all that is rarer. */
  timers: 2 * beatsPerSecond + 2,
  /** Every 5 s a dozen for the files of the configuration, and four for the connections. */
  callsInThreads: 4,
  /** Its sign of life, and at most one deadline that had moved. */
  guard: 2,
};

/** Each second it adds a line with the callbacks so far, without its own. */
const counter = (file: string): string => `import {createHook} from 'node:async_hooks';
import {appendFileSync} from 'node:fs';
const counts = {timers: 0, callsInThreads: 0};
setInterval(() => appendFileSync('${file}', JSON.stringify(counts) + '\\n'), 1000).unref();
const timers = new Set();
createHook({
  init(id, type) {
    if (type === 'Timeout') timers.add(id);
    if (/^(FSREQ|sendto$|recv$)/.test(type)) counts.callsInThreads += 1;
  },
  before(id) {
    if (timers.has(id)) counts.timers += 1;
  },
}).enable();`;

const service = '[DEFAULT]\nnodes = node1 node2\nclass = address\n';
const address = '[ip#1]\nipname = 10.50.0.100\nipdev = eth0\n';

pairTest('an idle daemon and its guard wake rarely', {disk: 'none'}, async (pair) => {
  const files = {...pair.files(), [`${serviceName}.conf`]: `${service}${address}`};
  for (const node of pair.cluster.nodes) node.configure(files);
  const [file, owner] = [join(pair.cluster.shared, 'counts'), pair.node('node1')];
  writeFileSync(`${file}.mjs`, counter(file));
  const main = join(projectRoot, 'dist/daemon/main.js');
  await pair.startAs('node1', [process.execPath, '--import', `${file}.mjs`, main]);
  await pair.start('node2');
  await pair.untilState('node1', 'STARTED');
  await pair.untilPeer('node1', 'node2', 'alive');

  const socket = readdirSync(owner.path('/run/ha')).find((name) => /^guard\.\d+$/.test(name))!;
  const status = owner.path(`/proc/${socket.slice('guard.'.length)}/status`);
  const looks = new Map<number, typeof most>();
  // What follows the start takes its time, so any span counts.
  await waitFor('a span within the limits', () => {
    const lines = readFileSync(file, 'utf8').trim().split('\n');
    if (looks.has(lines.length)) throw new Error(JSON.stringify([...looks].slice(-spanSeconds)));
    const guard = Number(/^voluntary\w+:\s+(\d+)/m.exec(readFileSync(status, 'utf8'))![1]);
    const now = {...(JSON.parse(lines.at(-1)!) as typeof most), guard};
    looks.set(lines.length, now);
    const before = looks.get(lines.length - spanSeconds);
    for (const key of ['timers', 'callsInThreads', 'guard'] as const) {
      const count = now[key] - (before?.[key] ?? -Infinity);
      expect(count / spanSeconds, key).toBeLessThanOrEqual(most[key]);
    }
    return true;
  });
});
