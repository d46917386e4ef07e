/**
 * Converts `writers.json` into replication records. In that file, release 0.3 saved on which node
 * each service with replicas had run last. Releases 0.4 to 0.6 left the file in place.
 */

import {unlink} from 'node:fs/promises';
import {join} from 'node:path';
import {allOf} from '../../replica/record.ts';
import {anyText, count, isObject, object, parseJson, readOrNull} from '../../base/common/fields.ts';
import {nodeName, serviceName, type NodeName, type ServiceName} from '../../base/common/ids.ts';
import {err, messageOf, ok, type HaError, type Result} from '../../base/common/result.ts';
import type {ClusterConfig} from '../../config/types.ts';
import {schemeOf} from '../../engine/replication/create.ts';
import {noFacts} from '../../state/facts.ts';
import type {ServiceFacts} from '../../state/saved-state.ts';
import {storedText} from '../files/stored-text.ts';

type Services = ReadonlyMap<ServiceName, ServiceFacts>;

interface Writer {
  readonly node: NodeName;
  readonly epoch: number;
}

const pathIn = (state: string): string => join(state, 'writers.json');
const writerField = object({node: anyText, epoch: count()});

/**
 * Adds the content of the file to the saved state of the services. If the file cannot be read, it
 * is ignored only if no service depends on it, because a driver may initialise a service that is
 * not known to have run anywhere.
 */
export async function withWriters(
  state: string,
  saved: Services,
  config: ClusterConfig,
): Promise<Result<{readonly services: Services; readonly isConverted: boolean}>> {
  const unchanged = ok({services: saved, isConverted: false});
  const writers = await readWriters(pathIn(state));
  if (writers === null) return unchanged;
  if (!writers.ok) {
    const names = config.services
      .filter((one) => schemeOf(one) !== null && mayHaveRunUnrecorded(saved.get(one.name)))
      .map(({name}) => name);
    return names.length === 0 ? unchanged : err(refusal(pathIn(state), writers.error, names));
  }
  const services = new Map(saved);
  for (const [name, writer] of writers.value) {
    services.set(name, withWriter(saved.get(name) ?? {...noFacts, unseen: true}, writer));
  }
  return ok({services, isConverted: true});
}

/** A file that stays is converted again at the next start, which changes nothing. */
export async function removeWriters(state: string): Promise<void> {
  await unlink(pathIn(state)).catch(() => undefined);
}

/** Returns null if there is no file, and an error message if any part of it is unreadable. */
async function readWriters(path: string): Promise<Result<Map<ServiceName, Writer>, string> | null> {
  let text: string | null;
  try {
    text = await storedText(path);
  } catch (cause) {
    return err(messageOf(cause));
  }
  if (text === null) return null;
  const file = parseJson(text);
  if (!isObject(file)) return err('it is not a JSON object');
  const writers = new Map<ServiceName, Writer>();
  for (const [name, entry] of Object.entries(file)) {
    const read = readOrNull(writerField, entry);
    if (read === null) return err(`its entry for ${name} is incomplete`);
    writers.set(serviceName(name), {node: nodeName(read.node), epoch: read.epoch});
  }
  return ok(writers);
}

function mayHaveRunUnrecorded({epoch, copies}: ServiceFacts = noFacts): boolean {
  return epoch > 0 && (copies === undefined || copies.record.isBlank === true);
}

/**
 * The file does not say which replicas were up to date, so the new record names none. A blank
 * record claims that the service has never run, which the file disproves.
 */
function withWriter(facts: ServiceFacts, {node, epoch}: Writer): ServiceFacts {
  const known = facts.copies?.record;
  if (known !== undefined && known.isBlank !== true && known.epoch >= epoch) return facts;
  const record = {epoch: Math.max(epoch, known?.epoch ?? 0), version: 0, writer: node};
  return {...facts, copies: {...facts.copies, record: {...record, ...allOf([])}}};
}

function refusal(path: string, why: string, names: readonly ServiceName[]): HaError {
  return {
    code: 'HA_STATE_CORRUPT',
    message:
      `${path} cannot be converted, because ${why}. No other file says which node has the ` +
      `newest data of ${names.join(', ')}, so the daemon does not start`,
    hint:
      'Restore the file from a backup. Otherwise freeze these services on another node, delete ' +
      'the file, and start each service on the node that has its newest data.',
  };
}
