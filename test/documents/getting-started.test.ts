/**
 * The session of OpenSVC's getting started guide, with its service file, its commands and its
 * lines: copy of the files, stop, relocation by hand, a failover that nobody orders, and the
 * refusal of a conflict. Mount points and the address are the test's own, LVM is emulated.
 */

import {chmodSync, mkdirSync, symlinkSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {describe, expect} from 'vitest';
import {gettingStarted} from '../config/support.ts';
import {naming} from '../naming.ts';
import type {CommandResult} from '../cluster/harness/command.ts';
import {must} from '../cluster/harness/command.ts';
import {projectRoot} from '../cluster/harness/node.ts';
import {chapter, checked, happens, intended} from '../cluster/harness/session.ts';
import {waitFor} from '../cluster/harness/wait-for.ts';
import {bmcFences} from '../cluster/kit/bmc-fences.ts';
import {logLines} from '../cluster/kit/log-lines.ts';
import {Lvm} from '../cluster/kit/lvm.ts';
import {pairTest, type Pair, type PairOptions} from '../cluster/kit/pair.ts';

const service = 'p26.opensvc.com';
const address = '10.50.0.126';
const init = '/srv/svc1/app/init.d';
const typed = {isTyped: true};
const volumes = ['lvappsvc1', 'lvdatasvc1'] as const;
const serviceFile = gettingStarted.replaceAll('mnt = /svc1', 'mnt = /srv/svc1');

/** A node that is dead for certain need not be given the time to fence us first. */
const options: PairOptions = {
  ...bmcFences,
  links: 1,
  fence: (node) => [...bmcFences.fence(node), 'delay = 2s'],
};

const webserver = `
import {readFileSync} from 'node:fs';
import {createServer} from 'node:http';
const page = () => readFileSync('/srv/svc1/data/index.html');
createServer((_, answer) => answer.end(page())).listen(8080);
`;

const launcher = `#!/bin/sh
case $1 in
start)
  setsid ${process.execPath} /srv/svc1/app/webserver.mjs >/dev/null 2>&1 </dev/null &
  echo $! >/run/web ;;
stop)
  kill "$(cat /run/web)" || exit
  while kill -0 "$(cat /run/web)" 2>/dev/null; do sleep 0.01; done
  rm /run/web ;;
info) echo "Name: webserver" ;;
status) [ -s /run/web ] && kill -0 "$(cat /run/web)" ;;
esac
`;

class Guide {
  readonly pair: Pair;
  readonly #lvm: Lvm;
  readonly #devices = new Map<string, readonly string[]>();

  private constructor(pair: Pair, lvm: Lvm) {
    this.pair = pair;
    this.#lvm = lvm;
  }

  /** Two volumes with what the guide puts there, and the three names on the first node alone. */
  static async prepare(pair: Pair): Promise<Guide> {
    const guide = new Guide(pair, await Lvm.install(pair.cluster, 'vgsvc1'));
    guide.#lvm.set({tags: [], volumes});
    const {shared, nodes} = pair.cluster;
    const folder = join(shared, 'lvappsvc1', 'init.d');
    mkdirSync(folder, {recursive: true});
    mkdirSync(join(shared, 'lvdatasvc1'));
    writeFileSync(join(shared, 'lvappsvc1', 'webserver.mjs'), webserver);
    writeFileSync(join(shared, 'lvdatasvc1', 'index.html'), 'It Works !');
    writeFileSync(join(folder, 'weblauncher'), launcher);
    chmodSync(join(folder, 'weblauncher'), 0o755);
    for (const volume of volumes) {
      const image = join(shared, `${volume}.img`);
      await must(['truncate', '-s', '8M', image]);
      await must(['mkfs.ext3', '-qF', '-d', join(shared, volume), image]);
    }
    for (const node of nodes) {
      const attach = volumes.map((volume) =>
        must(['losetup', '--find', '--show', '--direct-io=on', join(shared, `${volume}.img`)]),
      );
      guide.#devices.set(
        node.name,
        (await Promise.all(attach)).map((path) => path.trim()),
      );
      await guide.#plug(node.name);
    }
    pair.node('node1').configure({[`${service}.env`]: serviceFile});
    symlinkSync(init, join(pair.node('node1').directory, `conf/${service}.d`));
    return guide;
  }

  /** What is below the agent: volumes, the name of the address, and the old commands. */
  async #plug(name: string): Promise<void> {
    const numbers = this.#devices.get(name)!.map((path) => path.replace('/dev/loop', ''));
    const lines = [
      'set -e',
      ...volumes.map((volume, at) => `mknod /dev/mapper/vgsvc1-${volume} b 7 ${numbers[at]}`),
      'mount -t tmpfs none /srv',
      `echo '${address} ${service}' >> /etc/hosts`,
      "printf '10.50.0.%s node%s\\n' 1 1 2 2 >> /etc/hosts",
      'mkdir /run/bin',
      `ln -s ${join(projectRoot, 'bin/ha')} /run/bin/svcmgr`,
      'ln -s /run/bin/svcmgr /run/bin/nodemgr',
      `ln -s /run/bin/svcmgr /run/bin/${service}`,
    ];
    await this.pair.node(name).must(['sh', '-c', lines.join('\n')]);
  }

  /** `p26.opensvc.com WORDS` on that node. */
  run(name: string, ...words: readonly string[]): Promise<CommandResult> {
    return this.pair
      .node(name)
      .exec([`/run/bin/${service}`, ...words], {...typed, deadlineMs: 60_000});
  }

  /**
   * The tree, without what our own page has below it, once the other node has said which files it
   * has, and all links are up.
   */
  tree(name: string): Promise<string> {
    return waitFor(`${name} has compared its files with the other node's`, async () => {
      const nodes = Object.values((await this.pair.status(name)).nodes);
      if (nodes.some(({state}) => state !== 'alive')) throw new Error('a link is not up yet');
      const {stdout} = await this.run(name, 'print', 'status');
      const tree = stdout.split('\n\n')[0]!;
      if (/sync#i0 +\.+ n\/a/.test(tree)) throw new Error(tree);
      return tree;
    });
  }

  async untilState(name: string, state: string): Promise<void> {
    await waitFor(`${service} is ${state} on ${name}`, async () => {
      const seen = (await this.pair.status(name)).stateOf(service, name);
      if (seen !== state) throw new Error(`it is ${seen}`);
      return true;
    });
  }

  /** What the webserver answers to a client on that node. */
  async page(name: string): Promise<string> {
    const code = `fetch('http://${service}:8080').then((r) => r.text()).then(console.log)`;
    const ask = [process.execPath, '-e', code];
    const page = await waitFor(`the web server answers a client on ${name}`, () =>
      this.pair.node(name).must(ask),
    );
    happens(`A client on ${name} requests the web page, and receives "${page.trim()}".`);
    return page;
  }
}

