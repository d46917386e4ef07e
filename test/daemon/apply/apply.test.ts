/** `ha apply` and the generations, on two daemons that run. Each test goes on from the last. */

import {chmodSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync} from 'node:fs';
import {
  existsSync,
  lstatSync,
  statSync,
  symlinkSync,
  truncateSync,
  watch,
  writeFileSync,
} from 'node:fs';
import {join} from 'node:path';
import {afterAll, beforeAll, describe, expect, test} from 'vitest';
import type {ApplyReport} from '../../../src/operator/control/apply-types.ts';
import {eventually} from '../../eventually.ts';
import {freePorts} from '../../free-port.ts';
import {naming} from '../../naming.ts';
import {secret, type Site} from '../harness.ts';
import {canMount, smallDisk, type SmallDisk} from '../small-disk.ts';
import {startPair, type Machine} from './pair.ts';

let site: Site;
let one: Machine;
let two: Machine;
let disk: SmallDisk | null = null;

beforeAll(async () => {
  disk = canMount ? smallDisk(256) : null;
  ({site, one, two} = await startPair(disk === null ? {} : {conf: join(disk.path, 'conf')}));
}, 120_000);
afterAll(async () => {
  await site.remove();
  disk?.remove();
});

const app = (more = ''): string => `[DEFAULT]
nodes = node1 node2
class = none
[app#1]
script = run
start = yes
stop = yes
check = yes
${more}`;

const script = (version: number): string => `#!/bin/sh
# version ${version}
up=${site.path}/app.up.$HA_NODE
case $1 in
start) echo start >> ${site.path}/app.calls; touch $up ;;
stop) echo stop >> ${site.path}/app.calls; rm -f $up ;;
*) test -f $up || exit 3 ;;
esac
`;

const states = ({nodes}: ApplyReport): readonly string[] =>
  nodes.map(({node, state, code}) => [node, state, code ?? []].flat().join(' '));
const hidden = (machine: Machine): readonly string[] =>
  readdirSync(machine.path('')).filter((name) => name.startsWith('.'));
const head = async (): Promise<number> => (await one.history()).at(-1)!.number;

