/** psql in a long query. Like the other server, PostgreSQL runs on both nodes. */

import {spawn} from 'node:child_process';
import {appendFileSync, existsSync, globSync, mkdtempSync, readFileSync, rmSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {setTimeout as delay} from 'node:timers/promises';
import {must} from '../../cluster/harness/command.ts';
import type {ClusterNode} from '../../cluster/harness/node.ts';
import {waitFor} from '../../cluster/harness/wait-for.ts';
import {nowMs, type Waiting} from './client.ts';
import type {Site} from './site.ts';

const asPostgres = ['setpriv', '--reuid=postgres', '--regid=postgres', '--clear-groups'];
const patient = {deadlineMs: 300_000};
const onNode = '/tmp/db';
const logOnNode = '/tmp/db.log';

function program(name: string): string {
  const found = globSync(`/usr/lib/postgresql/*/bin/${name}`).at(-1);
  if (found === undefined) throw new Error(`${name} is missing: apt install postgresql`);
  return found;
}

/** An empty database in a folder, which is gone when this ends. */
export async function withDatabase<Value>(work: (data: string) => Promise<Value>): Promise<Value> {
  const folder = mkdtempSync(join(tmpdir(), 'ha-bench-'));
  try {
    await must(['chown', 'postgres', folder]);
    const data = join(folder, 'db');
    await must([...asPostgres, program('initdb'), '--no-sync', '--auth=trust', data], patient);
    appendFileSync(join(data, 'pg_hba.conf'), 'host all all all trust\n');
    return await work(data);
  } finally {
    rmSync(folder, {recursive: true, force: true});
  }
}

async function serve(node: ClusterNode, data: string): Promise<void> {
  if (existsSync(node.path(onNode))) return;
  await must(['cp', '-a', data, node.path(onNode)], patient);
  // Only root may write to /dev/shm of a node.
  const settings = "-h '*' -k /tmp -c dynamic_shared_memory_type=sysv";
  const start = [program('pg_ctl'), 'start', '-D', onNode, '-l', logOnNode, '-o', settings];
  const {code} = await node.exec([...asPostgres, ...start], patient);
  if (code !== 0) throw new Error(`${node.name}: ${readFileSync(node.path(logOnNode), 'utf8')}`);
}

export async function beginQuery(site: Site, data: string): Promise<Waiting> {
  await Promise.all(site.nodes.map((node) => serve(node, data)));
  const queries = ['-c', 'select 1', '-c', 'select pg_sleep(3600)'];
  const psql = [program('psql'), '-X', '-h', site.address, '-U', 'postgres', ...queries];
  const child = spawn('ip', ['netns', 'exec', site.namespace, ...psql]);
  const close = (): void => void child.kill('SIGKILL');
  let said = '';
  let endedMs = Infinity;
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (said += text));
  child.on('exit', () => (endedMs = nowMs()));
  await waitFor('psql is connected', () => {
    if (/^ +1$/m.test(said)) return true;
    throw new Error(said);
  }).catch((error: unknown) => {
    close();
    throw error;
  });
  const noticed = async (untilMs: number): Promise<number> => {
    while (child.exitCode === null && nowMs() < untilMs) await delay(10);
    return endedMs;
  };
  return {noticed, close};
}
