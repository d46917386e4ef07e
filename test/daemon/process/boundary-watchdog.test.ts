/** A watchdog of a FIFO, whose reader says what a driver would see, in a daemon that errs. */

import {execFileSync, spawn} from 'node:child_process';
import {readFileSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {expect, test} from 'vitest';
import {serviceName} from '../../../src/base/common/ids.ts';
import {eventually} from '../../eventually.ts';
import {patient, Site} from '../harness.ts';
import {order, plantable} from './plants.ts';

/** Nothing but the daemon itself would end, whatever became of the service. */
const watchdogOf = (fifo: string): string => `[watchdog]
device = ${fifo}
assume = external-watchdog
self_fence = exit
`;

test('a watchdog that could not be fed or disarmed is fed and disarmed after all', async () => {
  const site = await Site.create(patient);
  const fifo = join(site.path, 'wd');
  execFileSync('mkfifo', [fifo]);
  let heard = '';
  // Opened for writing too: so it is there also after the daemon has closed it once.
  const reader = spawn('/bin/sh', ['-c', 'exec cat <>"$1"', 'sh', fifo]);
  reader.stdout.setEncoding('latin1').on('data', (text: string) => (heard += text));
  try {
    site.writeCluster(watchdogOf(fifo));
    const path = join(site.conf, 'cluster.conf');
    writeFileSync(path, readFileSync(path, 'utf8').replace('class = none', 'class = data'));
    const node1 = site.daemon('node1', plantable(site));
    await Promise.all([node1.up(), site.daemon('node2').up()]);
    const web = serviceName('web');
    await node1.reaches(web, 'FROZEN_STOP');
    await node1.command({verb: 'unfreeze', scope: {kind: 'service', service: web}});
    await node1.reaches(web, 'STARTED');
    await node1.says('watchdog-armed');
    const only = ['Watchdog.feed', 'Watchdog.release'];
    await order(site, node1, {plant: 'arbitration/io/', only});
    await node1.says('planted in Watchdog.feed');
    const fed = heard.length;
    await eventually(() => expect(heard.length).toBeGreaterThan(fed), 30_000);
    await node1.command({verb: 'stop', service: web});
    await node1.says('planted in Watchdog.release');
    await node1.says('watchdog-released');
    await eventually(() => expect(heard).toMatch(/\0V$/));
  } finally {
    await site.remove();
    reader.kill('SIGKILL');
  }
}, 120_000);
