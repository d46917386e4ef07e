/**
 * Converts what earlier releases have stored into the current form, when the daemon starts. No
 * other part of the daemon reads the forms that this directory converts.
 *
 * Every conversion takes effect by one atomic rename, and a file that it replaces is removed only
 * after that. An interrupted migration is therefore repeated at the next start. A damaged file is
 * never changed. The result is a form that release 0.6 reads too, so a node can be downgraded.
 */

import {err, ok, type Result} from '../../base/common/result.ts';
import type {NodeName, ServiceName} from '../../base/common/ids.ts';
import type {ClusterConfig} from '../../config/types.ts';
import {storageError} from '../../journal/io/storage-error.ts';
import type {BothClocks} from '../saved-state/facts-format.ts';
import {readFacts, type FactsReading} from '../saved-state/facts-store.ts';
import {convertAlerts} from './alerts.ts';
import {withFreezeDirectives} from './freeze-orders.ts';
import {isStateOf03, parentsWarnings, type Warning} from './parents-down.ts';
import {convertService} from './service-entry.ts';
import {convertSnapshot} from './snapshot-version-1.ts';
import {removeWriters, withWriters} from './writers.ts';

export interface Migration {
  /** The saved state in the current form. The first snapshot that the daemon writes stores it. */
  readonly reading: FactsReading;
  /** The changes of behaviour. Record them BEFORE that snapshot, which erases their cause. */
  readonly warnings: readonly Warning[];
  /** Removes the files that the snapshot replaces. Call it AFTER the snapshot is on disk. */
  readonly finish: () => Promise<void>;
}

/**
 * Converts the staging directories of interrupted installations in the configuration directory.
 * Call it before those installations are completed. Rejects if one of them cannot be converted.
 */
export async function migrateConf(conf: string): Promise<void> {
  await (await import('./install-intent.ts')).convertIntents(conf);
}

/** Reads the saved state of any release. The caller must hold the lock of the state directory. */
export async function migrateState(
  state: string,
  {config, node}: {readonly config: ClusterConfig; readonly node: NodeName},
  clocks: BothClocks,
): Promise<Result<Migration>> {
  try {
    await convertSnapshot(state);
  } catch (cause) {
    return err(storageError('convert the saved state in', state, cause));
  }
  // Releases 0.4 to 0.6 saved the flag `of03` for each service that release 0.3 had run.
  const flagged = new Set<ServiceName>();
  const reading = await readFacts(state, {
    cluster: config.name,
    node,
    ...clocks,
    convert: (name, entry) => {
      if (entry['of03'] === true) flagged.add(name);
      else flagged.delete(name);
      return convertService(entry);
    },
  });
  if (reading.kind !== 'refused') await convertAlerts(state);
  if (reading.kind !== 'read') return ok({reading, warnings: [], finish: () => Promise.resolve()});
  const writers = await withWriters(state, reading.facts.services, config);
  if (!writers.ok) return writers;
  const {services, isConverted} = writers.value;
  const marked = (await isStateOf03(state)) ? new Set(services.keys()) : flagged;
  const nodeFacts = withFreezeDirectives(reading.facts);
  return ok({
    reading: {...reading, facts: {...reading.facts, services, nodeFacts}},
    warnings: parentsWarnings(config, marked),
    finish: () => (isConverted ? removeWriters(state) : Promise.resolve()),
  });
}
