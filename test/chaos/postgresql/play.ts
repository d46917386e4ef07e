/**
 * `npm run tool -- chaos --stage postgresql`: the recipe under faults by chance. A round has a fault,
 * and a second one during the takeover, after it, or during the repair. Only power, network and
 * daemons are given back: nobody forces or confirms anything, except after a restore.
 */

import {writeFileSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {setTimeout as delay} from 'node:timers/promises';
import {failureMarkLifetimeMs} from '../../../src/engine/readiness/rounds.ts';
import {Chance} from '../../../src/base/common/chance.ts';
import {startCluster, type Cluster} from '../../cluster/harness/cluster.ts';
import {waitFor} from '../../cluster/harness/wait-for.ts';
import {askStatus} from '../../cluster/kit/status.ts';
import type {Machine} from '../../recipes/kit/machine.ts';
import {activeIfReady} from '../../recipes/kit/ready.ts';
import type {Totals} from '../totals.ts';
import {cutPower, faultsOf, unblock, type Database} from './database.ts';
import {drawFault, wake} from './faults.ts';
import {mergeKeptData, restoreAtNextBoot, type Part} from './restores.ts';
import {nowMs} from './sightings.ts';
import type {PostgresqlStage} from './stages.ts';

/** A node on which a promotion has failed is not ready until its mark ends. */
const settleMs = failureMarkLifetimeMs + 120_000;
/** Written without a sync, to show that a power cut loses such data. */
const unsynced = '/root/unsynced';
const blackoutPercent = 25;

interface Run {
  readonly stage: PostgresqlStage;
  readonly database: Database;
  readonly totals: Totals;
  readonly say: (text: string) => void;
}

/** One cluster plays a round for each seed. After a finding a new one goes on. */
export async function playPostgresql(
  stage: PostgresqlStage,
  seeds: Iterator<number>,
  totals: Totals,
): Promise<void> {
  let next = seeds.next();
  while (next.done !== true) {
    const said: string[] = [];
    const say = (text: string): void => {
      said.push(`${next.value}: ${new Date().toISOString().slice(11, 21)} ${text}`);
      process.stdout.write(`${said.at(-1)}\n`);
    };
    const cluster = await startCluster(stage.options);
    let database: Database | undefined;
    try {
      database = await stage.setUp(cluster);
      const run = {stage, database, totals, say};
      let primary = await settle(run);
      for (; next.done !== true; next = seeds.next()) {
        primary = await playSeed(run, primary, new Chance(next.value));
      }
    } catch (error) {
      const path = join(tmpdir(), `ha-chaos-${stage.name}-${next.value}.txt`);
      const found = [...(database?.clients.overlaps() ?? []), String(error)];
      say(`FOUND: ${[...new Set(found)].join('\n')}\nkept in ${path}`);
      writeFileSync(path, [...said, ...logsOf(cluster)].join('\n'));
      totals.failed.push(next.value as number);
      next = seeds.next();
    } finally {
      database?.medium?.addTo(totals);
      await cluster.close();
    }
  }
}

/** Returns the primary after the round. */
async function playSeed(run: Run, former: Machine, chance: Chance): Promise<Machine> {
  const {database, totals, say} = run;
  const {clients, machines} = database;
  const [beganMs, before] = [nowMs(), clients.confirmed];
  totals.rounds += 1;
  const write = `rm -f ${unsynced}; echo data >${unsynced}`;
  await Promise.all(machines.map(({node}) => node.must(['sh', '-c', write])));
  const isBlackout = run.stage.hasBlackouts === true && chance.percent(blackoutPercent);
  const play = run.stage.hasRestores ? playRestore : isBlackout ? playBlackout : playRound;
  await play(run, former, chance);
  const primary = await settle(run);
  if (run.stage.hasRestores) totals.add('kept data directories', await mergeKeptData(database));
  const found = await faultsOf(database);
  if (found.length > 0) throw new Error(found.join('\n'));
  const kept = await Promise.all(machines.map(({node}) => node.exec(['test', '-s', unsynced])));
  totals.add('nodes that lost an unsynced file', kept.filter(({code}) => code === 1).length);
  totals.add('confirmed commits', clients.confirmed - before);
  totals.add('rounds that ended with another primary', Number(primary !== former));
  say(`well on ${primary.name}, after a gap of ${clients.gapSince(beganMs).toFixed(0)} ms`);
  return primary;
}

async function playRound(run: Run, primary: Machine, chance: Chance): Promise<void> {
  const {database, say} = run;
  const {machines} = database;
  const standby = chance.pick(machines.filter((one) => one !== primary));
  const first = chance.percent(70) ? primary : standby;
  await strike(run, first, chance.fork());
  const second = chance.pick(['at once', 'later', 'later', 'during the repair']);
  await (second === 'at once' ? delay(chance.between(200, 2_500)) : endure(run, chance));
  if (second === 'during the repair') {
    await mend(database);
    say('all is mended');
    await delay(chance.between(0, 3_000));
  }
  await strike(run, chance.pick(machines), chance.fork());
  await endure(run, chance);
  if (chance.percent(40) || machines.filter(({node}) => !node.isUp).length < 2) return;
  // It has probably the oldest copy, and no other node can tell it that.
  say(`${first.name} comes back first`);
  await mend(database, [first]);
  await endure(run, chance);
}

/**
 * Cuts the power of all nodes, and boots the primary or one standby first. The other of these two
 * follows at once, or only after the first has had the time for several takeovers.
 */
async function playBlackout(run: Run, primary: Machine, chance: Chance): Promise<void> {
  const {stage, database, totals, say} = run;
  const {cluster, machines, clients} = database;
  const standbys = machines.filter((one) => one !== primary);
  const standby = standbys.length === 1 ? standbys[0]! : chance.pick(standbys);
  const third = standbys.filter((one) => one !== standby);
  const inAnyOrder = (): readonly [Machine, Machine] =>
    chance.percent(50) ? [primary, standby] : [standby, primary];
  const roleOf = (one: Machine): string => (one === primary ? 'primary' : 'standby');
  const [[firstOff, lastOff], [early, late]] = [inAnyOrder(), inAnyOrder()];
  // The node that lasts longer may have committed alone by then.
  const gapMs = chance.pick([0, 0, chance.between(0, 7_000)]);
  const isMuchLater = chance.percent(60);
  say(`blackout: the ${roleOf(firstOff)} loses power ${gapMs} ms before the other node`);
  await cutPower(cluster, firstOff);
  await delay(gapMs);
  // A node may have reset itself in the meantime.
  for (const one of [lastOff, ...third]) if (one.node.isUp) await cutPower(cluster, one);
  say(`${early.name}, the ${roleOf(early)}, comes back first`);
  totals.add(`blackout, and the ${roleOf(early)} comes back first`, 1);
  await mend(database, [early, ...third.filter(() => chance.percent(50))]);
  const sinceMs = nowMs();
  const endMs = sinceMs + (isMuchLater ? 2 * stage.takeoverMs : chance.between(0, 3_000));
  while (nowMs() < endMs && !clients.hasOtherServed(late.node, sinceMs)) await delay(100);
  const hasServed = clients.hasOtherServed(late.node, sinceMs);
  say(`${late.name} comes back; ${early.name} has ${hasServed ? '' : 'not '}served without it`);
  totals.add('blackouts after which one node served alone', Number(hasServed));
}

/**
 * Puts one node back to a snapshot, after a power cut of that node or of both. The other node has
 * every confirmed commit. If the cluster then waits, an operator forces a start on that node.
 */
async function playRestore(run: Run, primary: Machine, chance: Chance): Promise<void> {
  const {stage, database, totals, say} = run;
  const {cluster, machines, clients} = database;
  const restored = chance.pick(machines);
  const other = machines.find((one) => one !== restored)!;
  const parts = chance.pick<readonly Part[]>([['data'], ['data'], ['state'], ['data', 'state']]);
  const isBlackout = chance.percent(75);
  const role = restored === primary ? 'primary' : 'standby';
  const name = `${parts.join(' and ')} of the ${role} restored after a ${isBlackout ? 'blackout' : 'power cut'}`;
  say(`${restored.name}: ${name}`);
  totals.add(name, 1);
  await restoreAtNextBoot(restored, parts);
  // A restore is recognised by the positions that were saved after the snapshot.
  await delay(chance.between(3_000, 5_000));
  await settle(run);
  await Promise.all([restored, ...(isBlackout ? [other] : [])].map(({node}) => node.freeze()));
  await cutPower(cluster, restored);
  if (isBlackout) await cutPower(cluster, other);
  const serves = async (withinMs: number): Promise<boolean> => {
    const [before, endMs] = [clients.confirmed, nowMs() + withinMs];
    while (nowMs() < endMs && clients.confirmed === before) await delay(100);
    return clients.confirmed > before;
  };
  await mend(database, [isBlackout && chance.percent(25) ? other : restored]);
  if (await serves(chance.pick([0, 2, 2]) * stage.takeoverMs)) say('commits go on');
  await mend(database);
  if (await serves(6 * stage.takeoverMs)) return;
  say(`an operator starts db on ${other.name}: ${await other.type('ha status || :')}`);
  totals.add(`forced starts: ${name}`, 1);
  await other.type(`ha start db --node ${other.name} --force --yes`);
}

/** Most faults last until commits go on in spite of them. The others end in the middle. */
async function endure({stage, database}: Run, chance: Chance): Promise<void> {
  const {machines, clients} = database;
  const endMs = nowMs() + (chance.percent(80) ? stage.takeoverMs : chance.between(0, 3_000));
  // Some faults disturb no commit before the dead time, or before the fencing.
  await delay(Math.min(endMs - nowMs() + 1, chance.pick([1_000, 2_500, 6_000])));
  const enough = clients.confirmed + 5;
  const isOver = (): boolean =>
    clients.confirmed > enough || nowMs() > endMs || !machines.some(({node}) => node.isUp);
  await waitFor('the fault has lasted', isOver, 2 * stage.takeoverMs);
}

async function strike(run: Run, aim: Machine, chance: Chance): Promise<void> {
  const {stage, database, totals, say} = run;
  const {cluster, machines, clients} = database;
  const one = aim.node.isUp ? aim : machines.find(({node}) => node.isUp);
  if (one === undefined) return;
  const {name, begin} = drawFault(chance, stage, database.medium);
  say(`${one.name}: ${name}`);
  wake(clients, one);
  const others = machines.filter((other) => other !== one && other.node.isUp);
  try {
    await begin({cluster, stage, clients, totals, one, others, chance, say});
    totals.add(name, 1);
  } catch (error) {
    // A node that is off, or is fenced meanwhile, can not be hit.
    if (machines.every(({node}) => node.isUp)) throw error;
  }
}

async function mend(database: Database, which = database.machines): Promise<void> {
  const {cluster, machines, medium, clients} = database;
  for (const machine of machines) wake(clients, machine);
  medium?.heal();
  await cluster.network.heal();
  const mended = which.map((machine) =>
    // A fencing that was on its way may hit the boot.
    waitFor(`${machine.name} is back`, async () => {
      await revive(machine);
      await unblock(machine);
      return true;
    }),
  );
  await Promise.all(mended);
}

/** As systemd would. A daemon that still starts or stops is left alone. */
const startDaemon = `pgrep -f ' daemon$' >/dev/null && exit
rm -f /run/ha/ha.sock
systemctl start ha`;

async function revive(machine: Machine): Promise<void> {
  const {node} = machine;
  if (node.isUp) await askStatus(node).catch(() => machine.type(startDaemon));
  else {
    await node.untilOff();
    await machine.powerOn();
  }
}

async function settle(run: Run): Promise<Machine> {
  const {database} = run;
  const {machines} = database;
  await mend(database);
  await database.medium?.untilTrusted(() => Promise.all(machines.map(revive)));
  const look = async (): Promise<Machine | undefined> => {
    for (const machine of machines) await revive(machine);
    // For a moment the status may still be that from before the fault.
    const before = database.clients.confirmed;
    await delay(300);
    const active = await activeIfReady(machines, 'db');
    if (database.clients.confirmed === before) throw new Error('OK, but no commit is confirmed');
    return active;
  };
  return waitFor('the cluster is well', look, settleMs);
}

const logsOf = ({nodes}: Cluster): readonly string[] =>
  nodes.flatMap((node) => node.logs().map(({name, text}) => `---- ${node.name}: ${name}\n${text}`));
