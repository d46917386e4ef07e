/** What is called running and does not serve: it is said, and by itself no more than is known. */

import {describe, expect} from 'vitest';
import {waitFor} from './harness/wait-for.ts';
import {pairTest, type Pair} from './kit/pair.ts';

/** An init script by the book: 2 is a program that died and left its lock file. */
const script = `#!/bin/sh
f=/run/up-$HA_SERVICE
case "$1" in
start) touch $f $f.lock ;;
stop) rm -f $f $f.lock ;;
status)
  [ -e $f.hangs ] && sleep 60
  [ -e $f ] && exit 0
  [ -e $f.lock ] && exit 2
  exit 3 ;;
esac
`;

const head = '[DEFAULT]\nnodes = node1 node2\nmonitor = 1s\ncheck_timeout = 1s\n';
const app = '[app#1]\nscript = /etc/ha/by-the-book\nstart = yes\nstop = yes\ncheck = yes\n';
const extra = {
  'by-the-book': script,
  'dead.conf': `${head}restarts = 0\nmonitor_action = none\n${app}`,
  'hung.conf': `${head}timeout_fails = no\n${app}`,
  'readonly.conf': `${head}[fs#1]\ntype = tmpfs\ndev = shm\nmnt = /srv/readonly\n`,
};

async function untilRuns(pair: Pair, service: string, node: string): Promise<void> {
  await waitFor(`${service} runs on ${node}`, async () => {
    const state = (await pair.status(node)).stateOf(service, node);
    if (state !== 'STARTED') throw new Error(`${service} is ${state} on ${node}`);
    return true;
  });
}

/** Both nodes say so: who looks at the other one must see it too. */
async function untilCodes(pair: Pair, codes: readonly string[]): Promise<void> {
  for (const name of ['node1', 'node2']) {
    await waitFor(`the alarms on ${name} are ${codes.join(' and ') || 'over'}`, async () => {
      const found = (await pair.status(name)).codes;
      if (found.toSorted().join() !== codes.join()) throw new Error(`alarms: ${found.join()}`);
      return true;
    });
  }
}

/** What monitoring gets to see of one service. */
const checked = async (pair: Pair, service: string): Promise<number | null> =>
  (await pair.ha('node1', 'status', '--check', service)).code;

/** In the journal, once it has the end of the last alarm. */
function alarmsTold(pair: Pair, service: string): Promise<readonly string[]> {
  return waitFor(`the journal has the end of the alarm of ${service}`, async () => {
    const text = await pair.must('node1', 'events', '--json', '--service', service);
    const told = text
      .split('\n')
      .filter(Boolean)
      .map((line) => JSON.parse(line) as {kind: string; data: {code?: string; raised?: boolean}})
      .filter(({kind}) => kind === 'alarm')
      .map(({data}) => `${data.code} ${data.raised === true ? 'raised' : 'over'}`);
    return told.at(-1)?.endsWith('over') === true ? told : null;
  });
}

describe('a running service', () => {
  const title = 'that is dead, hangs or turned read-only is no OK';
  pairTest(title, {extra}, async (pair) => {
    await pair.start();
    for (const service of ['dead', 'hung', 'readonly']) await untilRuns(pair, service, 'node1');
    await untilCodes(pair, []);
    await waitFor('node2 is ready for hung', async () => (await checked(pair, 'hung')) === 0);
    const on = (command: string): Promise<string> => pair.node('node1').must(['sh', '-c', command]);

    await on('rm /run/up-dead');
    await untilCodes(pair, ['RESOURCE_BROKEN']);
    expect([await checked(pair, 'dead'), await checked(pair, 'hung')]).toEqual([2, 0]);

    await on('touch /run/up-hung.hangs');
    await untilCodes(pair, ['RESOURCE_BROKEN', 'RESOURCE_UNKNOWN']);
    expect(await checked(pair, 'hung')).toBe(2);

    await on('touch /run/up-dead; rm /run/up-hung.hangs');
    await untilCodes(pair, []);
    expect(await alarmsTold(pair, 'dead')).toEqual([
      'RESOURCE_BROKEN raised',
      'RESOURCE_BROKEN over',
    ]);
    expect(await alarmsTold(pair, 'hung')).toEqual([
      'RESOURCE_UNKNOWN raised',
      'RESOURCE_UNKNOWN over',
    ]);

    // What the kernel does after an error of the disk, and only then another node can help.
    await on('mount -o remount,ro /srv/readonly');
    await untilRuns(pair, 'readonly', 'node2');
    const status = await pair.status('node1');
    expect(['dead', 'hung'].map((name) => status.stateOf(name, 'node1'))).toEqual([
      'STARTED',
      'STARTED',
    ]);
  });
});
