/** What a start of the daemon finds of the one before, called without the rest of the daemon. */

import {cpSync, mkdirSync, readFileSync, readdirSync, rmSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {afterAll, beforeEach, expect, test, vi} from 'vitest';
import type {DaemonOptions} from '../../../src/daemon/process/options.ts';
import {prepare, type Prepared} from '../../../src/daemon/start/prepare.ts';
import {readJournal} from '../../../src/journal/io/read-journal.ts';
import {Site} from '../harness.ts';
import {copyState, serviceFile} from '../migration/old-states.ts';

vi.mock('../../../src/daemon/files/reader.ts', () => import('../files/reader-here.ts'));

const sites: Site[] = [];
let site: Site;
let options: DaemonOptions;

beforeEach(async () => {
  site = await Site.create();
  sites.push(site);
  const {conf, path} = site;
  const [state, run] = [join(path, 'state'), join(path, 'run')];
  options = {conf, state, run, nodeName: 'node1', logLevel: 'info'};
});
// Not earlier: a refused start keeps its lock, and a new directory could get the same inode.
afterAll(() => Promise.all(sites.map((one) => one.remove())));

/** Prepares a start, and ends there. Returns the reasons of its alarms, or its exit code. */
async function begin(): Promise<readonly string[]> {
  const prepared = await prepare(options, () => ({nowMs: 0, wallMs: Date.now()}));
  if (!prepared.ok) return [`exit ${prepared.error.exit}`];
  await end(prepared.value);
  return prepared.value.alarms.map(({cause}) => cause.reason);
}

async function end({journal, store, actions, lock}: Prepared): Promise<void> {
  await Promise.all([journal.close(), store.close(), actions.close()]);
  lock.release();
}

test.each([
  ['damaged', (log: string) => writeFileSync(log, 'rubbish\n')],
  ['lost', (log: string) => rmSync(log)],
])('a log of the facts that is %s is found again if it could not be replaced', async (_, harm) => {
  expect(await begin()).toEqual([]);
  const log = readdirSync(options.state).find((name) => name.endsWith('.log'));
  harm(join(options.state, log!));
  const facts = join(options.state, 'facts.json');
  const text = readFileSync(facts, 'utf8');
  // The daemon can create a file, but not the next snapshot.
  mkdirSync(`${facts}.tmp`);
  expect(await begin()).toEqual(['exit 1']);
  expect(readFileSync(facts, 'utf8')).toBe(text);
  rmSync(`${facts}.tmp`, {recursive: true});
  // A refused start keeps its lock until its process ends, so the next one gets a copy.
  const state = join(site.path, 'copy');
  cpSync(options.state, state, {recursive: true});
  options = {...options, state, run: join(site.path, 'run2')};
  expect(await begin()).toEqual(['state-damaged']);
  expect(await begin()).toEqual([]);
});

/** Gives the node the state of release 0.3, and a service `web` whose default has changed. */
function useStateOf03(): void {
  site.writeCluster('', 'test');
  site.writeServices([]);
  site.writeConf('db.conf', serviceFile());
  site.writeConf('web.conf', serviceFile('parents = db'));
  copyState('0.3', options.state);
}

test('the warning of the migration is in the journal once, and writers.json is gone', async () => {
  useStateOf03();
  expect([await begin(), await begin()]).toEqual([[], []]);
  const all = {sinceSeq: 0, service: null, limit: 10_000};
  const read = await readJournal(join(options.state, 'journal'), all);
  const records = read.ok ? read.value.records : [];
  expect(records.filter(({cause}) => cause.reason === 'default-changed')).toMatchObject([
    {service: 'web'},
  ]);
  expect(readdirSync(options.state)).not.toContain('writers.json');
});

test('the old state stays if the converted one cannot be written', async () => {
  useStateOf03();
  const names = ['facts.json', 'facts-000000000001.log', 'writers.json'];
  const texts = (): string[] => names.map((one) => readFileSync(join(options.state, one), 'utf8'));
  const before = texts();
  mkdirSync(join(options.state, 'facts.json.tmp'));
  expect(await begin()).toEqual(['exit 1']);
  expect(texts()).toEqual(before);
});

test('an installation that release 0.3 has left is completed before the files are read', async () => {
  const entries = [{path: 'db.conf', kind: 'file', mode: 0o600}];
  const intent = {service: 'db', direction: 'forth', entries, held: [], surplus: []};
  mkdirSync(join(site.conf, '.sync-db/new'), {recursive: true});
  site.writeConf('.sync-db/new/db.conf', serviceFile());
  site.writeConf('.sync-db/intent.json', JSON.stringify(intent));
  expect(await begin()).toEqual([]);
  expect(readFileSync(join(site.conf, 'db.conf'), 'utf8')).toBe(serviceFile());
});
