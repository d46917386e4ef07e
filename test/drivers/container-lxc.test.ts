/** Containers of Debian's LXC, and what runs inside of them. */

import {execFileSync} from 'node:child_process';
import {existsSync, readFileSync} from 'node:fs';
import {mkdir, readFile, rename, symlink, writeFile} from 'node:fs/promises';
import {afterEach, beforeEach, describe, expect, it} from 'vitest';
import {naming} from '../naming.ts';
import {canEmulate, EmulatedHost} from './emulated-host.ts';
import {canContain, endLxcContainer, makeLxcContainer, type LxcOptions} from './lxc-container.ts';
import {makeFolder, type Folder} from './scripts.ts';

let folder: Folder;
let host: EmulatedHost;
let container: string;

beforeEach(async () => {
  folder = await makeFolder();
  host = new EmulatedHost(folder, 'node1', {programs: {ping: ['/usr/bin/busybox', 'ping']}});
  container = `[container#0]\ntype = lxc\nname = c1\ncontainer_data_dir = ${folder.path}\n`;
});

afterEach(async () => {
  await endLxcContainer(folder.path, 'c1');
  await folder.remove();
});

const make = (options?: LxcOptions): Promise<void> => makeLxcContainer(folder.path, 'c1', options);
const root = (path: string): string => `${folder.path}/c1/rootfs${path}`;

