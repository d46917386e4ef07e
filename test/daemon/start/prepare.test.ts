/** What a start of the daemon finds of the one before, called without the rest of the daemon. */

import {cpSync, mkdirSync, readFileSync, readdirSync, rmSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {afterAll, beforeEach, expect, test, vi} from 'vitest';
import type {DaemonOptions} from '../../../src/daemon/process/options.ts';
import {prepare, type Prepared} from '../../../src/daemon/start/prepare.ts';
import {Site} from '../harness.ts';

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
