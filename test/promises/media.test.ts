/**
 * The present code reads what a release stored in a bucket and in etcd, as recorded by
 * `test/upgrade/record-media.ts`. The results are recorded under the field names of the present
 * code, so whoever renames a field must rename it in `media.json` too.
 */

import {once} from 'node:events';
import {mkdtempSync, readFileSync, rmSync, writeFileSync} from 'node:fs';
import type {AddressInfo} from 'node:net';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {readAnswer} from '../../src/arbitration/etcd-wire.ts';
import {createSeal} from '../../src/arbitration/io/seal.ts';
import {nodeName} from '../../src/base/common/ids.ts';
import {mayHoldRequest, requestBytes} from '../../src/base/common/lease-request.ts';
import {all, promised} from '../../src/base/common/work.ts';
import {hostRuntime} from '../../src/base/host/runtime.ts';
import {decodeFrame} from '../../src/heartbeat/decode-frame.ts';
import {portOf} from '../../src/heartbeat/io/bucket/port.ts';
import {Store} from '../../src/heartbeat/io/bucket/store.ts';
import {HmacAuthenticator} from '../../src/heartbeat/io/hmac-auth.ts';
import {parseKeyFile} from '../../src/base/host/key-file.ts';
import {recordBytes} from '../../src/heartbeat/layout.ts';
import {ObjectSlots} from '../../src/heartbeat/store/object-slots.ts';
import {account, createFront, inMemory} from '../emulators/bucket/front.ts';
import {keepStored} from './promised.ts';

const nodes = [nodeName('node1'), nodeName('node2')] as const;
const slotBytes = 8 * requestBytes;

function recording(release: string, name: string) {
  const text = readFileSync(new URL(`stored/${release}/${name}.json`, import.meta.url), 'utf8');
  const {key, moments} = JSON.parse(text) as {key: string; moments: Record<string, object>};
  const keys = parseKeyFile(key, 'secret.key');
  if (!keys.ok) throw new Error(keys.error.message);
  return {keys: keys.value, moments: Object.entries(moments)};
}

/** Returns the slots that a node reads from a bucket with these objects. */
async function slotsIn(objects: object): Promise<readonly Uint8Array[]> {
  const memory = inMemory();
  const headers = {authorization: `Credential=${account.accessKeyId}/`};
  for (const [name, text] of Object.entries(objects as Record<string, string>)) {
    await memory({method: 'PUT', path: `/leases/blue/${name}`, headers, body: Buffer.from(text)});
  }
  const front = createFront(memory, () => null);
  await once(front.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${(front.address() as AddressInfo).port}/leases/blue`;
  const directory = mkdtempSync(join(tmpdir(), 'ha-media-'));
  try {
    const credentialsFile = join(directory, 'key');
    const login = `${account.accessKeyId}:${account.secretAccessKey}`;
    writeFileSync(credentialsFile, login, {mode: 0o600});
    const access = {region: 'us-east-1', credentialsFile, credentialsCommand: null, caFile: null};
    const seat = {node: 'node3', slotBytes, ioMs: 5_000};
    const slots = new ObjectSlots(portOf(new Store(url, access)), seat);
    return await promised(
      hostRuntime,
      all(
        hostRuntime,
        nodes.map((node) => slots.readPeer(node)),
      ),
    );
  } finally {
    front.close().closeAllConnections();
    rmSync(directory, {recursive: true});
  }
}

async function openBucket(release: string): Promise<unknown> {
  const {keys, moments} = recording(release, 'bucket');
  const auth = new HmacAuthenticator('test', keys);
  const opened = moments.map(async ([moment, objects]) => {
    const slots = (await slotsIn(objects)).map((slot) => ({
      frame: decodeFrame(slot.subarray(0, recordBytes), auth, {padded: true}),
      hasRequest: mayHoldRequest(slot),
    }));
    return [moment, slots] as const;
  });
  return Object.fromEntries(await Promise.all(opened));
}

function openEtcd(release: string): unknown {
  const {keys, moments} = recording(release, 'etcd');
  const seal = createSeal(() => keys);
  const context = {root: '/understudy/test', self: nodes[1], nodes, seal};
  const base64 = {toBase64: btoa, fromBase64: atob};
  return Object.fromEntries(
    moments.map(([moment, body]) => [moment, readAnswer({...context, ...base64}, body)]),
  );
}

keepStored('media', async (release) => ({
  bucket: await openBucket(release),
  etcd: openEtcd(release),
}));
