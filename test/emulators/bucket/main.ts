/**
 * `main.ts FOLDER ADDRESS [STORE PROGRAM]`: the bucket `leases` on port 9000 of a station. The file
 * `FOLDER/fault-CLIENT` names the fault that this client meets.
 */

import {spawn} from 'node:child_process';
import {existsSync, mkdirSync, openSync, readFileSync, writeFileSync} from 'node:fs';
import {setTimeout as delay} from 'node:timers/promises';
import aws4 from 'aws4';
import {account, atPort, createFront, inMemory, type Backend, type Fault} from './front.ts';

const [folder = '', address, store, program = ''] = process.argv.slice(2);
const port = 9001;

function wordsOfStore(data: string): readonly string[] {
  if (store === 'minio') return ['server', '--quiet', `--address=127.0.0.1:${port}`, data];
  const credentials = [{accessKey: account.accessKeyId, secretKey: account.secretAccessKey}];
  const identities = [{name: 'ha', credentials, actions: ['Admin']}];
  writeFileSync(`${data}.json`, JSON.stringify({identities}));
  const small = ['-master.volumeSizeLimitMB=16', '-volume.max=16', '-volume.minFreeSpace=0'];
  const s3 = ['-s3', `-s3.port=${port}`, `-s3.config=${data}.json`];
  return ['server', '-ip=127.0.0.1', `-dir=${data}`, '-master.peers=none', ...small, ...s3];
}

async function startStore(): Promise<Backend> {
  const data = `${folder}/data`;
  mkdirSync(data);
  const log = openSync(`${folder}/store.log`, 'w');
  const login = {
    MINIO_ROOT_USER: account.accessKeyId,
    MINIO_ROOT_PASSWORD: account.secretAccessKey,
  };
  const env = {...login, HOME: folder, MINIO_UPDATE: 'off', MINIO_BROWSER: 'off'};
  spawn(program, wordsOfStore(data), {env, cwd: folder, stdio: ['ignore', log, log]});
  const backend = atPort(port);
  const puts = async (path: string): Promise<boolean> => {
    const asked = {method: 'PUT', path, body: path === '/leases' ? '' : 'warm'};
    const signed = aws4.sign({...asked, service: 's3', host: 'store'}, account);
    const headers = signed.headers as Record<string, string>;
    return (await backend({...asked, headers, body: Buffer.from(asked.body)})).status === 200;
  };
  // The test has the time limit.
  for (const path of ['/leases', '/leases/warm'])
    while (!(await puts(path).catch(() => false))) await delay(200);
  return backend;
}

function faultFor(client: string): Fault | null {
  const path = `${folder}/fault-${client}`;
  return ((existsSync(path) && readFileSync(path, 'utf8')) || null) as Fault | null;
}

const backend = store === undefined ? inMemory() : await startStore();
createFront(backend, faultFor, () => Math.random() * 4_000).listen(9000, address, () =>
  process.stdout.write('up\n'),
);
