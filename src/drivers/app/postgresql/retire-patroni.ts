/**
 * Performs this node's part of `ha import patroni --handover`. It stops Patroni and the server that
 * Patroni has started, after which the daemon adopts the data as usual (see handover.ts).
 *
 * Every step can be repeated. The command stops the standbys' Patroni first and the primary's last.
 * Each standby stops its own server once the primary's has stopped, so the restart completes even
 * if the command is interrupted at that point. The pending stop is recorded in the runtime
 * directory, so a restarted daemon still performs it.
 */

import {existsSync} from 'node:fs';
import {stat} from 'node:fs/promises';
import type {HandoverState, HandoverStep} from '../../../base/common/handover.ts';
import {apart} from '../../../base/host/faults.ts';
import {textOf} from '../../../base/host/local-files.ts';
import {system} from '../../../base/os/system.ts';
import {requireRestartable} from './admit.ts';
import {patroniFile, slotsFile} from './config/former-start.ts';
import {hasFile, onDisk, put} from './files.ts';
import {askOtherNodes, isForThisData, managerProcesses, readOrigin} from './handover.ts';
import {isPatroniPaused, whySettingsWouldChange} from './handover.ts';
import {findPostmaster, halt, isAlive, recoveryOf} from './postmaster.ts';
import {managerUnits, showUnits, type ManagerCommand} from './rules/former-manager.ts';
import {asPgFailure, PgFailure, type Server} from './server.ts';

const waitMs = {checkpoint: 60_000, systemctl: 40_000, patroni: 20_000, standby: 120_000};
/** The same server archives the remaining WAL after its restart, so clients need not wait. */
const archiveMs = 500;

/** Runs one step, and returns the state that it has found. */
export async function runHandoverStep(server: Server, step: HandoverStep): Promise<HandoverState> {
  const end = await tryStep(server, step).catch(asPgFailure);
  if (!(end instanceof PgFailure)) return end;
  const {data} = server.resource;
  return {data, patroni: 'active', server: 'stopped', units: [], obstacle: end.message};
}

async function tryStep(server: Server, step: HandoverStep): Promise<HandoverState> {
  await readOrigin(server, true);
  const {data} = server.resource;
  if (server.memory.origin?.isManaged === true)
    return {data, patroni: 'stopped', server: 'adopted', units: [], obstacle: null};
  const pids = (await managerProcesses(server))
    .filter(({name}) => name === 'patroni')
    .map(({pid}) => pid);
  const here = await findPostmaster(server);
  const role = (await hasFile(server, 'standby.signal')) ? 'standby' : 'primary';
  const state = {
    data,
    patroni: pids.length === 0 ? 'stopped' : (await isPatroniPaused(server)) ? 'paused' : 'active',
    server: here === null ? 'stopped' : role,
    units: await unitsOf(server, pids),
  } as const;
  const obstacle = await obstacleOf(server, state);
  if (obstacle !== null || step === 'look') return {...state, obstacle};
  // An active Patroni would stop PostgreSQL when it exits, and another one would then fail over.
  if (state.patroni === 'active') return {...state, obstacle: 'Patroni is not paused.'};
  const work = step === 'prepare' ? prepare(server, state.units) : stop(server, state, pids);
  const failure = await work.catch(asPgFailure);
  return {...state, obstacle: failure instanceof PgFailure ? failure.message : null};
}

type Found = Omit<HandoverState, 'obstacle'>;

/** Returns the reason why the daemon could not start the server again, or null. */
async function obstacleOf(server: Server, state: Found): Promise<string | null> {
  if (!(await hasFile(server, patroniFile)))
    return `Patroni has never run ${state.data}. Correct the key "data" for this node.`;
  const here = await findPostmaster(server);
  if (here !== null && state.server === 'standby' && state.patroni !== 'stopped') {
    if (!(await recoveryOf(here)).receives)
      return 'The standby does not stream from the primary. Repair it with Patroni first.';
  }
  const unfit = await requireRestartable(server).catch(asPgFailure);
  return unfit instanceof PgFailure ? unfit.message : whySettingsWouldChange(server);
}

function systemctl(server: Server, words: readonly string[]): Promise<string> {
  const argv = [server.host.systemctl ?? 'systemctl', ...words];
  return server.run(argv, {before: [], withinMs: waitMs.systemctl});
}

/** Finds the units that run one of these processes, or that would start Patroni on this data. */
async function unitsOf(server: Server, pids: readonly number[]): Promise<readonly string[]> {
  const shown = await systemctl(server, showUnits).catch(asPgFailure);
  if (shown instanceof PgFailure) {
    if (existsSync('/run/systemd/system')) throw shown;
    return [];
  }
  // A unit may start Patroni through a shell script, through `su`, or through both.
  const parentOf = async (pid: number) => (await system.processes.factsOf(pid))?.parent || [];
  const parents = (await Promise.all(pids.map(parentOf))).flat();
  parents.push(...(await Promise.all(parents.map(parentOf))).flat());
  const names: string[] = [];
  for (const unit of managerUnits(shown)) {
    const runs = pids.includes(unit.pid) || (unit.isWrapper && parents.includes(unit.pid));
    const idle = unit.pid === 0 && unit.command?.name === 'patroni' ? unit.command : null;
    const wouldRun =
      idle !== null &&
      !(await lacksConfiguration(idle)) &&
      (await isForThisData(server, idle, unit.variables));
    if (runs || wouldRun) names.push(unit.name);
  }
  return names;
}

