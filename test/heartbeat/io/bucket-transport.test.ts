/** What `ha check` finds out about the way to a bucket: its authority and its versioning. */

import {execFile} from 'node:child_process';
import {once} from 'node:events';
import {mkdtempSync, rmSync, writeFileSync} from 'node:fs';
import type {AddressInfo, Server} from 'node:net';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {createServer} from 'node:tls';
import {promisify} from 'node:util';
import {afterAll, expect, onTestFinished, test} from 'vitest';
import {issue, newKey, selfSigned} from '../../../src/base/host/certificates.ts';
import {tryBucket} from '../../../src/cli/config/bucket-check.ts';
import {bucketLines} from '../../../src/cli/output/lease-lines.ts';
import {account, createFront, inMemory, type Backend} from '../../emulators/bucket/front.ts';

const directory = mkdtempSync(join(tmpdir(), 'ha-bucket-'));
afterAll(() => rmSync(directory, {recursive: true}));
const credentialsFile = join(directory, 'key');
writeFileSync(credentialsFile, `${account.accessKeyId}:${account.secretAccessKey}`, {mode: 0o600});
const access = {region: 'us-east-1', credentialsFile, credentialsCommand: null, caFile: null};

async function listening(server: Server): Promise<string> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

test.each([
  ['3HL4kqtJlcpXroDTDmJ', true],
  ['null', false],
])(
  'a bucket that names the version %s keeps old versions: %s',
  async (version, keepsVersions) => {
    const memory = inMemory();
    const versioned: Backend = async (asked) => {
      const answer = await memory(asked);
      return {...answer, headers: {...answer.headers, 'x-amz-version-id': version}};
    };
    const host = await listening(createFront(versioned, () => null));
    const found = await tryBucket(`http://${host}/leases/blue`, access, 'a');
    expect(found).toMatchObject({fault: null, keepsVersions});
    const lines = bucketLines([{id: 'hb#2', writesPerMonth: 1e6, readsPerMonth: 4e6, ...found}]);
    expect(lines.flat().some((piece) => typeof piece !== 'string' && piece.tone === 'warn')).toBe(
      keepsVersions,
    );
  },
  30_000,
);

test("the clients of a bucket and of etcd trust the system's authorities", async () => {
  const validMs = [Date.now() - 60_000, Date.now() + 3_600_000] as const;
  const authority = selfSigned({name: 'authority', validMs}, newKey());
  const front = createFront(inMemory(), () => null);
  const identity = issue(authority, {name: 'store', validMs}, ['127.0.0.1']);
  const host = await listening(createServer(identity, (one) => front.emit('connection', one)));
  const source = new URL('../../../src/', import.meta.url).href;
  const script = `
    const {Store} = await import('${source}heartbeat/io/bucket/store.ts');
    const {HttpClient} = await import('${source}arbitration/io/etcd-request.ts');
    const store = new Store('https://${host}/leases', ${JSON.stringify(access)});
    const etcd = new HttpClient({ca: null, cert: null, key: null});
    const request = {endpoint: 'https://${host}', path: '/', body: {}, token: null, timeoutMs: 9e3};
    console.log(await store.get('a', 9e3), (await etcd.ask(request)).ok);
    process.exit();`;
  // OpenSSL takes the system's authorities from this file. Node.js ignores them by default.
  const env = {SSL_CERT_FILE: join(directory, 'system.pem')};
  writeFileSync(env.SSL_CERT_FILE, authority.cert);
  const words = ['--input-type=module', '--eval', script];
  expect((await promisify(execFile)(process.execPath, words, {env})).stdout).toBe('null true\n');
}, 30_000);
