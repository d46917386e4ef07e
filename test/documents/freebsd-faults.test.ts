/** The faults of a pair of FreeBSD machines, with the files of our recipe and our rc.d script. */

import {acceptsWeakClass} from '../accepted-risk.ts';
import {expect} from 'vitest';
import type {Cluster} from '../cluster/harness/cluster.ts';
import {must} from '../cluster/harness/command.ts';
import {waitFor} from '../cluster/harness/wait-for.ts';
import {arbitratorSection, EtcdMembers} from '../cluster/kit/etcd.ts';
import {askStatus, askView} from '../cluster/kit/status.ts';
import {stepClock} from '../emulators/freebsd/boot.ts';
import {ipProgram} from '../emulators/freebsd/links.ts';
import {naming} from '../naming.ts';
import {Client} from '../recipes/kit/client.ts';
import {boardOf, freebsdTest, redisTraffic, setUpRecipe} from '../recipes/kit/freebsd.ts';
import type {Machine} from '../recipes/kit/machine.ts';
import {readyMs} from '../recipes/kit/ready.ts';

const refuseStops = 'mkdir -p /etc/rc.conf.d; echo stop_precmd=false >/etc/rc.conf.d/redis';

async function until({node, name}: Machine, service: string, state: string): Promise<void> {
  const look = async (): Promise<boolean> => {
    const status = await askStatus(node);
    if (status.stateOf(service, name) === state) return true;
    throw new Error(`${status.stateOf(service, name)}: ${status.summary}`);
  };
  await waitFor(`${service} is ${state} on ${name}`, look, readyMs);
}

/** The proof with which that machine last took the service over. */
async function proofOn(machine: Machine): Promise<string | undefined> {
  const events = await machine.type('ha events --json --service cache');
  return [...events.matchAll(/"kind":"verdict".*"proof":"(P\d)"/g)].at(-1)?.[1];
}

async function writingClient(cluster: Cluster): Promise<Client> {
  const client = await Client.plug(cluster, redisTraffic);
  await client.start();
  await client.served();
  return client;
}

/** As for an upgrade. The services keep running. */
async function restartDaemon(machine: Machine): Promise<void> {
  await machine.type(`ha daemon stop --keep --yes
    while [ -e /var/run/ha.pid ]; do sleep 0.1; done
    service ha start`);
}

