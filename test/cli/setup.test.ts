import {mkdirSync, readFileSync, rmSync, statSync, writeFileSync} from 'node:fs';
import {describe, expect, test} from 'vitest';
import {readKeyFile} from '../../src/base/host/key-file.ts';
import {canMount, smallDisk} from '../daemon/small-disk.ts';
import {naming} from '../naming.ts';
import {healthy, holding} from '../status/views.ts';
import {initFailure} from '../../src/cli/verbs/init.ts';
import {Place, serve} from './cli.ts';
import {initialised, serviceConf} from './initialised.ts';
import {writeJournal} from './journal.ts';

describe('ha init', () => {
  test.each([
    [false, '2750ms'],
    [true, '5s'],
  ])('chooses the dead time by the kind of machine: virtual %s', async (isVirtual, dead) => {
    const place = new Place();
    await place.ha(['init', '--nodes', 'node1,node2'], {isVirtual});
    const text = readFileSync(`${place.env['HA_CONF']!}/cluster.conf`, 'utf8');
    expect(text.match(/^(?:dead|lease) = .*/gm)).toEqual([`dead = ${dead}`]);
  });

  test('makes a key that the daemon accepts and a configuration that is valid', async () => {
    const place = new Place();
    const {exit, stdout} = await place.ha(['init', '--nodes', 'node1 node2']);
    expect(exit).toBe(0);
    expect(stdout).toMatchSnapshot();
    const keys = await readKeyFile(`${place.env['HA_CONF']!}/secret.key`);
    expect(keys).toMatchObject({ok: true});
    expect(statSync(`${place.env['HA_CONF']!}/secret.key`).mode & 0o777).toBe(0o600);
    expect((await place.ha(['check'])).exit).toBe(0);
  });

  test('never overwrites', async () => {
    const place = new Place();
    mkdirSync(place.env['HA_CONF']!);
    const path = `${place.env['HA_CONF']!}/cluster.conf`;
    writeFileSync(path, 'mine');
    const {exit, stdout} = await place.ha(['init']);
    expect(exit).toBe(0);
    expect(stdout).toContain('/cluster.conf: exists, not changed');
    expect(readFileSync(path, 'utf8')).toBe('mine');
  });

  test.runIf(canMount)('leaves no half of a key on a full disk', async () => {
    const disk = smallDisk(8);
    try {
      const ballast = `${disk.path}/ballast`;
      writeFileSync(ballast, 'b'.repeat(8 * 1_024));
      const init = () => new Place().ha(['init', '--conf', disk.path]);
      expect(await init()).toMatchObject({exit: 1, stderr: expect.stringContaining('ENOSPC')});
      rmSync(ballast);
      expect((await init()).stdout).toContain('/secret.key: created\n');
    } finally {
      disk.remove();
    }
  });

  test('makes two different keys in two places', async () => {
    const texts = await Promise.all(
      [new Place(), new Place()].map(async (place) => {
        await place.ha(['init']);
        return readFileSync(`${place.env['HA_CONF']!}/secret.key`, 'utf8');
      }),
    );
    expect(texts[0]).not.toBe(texts[1]);
  });

  test.each([
    ['a,a', '--nodes lists a node twice'],
    [',', '--nodes needs at least one name'],
    ['a,../b', '--nodes: "../b" is not a valid node name; use the output of uname -n'],
    ['a,b,c,d,e,f,g,h,i', '--nodes lists 9 nodes, but a cluster can have at most 8'],
  ])('refuses the nodes "%s"', async (nodes, expected) => {
    const {exit, stderr} = await new Place().ha(['init', '--nodes', nodes]);
    expect(exit).toBe(2);
    expect(stderr).toContain(expected);
  });
});

describe('ha init where nothing may be written', () => {
  test('says where, why and what to do, with its own exit code', () => {
    const denied = Object.assign(new Error("EACCES: permission denied, mkdir '/etc/ha'"), {
      code: 'EACCES',
    });
    expect(initFailure('/etc/ha', denied)).toMatchSnapshot({exit: 77});
    expect(initFailure('/etc/ha', new Error('ENOSPC: disk\u001b full'))).toEqual({
      exit: 1,
      text: 'ha: ENOSPC: disk\\x1b full\n',
    });
  });
});

