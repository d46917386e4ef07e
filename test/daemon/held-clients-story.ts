/**
 * Runs in a network of its own. The runner, the holds and the packet filter are real. The drivers
 * only note which packets are dropped while they act.
 */

import {execSync, spawnSync} from 'node:child_process';
import {setTimeout as sleep} from 'node:timers/promises';
import {withHolds} from '../../src/daemon/process/held-clients.ts';
import {filter} from '../../src/base/host/packet-filter.ts';
import {createRunner} from '../../src/failover/io/runner.ts';
import {buildPlan} from '../../src/failover/plan.ts';
import type {Driver, PlanOutcome} from '../../src/failover/types.ts';
import {resourceId} from '../../src/base/common/ids.ts';
import {holds} from '../../src/base/os/linux/holds.ts';
import {serviceOf} from '../cluster/kit/carry-out.ts';
import {layCable} from './held-clients-cable.ts';

const ip = (keys = '', name = '10.9.0.1'): string =>
  `[ip#1]\nipname = ${name}\nipdev = d0\n${keys}\n`;
const share = '[share#1]\npath = /srv\nopts = *(rw)\n';
const app = '[app#1]\nstart = /bin/true\nstop = /bin/true\ncheck = /bin/true\n';

const database = '[app#1]\ntype = postgresql\ndata = /var/lib/pgsql/data\nport = 80\n';

type Changes = Parameters<typeof withHolds>[1];

/** A step fails if `during` returns false. */
function stage(conf: string, during: (step: string) => unknown, changes: Changes = {}) {
  const service = serviceOf({node: 'node1', conf});
  const [up, lines] = [new Set<string>(), [] as string[]];
  const act =
    (action: 'start' | 'stop'): Driver['start'] =>
    async ({rid}) => {
      const isDone = (await during(`${action} ${rid}`)) !== false;
      if (action === 'start') up.add(rid);
      else up.delete(rid);
      return {kind: isDone ? 'done' : 'failed', detail: '', durationMs: 0};
    };
  const driver: Driver = {
    type: 'app',
    label: ({rid}) => rid,
    describe: () => [],
    ready: async () => ({word: 'unknown', detail: ''}),
    probe: async ({rid}) => ({state: up.has(rid) ? 'up' : 'down', verifiable: true, detail: ''}),
    start: act('start'),
    stop: act('stop'),
  };
  let ended: (outcome: PlanOutcome) => void;
  const ports = withHolds(
    {
      driverFor: () => driver,
      onProgress: () => undefined,
      onResult: (_, outcome) => ended(outcome),
      onLog: ({line}) => lines.push(line),
    },
    {lastsMs: 600_000, waitMsMax: 60_000, ...changes},
  );
  const runner = createRunner(ports);
  let count = 0;
  async function run(kind: 'start' | 'stop', rid?: string): Promise<string> {
    const part = rid === undefined ? {} : {rids: new Set([resourceId(rid)]), within: true};
    const plan = buildPlan(service, {kind, epoch: 1, count: (count += 1), ...part});
    if (!plan.ok) throw new Error(plan.error.message);
    const outcome = new Promise<PlanOutcome>((resolve) => (ended = resolve));
    runner.run(plan.value, service);
    return (await outcome).kind;
  }
  return {run, lines};
}

const nft = (words: string): string => spawnSync('nft', [words], {encoding: 'utf8'}).stdout;
const hasTable = (): boolean => nft('list tables').includes('ha_hold_web');

async function comesTrue(condition: () => boolean): Promise<boolean> {
  for (const dueMs = performance.now() + 20_000; performance.now() < dueMs; await sleep(50)) {
    if (condition()) return true;
  }
  return false;
}

async function withClient(): Promise<object> {
  const dropped = await layCable();
  const notes: string[] = [];
  const noting = (address: string) => async (step: string) =>
    notes.push(`${step}: ${await dropped(address)}`);
  const [note, note6] = [noting('10.9.0.1'), noting('fd09::1')];
  const nfs = stage(ip() + share + app, note);
  await note(await nfs.run('start'));
  const started = notes.splice(0);
  await note(await nfs.run('stop', 'share#1'));
  await note(await nfs.run('start', 'share#1'));
  const restart = notes.splice(0);
  await nfs.run('stop');
  const stopped = await comesTrue(() => !hasTable());
  const whole = [...started, ...notes.splice(0)];
  await note6(await stage(ip('hold_clients = yes', 'fd09::1') + app, note6).run('start'));
  const all = notes.splice(0);
  const promoted = stage(ip() + database + app.replace('#1', '#2'), note);
  await note(await promoted.run('start'));
  await promoted.run('stop');
  const promotion = notes.splice(0);
  const failing = async (step: string) => note(step).then(() => step !== 'start app#1');
  const kind = await stage(ip('hold_ports = 80') + app, failing).run('start');
  await comesTrue(() => !hasTable());
  await note(kind);
  return {share: whole, stopped, restart, all, promotion, failed: notes};
}

async function withTime(): Promise<object> {
  let reloaded = false;
  const reload = async (step: string): Promise<void> => {
    if (step !== 'start share#1' || reloaded) return;
    execSync('nft flush ruleset');
    reloaded = await comesTrue(hasTable);
  };
  const nfs = stage(ip() + share, reload, {lastsMs: 600});
  await nfs.run('start');
  await nfs.run('stop', 'share#1');
  const halfRestart = await comesTrue(() => !hasTable());
  const hold = {
    address: {family: 4, text: '10.9.0.1'},
    shares: [80],
    programs: [],
    databases: [],
  } as const;
  const fault = await filter(holds.hold('web', [hold], 1_000));
  const isEmpty = (): boolean => !nft('list ruleset').includes('10.9.0.1');
  return {reloaded, halfRestart, forgotten: fault ?? (await comesTrue(isEmpty))};
}

async function withoutFilter(): Promise<object> {
  const callCounts: number[] = [];
  for (const conf of [ip() + app, ip('hold_clients = no') + share]) {
    const calls: unknown[] = [];
    const one = stage(conf, String, {filter: async (call) => String(calls.push(call))});
    await one.run('start');
    await one.run('stop');
    callCounts.push(calls.length);
  }
  const broken = stage(ip() + share, String, {filter: async () => 'refused'});
  const kind = await broken.run('start');
  const hanging = stage(ip() + share, String, {filter: () => new Promise(String), waitMsMax: 1});
  const lines = broken.lines.filter((line) => line.includes('refused'));
  return {callCounts, broken: {kind, lines}, hanging: await hanging.run('start')};
}

export async function play(): Promise<object> {
  return {...(await withClient()), ...(await withTime()), ...(await withoutFilter())};
}
