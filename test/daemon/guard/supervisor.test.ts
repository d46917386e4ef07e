/** The daemon's side of the guard, with real guard processes. None of them may reset anything. */

import {spawn} from 'node:child_process';
import {once} from 'node:events';
import {existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {describe, expect, it, onTestFinished, vi} from 'vitest';
import {GuardLine} from '../../../src/daemon/guard/line.ts';
import {GuardSupervisor} from '../../../src/daemon/guard/supervisor.ts';
import {ActionRecords, markName} from '../../../src/base/host/action-records.ts';
import {readBootId} from '../../../src/base/host/boot-id.ts';
import {createRegistry} from '../../drivers/all-drivers.ts';
import type {GuardReport, ServiceDeadline} from '../../../src/guard/types.ts';
import {waitFor} from '../../cluster/harness/wait-for.ts';
import {clusterConfig, node1, serviceConfig, web} from '../../engine/rig.ts';

const farMs = 600_000;

/** A node with a service whose script `stop` removes the file `up`, and a program that it holds. */
function site() {
  const folder = mkdtempSync(join(tmpdir(), 'ha-guard-'));
  const [up, script] = [join(folder, 'up'), join(folder, 'web')];
  writeFileSync(up, '');
  const text = `#!/bin/sh\ncase $1 in stop) rm ${up};; status) test -e ${up} || exit 3;; esac\n`;
  writeFileSync(script, text, {mode: 0o755});
  const resources = serviceConfig().resources.map((one) => ({...one, script}));
  const config = clusterConfig({serviceClass: 'exclusive', disk: true, service: {resources}});
  const program = spawn('sleep', ['600'], {env: {...process.env, HELD_IN: folder}});
  const killTarget = {processes: [{marks: [`HELD_IN=${folder}`], leader: null}], isWhole: true};
  const guardPids = (): readonly number[] =>
    readdirSync(folder).flatMap((name) => Number(/^guard\.(\d+)$/.exec(name)?.[1]) || []);
  onTestFinished(() => {
    program.kill('SIGKILL');
    for (const pid of guardPids()) if (isRunning(pid)) process.kill(pid, 'SIGKILL');
    rmSync(folder, {recursive: true, force: true});
  });

  async function daemon(version = '1', bootId = 'this boot') {
    const reports: GuardReport[] = [];
    const registry = createRegistry({node: node1});
    const supervisor = new GuardSupervisor({
      setup: {run: folder, state: folder, version},
      bootId,
      stopHelper: {node: node1, environment: {HA_STATE: folder}},
      service: () => ({config: config.services[0]!, epoch: 1}),
      driverFor: (resource) => ({
        ...registry.driverFor(resource),
        killTarget: async () => killTarget,
      }),
      lease: () => expect.unreachable('no order of these tests needs a helper'),
      addressesOf: () => [],
      report: (report) => reports.push(report),
    });
    onTestFinished(() => supervisor.close());
    await supervisor.open(config);
    const hold = (stopInMs: number, endInMs: number): void => {
      const atMs = performance.now();
      const times = {stopMs: atMs + stopInMs, endMs: atMs + endInMs};
      const terms: ServiceDeadline[] = [
        {services: [web], scope: 'service', isStopping: false, ...times},
      ];
      supervisor.order({atMs, quietMs: farMs, mayReset: false, terms, released: 'others'});
    };
    const holdLong = async (): Promise<void> => {
      hold(farMs, farMs);
      await waitFor('the killTargets', () => reports.some(({kind}) => kind === 'kill-targets'));
    };
    const guards = () => reports.filter((one) => one.kind === 'holding');
    const news = () => reports.flatMap((one) => (one.kind === 'news' ? one.news.kind : []));
    return {supervisor, reports, hold, holdLong, guards, news};
  }
  return {folder, up, program, daemon, guardPids};
}

function isRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}