describe('ha check', () => {
  const jargon = /\b[IPD]\d+\b|grade|slack/;

  test('says what happens if a node fails, and prints no rule that holds', async () => {
    const place = await initialised();
    const {exit, stdout} = await place.ha(['check']);
    expect(exit).toBe(0);
    expect(stdout).not.toMatch(jargon);
    expect(stdout).toMatchSnapshot();
  });

  test.each([
    ['class = data', 'watchdog'],
    ['orchestrate = no', 'orchestrate'],
  ])('promises no takeover of a service with %s', async (line, why) => {
    const place = await initialised();
    const text = serviceConf.replace('\n\n', `\n${line}\n\n`);
    writeFileSync(`${place.env['HA_CONF']!}/web.conf`, text);
    for (const words of [['check'], ['timeline'], ['timeline', 'web']]) {
      const {stdout} = await place.ha(words);
      expect(stdout).toMatch(new RegExp(`stays down: [^:]*${why}`));
      expect(stdout).not.toMatch(jargon);
    }
  });

  test('promises no takeover that would lose the writes since the last transfer', async () => {
    const place = await initialised();
    const sync = 'class = exclusive\n[sync#1]\nsrc = /srv/web/\ndst = /srv/web\ntarget = nodes\n';
    const check = async (more: string): Promise<string> => {
      const text = serviceConf.replace('\n\n', `\n${sync}${more}\n`);
      writeFileSync(`${place.env['HA_CONF']!}/web.conf`, text);
      return (await place.ha(['check'])).stdout;
    };
    expect(await check('')).toMatch(/stays\s+down/);
    expect(await check('auto_takeover = yes')).toMatch(/moves\s+within/);
  });

  test('without a service says it for each class', async () => {
    const place = new Place();
    await place.ha(['init', '--nodes', 'node1,node2']);
    expect((await place.ha(['check'])).stdout).toMatchSnapshot();
  });

  test('warns of a stop in the journal that took longer than its reserve', async () => {
    const place = await initialised();
    const cause = {reason: 'stop-done', detail: ''} as const;
    writeJournal(place, [
      {kind: 'plan', cause, data: {plan: 'web#2', kind: 'stop'}},
      {kind: 'plan-end', cause, data: {plan: 'web#2', kind: 'done', durationMs: 25_000}},
    ]);
    expect(JSON.parse((await place.ha(['check', '--json'])).stdout)).toMatchObject({
      findings: [{code: 'HA_CONF_GUARD_SLOW_STOP', file: 'web.conf'}],
      guarded: [{service: 'web', way: 'resets', reserveMs: 1_000, longestStopMs: 25_000}],
    });
  });

  test('believes a daemon that says it can not reset its machine', async () => {
    const place = await initialised();
    const why = 'the daemon does not run as root';
    await serve(place, healthy({guard: {...holding, noReset: why, resetFault: why}}));
    expect(JSON.parse((await place.ha(['check', '--json'])).stdout)).toMatchObject({
      findings: [{code: 'HA_CONF_GUARD_NO_RESET'}, {code: 'HA_CONF_GUARD_UNGUARDED'}],
    });
  });

  test('with --all prints each rule in numbers, and why the others do not apply', async () => {
    const place = await initialised();
    const {exit, stdout} = await place.ha(['check', '--all']);
    expect(exit).toBe(0);
    expect(stdout.slice(stdout.indexOf('\ngrade'))).toMatchSnapshot();
  });

  test('shows the rule that a refused configuration breaks, and gives no grade', async () => {
    const place = await initialised();
    const path = `${place.env['HA_CONF']!}/cluster.conf`;
    const text = readFileSync(path, 'utf8');
    writeFileSync(path, text.replace(/^dead = .*/m, 'beat = 1s\ndead = 3s'));
    const {exit, stdout} = await place.ha(['check']);
    expect(exit).toBe(78);
    expect(stdout).toEqual(naming('hb#1', '4.05s', 'HA_CONF_I1_DEAD', 'dead = 4.1s', 'rules.md'));
    expect(stdout).not.toMatch(jargon);
    expect((await place.ha(['check', '--all'])).stdout).toContain(
      'REFUSED  I1 hb#1: the timing rule 3s >= 3 x 1s + 50ms + 1s fails by 1050 ms',
    );
    const json = JSON.parse((await place.ha(['check', '--json'])).stdout) as {
      inequalities: {id: string; status: string}[];
    };
    const refused = json.inequalities.filter(({status}) => status === 'REFUSED');
    expect(refused.map(({id}) => id)).toEqual(['I1', 'I13']);
  });

  test('says place, expected, found and what to write, and ends with 78', async () => {
    const place = await initialised();
    const path = `${place.env['HA_CONF']!}/cluster.conf`;
    writeFileSync(path, readFileSync(path, 'utf8').replace('[cluster]\n', '$&profile = quick\n'));
    const {exit, stdout} = await place.ha(['check']);
    expect(exit).toBe(78);
    const line = readFileSync(path, 'utf8').split('\n').indexOf('profile = quick') + 1;
    expect(stdout).toContain(
      `cluster.conf:${line}: error: "profile" must be default or fast, but is "quick"`,
    );
    expect(stdout).toContain('/tmp/ha/conf: 1 error, 0 warnings, 0 notes\n');
  });

  test('as JSON gives findings, grade and rules', async () => {
    const place = await initialised();
    const {stdout} = await place.ha(['check', '--json']);
    expect(JSON.parse(stdout)).toMatchObject({valid: true, findings: [], grade: 'C'});
  });
});

