/** Hints from the system itself: from the kernel of Linux, and from a pipe as devd has one. */

import {execFileSync, spawn} from 'node:child_process';
import {once} from 'node:events';
import {readFileSync, writeFileSync} from 'node:fs';
import {connect, createServer, type Socket} from 'node:net';
import {join} from 'node:path';
import {describe, expect, it, onTestFinished} from 'vitest';
import {SystemEvents} from '../../src/base/host/system-events.ts';
import {hintOfIp, hintOfUdev} from '../../src/base/os/linux/events.ts';
import type {Hint} from '../../src/base/common/hint.ts';
import {eventually} from '../eventually.ts';
import {makeFolder} from '../drivers/scripts.ts';
import {hintOfDevd} from '../../src/base/os/freebsd/events.ts';

const worded = (hint: Hint | null): string | null => hint?.words.join(' ') ?? null;

function childrenOf(pid: number): readonly number[] {
  const text = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8');
  return text.split(' ').filter(Boolean).map(Number);
}

/** Null: it is gone, or only its exit code is left. */
function nameOf(pid: number): string | null {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
    const [, name = null, state] = /\((.*)\) (\w)/.exec(stat) ?? [];
    return state === 'Z' ? null : name;
  } catch {
    return null;
  }
}

describe('a line of devd', () => {
  it.each([
    ['!system=CARP subsystem=1@em0 type=MASTER', 'CARP 1@em0 MASTER'],
    ['!system=IFNET subsystem=carp0 type=LINK_UP', 'IFNET carp0 LINK_UP'],
    ['!system=DEVFS subsystem=CDEV type=CREATE cdev="hast/disk1"', 'DEVFS CREATE hast/disk1'],
    ['!system=ACPI subsystem=Suspend notify=0x03', null],
    ['+em1 at slot=3 on pci0', null],
    ['', null],
  ])('%j is %j', (line, expected) => {
    expect(worded(hintOfDevd(line))).toBe(expected);
  });
});

describe('a line of ip monitor', () => {
  const link = '3: v0@v1: <BROADCAST,MULTICAST,UP,LOWER_UP> mtu 1500 qdisc noqueue state UP';
  it.each([
    [link, 'LINK v0 UP'],
    ['3: v0@v1: <NO-CARRIER,BROADCAST,UP,M-DOWN> mtu 1500 state LOWERLAYERDOWN', 'LINK v0 DOWN'],
    [`Deleted ${link}`, 'LINK v0 DOWN'],
    ['3: v0    inet 10.9.0.100/32 scope global v0\\', 'ADDRESS v0 10.9.0.100'],
    ['Deleted 3: v0    inet6 fe80::1/64 scope link', 'ADDRESS v0 fe80::1'],
    ['192.0.2.1 dev v0 lladdr 02:00:00:00:00:01 REACHABLE', null],
  ])('%j is %j', (line, expected) => {
    expect(worded(hintOfIp(line))).toBe(expected);
  });
});

describe('a line of udevadm monitor', () => {
  it.each([
    ['KERNEL[17163.6167] remove   /devices/pci0000:00/host2/block/sdb (block)', 'remove sdb'],
    ['KERNEL[17163.6167] add      /devices/pci0000:00/host2/block/sdc (block)', 'add sdc'],
    ['KERNEL[17163.6167] add      /devices/virtual/block/dm-3 (block)', null],
    ['KERNEL[17163.6167] change   /devices/virtual/block/loop1 (block)', null],
    ['KERNEL - the kernel uevent', null],
  ])('%j is %j', (line, expected) => {
    expect(worded(hintOfUdev(line))).toBe(expected);
  });
});