describe.skipIf(!canEmulate || !canContain)('a container of LXC', {timeout: 120_000}, () => {
  it('is started and shut down, and says what it is', async () => {
    await make();
    const story = ['probe', 'start', 'probe', 'start', 'stop', 'probe'];
    const steps = story.map((step) => `${step} container#0`);
    const [before, start, up, again, stop, after] = await host.drive(container, {}, ...steps);
    expect(before).toMatchObject({state: 'down', detail: 'c1 is STOPPED'});
    expect(start).toMatchObject({kind: 'done'});
    expect(start?.lines.join('\n')).toContain(`lxc-start -d -n c1 -P ${folder.path} -o `);
    expect(up).toMatchObject({state: 'up', detail: 'c1 is RUNNING'});
    expect(again).toMatchObject({kind: 'done', detail: 'c1 is RUNNING'});
    expect(stop).toMatchObject({kind: 'done'});
    expect(after).toMatchObject({state: 'down', detail: 'c1 is STOPPED'});
  });

  it('is killed where it does not shut down', async () => {
    await make({init: "trap '' USR2\nwhile :; do sleep 1000; done\n"});
    const steps = ['start container#0', 'stop container#0', 'probe container#0'];
    const deadlines = {'stop container#0': 4_000};
    const answers = await host.drive(container, {deadlines}, ...steps);
    expect(answers.map(({kind, state}) => kind ?? state)).toEqual(['done', 'done', 'down']);
  });

  it('is ended by the guard, also before a probe has seen it, and may be absent', async () => {
    expect(await host.driven(container, 'seize container#0')).toEqual(['done']);
    await make();
    const story = ['start', 'seize', 'probe', 'start', 'probe', 'seize', 'probe'];
    const answers = await host.drive(container, {}, ...story.map((one) => `${one} container#0`));
    const words = answers.map(({kind, state}) => kind ?? state);
    expect(words).toEqual(['done', 'done', 'down', 'done', 'up', 'done', 'down']);
    expect(answers[5]?.killTarget).toMatchObject({
      processes: [{group: naming('lxc.payload.c1')}],
      isWhole: true,
    });
  });

  it('is killed by its start or its stop if the guard has left it frozen', async () => {
    await make();
    const story = 'start probe suspend probe start probe suspend stop probe'.split(' ');
    const answers = await host.drive(container, {}, ...story.map((one) => `${one} container#0`));
    const words = answers.map(({kind, state}) => kind ?? state).join(' ');
    expect(words).toBe('done up done unknown done up done done down');
  });

  it('is down where it is on no disk of this node, and up where it runs without it', async () => {
    const [asked, missing, refused] = await host.drive(
      container,
      {},
      'ready container#0',
      'probe container#0',
      'start container#0',
    );
    expect(missing).toMatchObject({state: 'down', code: 'absent', detail: naming('c1')});
    expect(refused).toMatchObject({kind: 'failed'});
    expect(asked?.word).toBe('not-ready');
    await make();
    const [made] = await host.drive(container, {}, 'ready container#0', 'start container#0');
    expect(made?.word).toBe('ready');
    await rename(`${folder.path}/c1/config`, `${folder.path}/c1/hidden`);
    expect(await host.driven(container, 'probe container#0')).toEqual(['up']);
  });

  it('says why it does not start', async () => {
    await make({lines: ['lxc.net.1.type = veth', 'lxc.net.1.link = nobridge0']});
    const [start] = await host.drive(container, {}, 'start container#0', 'probe container#0');
    expect(start).toMatchObject({kind: 'failed'});
    expect(start?.detail).toMatch(/^lxc-start: .*to bridge "nobridge0", bridge interface doesn't/);
  });

  it('counts as started once it answers ping, and not before', async () => {
    await make();
    const answers = `${container}ping = 127.0.0.1\n`;
    const [start] = await host.drive(answers, {}, 'start container#0');
    expect(start).toMatchObject({kind: 'done'});
    expect(start?.lines).toContain('wait for container ping');
    await endLxcContainer(folder.path, 'c1');
    // Everybody's address: the kernel refuses the question, and nothing leaves this machine.
    const silent = `${container}ping = 255.255.255.255\n`;
    const [late] = await host.drive(silent, {deadlineMs: 3_000}, 'start container#0');
    expect(late).toMatchObject({
      kind: 'failed',
      code: 'unreachable',
      detail: naming('255.255.255.255', 'ping'),
    });
  });
});

/** Runs for as long as its pid file is there and true. */
const daemon = `#!/bin/sh
case "$1" in
start) env > /run/env; sleep 1000 >/dev/null 2>&1 </dev/null & echo $! > /run/app.pid ;;
stop) kill "$(cat /run/app.pid)"; rm /run/app.pid ;;
status) test -e /run/app.pid && kill -0 "$(cat /run/app.pid)" || exit 3 ;;
esac
`;

describe.skipIf(!canEmulate || !canContain)('what runs inside of it', {timeout: 120_000}, () => {
  const app = '[app#1]\nencap = yes\nscript = /sbin/app\nstart = yes\nstop = yes\ncheck = yes\n';

  it('is called there, and is down with its container', async () => {
    await make();
    await writeFile(root('/sbin/app'), daemon, {mode: 0o755});
    const both = `${container}${app}`;
    const [early, refused] = await host.drive(both, {}, 'probe app#1', 'start app#1');
    expect(early).toMatchObject({state: 'down', detail: 'container#0: c1 is STOPPED'});
    expect(refused).toMatchObject({kind: 'failed', untouched: true});
    const story = ['start container#0', 'probe app#1', 'start app#1', 'probe app#1'];
    const [start, down, ...rest] = await host.drive(both, {}, ...story);
    expect(start?.lines).toContain('wait for container operational');
    expect(down).toMatchObject({state: 'down'});
    expect(rest.map(({kind, state}) => kind ?? state)).toEqual(['done', 'up']);
    expect(existsSync(root('/run/app.pid'))).toBe(true);
    expect(await readFile(root('/run/env'), 'utf8')).toContain('HA_RESOURCE=app#1\n');
    const end = ['stop app#1', 'probe app#1', 'start app#1', 'stop container#0', 'probe app#1'];
    expect(await host.driven(both, ...end)).toEqual(['done', 'down', 'done', 'done', 'down']);
  });

  it('may be an address on an interface of the container', async () => {
    await make();
    const ip = '[ip#1]\nencap = yes\nipname = 10.98.76.54\nipdev = lo\nnetmask = 32\n';
    const both = `${container}${ip}`;
    const steps = ['probe ip#1', 'start ip#1', 'probe ip#1', 'stop ip#1', 'probe ip#1'];
    const answers = await host.drive(both, {}, 'start container#0', ...steps);
    const [, down, start, up, ...end] = answers;
    expect(down?.detail).toMatchSnapshot();
    const detail = expect.stringMatching(/^10\.98\.76\.54\/32 is up on lo(?:, |$)/) as string;
    expect(start).toMatchObject({kind: 'done', detail});
    expect(start?.lines.join('\n')).toEqual(
      naming(/output: ip /, 'addr add 10.98.76.54/32 dev lo'),
    );
    expect(up).toMatchObject({state: 'up', detail: naming('10.98.76.54')});
    expect(end.map(({kind, state}) => kind ?? state)).toEqual(['done', 'down']);
    const [refused] = await host.drive(both.replace('= lo', '= eth7'), {}, 'start ip#1');
    expect(refused).toMatchObject({kind: 'failed', untouched: true});
    expect(refused?.detail).toMatchSnapshot();
  });

  it('is unknown where it can not be asked, and not begun where it is not there', async () => {
    await make();
    const both = `${container}${app}`;
    const steps = ['start container#0', 'probe app#1', 'start app#1'];
    const [, probe, start] = await host.drive(both, {}, ...steps);
    expect(probe).toMatchObject({state: 'unknown'});
    expect(start).toMatchObject({kind: 'failed', untouched: true});
    expect(start?.detail).toEqual(naming(/not be run\b.* container: /));
    expect(start?.detail).toContain('Failed to exec "/sbin/app"');
  });

  it('ends with its deadline, and nothing of it is left', async () => {
    await make();
    const hangs = '#!/bin/sh\necho $$ > /run/pid\nsleep 1000 & sleep 1000\n';
    await writeFile(root('/sbin/app'), hangs, {mode: 0o755});
    const both = `${container}${app}`;
    await host.drive(both, {}, 'start container#0');
    const [start] = await host.drive(both, {deadlineMs: 5_000}, 'start app#1');
    expect(start).toMatchObject({kind: 'unknown'});
    // What is dead stays in the table of processes until the host's process 1 has seen it.
    const lives =
      '#!/bin/sh\nread -r _ _ state _ < "/proc/$(cat /run/pid)/stat" && [ "$state" != Z ]\n';
    await writeFile(root('/sbin/app'), lives, {mode: 0o755});
    expect(await host.driven(both, 'probe app#1')).toEqual(['down']);
  });

  it('may be folders and mounts of its own, whose holders are ended with them', async () => {
    await make();
    const data = '[fs#1]\ntype = directory\npath = /srv/data\nperm = 750\nencap = yes\n';
    const bound = '[fs#2]\ntype = bind\ndev = /srv/data\nmnt = /srv/web\nencap = yes\n';
    const memory = '[fs#3]\ntype = tmpfs\ndev = scratch\nmnt = /srv/web/tmp\nencap = yes\n';
    const script = daemon.replace('sleep 1000 >', 'cd /srv/web/tmp; sleep 1000 >');
    await writeFile(root('/sbin/app'), script, {mode: 0o755});
    const all = `${container}${data}${bound}${memory}${app}`;
    const up = ['start container#0', 'start fs#1', 'start fs#2', 'probe fs#2', 'start fs#2'];
    expect(await host.driven(all, ...up)).toEqual(['done', 'done', 'done', 'up', 'done']);
    const more = ['probe fs#3', 'start fs#3', 'probe fs#3', 'start app#1'];
    expect(await host.driven(all, ...more)).toEqual(['down', 'done', 'up', 'done']);
    expect(existsSync(root('/srv/data/tmp'))).toBe(true);
    const [stopped, seen] = await host.drive(all, {}, 'stop fs#3', 'probe fs#3');
    expect(stopped).toMatchObject({kind: 'done'});
    expect(stopped?.lines.join('\n')).toEqual(
      naming(/SIGTERM .* \S+: \d+ \(sleep: folder\)(?:\n|$)/),
    );
    expect(seen).toMatchObject({state: 'down'});
    const rest = ['stop fs#2', 'probe fs#2', 'stop fs#1', 'stop container#0', 'probe fs#2'];
    expect(await host.driven(all, ...rest)).toEqual(['done', 'down', 'done', 'done', 'down']);
  });

  it('may be a disk that only the container has mounted', async () => {
    const image = `${folder.path}/image`;
    execFileSync('/bin/sh', ['-c', `truncate -s 8M ${image} && mkfs.ext4 -qF ${image}`]);
    const device = execFileSync('losetup', ['--find', '--show', image], {encoding: 'utf8'}).trim();
    try {
      const line = `lxc.mount.entry = ${device} dev/data none bind,create=file`;
      await make({lines: [line]});
      const disk = (id: number, name: string): string =>
        `[fs#${id}]\ntype = ext4\ndev = /dev/${name}\nmnt = /srv/${name}\nencap = yes\n`;
      const all = `${container}${disk(1, 'data')}${disk(2, 'other')}`;
      const up = ['start container#0', 'probe fs#1', 'start fs#1', 'probe fs#1', 'start fs#1'];
      expect(await host.driven(all, ...up)).toEqual(['done', 'down', 'done', 'up', 'done']);
      expect(readFileSync('/proc/self/mountinfo', 'utf8')).not.toContain(device);
      const [refused] = await host.driven(all, 'start fs#2');
      expect(refused).toMatchSnapshot();
      const down = ['stop fs#1', 'probe fs#1', 'start fs#1', 'stop container#0', 'probe fs#1'];
      expect(await host.driven(all, ...down)).toEqual(['done', 'down', 'done', 'done', 'down']);
    } finally {
      await endLxcContainer(folder.path, 'c1');
      execFileSync('losetup', ['--detach', device]);
    }
  });

  it('is a disk in use after umount -l, whatever the host has at its path', async () => {
    const image = `${folder.path}/image`;
    execFileSync('/bin/sh', ['-c', `truncate -s 8M ${image} && mkfs.ext4 -qF ${image}`]);
    const device = execFileSync('losetup', ['--find', '--show', image], {encoding: 'utf8'}).trim();
    try {
      const path = await folder.file('disk', '');
      await make({lines: [`lxc.mount.entry = ${device} ${path.slice(1)} none bind,create=file`]});
      const hold = 'cd /srv/a\nsleep 1000 >/dev/null 2>&1 </dev/null &\ncd /\numount -l /srv/a\n';
      await writeFile(root('/sbin/app'), `#!/bin/sh\n${hold}`, {mode: 0o755});
      const disk = `[fs#1]\ntype = ext4\ndev = ${path}\nmnt = /srv/a\nencap = yes\n`;
      const all = `${container}${disk}[app#1]\nencap = yes\nstart = /sbin/app\n`;
      const steps = ['start container#0', 'start fs#1', 'probe fs#1', 'start app#1', 'probe fs#1'];
      const answers = await host.driven(all, ...steps);
      expect(answers.slice(0, 4)).toEqual(['done', 'done', 'up', 'done']);
      expect(answers[4]).toEqual(naming(/^unknown busy: /, 'lazy'));
    } finally {
      await endLxcContainer(folder.path, 'c1');
      execFileSync('losetup', ['--detach', device]);
    }
  });

  it('may not be a disk behind a link, which leads to the disk of the host', async () => {
    const image = `${folder.path}/image`;
    execFileSync('/bin/sh', ['-c', `truncate -s 8M ${image} && mkfs.ext4 -qF ${image}`]);
    const device = execFileSync('losetup', ['--find', '--show', image], {encoding: 'utf8'}).trim();
    try {
      await make();
      await mkdir(root('/srv'));
      await symlink(device, root('/srv/disk'));
      await symlink('/dev', root('/srv/folder'));
      const paths = ['/srv/disk', device.replace('/dev', '/srv/folder')];
      const disks = paths.map(
        (path, id) => `[fs#${id}]\ntype = ext4\ndev = ${path}\nmnt = /srv/a${id}\nencap = yes\n`,
      );
      const steps = ['start container#0', 'start fs#0', 'start fs#1'];
      const why = 'not a block device in the container (symbolic links are not followed)';
      expect(await host.driven(`${container}${disks.join('')}`, ...steps)).toEqual([
        'done',
        ...paths.map((path) => `failed: ${path}: ${why}`),
      ]);
    } finally {
      await endLxcContainer(folder.path, 'c1');
      execFileSync('losetup', ['--detach', device]);
    }
  });

  it('may be a resource agent of the container', async () => {
    await make();
    const agent = `#!/bin/sh
state=$HA_RSCTMP/$OCF_RESOURCE_INSTANCE
case "$1" in
start) echo "$OCF_RESKEY_Word" > "$state" ;;
stop) rm -f "$state" ;;
monitor) test -e "$state" || exit 7 ;;
meta-data) echo '<resource-agent name="Flag"/>' ;;
esac
`.replace('$HA_RSCTMP', '/run/resource-agents');
    await mkdir(root('/usr/lib/ocf/resource.d/test'), {recursive: true});
    await writeFile(root('/usr/lib/ocf/resource.d/test/Flag'), agent, {mode: 0o755});
    const all = `${container}[ocf#1]\ntype = test:Flag\nWord = hello\nencap = yes\n`;
    const steps = ['start container#0', 'probe ocf#1', 'start ocf#1', 'probe ocf#1'];
    expect(await host.driven(all, ...steps)).toEqual(['done', 'down', 'done', 'up']);
    const state = root('/run/resource-agents/web.ocf.1');
    expect(await readFile(state, 'utf8')).toBe('hello\n');
    expect(await host.driven(all, 'stop ocf#1', 'probe ocf#1')).toEqual(['done', 'down']);
  });

  it('is in the container that it names, where the service has several', async () => {
    await make();
    await makeLxcContainer(folder.path, 'c2');
    const second = container.replace('#0', '#1').replace('c1', 'c2');
    const where = (rid: string, name: string): string =>
      `[fs#${rid}]\ntype = directory\npath = /srv/${rid}\nencap = ${name}\n`;
    const all = `${container}${second}${where('1', 'container#0')}${where('2', 'container#1')}`;
    try {
      const steps = ['start container#0', 'start container#1', 'start fs#1', 'start fs#2'];
      expect(await host.driven(all, ...steps)).toEqual(['done', 'done', 'done', 'done']);
      const there = ['c1', 'c2'].map((name) =>
        ['1', '2'].filter((rid) => existsSync(`${folder.path}/${name}/rootfs/srv/${rid}`)),
      );
      expect(there).toEqual([['1'], ['2']]);
    } finally {
      await endLxcContainer(folder.path, 'c2');
    }
  });
});