/**
 * Returns true if the command names a configuration that does not exist. Debian enables such a
 * `patroni.service` beside the instances of `patroni@.service`, and another cluster may use it.
 */
async function lacksConfiguration({words}: ManagerCommand): Promise<boolean> {
  const path = words.find((one) => one.startsWith('/'));
  return path !== undefined && (await onDisk(`stat ${path}`, () => stat(path))) === null;
}

/** Changes nothing that would have to be undone if Patroni stays in charge. */
async function prepare(server: Server, units: readonly string[]): Promise<void> {
  // Disabling is not enough, because another unit or a package upgrade can still start the unit.
  // The condition holds again after `--hand-back`, which removes that file. With any other
  // KillMode, stopping the unit would also signal PostgreSQL, before the right moment.
  const input =
    '# Written by ha. Patroni must not start while ha manages this database.\n' +
    `[Unit]\nConditionPathExists=!${server.resource.data}/${slotsFile}\n` +
    '[Service]\nKillMode=process\n';
  const script = 'umask 022 && mkdir -p "${1%/*}" && cat >"$1" && sync "$1"';
  for (const unit of units) {
    const path = `${server.host.root ?? ''}/etc/systemd/system/${unit}.d/understudy.conf`;
    await server.run(['sh', '-c', script, 'sh', path], {before: [], input});
  }
  if (units.length > 0) await systemctl(server, ['daemon-reload']);
  const here = await findPostmaster(server);
  if (here === null) return;
  // The checkpoint only shortens the shutdown, so a failure is ignored.
  await server
    .sql(here, ['checkpoint'], {withinMs: waitMs.checkpoint, isLong: true})
    .catch(asPgFailure);
  server.hangUp(here);
}

async function stop(server: Server, state: Found, pids: readonly number[]): Promise<void> {
  if (state.units.length > 0) {
    await systemctl(server, ['disable', ...state.units]);
    await systemctl(server, ['stop', ...state.units]);
  }
  const living = async (): Promise<readonly number[]> => {
    const areAlive = await Promise.all(pids.map(isAlive));
    return pids.filter((_, at) => areAlive[at]);
  };
  const left = await living();
  if (left.length > 0)
    await server.run(['sh', '-c', `kill ${left.join(' ')}`], {before: []}).catch(asPgFailure);
  if (!(await server.until(waitMs.patroni, async () => (await living()).length === 0)))
    throw new PgFailure('timed-out', `Patroni (process ${left.join(', ')}) does not exit.`);
  if (state.server !== 'standby') return stopServer(server);
  const here = await findPostmaster(server);
  if (here !== null) put(dutyFile(server), String(here.pid), null);
  await continueHandover(server);
}

/** The file with the process ID of the standby that must be stopped after its primary. */
const dutyFile = ({folder}: Server): string => `${folder}/handover`;

/** Waits in the background for the moment to stop the standby, if a handover has asked for that. */
export async function continueHandover(server: Server): Promise<void> {
  const {memory} = server;
  const [duty, here] = await Promise.all([textOf(dutyFile(server)), findPostmaster(server)]);
  if (here === null || duty !== String(here.pid) || memory.isContinuingHandover) return;
  memory.isContinuingHandover = true;
  const later = server.forBackground(waitMs.standby);
  apart('stopping the standby', () =>
    stopAfterPrimary(later)
      .catch(asPgFailure)
      .finally(() => (memory.isContinuingHandover = false)),
  );
}

/** A standby keeps running for as long as the primary does, because commits may wait for it. */
async function stopAfterPrimary(server: Server): Promise<void> {
  const hasPrimaryStopped = async (): Promise<boolean> => {
    const here = await findPostmaster(server);
    if (here?.isOurs !== false) return true;
    if ((await recoveryOf(here)).receives) return false;
    return [...(await askOtherNodes(server)).values()].every(
      (one) => one !== null && !(one.stored?.kind === 'primary' && one.stored.isForeign),
    );
  };
  // A single wait would poll less and less often, and clients are waiting at its end.
  while (!(await server.until(500, hasPrimaryStopped))) if (server.remainingMs === 0) return;
  await stopServer(server);
}

async function stopServer(server: Server): Promise<void> {
  if ((await managerProcesses(server)).length > 0)
    throw new PgFailure('busy', 'Something has started Patroni again. Disable that first.');
  const here = await findPostmaster(server);
  if (here?.isOurs === false) await halt(server, archiveMs);
  const {name} = server.context.service.current ?? server.context.service;
  server.host.recheck?.(name, server.resource.rid);
}