describe('the events of the system', () => {
  it('may be missing: a host without devd is no error', async () => {
    const errors: unknown[] = [];
    const note = (error: unknown): void => void errors.push(error);
    process.on('uncaughtExceptionMonitor', note);
    onTestFinished(() => void process.off('uncaughtExceptionMonitor', note));
    const pipe = '/nowhere/devd.pipe';
    const events = new SystemEvents(() => undefined, [{pipe, hintOf: hintOfDevd}]);
    onTestFinished(() => events.close());
    // This one learns it after the one above.
    const later = connect(pipe);
    await new Promise((resolve) => later.on('error', resolve));
    expect(errors).toEqual([]);
  });

  it('come from the pipe of devd, each once', async () => {
    const folder = await makeFolder();
    onTestFinished(() => folder.remove());
    const pipe = join(folder.path, 'devd.pipe');
    const server = createServer().listen(pipe);
    onTestFinished(() => void server.close());
    const hints: Hint[] = [];
    const events = new SystemEvents((hint) => hints.push(hint), [{pipe, hintOf: hintOfDevd}]);
    onTestFinished(() => events.close());
    const [devd] = (await once(server, 'connection')) as [Socket];
    const master = '!system=CARP subsystem=1@em0 type=MASTER\n';
    devd.write(`${master}${master}!system=USB subsystem=DEVICE type=ATTACH\n!system=CARP subs`);
    devd.write('ystem=2@em0 type=BACKUP\n');
    await eventually(async () =>
      expect(hints.map(worded)).toEqual(['CARP 1@em0 MASTER', 'CARP 2@em0 BACKUP']),
    );
  });

  it('come from the program where the kernel can not be heard directly', async () => {
    const hints: Hint[] = [];
    const argv = ['echo', '3: v0    inet 10.9.0.100/32 scope global v0'];
    const source = {argv, hintOf: hintOfIp, listen: async () => null};
    const events = new SystemEvents((hint) => hints.push(hint), [source]);
    onTestFinished(() => events.close());
    await eventually(() => expect(hints.map(worded)).toEqual(['ADDRESS v0 10.9.0.100']));
  });

  it('are done without where no process can be made', () => {
    const source = new URL('../../src/base/host/system-events.ts', import.meta.url);
    const story = `
      import {closeSync, openSync} from 'node:fs';
      import {SystemEvents} from '${source.href}';
      const open = [];
      try {
        for (;;) open.push(openSync('/dev/null'));
      } catch {}
      const events = new SystemEvents(() => {});
      for (const one of open) closeSync(one);
      setImmediate(() => {
        events.close();
        console.log('alive', open.length > 0);
      });`;
    const words = [process.execPath, '--input-type=module', '--eval', story];
    const limited = ['-c', 'ulimit -n 128; exec "$@"', 'sh', ...words];
    expect(execFileSync('/bin/sh', limited, {encoding: 'utf8'})).toBe('alive true\n');
  });

  it('leave no process behind, also where the daemon was killed', async () => {
    const source = new URL('../../src/base/host/system-events.ts', import.meta.url);
    const story = `
      import {SystemEvents} from '${source.href}';
      new SystemEvents(() => {});
      setInterval(() => {}, 1_000);`;
    const parent = spawn(process.execPath, ['--input-type=module', '--eval', story]);
    onTestFinished(() => void parent.kill('SIGKILL'));
    const programs = await eventually(() => {
      const found = childrenOf(parent.pid!).flatMap(childrenOf);
      expect(found.map((pid) => nameOf(pid) ?? 'gone').toSorted()).toEqual(['udevadm']);
      return found;
    });
    parent.kill('SIGKILL');
    await eventually(() => expect(programs.map(nameOf)).toEqual([null]));
  });

  it.runIf(process.getuid?.() === 0)('come from the kernel of Linux', async () => {
    const hints: Hint[] = [];
    const events = new SystemEvents((hint) => hints.push(hint));
    onTestFinished(() => events.close());
    const address = '127.7.7.7/32';
    const folder = await makeFolder();
    onTestFinished(() => folder.remove());
    const file = await folder.file('disk', 'x'.repeat(4_096));
    const device = execFileSync('losetup', ['--find', '--show', file], {encoding: 'utf8'}).trim();
    onTestFinished(() => void execFileSync('losetup', ['--detach', device]));
    const disk = device.slice('/dev/'.length);
    // It says nothing when it has begun to listen: they come and go until that is heard.
    await eventually(async () => {
      execFileSync('ip', ['addr', 'add', address, 'dev', 'lo']);
      execFileSync('ip', ['addr', 'del', address, 'dev', 'lo']);
      writeFileSync(`/sys/block/${disk}/uevent`, 'remove');
      const told = hints.map(worded);
      expect(told).toEqual(expect.arrayContaining(['ADDRESS lo 127.7.7.7', `remove ${disk}`]));
    });
  });
});
