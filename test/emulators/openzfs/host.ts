/**
 * What OpenZFS has for copies and zfs-fuse has not: transfers that go on where they broke,
 * bookmarks as the source of an increment, encrypted datasets sent as they lie, rights given away.
 * What a dataset holds is a text. Takes the words that the product uses, checks what the real one
 * checks, and answers with its texts and exit codes (OpenZFS 2.1).
 */

import {randomInt} from 'node:crypto';
import {emptyDataset, Refusal, type Dataset, type Order, type Pools, type Said} from './dataset.ts';
import {grantsText, isAllowed, readGrant, type Grant} from './rights.ts';
import {receive, send} from './stream.ts';

export class OpenZfsHost implements Pools {
  readonly datasets = new Map<string, Dataset>();
  grants: Grant[] = [];
  /** Rights that some command asked for, of users that are not root. */
  readonly asked = new Set<string>();
  /** Characters that still fit into its pool. */
  room = Number.POSITIVE_INFINITY;
  /** The next stream from here ends after so many characters of its data; null: none does. */
  breakAt: number | null = null;
  isOld = false;
  hasKeys = true;
  #txg = 1;

  run(words: readonly string[], {user = 'root', input = ''} = {}): Said {
    const [, verb = '', ...rest] = words;
    const last = rest.at(-1) ?? '';
    const order: Order = {words, rest, last, input};
    try {
      if (!Object.hasOwn(verbs, verb)) throw new Refusal(`unrecognized command '${verb}'`, 2);
      return {code: 0, err: '', ...verbs[verb]!(this, order, user)};
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
      return {code: error.code, out: '', err: `${error.message}\n`};
    }
  }

  /** The return value puts all datasets back as they are now. */
  remember(): () => void {
    const saved = structuredClone([...this.datasets]);
    return () => {
      this.datasets.clear();
      for (const [name, dataset] of structuredClone(saved)) this.datasets.set(name, dataset);
    };
  }

  find(name: string): Dataset {
    const found = this.datasets.get(name);
    if (found === undefined) throw new Refusal(`cannot open '${name}': dataset does not exist`);
    return found;
  }

