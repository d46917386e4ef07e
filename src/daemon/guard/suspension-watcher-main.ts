/**
 * The program that keeps clients from waiting for suspended services
 * (src/guard/suspension-watch.ts). It reads the guard's messages from its standard input.
 */

import type {ServiceName} from '../../base/common/ids.ts';
import {fixedPath} from '../../base/host/fixed-path.ts';
import {pidsInGroup} from '../../base/host/process-set.ts';
import {frozenPart} from '../../base/host/shelter.ts';
import {system} from '../../base/os/system.ts';
import {lineOf, readLines} from '../../guard/io/wire.ts';
import type {ToSuspensionWatcher} from '../../guard/messages.ts';

/** How often the watcher checks that the processes are still paused, ms. */
const pollMs = 200;

let services: readonly ServiceName[] = [];

async function refuseClients(groups: readonly string[]): Promise<void> {
  const isPaused = (group: string): boolean => frozenPart(group) !== null;
  const paused = groups.filter(isPaused);
  // The guard kills this process when a suspension ends. But if the guard hangs, the daemon resumes
  // the service in its place.
  setInterval(() => paused.every(isPaused) || process.exit(0), pollMs);
  await system.network.connections?.refuse?.(paused.flatMap(pidsInGroup), fixedPath);
}

async function hear(message: ToSuspensionWatcher): Promise<void> {
  if ('services' in message) {
    services = message.services;
    return refuseClients(message.groups);
  }
  // This code loads only if it is needed, so that it does not delay the refusal.
  const {lookOut} = await import('./look-out.ts');
  await lookOut(message.lookout as string, services, (taken) => {
    process.stdout.write(lineOf({taken}));
  });
}

process.title = 'ha-suspension';
process.stdin
  .setEncoding('utf8')
  .on(
    'data',
    // If one of the two tasks fails, the other is still worth doing.
    readLines((message) => void hear(message as ToSuspensionWatcher).catch(() => undefined)),
  )
  .once('close', () => process.exit(0));
