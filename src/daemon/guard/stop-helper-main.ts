/**
 * The program of the guard's stop helper. It needs neither the configuration files nor room in the
 * state directory: either may be why the daemon is absent.
 */

import {join} from 'node:path';
import {foundIn, readActionLines, type FoundAction} from '../../base/host/action-lines.ts';
import {readBootId} from '../../base/host/boot-id.ts';
import {endLeftover} from '../../base/host/end-leftover.ts';
import type {ServiceName} from '../../base/common/ids.ts';
import {urgency} from '../../base/os/urgency.ts';
import type {ServiceConfig} from '../../config/types.ts';
import {loadDrivers} from '../../drivers/load.ts';
import {createRegistry} from '../../drivers/registry.ts';
import {createRunner} from '../../failover/io/runner.ts';
import {lineOf, readLines} from '../../guard/io/wire.ts';
import type {ToStopHelper} from '../../guard/messages.ts';
import {serveStops, type StopInstructions} from '../../guard/stop-helper.ts';
import {withHolds} from '../process/held-clients.ts';
import {unpack, type StopHelperSetup} from './parcel.ts';
import {Deadline} from '../../base/os/deadline.ts';

const setup = JSON.parse(process.argv[2]!) as StopHelperSetup;
const {driverFor, runTriggers} = createRegistry(setup);
/** The stop begins after this time even if the state directory hangs, ms. */
const readMsMax = 500;
/** The services that are due together share one read. */
let reading: Promise<readonly FoundAction[] | null> | null = null;

async function prepare({name, resources}: ServiceConfig): Promise<boolean> {
  // The stop of a resource without its driver fails, and says so.
  for (const one of resources) await loadDrivers([one]).catch(() => undefined);
  const state = setup.environment?.['HA_STATE'];
  return state === undefined || endStarts(state, name);
}

async function endStarts(state: string, service: ServiceName): Promise<boolean> {
  reading ??= readActions(state).finally(() => (reading = null));
  const found = await Deadline.in(readMsMax).race(reading, null);
  if (found === null) return false;
  const starts = found.filter(
    ({facts}) => facts === null || (facts.service === service && facts.action !== 'stop'),
  );
  const ends = await Promise.all(starts.map((action) => endLeftover(action)));
  return ends.every((end) => end.state !== 'lingers');
}

/** It only reads: the records belong to the daemon, which may come back. */
async function readActions(state: string): Promise<readonly FoundAction[] | null> {
  try {
    const boot = await readBootId({state});
    const {lines} = await readActionLines(join(state, 'actions'));
    return boot.ok ? [...lines.values()].flatMap((line) => foundIn(line, boot.value) ?? []) : null;
  } catch (error) {
    const {code, syscall} = error as NodeJS.ErrnoException;
    return code === 'ENOENT' && syscall === 'scandir' ? [] : null;
  }
}

// The stop commands do not inherit the priority with which this process has loaded.
await urgency.hurryDaemon(async () => undefined);
process.title = 'ha-stop-helper';
process.umask(0o022);
// If the guard is replaced or killed, the stops that have begun still run to their end.
process.stdout.on('error', () => undefined);
const hear = serveStops({
  createRunner: (listeners) => createRunner(withHolds({...listeners, driverFor, runTriggers})),
  unpack: (parcel) => unpack(parcel as string) as StopInstructions,
  endStarts: (service, done) => void prepare(service).then(done),
  say: (message) => void process.stdout.write(lineOf(message)),
});
process.stdin.setEncoding('utf8').on(
  'data',
  readLines((message) => hear(message as ToStopHelper)),
);
