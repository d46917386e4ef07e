/** State directories in the forms of earlier releases, and the configuration that goes with them. */

import {cpSync, readFileSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {fileURLToPath} from 'node:url';
import {nodeName} from '../../../src/base/common/ids.ts';
import type {Result} from '../../../src/base/common/result.ts';
import {migrateState, type Migration} from '../../../src/daemon/migration/migrate.ts';
import {sealSnapshot, type StoredFacts} from '../../../src/daemon/saved-state/facts-format.ts';
import {FactsStore} from '../../../src/daemon/saved-state/facts-store.ts';
import {noFacts} from '../../../src/state/facts.ts';
import {noNodeFacts} from '../../../src/state/saved-state.ts';
import {accept} from '../../config/support.ts';

const stored = fileURLToPath(new URL('../../promises/stored', import.meta.url));

export function serviceFile(keys = ''): string {
  return `[DEFAULT]\nnodes = node1 node2\n${keys}\n[fs#1]\ntype = flag\n`;
}

/** `web` and `job` are children, of which only `job` sets `parents_down`. `files` has replicas. */
const config = accept({
  'cluster.conf': '[cluster]\nname = test\nnodes = node1 node2\n[hb#1]\ntype = multicast\n',
  'db.conf': serviceFile(),
  'web.conf': serviceFile('parents = db'),
  'job.conf': serviceFile('parents = db\nparents_down = stop'),
  'files.conf': readFileSync(join(stored, '0.3/conf/files.conf'), 'utf8'),
});

/** Copies the recorded state directory of a release to `state`. */
export function copyState(release: string, state: string, node = 'node1'): void {
  cpSync(join(stored, release, node, 'state'), state, {recursive: true});
}

/** Writes a snapshot whose services have the given fields. Version 1 has no log. */
export function writeSnapshot(
  state: string,
  fields: Readonly<Record<string, object>>,
  version: 1 | 2 = 2,
): void {
  const services = Object.fromEntries(
    Object.entries(fields).map(([name, own]) => [name, {...noFacts, ...own}]),
  );
  const head = version === 1 ? {} : {since: '0.4', generation: 1};
  const author = {cluster: 'test', node: 'node1', incarnation: 7};
  const {text} = sealSnapshot(
    JSON.stringify({...head, ...author, nodeFacts: noNodeFacts, services}),
  );
  writeFileSync(join(state, 'facts.json'), text.replace('"version":2', `"version":${version}`));
  if (version === 2) writeFileSync(join(state, 'facts-000000000001.log'), '');
}

export function migrate(state: string, node = 'node1'): Promise<Result<Migration>> {
  return migrateState(state, {config, node: nodeName(node)}, {nowMs: 0, wallMs: 0});
}

/**
 * Migrates and saves the state, as the start of a daemon does. Returns the facts, and the services
 * that it warns of. Rejects if the daemon would not start, or would take the state for lost.
 */
export async function start(
  state: string,
  node?: string,
): Promise<{readonly facts: StoredFacts; readonly warned: readonly string[]}> {
  const migration = await migrate(state, node);
  if (!migration.ok) throw new Error(migration.error.message);
  const {reading, warnings, finish} = migration.value;
  if (reading.kind !== 'read') throw new Error(`the state is ${reading.kind}`);
  const store = new FactsStore(state, reading.facts, reading);
  const written = await store.flush();
  await store.close();
  if (!written.ok) throw new Error(written.error.message);
  await finish();
  return {facts: reading.facts, warned: warnings.map(({service}) => service)};
}