describe('ha config print', () => {
  test('hides the value of a secret option in a command', async () => {
    const place = await initialised();
    const app = '[app#1]\ntype = simple\nstart = /bin/sleep --password hunter2 --port 80\n';
    writeFileSync(`${place.env['HA_CONF']!}/web.conf`, `[DEFAULT]\nnodes = node1\n${app}`);
    const {stdout} = await place.ha(['config', 'print']);
    expect(stdout).toMatch(/--password .* --port 80/);
    expect(stdout).not.toContain('hunter2');
  });

  test('prints every value with its default filled in', async () => {
    const place = await initialised();
    const {exit, stdout} = await place.ha(['config', 'print']);
    expect(exit).toBe(0);
    const text = stdout.replaceAll(/digest = [0-9a-f]{16}/g, 'digest = DIGEST');
    expect(text).toMatchInlineSnapshot(`
      "[cluster]
      name = ha
      nodes = node1 node2
      takeover = proven
      stop_failed = fence
      beat = 1s
      dead = 5s
      delay = 50ms
      stall = 1s
      grace = 3.05s
      damping = 5m
      startup_fencing = 15m
      hold_down = 1m
      clock_error_ratio = 0.0005
      arbiter = none
      lease = short
      peer_port@node1 = 7717
      peer_port@node2 = 7717
      log_format = text
      freeze_secondary_on_start = false
      quorum = none
      digest = DIGEST

      [hb#1]
      type = multicast
      dead = 5s
      ttl = 1
      loopback = false
      iface@node1 = none
      address@node1 = none
      listen@node1 = 239.192.71.1:10000
      send_to@node1 = 239.192.71.1:10000
      iface@node2 = none
      address@node2 = none
      listen@node2 = 239.192.71.1:10000
      send_to@node2 = 239.192.71.1:10000

      [hb#3]
      type = disk
      device@node1 = /tmp/ha/conf/disk
      device@node2 = /tmp/ha/conf/disk
      slot@node1 = 0
      slot@node2 = 64
      slot_blocks = 64
      io = 1s
      renew = 2s
      dead = 8s
      lease = 8s
      wait = 9.009s

      [service#web]
      nodes = node1 node2
      orchestrate = ha
      restarts = 1
      monitor_actions = none
      start_retries = 1
      retry_delay = 10s
      retry_delay_max = 5m
      origin = service
      placement = last start
      parents = none
      hard_affinity = none
      hard_anti_affinity = none
      soft_affinity = none
      soft_anti_affinity = none
      drpnodes = none
      disable = false
      optional = false
      entries = none
      triggers = none
      postsync = none
      class = exclusive
      monitor = 10s
      digest = DIGEST

      [service#web app#1]
      optional = false
      disable = false
      monitor = false
      tags = none
      subset = none
      parallel = false
      encap = false
      standby = false
      restart = none
      restart_delay = 0ms
      start_requires = none
      stop_requires = none
      work_requires = none
      triggers = none
      settle_timeout = 1m
      start_timeout = 5m
      stop_timeout = 1s
      check_timeout = 10s
      type = app
      start = /bin/true
      stop = /bin/true
      check = /bin/true
      launchers = none
      user = none
      group = none
      cwd = none
      umask = none
      retcodes = none
      "
    `);
  });

  test('says in the words of the files by what the way of clients is watched', async () => {
    const place = await initialised();
    const address = '[ip#1]\nipname = 10.0.0.9\nipdev = eth1\nnetmask = 24\n';
    writeFileSync(`${place.env['HA_CONF']}/web.conf`, serviceConf + address);
    const {stdout} = await place.ha(['config', 'print']);
    expect(stdout).toContain('\ntrack = yes\ntrack_interface = eth1\ntrack_delay = 10s\n');
  });

  test('names what happens without a majority as the file does', async () => {
    const place = await initialised();
    const conf = place.env['HA_CONF']!;
    for (const name of ['nodes', 'monitor']) rmSync(`${conf}/${name}`, {force: true});
    const links = '[hb#1]\ntype = multicast\naddr = 239.1.1.1\nport = 1707\nintf = eth0\n';
    const cluster = '[cluster]\nname = ha\nnodes = node1 node2 node3\nno_quorum = stop\n';
    writeFileSync(`${conf}/cluster.conf`, cluster + links);
    const {stdout, stderr} = await place.ha(['config', 'print']);
    expect(stdout + stderr).toContain('\nno_quorum = stop\nneeded = 2\n');
  });

  test('has no key twice in a section', async () => {
    const {stdout} = await (await initialised()).ha(['config', 'print']);
    for (const section of stdout.split('\n\n')) {
      const keys = section.split('\n').map((line) => line.split(' = ')[0]!);
      expect(new Set(keys).size).toBe(keys.length);
    }
  });

  test('as JSON gives the same', async () => {
    const place = await initialised();
    const {stdout} = await place.ha(['config', 'print', '--json']);
    expect(JSON.parse(stdout)).toMatchObject({
      name: 'ha',
      links: [{id: 'hb#1', kind: 'multicast'}],
      disks: [{id: 'hb#3', slotBlock: {node1: 0, node2: 64}}],
      services: [{name: 'web', serviceClass: 'exclusive'}],
    });
  });

  test('knows no other word', async () => {
    expect((await new Place().ha(['config', 'frobnicate'])).exit).toBe(2);
  });
});

