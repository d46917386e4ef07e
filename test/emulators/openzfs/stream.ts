/** `zfs send` and `zfs receive` of the emulator: one snapshot or the way to it, as a text. */

import {randomUUID} from 'node:crypto';
import {emptyDataset, Refusal} from './dataset.ts';
import type {Dataset, Order, Pools, Said, Snap} from './dataset.ts';

/** A real one has blocks instead of the whole of the data. */
interface Stream {
  readonly from: string | null;
  readonly guid: string;
  readonly name: string;
  readonly created: number;
  readonly raw: boolean;
  readonly key: string;
  readonly embeds: boolean;
  readonly length: number;
  /** Of a transfer that goes on: what the receiver has already; null: it begins. */
  readonly offset: number | null;
  /** With `-p`: all that was set on the dataset, user properties too. */
  readonly properties: Readonly<Record<string, string>> | null;
}

export function send(host: Pools, order: Order): Said {
  const {rest} = order;
  const stream = rest.includes('-t') ? resumed(order) : begun(host, order);
  const known = [...host.datasets.values()].flatMap(({snapshots}) => snapshots);
  const source = known.find(({guid}) => guid === stream.guid);
  if (source === undefined) {
    const why = `'${stream.name}' used in the initial send no longer exists`;
    throw new Refusal(`cannot resume send: ${why}`);
  }
  // lib/libzfs/libzfs_sendrecv.c: the snapshot of a token is found by its guid, in any dataset.
  const [owner] = [...host.datasets].find(([, {snapshots}]) => snapshots.includes(source))!;
  const base = stream.from === null ? 'full' : `incremental\t${owner}@${stream.from}`;
  if (rest.includes('-n')) return {code: 0, err: '', out: `${base}\t${owner}@${source.name}\t1\n`};
  const offset = stream.offset ?? 0;
  const rows = source.data.slice(offset, host.breakAt ?? undefined);
  host.breakAt = null;
  const {name, length, from} = stream;
  const kind = from === null ? 'full' : 'incremental';
  const size = `${kind}\t${name}\t${length}\nsize\t${length}\n`;
  const err = `${size}00:00:01\t${offset + rows.length}\t${name}\n`;
  const isTold = rest.includes('-v') && rest.includes('-P');
  return {code: 0, err: isTold ? err : '', out: `${JSON.stringify(stream)}\n${rows}`};
}

/** lib/libzfs/libzfs_sendrecv.c: it is raw if the token or the command says so. */
function resumed({rest, last}: Order): Stream {
  const stream = JSON.parse(Buffer.from(last.slice(2), 'hex').toString()) as Stream;
  return {...stream, raw: stream.raw || rest.includes('-w')};
}

