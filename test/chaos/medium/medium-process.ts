/**
 * `medium-process.ts DIRECTORY ADDRESS bucket|etcd PROGRAM` runs MinIO or etcd on the loopback
 * interface of a station, and the proxy before it on port 9000. The test controls it through files
 * in DIRECTORY:
 *
 * - `fault-CLIENT` names the fault for the client with that address.
 * - `wanted` is a number. When it changes, the store restarts with empty data, and the number is
 *   then copied to `ready`.
 * - `affected` receives a line for each request that a fault has affected.
 */

import {spawn, type ChildProcess} from 'node:child_process';
import {once} from 'node:events';
import {appendFileSync, existsSync, mkdirSync, openSync, readFileSync} from 'node:fs';
import {rmSync, writeFileSync} from 'node:fs';
import {setTimeout as delay} from 'node:timers/promises';
import aws4 from 'aws4';
import {account, atPort} from '../../emulators/bucket/front.ts';
import {createProxy, type MediumFault, type MediumKind} from './proxy.ts';

const [directory = '', address, kind, program = ''] = process.argv.slice(2);
const port = 9001;
const lateMsMax = 6_000;
const backend = atPort(port);

function read(name: string): string {
  const path = `${directory}/${name}`;
  return existsSync(path) ? readFileSync(path, 'utf8') : '';
}

function argumentsFor(data: string, generation: string): readonly string[] {
  if (kind === 'bucket') return ['server', '--quiet', `--address=127.0.0.1:${port}`, data];
  const url = `http://127.0.0.1:${port}`;
  const urls = [`--listen-client-urls=${url}`, `--advertise-client-urls=${url}`];
  // A rebuilt witness has a new cluster id. Any other etcd keeps its id, so both cases take turns.
  const token = `--initial-cluster-token=${Math.floor(Number(generation) / 2)}`;
  return [`--data-dir=${data}`, ...urls, token, '--logger=zap', '--log-level=error'];
}

/** Returns true once etcd answers, or once MinIO has created the bucket. */
async function prepare(): Promise<boolean> {
  if (kind === 'etcd') {
    const body = Buffer.from('{"key":"AA=="}');
    return (
      (await backend({method: 'POST', path: '/v3/kv/range', headers: {}, body})).status === 200
    );
  }
  const asked = {method: 'PUT', path: '/leases'};
  const signed = aws4.sign({...asked, service: 's3', host: 'store', body: ''}, account);
  const headers = signed.headers as Record<string, string>;
  return (await backend({...asked, headers, body: Buffer.alloc(0)})).status === 200;
}

async function startEmpty(generation: string): Promise<ChildProcess> {
  const data = `${directory}/data`;
  rmSync(data, {recursive: true, force: true});
  mkdirSync(data, {mode: 0o700});
  const log = openSync(`${directory}/store.log`, 'a');
  const env = {
    HOME: directory,
    MINIO_ROOT_USER: account.accessKeyId,
    MINIO_ROOT_PASSWORD: account.secretAccessKey,
    MINIO_UPDATE: 'off',
    MINIO_BROWSER: 'off',
  };
  const store = spawn(program, argumentsFor(data, generation), {env, stdio: ['ignore', log, log]});
  // The test that waits for `ready` has the time limit.
  while (!(await prepare().catch(() => false))) await delay(100);
  writeFileSync(`${directory}/ready`, generation);
  return store;
}

let store = await startEmpty(read('wanted'));
createProxy({
  kind: kind as MediumKind,
  backend,
  faultFor: (client) => (read(`fault-${client}`) || null) as MediumFault | null,
  lateMs: () => Math.random() * lateMsMax,
  onFault: (fault) => appendFileSync(`${directory}/affected`, `${fault}\n`),
}).listen(9000, address, () => process.stdout.write('up\n'));

for (; ; await delay(50)) {
  const wanted = read('wanted');
  if (wanted === read('ready')) continue;
  store.kill('SIGKILL');
  await once(store, 'exit');
  store = await startEmpty(wanted);
}