test('ha version names both sides', async () => {
  const place = new Place();
  // In the words of every other command, which tell a daemon that is gone from one of root.
  const why = 'no daemon listens on /tmp/ha/ha.sock';
  const {stdout} = await place.ha(['version']);
  expect(stdout).toMatch(/^ha \d/);
  expect(stdout).toContain(`\ndaemon version unknown: ${why}\n`);
  expect(JSON.parse((await place.ha(['version', '--json'])).stdout)).toMatchObject({
    daemon: null,
    why,
  });
  await serve(place, healthy({version: '0.0.9'}));
  expect((await place.ha(['version'])).stdout).toContain('daemon 0.0.9\n');
  expect((await place.ha(['--version'])).stdout).toMatch(/^ha \d+\.\d+\.\d+\n$/);
});

test('ha daemon reload hands on what the daemon says', async () => {
  const place = new Place();
  await serve(place, healthy(), (_request, exchange) => {
    const text = 'cluster.conf:3: expected nodes\nnothing was \u001b[31mchanged';
    exchange.reply({kind: 'end', exit: 78, text, data: null});
  });
  const {exit, stderr} = await place.ha(['daemon', 'reload']);
  expect(exit).toBe(78);
  expect(stderr).toBe('cluster.conf:3: expected nodes\nnothing was \\x1b[31mchanged\n');
});

test('ha daemon reload takes no flag that would change nothing', async () => {
  const place = new Place();
  for (const flag of ['--wait', '--no-wait', '--dry-run']) {
    const {exit, stderr} = await place.ha(['daemon', 'reload', flag]);
    expect([flag, exit]).toEqual([flag, 2]);
    expect(stderr).toContain('a reload');
  }
});

test('ha daemon stop comes back when the daemon is gone', async () => {
  const place = new Place();
  await serve(place, healthy());
  expect((await place.ha(['daemon', 'stop', '--yes'])).exit).toBe(0);
  expect((await place.ha(['status'])).stderr).toContain('no daemon listens');
});
