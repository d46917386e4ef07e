/**
 * The present code reads what a release stored in a bucket and in etcd, as recorded by
 * `test/upgrade/record-media.ts`. The results are recorded under the field names of the present
 * code, so whoever renames a field must rename it in `media.json` too.
 */

import {once} from 'node:events';
import {mkdtempSync, rmSync, writeFileSync} from 'node:fs';
import {createServer} from 'node:http';
import type {AddressInfo} from 'node:net';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {parsed} from '../../src/arbitration/etcd-wire.ts';
import {objectsIn} from '../../src/arbitration/io/etcd-objects.ts';
import type {Etcd} from '../../src/arbitration/io/etcd.ts';
import {nodeName} from '../../src/base/common/ids.ts';
import {mayHoldRequest, requestBytes} from '../../src/base/common/lease-request.ts';
import {all, promised} from '../../src/base/common/work.ts';
import {hostRuntime} from '../../src/base/host/runtime.ts';
import {OldWitnessEntries} from '../../src/daemon/migration/witness-entries.ts';
import {createSeal, type Seal} from '../../src/daemon/migration/witness-seal.ts';
import {decodeFrame} from '../../src/heartbeat/decode-frame.ts';
import {portOf} from '../../src/heartbeat/io/bucket/port.ts';
import {Store} from '../../src/heartbeat/io/bucket/store.ts';
import {HmacAuthenticator} from '../../src/heartbeat/io/hmac-auth.ts';
import {recordBytes} from '../../src/heartbeat/layout.ts';
import type {ObjectPort} from '../../src/heartbeat/store/object-port.ts';
import {ObjectSlots} from '../../src/heartbeat/store/object-slots.ts';
import {entriesOf} from '../arbitration/io/etcd-client.ts';
import {account, createFront, inMemory} from '../emulators/bucket/front.ts';
import {keepStored} from './promised.ts';
import {recording} from './recording.ts';

const nodes = [nodeName('node1'), nodeName('node2')] as const;
const slotBytes = 8 * requestBytes;

function readSlots(port: ObjectPort): Promise<readonly Uint8Array[]> {
  const slots = new ObjectSlots(port, {node: 'node3', slotBytes, ioMs: 5_000});
  const reads = nodes.map((node) => slots.readPeer(node));
  return promised(hostRuntime, all(hostRuntime, reads));
}

function openSlot(slot: Uint8Array, auth: HmacAuthenticator): object {
  const frame = decodeFrame(slot.subarray(0, recordBytes), auth, {padded: true});
  return {frame, hasRequest: mayHoldRequest(slot)};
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
    return await readSlots(portOf(new Store(url, access)));
  } finally {
    front.close().closeAllConnections();
    rmSync(directory, {recursive: true});
  }
}

async function openBucket(release: string): Promise<unknown> {
  const {keys, moments} = recording(release, 'bucket');
  const auth = new HmacAuthenticator('test', keys);
  const opened = moments.map(async ([moment, objects]) => {
    const slots = (await slotsIn(objects)).map((slot) => openSlot(slot, auth));
    return [moment, slots] as const;
  });
  return Object.fromEntries(await Promise.all(opened));
}

/** Returns the entries that release 0.6 and older have for a node, as their signatures verify. */
function oldRow({root, entries}: Etcd, seal: Seal, node: string): object {
  const open = (kind: string): object | null => {
    const entry = entries.get(`${kind}/${node}`);
    const content = entry && parsed(seal.open(`${root}${kind}/${node}`, entry.text) ?? '');
    return content ? {...content, revision: entry.revision} : null;
  };
  return {
    node,
    present: open('node'),
    member: open('member'),
    mark: open('out'),
    term: open('term'),
  };
}

async function openEtcd(release: string): Promise<unknown> {
  const {keys, moments} = recording(release, 'etcd');
  const [auth, seal] = [new HmacAuthenticator('test', keys), createSeal(() => keys)];
  const old = new OldWitnessEntries({node: 'node3', waitMs: 0, keys: () => keys, nowMs: () => 0});
  const opened = moments.map(async ([moment, body]) => {
    const server = createServer((_request, response) => response.end(JSON.stringify(body)));
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const etcd = entriesOf(url, {cluster: 'test'});
    const slots = await readSlots(objectsIn(etcd, hostRuntime)).finally(() =>
      server.close().closeAllConnections(),
    );
    const rows = nodes.map((node) => oldRow(etcd, seal, node));
    const found = {
      reading: {clusterId: etcd.identity, revision: etcd.health.revision, rows},
      oldEntries: nodes.map((node) => old.entryOf(etcd, node)),
      slots: slots.map((slot) => openSlot(slot, auth)),
    };
    return [moment, found] as const;
  });
  return Object.fromEntries(await Promise.all(opened));
}

keepStored('media', async (release) => ({
  bucket: await openBucket(release),
  etcd: await openEtcd(release),
}));