describe('ha apply', {timeout: 120_000}, () => {
  test('has nothing to do where the files are in force', async () => {
    expect(await one.report()).toMatchObject({exit: 0, result: 'unchanged', generation: 1});
  });

  test('carries a service with its script and secrets, and leaves what is per node', async () => {
    one.write('app.conf', app('[env]\npassword = hunter2\nfile@node1 = {etc}/secrets/own\n'));
    one.write('app.d/run', script(1), 0o755);
    one.write('app.d/run~', 'backup');
    one.write('secrets/db/password', 'opensesame', 0o600);
    one.write('secrets/own', 'of node1', 0o600);
    one.write('notes.txt', 'private');
    const dry = await one.ha('apply --dry-run');
    expect(dry.exit).toBe(0);
    expect(dry.stdout).toEqual(naming('+ # version 1', 'secrets/db/password', 'notes.txt'));
    expect(dry.stdout).not.toMatch(/hunter2|opensesame/);
    expect([two.read('app.conf'), hidden(two)]).toEqual([null, []]);

    const report = await one.report();
    expect(report).toMatchObject({exit: 0, result: 'applied', generation: 2});
    expect(report.services).toMatchObject([{service: 'app', change: 'added'}]);
    expect(JSON.stringify(report)).not.toMatch(/hunter2|opensesame/);
    const [first, second] = [await one.daemon.view(), await two.daemon.view()];
    expect(second.services.map(({name}) => name)).toContain('app');
    expect(second.configDigest).toBe(first.configDigest);
    expect(statSync(two.path('app.d/run')).mode & 0o777).toBe(0o755);
    expect(statSync(two.path('secrets/db/password')).mode & 0o777).toBe(0o600);
    expect(['app.d/run~', 'secrets/own', 'notes.txt'].map((at) => two.read(at))).toEqual([
      null,
      null,
      null,
    ]);
    expect(await two.history()).toEqual(await one.history());
    expect(statSync(join(two.daemon.place.state, 'generations.json')).mode & 0o777).toBe(0o600);
    await one.daemon.reaches('app', 'STARTED');
  });

  test('says what needs a restart, and goes back from the other node', async () => {
    const before = one.read('app.conf')!;
    one.write('app.conf', before.replace('[env]', 'environment = A=1\n[env]'));
    const report = await one.report();
    expect(report.services).toMatchObject([{service: 'app', change: 'needs-restart'}]);
    expect(report.files).toEqual([
      {path: 'app.conf', change: 'changed', lines: ['  [app#1]', '+ environment = A=1']},
    ]);
    expect((await two.ha('config history')).stdout).toMatch(/^3 .*root@pts\/1.*node1.*app\.conf/m);
    expect((await two.ha('config diff 3')).stdout).toContain('+ environment = A=1');
    expect(await two.report('config rollback')).toMatchObject({exit: 0, generation: 4});
    expect([one.read('app.conf'), one.read('secrets/own')]).toEqual([before, 'of node1']);
    expect((await one.ha('config rollback 99')).exit).toBe(5);
  });

  test('reports a script that was changed on one node, and does not overwrite it', async () => {
    two.write('app.d/run', script(2));
    expect(await one.alarms('FILES_DIFFER')).toEqual(naming('app.d/run', 'node2'));
    expect((await one.ha('config diff')).stdout).toContain('+ # version 2');
    const report = await one.report();
    expect(report.exit).toBe(107);
    expect(states(report)).toEqual(['node1 accepts', 'node2 refuses HA_APPLY_CHANGED']);
    expect(report.nodes[1]!.lines[0]).toContain('app.d/run');
    expect(two.read('app.d/run')).toBe(script(2));
  });

  test('overwrites it with --force, and the history keeps it', async () => {
    expect(await one.report('apply --force')).toMatchObject({exit: 0, generation: 6});
    expect(two.read('app.d/run')).toBe(script(1));
    await one.alarms();
    expect((await two.history()).at(-2)).toMatchObject({
      number: 5,
      kind: 'replaced',
      node: 'node2',
    });
    expect((await one.report('config rollback 5')).exit).toBe(0);
    expect(one.read('app.d/run')).toBe(script(2));
  });

  test('records a change that reloads have completed', async () => {
    const number = await head();
    for (const machine of [one, two]) machine.write('app.d/run', script(3));
    for (const machine of [one, two]) expect((await machine.ha('daemon reload')).exit).toBe(0);
    await one.hasGeneration(number + 1);
    await two.hasGeneration(number + 1);
    expect((await one.history()).at(-1)).toMatchObject({
      kind: 'reload',
      node: 'node2',
      author: 'root@pts/1',
    });
    expect(await two.history()).toEqual(await one.history());
  });

  test('changes nothing if only the other node refuses a file', async () => {
    const before = one.read('app.conf')!;
    const open = join(site.path, 'open.sh');
    writeFileSync(open, '#!/bin/sh\n');
    chmodSync(open, 0o777);
    one.write('app.conf', `${before}[app#2]\nstart = /bin/true\nstart@node2 = ${open}\n`);
    one.write('app.d/run', script(4));
    const report = await one.report();
    expect(report.exit).toBe(78);
    expect(states(report)).toEqual(['node1 accepts', 'node2 refuses HA_APPLY_INVALID']);
    expect([two.read('app.conf'), two.read('app.d/run'), hidden(two)]).toEqual([
      before,
      script(3),
      [],
    ]);
    one.write('app.conf', before);
  });

  test.runIf(canMount)('changes nothing if the disk of the other node is full', async () => {
    const filler = join(disk!.path, 'filler');
    expect(() => writeFileSync(filler, Buffer.alloc(512 * 1_024))).toThrow(/ENOSPC/);
    const number = await head();
    expect(states(await one.report())).toEqual(['node1 accepts', 'node2 refuses HA_APPLY_STORAGE']);
    expect([two.read('app.d/run'), hidden(two), await head()]).toEqual([script(3), [], number]);
    rmSync(filler);
  });

  test('lets at most one of two operators win', async () => {
    two.write('app.d/run', script(5));
    const reports = await Promise.all([one.report('apply --force'), two.report('apply --force')]);
    expect(reports.map(({exit}) => exit).toSorted((a, b) => a - b)).toEqual([0, 109]);
    const won = script(reports[0].exit === 0 ? 4 : 5);
    expect([one.read('app.d/run'), two.read('app.d/run')]).toEqual([won, won]);
    expect(await two.history()).toEqual(await one.history());
  });

  test('refuses while a node is silent, and goes ahead when it is proved off', async () => {
    await two.daemon.kill();
    one.write('app.d/run', script(6));
    expect(states(await one.report())).toEqual(['node2 refuses HA_APPLY_SILENT']);
    await one.daemon.sees('node2', 'silent');
    expect((await one.report()).nodes[0]!.lines.join()).toContain('ha confirm-dead node2');
    expect((await one.ha('confirm-dead node2 --i-have-checked')).exit).toBe(0);
    one.write(
      'idle.conf',
      '[DEFAULT]\nclass = none\norchestrate = no\n[app#1]\nstart = /bin/true\n',
    );
    expect(states(await one.report())).toEqual(['node1 in-force', 'node2 off']);
    await two.daemon.up();
    await two.hasGeneration(await head());
    expect(two.read('app.d/run')).toBe(script(6));
    await two.daemon.reaches('idle', 'STOPPED');
    await one.alarms();
  });

  test('fetches nothing over files that were changed while the node was off', async () => {
    two.daemon.signal('SIGTERM');
    await two.daemon.ended();
    await one.daemon.sees('node2', 'left');
    one.write('app.d/run', script(7));
    expect((await one.report()).exit).toBe(0);
    const before = two.read('idle.conf')!;
    two.write('idle.conf', `${before}# mine\n`);
    await two.daemon.up();
    await two.daemon.says('was not fetched');
    expect(await one.alarms('FILES_DIFFER')).toEqual(naming('idle.conf', 'node2'));
    expect([two.read('idle.conf'), two.read('app.d/run')]).toEqual([
      `${before}# mine\n`,
      script(6),
    ]);
    two.write('idle.conf', before);
    await eventually(() => expect(two.read('app.d/run')).toBe(script(7)), 40_000);
    await one.alarms();
  });

  test('takes the files of the node that the status names', async () => {
    two.write('app.d/run', script(21));
    await one.alarms('FILES_DIFFER');
    const offered = (await one.daemon.view()).alarms.find(({code}) => code === 'FILES_DIFFER');
    expect(offered?.remedies).toEqual(['ha config diff', 'ha apply --node node2']);
    expect((await one.report('apply --node node2')).exit).toBe(0);
    expect(one.read('app.d/run')).toBe(script(21));
    await one.alarms();
  });

  test('never carries the cluster key by itself', async () => {
    one.write('secret.key', `# ours\n${secret}`);
    expect((await one.report('config rollback')).exit).toBe(0);
    expect([one.read('secret.key'), two.read('secret.key')]).toEqual([`# ours\n${secret}`, secret]);
  });

  test('carries the key if an edit names it, and no rollback brings the old one back', async () => {
    one.write('secret.key', secret);
    const text = `${secret}2 93ab41cc0d52e87f6619f0a2b83d7e5c14ff20865ad9c37be1426f80d5b79c3e\n`;
    const number = await head();
    expect((await one.edit({write: [['secret.key', {text}]]})).exit).toBe(0);
    expect((await two.report(`config rollback ${number - 1}`)).exit).toBe(0);
    expect([one.read('secret.key'), two.read('secret.key')]).toEqual([text, text]);
    const stored = readFileSync(join(two.daemon.place.state, 'generations.json'), 'utf8');
    expect(stored).not.toContain(Buffer.from(text).toString('base64'));
  });

  test('writes an edit to no node unless all accept it', async () => {
    const write = [['bad.conf', {text: '[app#1]\nstart = /bin/true\ntimeout = soon\n'}]] as const;
    expect((await one.edit({write})).exit).toBe(78);
    expect([one.read('bad.conf'), two.read('bad.conf'), hidden(one)]).toEqual([null, null, []]);
    expect((await one.edit({write: [['../out', {text: ''}]]})).exit).toBe(1);
    const {data} = await two.edit({move: [['idle.conf', 'lazy.conf']]});
    expect(data).toMatchObject({
      result: 'applied',
      services: [{service: 'idle', change: 'renamed'}],
    });
    expect([one.read('idle.conf'), one.read('lazy.conf')]).toEqual([null, two.read('lazy.conf')]);
  });

  test('waits for a node that moves to another port', async () => {
    const [port] = await freePorts(1);
    one.write(
      'cluster.conf',
      one.read('cluster.conf')!.replace(/(peer_port@node2 =).*/, `$1 ${port}`),
    );
    expect(states(await one.report())).toEqual(['node1 in-force', 'node2 in-force']);
  });

  test('leaves ha sync able to send a service that is only proposed', async () => {
    const created = await one.ha('config create late --kw app#1.start=/bin/true --kw class=none');
    expect(created).toMatchObject({exit: 0, stdout: naming('ha apply')});
    expect((await one.ha('sync nodes late')).exit).toBe(0);
    await two.daemon.reaches('late', 'STARTED', 'node1');
    expect((await one.report()).result).toBe('unchanged');
  });

  test('compares scripts that it does not carry', async () => {
    for (const {daemon} of [one, two]) {
      const folder = join(site.path, daemon.place.node);
      mkdirSync(folder);
      writeFileSync(join(folder, 'S10far'), `#!/bin/sh\n# ${folder}\n`, {mode: 0o755});
    }
    // The same link leads to another place on each node, as the same path does on two machines.
    const links = [one, two].map((machine) => machine.path('.far'));
    links.forEach((link, at) => symlinkSync(join(site.path, `node${at + 1}`), link));
    symlinkSync('.far', one.path('far.d'));
    one.write('far.conf', '[DEFAULT]\nclass = none\norchestrate = no\n');
    const report = await one.report();
    expect(report.exit).toBe(0);
    expect(await one.alarms('SCRIPTS_DIFFER')).toEqual(naming('far.d/S10far', 'node2'));
    expect((await one.ha('status')).stdout).not.toMatch(/: OK /);
    for (const name of ['far.d', 'far.conf']) one.remove(name);
    expect((await one.report()).exit).toBe(0);
    for (const link of links) rmSync(link);
    await one.alarms();
  });

  test('moves what it does not carry with a renamed service, which keeps running', async () => {
    // The file has a hole, so it fits on the small disk.
    for (const machine of [one, two]) {
      machine.write('app.d/lib/.own', machine.daemon.place.node);
      machine.write('app.d/server', '');
      truncateSync(machine.path('app.d/server'), 600_000);
      expect((await machine.ha('daemon reload')).exit).toBe(0);
    }
    const hasMoved = async (from: string, to: string): Promise<void> => {
      for (const machine of [one, two]) {
        expect(machine.read(`${to}.d/lib/.own`)).toBe(machine.daemon.place.node);
        expect(statSync(machine.path(`${to}.d/server`)).size).toBe(600_000);
        expect(existsSync(machine.path(`${from}.d`))).toBe(false);
      }
      await two.daemon.reaches(to, 'STARTED', 'node1');
    };
    for (const end of ['conf', 'd']) renameSync(one.path(`app.${end}`), one.path(`shop.${end}`));
    expect(await one.report()).toMatchObject({exit: 0, services: [{change: 'renamed'}]});
    await hasMoved('app', 'shop');
    const before = two.read('shop.d/run')!;
    two.write('shop.d/run', script(8));
    expect((await two.ha('config rename shop app --yes')).exit).toBe(107);
    two.write('shop.d/run', before);
    expect((await two.ha('config rename shop app')).exit).toBe(0);
    await hasMoved('shop', 'app');
    expect(site.calls('app')).toEqual(['start']);
  });

  test('takes a service with other files for another one, on all nodes or on none', async () => {
    for (const end of ['conf', 'd']) renameSync(one.path(`app.${end}`), one.path(`dns.${end}`));
    const before = one.read('dns.d/run')!;
    one.write('dns.d/run', script(9));
    expect(await one.report()).toMatchObject({
      result: 'unconfirmed',
      services: [{change: 'removed', text: naming('dns')}, {change: 'added'}],
    });
    one.write('dns.d/run', before);
    one.remove('dns.d/server');
    expect(states(await one.report('apply --yes'))).toContain('node2 refuses HA_APPLY_UNSAFE');
    for (const end of ['conf', 'd']) renameSync(one.path(`dns.${end}`), one.path(`app.${end}`));
    for (const name of ['server', 'lib']) two.remove(`app.d/${name}`);
    one.remove('app.d/lib');
  });

  test('replaces a symbolic link only with --force', async () => {
    const target = join(site.path, 'lazy.kept');
    const before = two.read('lazy.conf')!;
    writeFileSync(target, before, {mode: 0o644});
    two.remove('lazy.conf');
    symlinkSync(target, two.path('lazy.conf'));
    expect((await two.edit({move: [['lazy.conf', 'slow.conf']]})).exit).toBe(107);
    one.write('lazy.conf', `${before}# more\n`);
    expect(states(await one.report())).toEqual(['node1 accepts', 'node2 refuses HA_APPLY_CHANGED']);
    expect(lstatSync(two.path('lazy.conf')).isSymbolicLink()).toBe(true);
    expect((await one.report('apply --force')).exit).toBe(0);
    expect(two.read('lazy.conf')).toBe(one.read('lazy.conf'));
    expect(readFileSync(target, 'utf8')).toBe(before);
  });

  test('says that a service comes back with its freeze', async () => {
    expect((await one.ha('config remove lazy --yes')).exit).toBe(0);
    const {services} = await one.report('config rollback');
    expect(services).toMatchObject([{change: 'added', text: naming('ha unfreeze lazy')}]);
  });

  test('names a lost protection, and asks only on a terminal', async () => {
    const before = one.read('app.conf')!;
    one.write('app.conf', before.replace('class = none', 'class = none\nmonitor = 0'));
    const loss = naming('less protection for app');
    expect(await one.ha('apply', {terminal: true, answer: 'no'})).toMatchObject({
      exit: 107,
      stderr: loss,
    });
    expect(two.read('app.conf')).toBe(before);
    expect(await one.ha('apply')).toMatchObject({exit: 0, stdout: loss});
    expect((await one.ha('config rollback', {terminal: true, answer: 'no'})).exit).toBe(0);
    expect(two.read('app.conf')).toBe(before);
  });

  test('asks before it removes a service that runs', async () => {
    renameSync(one.path('app.conf'), one.path('app.conf.old'));
    one.remove('app.d');
    expect(await one.report()).toMatchObject({exit: 107, result: 'unconfirmed'});
    expect((await one.ha('apply', {terminal: true, answer: 'no'})).exit).toBe(107);
    expect(two.read('app.conf')).not.toBeNull();
    expect((await one.ha('apply', {terminal: true, answer: 'yes'})).exit).toBe(0);
    expect([two.read('app.conf'), two.read('app.d/run')]).toEqual([null, null]);
    expect(site.calls('app')).toEqual(['start']);
    for (const {daemon} of [one, two]) {
      await eventually(async () => {
        const {alarms} = await daemon.view();
        const alarm = alarms.find(({code}) => code === 'NOT_CONFIGURED');
        const seen = `${daemon.place.node} has ${JSON.stringify(alarms)}`;
        expect(alarm?.remedies ?? [], seen).toContain('ha stop app --node node1');
      }, 40_000);
    }
  });

  test('loses nothing if the nodes have made generations without each other', async () => {
    const end = async ({daemon}: Machine): Promise<void> => {
      daemon.signal('SIGTERM');
      await daemon.ended();
    };
    await end(two);
    await one.daemon.sees('node2', 'left');
    one.write('secrets/first', 'of node1', 0o600);
    expect((await one.report('apply --why first')).exit).toBe(0);
    await end(one);
    await two.daemon.up();
    await eventually(async () => {
      expect((await two.ha('confirm-dead node1 --i-have-checked')).exit).toBe(0);
    }, 40_000);
    // The daemon answers only after it has recorded its files, so the edit counts as a new one.
    await two.history();
    two.write('secrets/second', 'of node2', 0o600);
    expect((await two.report('apply --why second')).exit).toBe(0);
    await one.daemon.up();
    await one.daemon.sees('node2', 'alive');
    await two.daemon.sees('node1', 'alive');
    await one.alarms('FILES_DIFFER');
    expect(states(await one.report())).toEqual(['node1 accepts', 'node2 refuses HA_APPLY_CHANGED']);
    expect(states(await two.report())).toEqual(['node1 refuses HA_APPLY_CHANGED', 'node2 accepts']);
    one.write('secrets/second', 'of node2', 0o600);
    expect((await one.report('apply --why both')).exit).toBe(0);
    expect(two.read('secrets/first')).toBe('of node1');
    const whats = (await two.history()).map(({what}) => what.split(' ')[0]);
    expect(whats.slice(-3)).toEqual(['second', 'first', 'both']);
  });

  test.each([
    ['node1', 'has staged'],
    ['node2', 'has staged'],
    ['node1', 'has installed'],
    ['node2', 'has installed'],
  ])('ends with all or nothing if %s dies when node2 %s', async (node, moment) => {
    const victim = node === 'node1' ? one : two;
    const before = one.read('lazy.conf')!;
    const text = `${before}[app#${await head()}]\nstart = /bin/true\n`;
    const sign = moment === 'has staged' ? '.apply-node2' : 'lazy.conf';
    const watcher = watch(two.path(''), (_event, name) => {
      if (name === sign) victim.daemon.signal('SIGKILL');
    });
    const applying = one.edit({write: [['lazy.conf', {text}]]}).catch(() => null);
    await victim.daemon.ended();
    watcher.close();
    await applying;
    await victim.daemon.up();
    await eventually(async () => {
      expect(moment === 'has staged' ? [before, text] : [text]).toContain(one.read('lazy.conf'));
      expect(two.read('lazy.conf')).toBe(one.read('lazy.conf'));
      expect([hidden(one), hidden(two)]).toEqual([[], []]);
      expect(await two.history()).toEqual(await one.history());
      expect((await two.report('apply --dry-run')).result).toBe('unchanged');
    }, 60_000);
  });
});