describe("OpenSVC's getting started guide", () => {
  pairTest('works as it is written', options, async (pair) => {
    const guide = await Guide.prepare(pair);
    await pair.start();
    chapter(
      "Run OpenSVC's Getting Started guide with understudy",
      "The guide's service is a web server with an IP address and two file systems on LVM. " +
        'Its file is only on node1 so far. Both daemons are running, fencing is configured, ' +
        "and OpenSVC's commands are links to `ha`.",
    );
    await guide.untilState('node1', 'STOPPED');
    expect((await guide.tree('node1')).split('\n')).toEqual([
      'p26.opensvc.com',
      'overall                   down',
      '|- avail                  down',
      '|  |- vg#0           .... down     vgsvc1',
      '|  |- fs#0           .... down     /dev/mapper/vgsvc1-lvappsvc1@/srv/svc1/app',
      '|  |- fs#1           .... down     /dev/mapper/vgsvc1-lvdatasvc1@/srv/svc1/data',
      '|  |- ip#0           .... down     p26.opensvc.com@eth0',
      "|  '- app            .... n/a      app",
      '|- sync                   warn',
      naming("|  '- sync#i0        .... warn     rsync", 'drpnodes, nodes'),
      naming('#', 'passive'),
      "'- hb                     up",
      "   '- hb#1           .... up       eth0:239.192.71.1:10000",
    ]);

    chapter('Copy the service file to node2, and start the service');
    const svcmgr = ['/run/bin/svcmgr', '-s', service, 'syncnodes', '--force'];
    expect(await pair.node('node1').must(svcmgr, typed)).toContain(`${service}.env: new`);
    await guide.untilState('node1', 'STARTED');

    // The launcher is linked while the service runs, and the next start calls it.
    const links = 'for n in S10 K90 C10; do ln -s weblauncher ${n}weblauncher; done';
    await pair.node('node1').must(['sh', '-c', `cd ${init}; ${links}`], typed);
    await waitFor(
      'the daemon accepts the start',
      async () => (await guide.run('node1', 'start')).code === 0,
    );
    expect(await guide.page('node2')).toBe('It Works !\n');
    const stopped = await guide.run('node1', 'stop');
    expect([stopped.code, logLines(stopped)]).toMatchInlineSnapshot(`
      [
        0,
        "INFO    P26.OPENSVC.COM.APP     spawn: /etc/ha/p26.opensvc.com.d/K90weblauncher stop
      INFO    P26.OPENSVC.COM.APP     stop done in TIME - ret 0
      INFO    P26.OPENSVC.COM.FS#1    umount /srv/svc1/data
      INFO    P26.OPENSVC.COM.FS#0    umount /srv/svc1/app
      INFO    P26.OPENSVC.COM.VG#0    vgchange -a n vgsvc1
      INFO    P26.OPENSVC.COM.VG#0    output: 0 logical volume(s) in volume group "vgsvc1" now active
      INFO    P26.OPENSVC.COM.VG#0    vgchange --deltag @node1 vgsvc1
      INFO    P26.OPENSVC.COM.VG#0    output: Volume group "vgsvc1" successfully changed
      INFO    P26.OPENSVC.COM.IP#0    ip addr del 10.50.0.126/24 dev eth0
      ",
      ]
    `);

    const plan = await pair.node('node1').must(['ha', 'start', service, '--dry-run'], typed);
    expect(plan.split('\n').filter((line) => /^ *[a-z]+(?:#\d)?: /.test(line))).toEqual([
      '       ip#0: ping -n -q -c 1 -w 1 10.50.0.126',
      naming('ip#0: # ARP', 'eth0', '10.50.0.126', 3),
      '       ip#0: ip addr add 10.50.0.126/24 brd + dev eth0',
      naming('ip#0: # gratuitous ARP', '10.50.0.126', 'eth0'),
      '       vg#0: vgchange --addtag @node1 vgsvc1',
      '       vg#0: vgchange -a y vgsvc1',
      '       fs#0: e2fsck -p /dev/mapper/vgsvc1-lvappsvc1',
      '       fs#0: mount -t ext3 /dev/mapper/vgsvc1-lvappsvc1 /srv/svc1/app',
      '       fs#1: e2fsck -p /dev/mapper/vgsvc1-lvdatasvc1',
      '       fs#1: mount -t ext3 /dev/mapper/vgsvc1-lvdatasvc1 /srv/svc1/data',
      naming('app: # /etc/ha/p26.opensvc.com.d/S* start', '/srv/svc1/app'),
    ]);

    chapter('Move the service to node2 manually');
    await pair.untilSeen('node2', 'node1', 'FROZEN_STOP', service);
    const started = await guide.run('node2', 'start');
    expect([started.code, logLines(started)]).toMatchInlineSnapshot(`
      [
        0,
        "INFO    P26.OPENSVC.COM.IP#0    checking 10.50.0.126 availability
      INFO    P26.OPENSVC.COM.IP#0    ip addr add 10.50.0.126/24 brd + dev eth0
      INFO    P26.OPENSVC.COM.IP#0    gratuitous ARP for 10.50.0.126 on eth0
      INFO    P26.OPENSVC.COM.VG#0    vgchange --addtag @node2 vgsvc1
      INFO    P26.OPENSVC.COM.VG#0    output: Volume group "vgsvc1" successfully changed
      INFO    P26.OPENSVC.COM.VG#0    vgchange -a y vgsvc1
      INFO    P26.OPENSVC.COM.VG#0    output: 2 logical volume(s) in volume group "vgsvc1" now active
      INFO    P26.OPENSVC.COM.FS#0    create missing mountpoint /srv/svc1/app
      INFO    P26.OPENSVC.COM.FS#0    e2fsck -p /dev/mapper/vgsvc1-lvappsvc1
      INFO    P26.OPENSVC.COM.FS#0    output: /dev/mapper/vgsvc1-lvappsvc1: clean, ...
      INFO    P26.OPENSVC.COM.FS#0    mount -t ext3 /dev/mapper/vgsvc1-lvappsvc1 /srv/svc1/app
      INFO    P26.OPENSVC.COM.FS#1    create missing mountpoint /srv/svc1/data
      INFO    P26.OPENSVC.COM.FS#1    e2fsck -p /dev/mapper/vgsvc1-lvdatasvc1
      INFO    P26.OPENSVC.COM.FS#1    output: /dev/mapper/vgsvc1-lvdatasvc1: clean, ...
      INFO    P26.OPENSVC.COM.FS#1    mount -t ext3 /dev/mapper/vgsvc1-lvdatasvc1 /srv/svc1/data
      INFO    P26.OPENSVC.COM.APP     spawn: /etc/ha/p26.opensvc.com.d/S10weblauncher start
      INFO    P26.OPENSVC.COM.APP     start done in TIME - ret 0
      ",
      ]
    `);
    expect((await guide.tree('node2')).split('\n')).toEqual([
      'p26.opensvc.com',
      'overall                   up',
      '|- avail                  up',
      '|  |- vg#0           .... up       vgsvc1',
      '|  |- fs#0           .... up       /dev/mapper/vgsvc1-lvappsvc1@/srv/svc1/app',
      '|  |- fs#1           .... up       /dev/mapper/vgsvc1-lvdatasvc1@/srv/svc1/data',
      '|  |- ip#0           .... up       p26.opensvc.com@eth0',
      "|  '- app            .... up       app",
      '|- sync                   up',
      naming("|  '- sync#i0        .... up       rsync", 'drpnodes, nodes'),
      "'- hb                     up",
      "   '- hb#1           .... up       eth0:239.192.71.1:10000",
    ]);
    expect(await guide.page('node1')).toBe('It Works !\n');
    checked("A stop and a start run the same commands as in OpenSVC's guide, in the same order.");

    chapter(
      'Add start scripts to the running service',
      'Another start runs only the scripts that are new, and does not restart the web server.',
    );
    const add = (name: string, line: string): Promise<string> =>
      pair
        .node('node2')
        .must(['sh', '-c', `cd ${init}; touch ${name}; chmod +x ${name}; cat >${name}`], {
          ...typed,
          input: `#!/bin/sh\n${line}\n`,
        });
    const pid = await pair.node('node2').must(['cat', '/run/web']);
    await add('S05added', 'echo called >>/run/added');
    for (let count = 0; count < 2; count += 1) {
      expect((await guide.run('node2', 'start')).code).toBe(0);
      expect(await pair.node('node2').must(['cat', '/run/added'])).toBe('called\n');
    }
    await add('S06broken', 'exit 1');
    const broken = await intended('The new script exits with an error.', () =>
      guide.run('node2', 'start'),
    );
    expect(broken).toMatchObject({code: 1, stderr: naming('S06broken')});
    await pair.node('node2').must(['rm', `${init}/S06broken`], typed);
    expect(await pair.node('node2').must(['cat', '/run/web'])).toBe(pid);
    await pair.untilSeen('node1', 'node2', 'STARTED', service);
    const twice = await intended('The service is already running on node2.', () =>
      guide.run('node1', 'start'),
    );
    expect([twice.code, twice.stderr]).toEqual([
      106,
      naming('STARTED on node2', `ha switch ${service} --to node1`, `ha explain ${service}`),
    ]);
    checked('A second start is refused while the service runs on the other node.');

    chapter('Add a second heartbeat link');
    const set = ['/run/bin/nodemgr', 'set', '--param', 'hb#2.type', '--value', 'unicast'];
    for (const words of [set, ['ha', 'apply']]) await pair.node('node1').must(words, typed);
    await waitFor('hb#2 is up', async () => / hb#2 +\.+ up /.test(await guide.tree('node2')));
    checked('`nodemgr set` adds a heartbeat link to the running cluster.');

    chapter('A power cut with fencing: unattended failover');
    await pair.untilKnown('node1');
    await pair.powerOff('node2');
    await guide.untilState('node1', 'STARTED');
    happens('node1 has fenced node2 and taken over, without any command from the operator.');
    expect(await guide.page('node1')).toBe('It Works !\n');
    checked('After a power cut, the other node fences the failed one and serves the same page.');

    chapter('An IP address conflict');
    await guide.run('node1', 'stop', '--node', 'node1');
    const other = pair.cluster.network.namespaceOf('sw');
    await must(['ip', '-n', other, 'addr', 'add', `${address}/24`, 'dev', 'br0']);
    happens("Another machine takes the service's IP address.");
    const refused = await intended('The address is in use.', () => guide.run('node1', 'start'));
    expect(refused.code).toBe(1);
    expect(logLines(refused).split('\n').slice(0, 4)).toEqual([
      `INFO    P26.OPENSVC.COM.IP#0    checking ${address} availability`,
      naming(/^INFO +P26.OPENSVC.COM.IP#0 /, address, 'MAC', 'eth0'),
      naming(/^ERROR +P26.OPENSVC.COM /, "'start'", 'ip#0 conflict'),
      naming(/^INFO +P26.OPENSVC.COM /, 'skip rollback'),
    ]);
    expect(refused.stderr).toEqual(naming(`ip#0 conflict: ${address}`));
    checked('If the address is in use, the start is aborted before it touches any disk.');
  });
});
