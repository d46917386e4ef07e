/**
 * Finds the services that a daemon of release 0.3 has had, because `parents` keeps that release's
 * meaning for them. Its saved state looks like that of 0.2, so the files beside it must tell.
 */

import {readFile, stat} from 'node:fs/promises';
import {join} from 'node:path';
import {isObject, parseJson} from '../../base/common/fields.ts';
import type {ServiceName} from '../../base/common/ids.ts';
import {historyFileName} from '../files/history-file.ts';
import {isBefore04, parseFacts, type StoredFacts} from './facts-format.ts';
import {applyLog} from './facts-log.ts';
import {factsFileName, logFileName} from './facts-store.ts';
import {viewFileName} from './view-file.ts';

/** A file that can not be read shows nothing. */
const textOf = (state: string, name: string): Promise<string> =>
  readFile(join(state, name), 'utf8').catch(() => '');

async function isOf03(state: string): Promise<boolean> {
  if (!isBefore04(await textOf(state, factsFileName))) return false;
  // Release 0.2 kept no history of the configuration, and its status had no orders.
  if ((await stat(join(state, historyFileName)).catch(() => null)) !== null) return true;
  // The history begins only when the nodes agree on their files. The status is saved at once.
  const view = parseJson(await textOf(state, viewFileName));
  return isObject(view) && 'orders' in view;
}

/** Marks the services that were read from `state`. Call it BEFORE the snapshot is replaced. */
export async function markedOf03(
  state: string,
  services: StoredFacts['services'],
): Promise<StoredFacts['services']> {
  if (services.size === 0 || !(await isOf03(state))) return services;
  return new Map([...services].map(([name, facts]) => [name, {...facts, of03: true}]));
}

/** The services that have the mark, or get it from the next daemon. Null if unreadable. */
export async function servicesOf03(state: string): Promise<ReadonlySet<ServiceName> | null> {
  let text: string;
  try {
    text = await readFile(join(state, factsFileName), 'utf8');
  } catch (cause) {
    return (cause as NodeJS.ErrnoException).code === 'ENOENT' ? new Set() : null;
  }
  const clocks = {nowMs: 0, wallMs: 0};
  const snapshot = parseFacts(text, clocks);
  if (!snapshot.ok) return null;
  const log = await textOf(state, logFileName(snapshot.value.generation ?? 0));
  const facts = applyLog(snapshot.value, log, clocks);
  if (!facts.ok) return null;
  const services = [...(await markedOf03(state, facts.value.services))];
  return new Set(services.filter(([, {of03}]) => of03 === true).map(([name]) => name));
}