/** Puts these lines in the place of the recipe's fence devices. */
const withoutFences = (text: string, lines: readonly string[]): string =>
  text.replace(/\[fence#node1\][^]*?(?=END)/, `${lines.join('\n')}\n`);

const alias = '[ip#2]\nipname = 10.50.0.101\nipdev = em0\nnetmask = 32\n';

/** They are on a network of their own, which keeps working. */
const toControllers = `${ipProgram} route add 10.50.0.200/29 via 10.50.2.250`;

freebsdTest(
  'a node whose cables are out is switched off, and does not switch the other one off',
  {links: 3, boot: [toControllers]},
  async (machines, cluster) => {
    const router = ['addr', 'add', '10.50.2.250/24', 'dev', 'br2'];
    await must(['ip', '-n', cluster.network.namespaceOf('sw'), ...router]);
    const withAlias = (text: string): string => text.replace('[disk#1]', `${alias}\n[disk#1]`);
    const {active, standby} = await setUpRecipe(machines, withAlias);
    const client = await writingClient(cluster);
    await Promise.all([0, 1].map((link) => cluster.network.cut(active.name, link)));

    await active.node.untilOff();
    await until(standby, 'cache', 'STARTED');
    expect(cluster.bmc(standby.name).orders()).toEqual([]);
    expect(await proofOn(standby)).toBe('P4');
    expect(await standby.type('ifconfig em0')).toContain('10.50.0.101');
    await client.served();
  },
);

/** A service that can not be asked whether it runs. It notes each start, and never stops. */
const unchecked = `cd /usr/local/etc/ha
mkdir once.d
printf '%s\\n' '#!/bin/sh' '[ "$1" = start ] && uname -n >>/root/starts' >once.d/note
chmod 755 once.d/note
cat >once.conf <<END
[DEFAULT]
nodes = $(uname -n)
[app#1]
script = note
start = yes
stop = yes
END
ha apply
ha start once`;

async function clockSteps(active: Machine): Promise<void> {
  await active.type(unchecked);
  await until(active, 'once', 'STARTED');
  const before = await active.type('sysctl -n kern.boottime');
  await active.type(stepClock(3_600));
  expect(await active.type('sysctl -n kern.boottime')).not.toBe(before);
  await restartDaemon(active);
  await until(active, 'once', 'STARTED');
  expect(await active.type('cat /root/starts')).toBe(`${active.name}\n`);
}

async function secondDaemon(active: Machine): Promise<void> {
  const pid = await active.type('head -n 1 /var/run/ha/daemon.pid');
  await expect(active.type('service ha start')).rejects.toThrow('exit 1');
  const second = await active.node.exec(['ha', 'daemon']);
  expect([second.code, second.stderr]).toEqual([1, expect.stringContaining('/var/lib/ha')]);
  expect(await active.type('head -n 1 /var/run/ha/daemon.pid')).toBe(pid);
  // What the first daemon stores from now on must be what the next one reads.
  await active.type('ha freeze once');
  await restartDaemon(active);
  await until(active, 'once', 'FROZEN_START');
}

async function stopFails(active: Machine, standby: Machine): Promise<void> {
  await active.type('ha unfreeze once');
  await until(active, 'once', 'STARTED');
  const stop = await active.node.exec(['/usr/local/sbin/service', 'ha', 'stop'], {
    deadlineMs: readyMs,
  });
  expect([stop.code, stop.stdout]).toEqual([1, naming('ha status')]);
  // Nothing is left that would start the daemon again.
  const left = () => active.node.exec(['pgrep', '-f', 'understudy/bin/ha daemon$']);
  await expect.poll(left).toMatchObject({code: 1});
  expect(await active.type('! ha status')).toEqual(naming('once', 'STOP_FAILED'));
  await until(standby, 'cache', 'STARTED');
}

freebsdTest('the daemon is restarted, doubled and stopped', {}, async (machines) => {
  const {active, standby} = await setUpRecipe(machines);
  const redis = await active.type('service redis onestatus');
  await clockSteps(active);
  await secondDaemon(active);
  await until(active, 'cache', 'STARTED');
  expect(await active.type('service redis onestatus')).toBe(redis);
  await stopFails(active, standby);
});

/** Without a watchdog only this class has a lease. */
const exclusive = (text: string): string =>
  withoutFences(text, arbitratorSection('10s')).replace(
    '[DEFAULT]\n',
    `${acceptsWeakClass}[DEFAULT]\nclass = exclusive\n`,
  );

// RB_NOSYNC is 4.
for (const [reset, boot] of [
  ['reboot(4)', []],
  ['reboot -n -q', ['touch /etc/without-koffi']],
] as const) {
  const title = `a node without lease and watchdog whose stop fails ends itself by ${reset}`;
  freebsdTest(title, {boot}, async (machines, cluster) => {
    await EtcdMembers.start(cluster);
    const {active, standby} = await setUpRecipe(machines, exclusive);
    await active.type(refuseStops);
    await cluster.network.isolate(active.name);

    expect(await boardOf(active).untilReset()).toBe(reset);
    // The end of a lease is enough for the address and the disk, but not to force an import.
    await until(standby, 'cache', 'START_FAILED');
    expect(await proofOn(standby)).toBe('P2');
    const confirm = `ha confirm-dead ${active.name}`;
    expect(await standby.type('ha events --service cache')).toEqual(naming(confirm));
    await standby.type(`${confirm} --i-have-checked`);
    await until(standby, 'cache', 'STARTED');

    await cluster.network.heal();
    await active.powerOn();
    await until(active, 'cache', 'STOPPED');
    expect(await active.type('ha events --json')).toContain('guard-reset');
    expect(boardOf(standby).resets).toEqual([]);
  });
}

freebsdTest(
  '/dev/fido resets a node that stands still, and the other one takes over on that proof',
  {watchdog: 'amdsbwd', shared: {'/dev/da0': 8}},
  async (machines, cluster) => {
    const lease = ['[hb#3]', 'type = disk', 'device = /dev/da0'];
    const change = (text: string): string =>
      withoutFences(text, [...lease, '[watchdog]', 'mode = required', 'timeout = 10s']);
    const {active, standby} = await setUpRecipe(machines, change);
    const client = await writingClient(cluster);
    const {watchdog} = await askView(active.node);
    expect(boardOf(active).timeoutMs).toBeGreaterThan(0);
    expect(boardOf(active).timeoutMs).toBeLessThanOrEqual(watchdog!.timeoutMs!);
    expect(boardOf(standby).timeoutMs).toBe(0);

    await active.node.freeze();
    expect(await boardOf(active).untilReset()).toBe('watchdog');
    await until(standby, 'cache', 'STARTED');
    expect(await proofOn(standby)).toBe('P3');
    await client.served();
    expect(await client.lost()).toEqual([]);

    await standby.type('service ha stop');
    await expect.poll(() => boardOf(standby).timeoutMs).toBe(0);
    expect(boardOf(standby).resets).toEqual([]);
  },
);