describe('the guard process', () => {
  it('ends with a daemon that holds nothing', async () => {
    const {daemon, guardPids} = site();
    const {supervisor, guards} = await daemon();
    await supervisor.close();
    await waitFor('its end', () => !isRunning(guards()[0]!.pid));
    expect(guardPids()).toEqual([]);
  });

  it('runs the stop without the daemon, and the next daemon learns of it', async () => {
    const {daemon, up, program} = site();
    const first = await daemon();
    await first.holdLong();
    first.hold(0, farMs);
    await first.supervisor.close();
    await waitFor('its end', () => !isRunning(first.guards()[0]!.pid));
    expect([existsSync(up), program.signalCode]).toEqual([false, null]);
    const next = await daemon();
    expect(next.news()).toContain('stopped');
    expect(next.reports.map(({kind}) => kind)).not.toContain('recovered');
  });

  it('ends a start that the daemon has left running, before it runs the stop', async () => {
    const {daemon, folder} = site();
    const boot = await readBootId({state: '/nowhere'});
    const {records} = await ActionRecords.open(join(folder, 'actions'), boot.ok ? boot.value : '');
    const words = ['sleep', '600'];
    const facts = {service: web, rid: 'fs#1', action: 'start', deadlineMs: farMs, words} as const;
    const record = (await records.begin(facts, farMs))!;
    const env = {...process.env, [markName]: record.mark};
    const start = spawn('sleep', ['600'], {env, detached: true});
    onTestFinished(() => void start.kill('SIGKILL'));
    record.spawned(start.pid!);
    await records.close();
    const {hold, holdLong, news} = await daemon();
    await holdLong();
    hold(0, farMs);
    await waitFor('the stop', () => news().includes('stopped'));
    expect(start.signalCode).toBe('SIGTERM');
  });

  it('kills at the deadline', async () => {
    const {daemon, program} = site();
    const {supervisor, hold, holdLong} = await daemon();
    await holdLong();
    hold(farMs, 200);
    const ended = once(program, 'exit');
    await supervisor.close();
    expect(await ended).toEqual([null, 'SIGKILL']);
  });

  it('leaves its deadline to the next daemon of this boot if it is killed', async () => {
    const {daemon} = site();
    const first = await daemon();
    await first.holdLong();
    const latestMs = performance.now() + farMs;
    await first.supervisor.close();
    const {pid} = first.guards()[0]!;
    process.kill(pid, 'SIGKILL');
    await waitFor('its end', () => !isRunning(pid));
    const later = await daemon('1', 'another boot');
    expect(later.reports[0]).toEqual({kind: 'recovered', saved: null});
    await later.supervisor.close();
    await waitFor('the end of a guard without an order', () => !isRunning(later.guards()[0]!.pid));
    const endMs = expect.toSatisfy((ms: number) => ms > latestMs - farMs / 2 && ms < latestMs + 1);
    const saved = {deadlines: [{service: web, endMs}], isAlone: false};
    expect((await daemon()).reports[0]).toEqual({kind: 'recovered', saved});
  });

  it('is adopted by the next daemon, with its deadline', async () => {
    const {daemon} = site();
    const first = await daemon();
    await first.holdLong();
    await first.supervisor.close();
    const [{pid, found}] = (await daemon()).guards() as [ReturnType<typeof first.guards>[0]];
    expect([pid, found.map(({service}) => service)]).toEqual([first.guards()[0]!.pid, [web]]);
    expect(found[0]!.endMs).toBeLessThanOrEqual(performance.now() + farMs);
  });

  it.runIf(process.platform === 'linux')('reads a renewal that no message has told', async () => {
    const {daemon} = site();
    const first = await daemon();
    await first.holdLong();
    const send = vi.spyOn(GuardLine.prototype, 'send');
    onTestFinished(() => send.mockRestore());
    let inMs = farMs;
    await waitFor('a renewal without a message', () => {
      send.mockClear();
      first.hold(farMs, (inMs += farMs));
      return send.mock.calls.length === 0;
    });
    await first.supervisor.close();
    const [found] = (await daemon()).guards()[0]!.found;
    expect(found!.endMs).toBeGreaterThan(performance.now() + inMs - farMs / 2);
  });

  it('of another version stays until its successor holds the deadline', async () => {
    const {daemon, program} = site();
    const first = await daemon('1');
    await first.holdLong();
    await first.supervisor.close();
    const oldPid = first.guards()[0]!.pid;
    const second = await daemon('2');
    expect([isRunning(oldPid), second.guards()[0]!.found.length]).toEqual([true, 1]);
    await second.holdLong();
    await waitFor('the end of the old guard', () => !isRunning(oldPid));
    expect(program.signalCode).toBeNull();
  });

  it.each(['SIGKILL', 'SIGSTOP'])('is replaced after %s by one that can act', async (signal) => {
    const {daemon, up} = site();
    const {hold, holdLong, guards, news} = await daemon();
    await holdLong();
    process.kill(guards()[0]!.pid, signal);
    await waitFor('a new guard', () => {
      hold(farMs, farMs); // As at each heartbeat.
      return guards().length === 2 && !isRunning(guards()[0]!.pid);
    });
    hold(0, farMs);
    await waitFor('the stop', () => news().includes('stopped'));
    expect(existsSync(up)).toBe(false);
  });

  it('leaves the last steps to the daemon if it hangs at the deadline', async () => {
    const {daemon, program} = site();
    const {hold, holdLong, guards} = await daemon();
    await holdLong();
    process.kill(guards()[0]!.pid, 'SIGSTOP');
    hold(0, 0);
    expect(await once(program, 'exit')).toEqual([null, 'SIGKILL']);
  });

  it('leaves notes, of which a torn or foreign line is left out', async () => {
    const {daemon, folder} = site();
    const news = {service: web, kind: 'reset', remains: ['fs#1'], lateMs: 1};
    const line = JSON.stringify({date: '2026-01-01T00:00:00.000Z', news});
    writeFileSync(join(folder, 'guard-notes'), `{"date":1}\n\0\0\n${line}\n${line.slice(0, 30)}`);
    expect((await daemon()).news()).toEqual(['reset']);
  });

  it('tells once of a reset that it has noted at the same time as the daemon', async () => {
    const {daemon, folder} = site();
    const lines = [web, 'db', web].map((service, ms) => {
      const news = {service, kind: 'reset', remains: ['app#1'], lateMs: ms};
      return `${JSON.stringify({date: new Date(ms).toISOString(), news})}\n`;
    });
    writeFileSync(join(folder, 'guard-notes'), lines.join(''));
    expect((await daemon()).news()).toEqual(['reset', 'reset']);
  });
});
