/** `ha status` is the most frequent command. So it only loads the modules that it needs. */

import {exitCodes} from '../../base/common/exit-codes.ts';
import {askView} from '../ask-daemon/ask.ts';
import type {SeenView} from '../terminal/seen-view.ts';
import type {Invocation} from '../command-line/invocation.ts';
import {overview} from '../../operator/status/overview.ts';
import {ownNames} from '../terminal/own-names.ts';
import {printJson, printLines} from '../terminal/print.ts';
import type {World} from '../terminal/process-context.ts';

export async function status(invocation: Invocation): Promise<number> {
  if (invocation.flags['check'] === true) return checkStatus(invocation);
  const {flags, operands} = invocation;
  // For compatibility with version 0.1, the JSON output has the alarms of all services, even if the
  // command names just one.
  const more = {allAlarms: flags['json'] === true, withChecks: true};
  const seen = await askView(invocation, operands[0], more);
  if (typeof seen === 'number') return seen;
  const exit = await show(invocation, seen);
  return seen.stale === null || exit !== exitCodes.done ? exit : exitCodes.unreachable;
}

async function show(invocation: Invocation, seen: SeenView): Promise<number> {
  const {flags, operands, world} = invocation;
  const {view, stale} = seen;
  const [name] = operands;
  if (name !== undefined) return showService(invocation, seen, name);
  if (flags['json'] === true) {
    const {statusJson} = await import('../../operator/status/json.ts');
    printJson(world, statusJson(view, stale));
  } else if (flags['compact'] === true) {
    const {compact} = await import('../../operator/status/compact.ts');
    printLines(world, compact(view, stale));
  } else printLines(world, overview(seen.view, {stale: seen.stale, all: flags['all'] === true}));
  return exitCodes.done;
}

async function showService(invocation: Invocation, seen: SeenView, name: string): Promise<number> {
  const {flags, world} = invocation;
  const {view, stale} = seen;
  const {findService} = await import('../config/find-service.ts');
  const service = findService(world, view, name);
  if (typeof service === 'number') return service;
  const narrowed = {...view, services: [service]};
  const {askProcesses} = await import('../ask-daemon/processes.ts');
  if (flags['json'] === true) {
    const {statusJson} = await import('../../operator/status/json.ts');
    const processes = await askProcesses(invocation, seen, service);
    printJson(world, {...statusJson(narrowed, stale), processes});
  } else if (flags['compact'] === true) {
    const {compact} = await import('../../operator/status/compact.ts');
    printLines(world, compact(narrowed, stale).slice(1));
  } else {
    const {servicePage} = await import('../../operator/status/service-page.ts');
    const processes = await askProcesses(invocation, seen, service);
    const [all, asTree] = [flags['all'] === true, !ownNames.has(world.programName)];
    printLines(world, servicePage(view, service, stale, {processes, all, asTree}));
  }
  return exitCodes.done;
}

/** Selects one service. Returns an exit code if no service has that name. */
async function only(world: World, seen: SeenView, name: string): Promise<SeenView | number> {
  const {findService} = await import('../config/find-service.ts');
  const service = findService(world, seen.view, name);
  if (typeof service === 'number') return service;
  // Keep the alarms of this service and the alarms that belong to no service. Drop those of other
  // services, because a monitoring system runs a separate check for each service.
  const alarms = seen.view.alarms.filter((alarm) => (alarm.service ?? name) === name);
  return {...seen, view: {...seen.view, services: [service], alarms}};
}

/**
 * Runs `ha status --check`. It always prints exactly one line on stdout, because monitoring systems
 * read only that line and the exit code.
 */
async function checkStatus(invocation: Invocation): Promise<number> {
  const {check, checkUnreachable} = await import('../../operator/status/nagios.ts');
  const {world, operands} = invocation;
  const complaints: string[] = [];
  const stderr = {...world.stderr, write: (text: string) => void complaints.push(text)};
  const quiet = {...world, stderr};
  const [name] = operands;
  const all = await askView({...invocation, world: quiet}, name);
  const seen = name === undefined || typeof all === 'number' ? all : await only(quiet, all, name);
  const result =
    typeof seen === 'number'
      ? checkUnreachable(complaints.join(' ').split('\n')[0]!.replace(/^ha: /, ''))
      : check(seen.view, seen.stale);
  world.stdout.write(`${result.line}\n`);
  return result.exit;
}