function begun(host: Pools, {rest, last}: Order): Stream {
  const raw = rest.includes('-w');
  const [name = '', short] = last.split('@');
  const {snapshots, bookmarks, encrypted, key, properties} = host.find(name);
  const to = snapshots.find((one) => one.name === short);
  if (to === undefined) throw new Refusal(`WARNING: could not send ${last}: does not exist`);
  const base = rest.at(-2)!;
  const isStep = rest.includes('-i') || rest.includes('-I');
  if (rest.includes('-I') && base.includes('#')) throw new Refusal('invalid use of a bookmark', 2);
  if (host.isOld && base.includes('#') && rest.includes('-p')) {
    throw new Refusal('Error: Unsupported flag with filesystem or bookmark.');
  }
  const points = base.includes('#') ? bookmarks : snapshots;
  const from = points.find((one) => one.name === base.split(/[@#]/)[1]);
  if (isStep && from === undefined) {
    throw new Refusal(`WARNING: could not send ${last}:\nincremental source (${base}) is missing`);
  }
  // lib/libzfs/libzfs_sendrecv.c, send_iterate_fs.
  if (encrypted && !raw && rest.includes('-p')) {
    throw new Refusal(
      `encrypted dataset ${name} may not be sent with properties without the raw flag`,
    );
  }
  // module/zfs/dmu_send.c, setup_featureflags.
  const embeds = rest.includes('-e') && !encrypted;
  const {guid, created, data} = to;
  const about = {name: to.name, guid, created, raw, key, embeds, length: data.length, offset: null};
  const sent = rest.includes('-p') ? properties : null;
  return {...about, from: isStep ? from!.guid : null, properties: sent};
}

export function receive(host: Pools, order: Order, user: string): Said {
  const {rest, last, input} = order;
  const old = host.datasets.get(last);
  const parent = last.slice(0, last.lastIndexOf('/'));
  if (rest.includes('-A')) return abandon(host, last);
  if (old === undefined && parent.includes('/')) host.find(parent);
  host.need(user, old === undefined ? parent : last, 'receive', 'mount', 'create');
  if (input === '') throw new Refusal('cannot receive: failed to read from stream');
  const head = input.slice(0, input.indexOf('\n'));
  const stream = JSON.parse(head) as Stream;
  check(host, last, stream);
  const dataset = old ?? newFor(host, order, stream);
  checkKeys(host, dataset, stream);
  if (old === undefined) {
    host.need(user, parent, 'create');
    host.datasets.set(last, dataset);
  }
  takeProperties(host, {dataset, order, user}, stream);
  const all = `${dataset.partial?.got ?? ''}${input.slice(head.length + 1)}`;
  const got = all.slice(0, host.room);
  dataset.partial = got.length < stream.length ? {stream: head, got} : null;
  if (got !== all) throw new Refusal('cannot receive: out of space');
  if (dataset.partial !== null) {
    throw new Refusal(
      'cannot receive: checksum mismatch or incomplete stream.\n' +
        'Partially received snapshot is saved.',
    );
  }
  dataset.data = got;
  const {name, guid, created} = stream;
  const snap: Snap = {name, guid, created, txg: host.nextTxg(), data: got, tags: []};
  dataset.snapshots.push(snap);
  // As OpenZFS 2.3 does, after the data has arrived.
  if (stream.raw && !['change-key', 'keylocation'].every((one) => host.has(user, order.last, one)))
    throw new Refusal(`cannot set property for '${order.last}': permission denied`);
  return {code: 0, out: '', err: ''};
}

/** lib/libzfs/libzfs_sendrecv.c: properties turn the encryption off, unless it is excluded. */
function newFor(host: Pools, {rest, last}: Order, {raw, key, properties}: Stream): Dataset {
  const excludes = rest.includes('encryption');
  if (raw && excludes) throw new Refusal("'encryption' cannot be set or excluded for raw streams.");
  if (raw) return emptyDataset({encrypted: true, key});
  const parent = host.datasets.get(last.slice(0, last.lastIndexOf('/')));
  const encrypted = parent?.encrypted === true && (excludes || properties === null);
  return emptyDataset({encrypted, inheritsKey: encrypted, key: randomUUID()});
}

/** module/zfs/dmu_recv.c and dsl_crypt.c, in the words of lib/libzfs/libzfs_sendrecv.c. */
function checkKeys(host: Pools, {encrypted, key}: Dataset, stream: Stream): void {
  const faults = [
    [stream.raw && !encrypted, 'cannot perform raw receive on top of existing unencrypted dataset'],
    [stream.raw && stream.key !== key, 'encryption key does not match existing key'],
    [
      encrypted && stream.embeds,
      'incompatible embedded data stream feature with encrypted receive.',
    ],
    [encrypted && !stream.raw && !host.hasKeys, 'inherited key must be loaded'],
  ] as const;
  const fault = faults.find(([holds]) => holds);
  if (fault !== undefined) throw new Refusal(`cannot receive: ${fault[1]}`);
}

/** Before the data: what the stream brings, then what `-x` takes out again and `-o` sets. */
function takeProperties(
  host: Pools,
  {dataset, order, user}: {readonly dataset: Dataset; readonly order: Order; readonly user: string},
  {properties}: Stream,
): void {
  const {rest, last} = order;
  Object.assign(dataset.received, properties);
  for (const [index, flag] of rest.entries()) {
    const [key = '', value = ''] = rest[index + 1]?.split('=') ?? [];
    if (flag === '-x') {
      delete dataset.received[key];
      delete dataset.properties[key];
    }
    const right = key.includes(':') ? 'userprop' : key;
    if (flag === '-o' && host.has(user, last, right)) dataset.properties[key] = value;
  }
}

/** What the real one checks before it takes anything. */
function check(host: Pools, name: string, {offset, from, guid}: Stream): void {
  const dataset = host.datasets.get(name);
  const before = dataset?.partial ?? null;
  if (before !== null && (offset === null || (JSON.parse(before.stream) as Stream).guid !== guid)) {
    throw new Refusal(
      `cannot receive: ${name} contains partially-complete state from "zfs receive -s".`,
    );
  }
  if (from === null && dataset !== undefined && before === null) {
    const why = `destination '${name}' exists\nmust specify -F to overwrite it`;
    throw new Refusal(`cannot receive: ${why}`);
  }
  if (from === null) return;
  const last = dataset?.snapshots.at(-1);
  if (dataset === undefined || last?.guid !== from) {
    const why = `most recent snapshot of ${name} does not\nmatch incremental source`;
    throw new Refusal(`cannot receive: ${why}`);
  }
  if (dataset.data !== last.data) {
    const why = `destination ${name} has been modified\nsince most recent snapshot`;
    throw new Refusal(`cannot receive incremental stream: ${why}`);
  }
}

function abandon(host: Pools, name: string): Said {
  const dataset = host.datasets.get(name);
  if (dataset === undefined || dataset.partial === null) {
    throw new Refusal(`'${name}' does not have any resumable receive state to abort`);
  }
  if (dataset.snapshots.length === 0) host.datasets.delete(name);
  else dataset.partial = null;
  return {code: 0, out: '', err: ''};
}
