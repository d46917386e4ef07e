/** A real web server: as an application of its own, and looked after by its OCF agent. */

import {execFile} from 'node:child_process';
import {existsSync} from 'node:fs';
import {readFile} from 'node:fs/promises';
import {join} from 'node:path';
import {promisify} from 'node:util';
import {afterEach, beforeEach, describe, expect, test} from 'vitest';
import type {ServiceConfig} from '../../src/config/types.ts';
import {createRegistry} from './all-drivers.ts';
import {nodeName} from '../../src/base/common/ids.ts';
import {accept, twoLinks} from '../config/support.ts';
import {eventually} from '../eventually.ts';
import {makeRig, type Rig} from '../failover/io/rig.ts';
import {makeFolder, type Folder} from './scripts.ts';

const call = promisify(execFile);
const nginx = '/usr/sbin/nginx';
let folder: Folder;
let rig: Rig;
let socket: string;
let conf: string;

beforeEach(async () => {
  folder = await makeFolder();
  socket = join(folder.path, 'socket');
  conf = await folder.file(
    'nginx.conf',
    `user root;\npid ${folder.path}/pid;\nerror_log ${folder.path}/log;\nevents {}\n` +
      `http { access_log off; server { listen unix:${socket}; return 200 'well'; } }\n`,
  );
  rig = makeRig();
});
afterEach(async () => {
  await rig.runner.close();
  await folder.remove();
});

/** Its processes are found by its name, among all that tests have started on this machine. */
function service(section: string): ServiceConfig {
  const text = `[DEFAULT]\nnodes = node1 node2\n${section}`;
  return accept({'cluster.conf': twoLinks, [`nginx${process.pid}.conf`]: text}).services[0]!;
}

async function page(): Promise<string> {
  const words = ['--silent', '--unix-socket', socket, 'http://web/'];
  return (await call('curl', words).catch(() => ({stdout: 'silence'}))).stdout;
}

describe.skipIf(process.getuid?.() !== 0 || !existsSync(nginx))('nginx', () => {
  test.each([
    [
      'as an application',
      () =>
        `[app#1]\nstart = ${nginx} -c ${conf}\nstop = ${nginx} -c ${conf} -s quit\n` +
        `check = /usr/bin/curl --silent --unix-socket ${socket} http://web/\n` +
        'retcodes = 0:up 7:down\n',
    ],
    ['under its agent', () => `[ocf#1]\ntype = nginx\nconfigfile = ${conf}\nhttpd = ${nginx}\n`],
  ])('%s serves while the service is up, and not after', {timeout: 60_000}, async (_, text) => {
    const web = service(text());
    expect(await rig.runner.probe(web)).toMatchObject({state: 'down'});
    expect(await rig.run(web)).toMatchObject({kind: 'done', clean: true});
    expect(await page()).toBe('well');
    expect(await rig.runner.probe(web)).toMatchObject({state: 'up'});
    expect(await rig.run(web, 'stop')).toMatchObject({kind: 'done', clean: true});
    expect(await page()).toBe('silence');
    expect(await rig.runner.probe(web)).toMatchObject({state: 'down'});
  });

  test('in the foreground says why it has given up, and the start waits no longer', async () => {
    // nginx tries for some seconds to bind a socket whose file exists.
    await folder.file('socket', '');
    const start = `${nginx} -c ${conf} -g 'daemon off;'`;
    const web = service(
      `[app#1]\ntype = simple\nstart = ${start}\ncheck = /bin/false\n` +
        'start_timeout = 1h\nsettle_timeout = 1h\n',
    );
    const environment = {HA_RUN: folder.path, HA_STATE: folder.path};
    const {driverFor} = createRegistry({node: nodeName('node1'), environment});
    const own = makeRig({driverFor});
    try {
      const outcome = await own.run(web);
      expect(outcome).toMatchObject({kind: 'failed', clean: true});
      expect(outcome.detail).toContain(`bind() to unix:${socket} failed`);
    } finally {
      await own.runner.close();
    }
  });

  test('in the foreground is found again by the next daemon, though it hides', async () => {
    const start = `${nginx} -c ${conf} -g 'daemon off;'`;
    const web = service(`[app#1]\ntype = simple\nstart = ${start}\n`);
    const environment = {HA_RUN: folder.path, HA_STATE: folder.path};
    const daemon = (): Rig => {
      const {driverFor} = createRegistry({node: nodeName('node1'), environment});
      return makeRig({driverFor});
    };
    const [first, next] = [daemon(), daemon()];
    try {
      expect(await first.run(web)).toMatchObject({kind: 'done'});
      expect(await page()).toBe('well');
      const master = (await folder.read('pid')).trim();
      const environ = (): Promise<string> => readFile(`/proc/${master}/environ`, 'latin1');
      await eventually(async () => expect(await environ()).not.toContain('HA_ACTION=start'));
      expect(await next.runner.probe(web)).toMatchObject({state: 'up'});
      // Its workers alone are not the program, but they are still its own.
      process.kill(Number(master), 'SIGKILL');
      await eventually(async () => {
        const {resources} = await next.runner.probe(web);
        expect(resources).toMatchObject([{state: 'unknown', code: 'degraded', broken: true}]);
      });
      expect(await next.run(web, 'stop')).toMatchObject({kind: 'done', clean: true});
      expect(await page()).toBe('silence');
      expect(await next.runner.probe(web)).toMatchObject({state: 'down'});
    } finally {
      await Promise.all([first, next].map((one) => one.runner.close()));
    }
  });
});
