/**
 * Reads and writes the change log of the saved state ("facts"). The state consists of a snapshot,
 * and this log with one line for each later write.
 *
 * The lines form a checksum chain: each line's checksum covers the previous checksum, starting with
 * that of the snapshot. This detects a modified or missing line, and a log that belongs to a
 * different snapshot.
 *
 * A crash may leave the last line incomplete. That line is safely ignored, because the daemon had
 * not yet acted on the change. A complete line with a wrong checksum means that the log is corrupt.
 */

import {isObject, parseJson} from '../../base/common/fields.ts';
import type {NodeFacts, ServiceFacts} from '../../state/saved-state.ts';
import {sha256Text} from '../../journal/io/journal-directory.ts';
import type {ServiceName} from '../../base/common/ids.ts';
import {err, ok, type Result} from '../../base/common/result.ts';
import {readNodeFacts, readServices, type ReadOptions, type StoredFacts} from './facts-format.ts';
import {applyDirectivesChange, type DirectivesChange} from './saved-directives.ts';

/** The changes of one write. `nodeFacts` is null if the facts of the node itself did not change. */
export interface FactsChange {
  readonly services: readonly (readonly [ServiceName, ServiceFacts])[];
  readonly nodeFacts: NodeFacts | null;
  /** Absent if the record of orders did not change. `nodeFacts` is written without it. */
  readonly orders?: DirectivesChange;
}

/**
 * One line of the log, including its line feed. `hash` is the line's checksum, which is needed to
 * compute the checksum of the next line.
 */
export interface ChangeLine {
  readonly text: string;
  readonly hash: string;
}

const linePattern = /^\{"hash":"([0-9a-f]{16})","change":(\{.*\})\}$/;

export function formatChange(before: string, change: FactsChange): ChangeLine {
  const services = Object.fromEntries(change.services);
  const nodeFacts = change.nodeFacts && {...change.nodeFacts, orders: undefined};
  const body = JSON.stringify({services, nodeFacts, orders: change.orders});
  const hash = sha256Text(before + body);
  return {text: `{"hash":"${hash}","change":${body}}\n`, hash};
}

/**
 * Applies the changes in a log (`text`) to the facts of its snapshot. Returns the resulting facts,
 * or an error message if the log is damaged.
 */
export function applyLog(
  snapshot: {readonly facts: StoredFacts; readonly checksum: string},
  text: string,
  options: ReadOptions,
): Result<StoredFacts, string> {
  const lines = text.split('\n');
  // Drop the text after the last line feed. It is either empty, or a line cut short by a crash.
  lines.pop();
  const services = new Map(snapshot.facts.services);
  let {nodeFacts} = snapshot.facts;
  const rows = new Map(nodeFacts.orders?.map((row) => [row.id, row]));
  let hash = snapshot.checksum;
  for (const [index, line] of lines.entries()) {
    // After a crash, some file systems leave zero bytes where the last write should be. So ignore
    // the last line if it contains a zero byte.
    if (index === lines.length - 1 && line.includes('\0')) break;
    const read = readLine(line, hash, options);
    if (!read.ok) return err(`line ${index + 1} of its change log ${read.error}`);
    hash = read.value.hash;
    for (const [name, facts] of read.value.services) services.set(name, facts);
    nodeFacts = read.value.nodeFacts ?? nodeFacts;
    if (isObject(read.value.orders)) applyDirectivesChange(rows, read.value.orders, options);
  }
  if (rows.size > 0) nodeFacts = {...nodeFacts, orders: [...rows.values()]};
  return ok({...snapshot.facts, services, nodeFacts});
}

interface ReadLine {
  readonly orders: unknown;
  readonly hash: string;
  readonly services: ReadonlyMap<ServiceName, ServiceFacts>;
  readonly nodeFacts: NodeFacts | null;
}

function readLine(line: string, before: string, options: ReadOptions): Result<ReadLine, string> {
  const [, hash = '', body = ''] = linePattern.exec(line) ?? [];
  if (hash === '' || hash !== sha256Text(before + body)) return err('has a wrong checksum');
  const change = parseObject(body);
  if (change === null || !isObject(change['services'])) return err('has no services');
  const services = readServices(change['services'], options);
  if (!services.ok) return err(`is incomplete: ${services.error}`);
  const {nodeFacts} = change;
  return ok({
    hash,
    services: services.value,
    orders: change['orders'],
    nodeFacts: isObject(nodeFacts) ? readNodeFacts(nodeFacts, options) : null,
  });
}

function parseObject(text: string): Record<string, unknown> | null {
  const value = parseJson(text);
  return isObject(value) ? value : null;
}