  /** Datasets that `-r` means, with the short name behind `@` or `#`. */
  meant({rest, last}: Order): readonly (readonly [Dataset, string, string])[] {
    const [name = '', short = ''] = last.split(/[@#]/);
    this.find(name);
    const isMeant = (one: string): boolean =>
      one === name || (rest.includes('-r') && one.startsWith(`${name}/`));
    return [...this.datasets].filter(([one]) => isMeant(one)).map(([one, of]) => [of, short, one]);
  }

  /** What the kernel asks before it does anything. */
  need(user: string, name: string, ...rights: readonly string[]): void {
    if (rights.every((right) => this.has(user, name, right))) return;
    throw new Refusal(`cannot touch '${name}': permission denied`);
  }

  has(user: string, name: string, right: string): boolean {
    if (user !== 'root') this.asked.add(right);
    return isAllowed(this.grants, {user, name, right});
  }

  nextTxg(): number {
    this.#txg += 1;
    return this.#txg;
  }

  clonesOf(snapshot: string): readonly string[] {
    return [...this.datasets].filter(([, {origin}]) => origin === snapshot).map(([name]) => name);
  }
}

type Verb = (host: OpenZfsHost, order: Order, user: string) => Partial<Said> & {out: string};

const done = {out: ''};

/** No two snapshots of all hosts have the same; of 64 bits, which no number holds. */
let lastGuid = 17_000_000_000_000_000_000n + BigInt(randomInt(2 ** 40)) * 100_000n;

const verbs: Readonly<Record<string, Verb>> = {
  list,
  get: (host, order) => {
    const {rest, last} = order;
    if (rest.includes('name,property,value,source')) return getAll(host, order);
    if (rest.includes('encryption'))
      return {out: host.find(last).encrypted ? 'aes-256-gcm\n' : 'off\n'};
    const [, ...written] = rest.slice(rest.indexOf('written'));
    if (rest.includes('written')) {
      const sizes = written.map((name) => {
        const [of = '', short] = name.split('@');
        return host.find(of).snapshots.find((one) => one.name === short)!.data.length;
      });
      return {out: `${sizes.join('\n')}\n`};
    }
    const {properties, received} = host.find(last);
    const name = rest.at(-2)!;
    const source = name in properties ? 'local' : name in received ? 'received' : '-';
    const value = properties[name] ?? received[name] ?? '-';
    return {out: `${value}${rest.includes('value,source') ? `\t${source}` : ''}\n`};
  },
  set: (host, {rest, last}, user) => {
    const [, property = '', value = ''] = /^([^=]+)=(.*)$/.exec(rest.at(-2)!) ?? [];
    host.need(user, last, property.includes(':') ? 'userprop' : property);
    host.find(last).properties[property] = value;
    return done;
  },
  create: (host, {rest, last}, user) => {
    if (host.datasets.has(last)) {
      if (rest.includes('-p')) return done;
      throw new Refusal(`cannot create '${last}': dataset already exists`);
    }
    host.need(user, last.slice(0, last.lastIndexOf('/')), 'create', 'mount');
    // module/zfs/dsl_crypt.c, dmu_objset_create_crypt_check.
    const encrypted = host.datasets.get(parentOf(last))?.encrypted === true;
    host.datasets.set(last, emptyDataset({encrypted, inheritsKey: encrypted}));
    return done;
  },
  allow: (host, {rest, last}) => {
    host.find(last);
    const grant = readGrant(rest);
    if (grant === null) return {out: grantsText(host.grants, last)};
    host.grants.push(grant);
    return done;
  },
  unallow: (host, {rest, last}) => {
    const user = rest[rest.indexOf('-u') + 1];
    host.grants = host.grants.filter((one) => one.dataset !== last || one.user !== user);
    return done;
  },
  snapshot: takeSnapshot,
  hold: (host, order, user) => hold(host, order, user),
  release: (host, order, user) => hold(host, order, user),
  bookmark: (host, {rest, last}) => {
    const [name = '', short = ''] = rest.at(-2)!.split('@');
    const {snapshots, bookmarks} = host.find(name);
    const mark = last.split('#')[1]!;
    const of = snapshots.find((one) => one.name === short);
    if (of === undefined) throw new Refusal(`cannot create bookmark '${last}': does not exist`);
    if (bookmarks.some((one) => one.name === mark)) {
      throw new Refusal(`cannot create bookmark '${last}': bookmark exists`);
    }
    bookmarks.push({...of, name: mark, tags: []});
    return done;
  },
  destroy,
  rollback,
  clone: (host, {rest, last}) => {
    const [name = '', short = ''] = rest.at(-2)!.split('@');
    const {data} = host.find(name).snapshots.find((one) => one.name === short)!;
    host.datasets.set(last, emptyDataset({data, origin: rest.at(-2)!}));
    return done;
  },
  send: (host, order) => send(host, order),
  receive: (host, order, user) => receive(host, order, user),
};

const parentOf = (name: string): string => name.slice(0, Math.max(0, name.lastIndexOf('/')));

/** User properties and `encryptionroot`, with the sources of cmd/zfs/zfs_main.c. */
function getAll(host: OpenZfsHost, order: Order): {out: string} {
  const rootOf = (name: string): string =>
    host.find(name).inheritsKey ? rootOf(parentOf(name)) : name;
  const cellsOf = (name: string, property: string, at = name): string => {
    const dataset = host.datasets.get(at);
    if (dataset === undefined) return '-\t-';
    if (property === 'encryptionroot') return `${dataset.encrypted ? rootOf(name) : '-'}\t-`;
    const value = dataset.properties[property] ?? dataset.received[property];
    if (value === undefined) return cellsOf(name, property, parentOf(at));
    const source = property in dataset.properties ? 'local' : 'received';
    return `${value}\t${at === name ? source : `inherited from ${at}`}`;
  };
  const asked = order.rest.at(-2)!.split(',');
  const rows = host
    .meant(order)
    .flatMap(([, , name]) => asked.map((one) => `${name}\t${one}\t${cellsOf(name, one)}\n`));
  return {out: rows.join('')};
}

function list(host: OpenZfsHost, order: Order): {out: string} {
  const asked = (order.rest[order.rest.indexOf('-o') + 1] ?? 'name').split(',').slice(1);
  const rows = host.meant(order).flatMap(([dataset, , name]) => {
    const {partial, encrypted, properties, received} = dataset;
    const own: Record<string, string> = {
      type: 'volsize' in {...received, ...properties} ? 'volume' : 'filesystem',
      guid: '1',
      creation: '1',
      createtxg: '1',
      receive_resume_token: partial === null ? '-' : tokenOf(partial),
      encryption: encrypted ? 'aes-256-gcm' : 'off',
      ...received,
      ...properties,
    };
    const points = (['@', '#'] as const).flatMap((mark) =>
      (mark === '@' ? dataset.snapshots : dataset.bookmarks).map((one) => {
        const {guid, created, txg, tags} = one;
        const row = {guid, creation: String(created), createtxg: String(txg)};
        const clones = host.clonesOf(`${name}@${one.name}`).join(',');
        const more = mark === '@' ? {userrefs: String(tags.length), clones} : {};
        return [`${name}${mark}${one.name}`, {...row, ...more}] as const;
      }),
    );
    return [[name, own] as const, ...points];
  });
  const line = ([name, row]: readonly [string, Readonly<Record<string, string>>]): string =>
    `${[name, ...asked.map((property) => row[property] ?? '-')].join('\t')}\n`;
  return {out: rows.map(line).join('')};
}

const tokenOf = ({stream, got}: {readonly stream: string; readonly got: string}): string => {
  const rest = {...(JSON.parse(stream) as object), offset: got.length};
  return `1-${Buffer.from(JSON.stringify(rest)).toString('hex')}`;
};

function takeSnapshot(host: OpenZfsHost, order: Order): {out: string} {
  const txg = host.nextTxg();
  for (const [dataset, name] of host.meant(order)) {
    const {data} = dataset;
    const created = Math.floor(Date.now() / 1_000);
    if (dataset.snapshots.some((one) => one.name === name)) {
      throw new Refusal(`cannot create snapshot '${order.last}': dataset already exists`);
    }
    lastGuid += 1n;
    dataset.snapshots.push({name, guid: String(lastGuid), txg, created, data, tags: []});
  }
  return done;
}

function hold(host: OpenZfsHost, order: Order, user: string): {out: string} {
  const {words, rest, last} = order;
  const isHold = words[1] === 'hold';
  const tag = rest.at(-2)!;
  for (const [{snapshots}, name, of] of host.meant(order)) {
    host.need(user, of, isHold ? 'hold' : 'release');
    const one = snapshots.find((each) => each.name === name);
    if (one === undefined) continue;
    const at = one.tags.indexOf(tag);
    if (isHold === at >= 0) {
      const why = isHold ? 'tag already exists on' : 'no such tag on';
      throw new Refusal(`cannot ${words[1]} '${last}': ${why} this dataset`);
    }
    if (isHold) one.tags.push(tag);
    else one.tags.splice(at, 1);
  }
  return done;
}

/** `ds@a,b,c`: all of them or none. */
function destroy(host: OpenZfsHost, order: Order, user: string): {out: string} {
  const {last} = order;
  const all = host.meant(order);
  if (last.includes('#')) {
    const [{bookmarks}, mark] = all[0]!;
    const at = bookmarks.findIndex(({name}) => name === mark);
    if (at < 0) throw new Refusal(`bookmark '${last}' does not exist.`);
    bookmarks.splice(at, 1);
    return done;
  }
  if (!last.includes('@')) {
    for (const [, , name] of all) host.datasets.delete(name);
    return done;
  }
  const names = last.split('@')[1]!.split(',');
  for (const [{snapshots}, , of] of all) {
    for (const {name, tags} of snapshots.filter((one) => names.includes(one.name))) {
      host.need(user, `${of}@${name}`, 'mount', 'destroy');
      if (tags.length > 0) throw new Refusal(`cannot destroy snapshot ${last}: dataset is busy`);
      const [clone] = host.clonesOf(`${of}@${name}`);
      if (clone === undefined) continue;
      throw new Refusal(
        `cannot destroy '${of}@${name}': snapshot has dependent clones\n` +
          `use '-R' to destroy the following datasets:\n${clone}`,
      );
    }
  }
  for (const [dataset] of all) {
    dataset.snapshots = dataset.snapshots.filter((one) => !names.includes(one.name));
  }
  return done;
}

/** With `-r` what came after it goes, but for what is held or cloned. */
function rollback(host: OpenZfsHost, {last}: Order, user: string): {out: string} {
  const [name = '', short = ''] = last.split('@');
  host.need(user, name, 'rollback');
  const dataset = host.find(name);
  const at = dataset.snapshots.findIndex((one) => one.name === short);
  if (at < 0) throw new Refusal(`cannot open '${last}': snapshot does not exist`);
  const newer = dataset.snapshots.slice(at + 1);
  const clones = newer.flatMap((one) => host.clonesOf(`${name}@${one.name}`));
  if (clones.length > 0) {
    throw new Refusal(
      `cannot rollback to '${last}': clones of previous snapshots exist\n` +
        `use '-R' to force deletion of the following clones and dependents:\n${clones.join('\n')}`,
    );
  }
  if (newer.some(({tags}) => tags.length > 0)) {
    throw new Refusal(`cannot destroy '${name}@${newer[0]!.name}': dataset is busy`);
  }
  for (const one of newer) host.need(user, `${name}@${one.name}`, 'mount', 'destroy');
  dataset.snapshots = dataset.snapshots.slice(0, at + 1);
  dataset.data = dataset.snapshots[at]!.data;
  return done;
}
