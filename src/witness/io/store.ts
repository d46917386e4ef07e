/**
 * Manages the user accounts in the witness's etcd. Each cluster gets a user and a role that can
 * access only that cluster's keys. `settle` brings the accounts in line with `witness.json`. It is
 * idempotent, so an interrupted command can simply be repeated.
 */

import {setTimeout as delay} from 'node:timers/promises';
import {isFull} from '../../arbitration/etcd-answer.ts';
import {field, numberIn, textIn} from '../../arbitration/etcd-wire.ts';
import {
  EtcdSession,
  trialWrite,
  type Asked,
  type Request,
} from '../../arbitration/io/etcd-session.ts';
import {messageOf} from '../../base/common/result.ts';
import {manager, prefixOf, type Member, type WitnessRecord} from '../record.ts';
import {entriesIn, share, usedRatio} from '../share.ts';

/** The address of etcd, reachable only from this machine. Must match conf/witness. */
const ownEndpoint = 'http://127.0.0.1:7720';
const questionMs = 5_000;
/** Compacting and defragmenting go through the whole database. */
const reclaimMs = 60_000;
const startMs = 30_000;
const stepMs = 200;

/** Substrings by which etcd's error messages are recognized. */
const there = 'already exists';
const gone = 'not found';

const nowMs = (): number => performance.now();
const base64 = (text: string): string => Buffer.from(text).toString('base64');

/** The range of all keys of a cluster: everything that begins with `/NAME/`. */
function rangeOf(name: string): {readonly key: string; readonly range_end: string} {
  return {key: base64(`${prefixOf(name)}/`), range_end: base64(`${prefixOf(name)}0`)};
}

/** The request that reads all that a cluster has stored, if that is within its share. */
export function shareRequest(name: string): Request {
  return {path: '/v3/kv/range', body: {...rangeOf(name), limit: String(share.keys)}};
}

export const textsIn = (body: unknown, name: string): readonly string[] => {
  const list = field(body, name);
  return Array.isArray(list) ? list.filter((one) => typeof one === 'string') : [];
};

export class WitnessStore {
  readonly #session: EtcdSession;
  readonly endpoint: string;

  /** `password` is that of the user `root`. */
  constructor(password: string, endpoint = ownEndpoint) {
    this.endpoint = endpoint;
    const none = {ca: null, cert: null, key: null, password: null};
    this.#session = new EtcdSession({...none, user: manager}, nowMs, password);
  }

  close(): void {
    this.#session.close();
  }

  /** Waits until etcd answers. Returns null on success, otherwise an error message. */
  async untilAnswers(): Promise<string | null> {
    const endMs = nowMs() + startMs;
    for (;;) {
      const asked = await this.#ask('/v3/maintenance/status', {});
      if (asked.ok || asked.fault !== 'unreachable') return asked.ok ? null : asked.detail;
      if (nowMs() > endMs) return asked.detail;
      await delay(stepMs);
    }
  }

  /**
   * Adds, updates and removes etcd users so that they match the clusters in `record`. `changed`
   * lists the clusters whose password has changed. Returns null on success, or the error message.
   */
  async settle(record: WitnessRecord, changed: readonly string[]): Promise<string | null> {
    try {
      await this.#secure(record.password);
      const known = new Set(textsIn(await this.#must('/v3/auth/user/list', {}), 'users'));
      const wanted = new Set([manager, ...record.clusters.map(({name}) => name)]);
      for (const name of known) if (!wanted.has(name)) await this.#drop(name);
      for (const member of record.clusters) {
        if (known.has(member.name) && !changed.includes(member.name)) continue;
        await this.#admit(member);
      }
      return null;
    } catch (error) {
      return messageOf(error);
    }
  }

  /**
   * Returns the nodes of a cluster that hold a lease of etcd, which only release 0.6 does. Null if
   * the request fails.
   */
  async oldHolders(name: string): Promise<readonly string[] | null> {
    const asked = await this.#ask('/v3/kv/range', {...rangeOf(name), keys_only: true});
    if (!asked.ok) return null;
    const kvs = field(asked.body, 'kvs') ?? [];
    if (!Array.isArray(kvs)) return null;
    const keys = kvs.map((kv) => Buffer.from(textIn(kv, 'key') ?? '', 'base64').toString('utf8'));
    return keys.flatMap((key) => /\/node\/([^/]+)$/.exec(key)?.[1] ?? []);
  }

  /** Returns the size of the database and the version of etcd. Null if the request fails. */
  async status(): Promise<{readonly bytes: number | null; readonly version: string | null} | null> {
    const asked = await this.#ask('/v3/maintenance/status', {});
    if (!asked.ok) return null;
    return {bytes: numberIn(asked.body, 'dbSize'), version: textIn(asked.body, 'version')};
  }

  /** Returns how much of its share a cluster uses; 1 is all. Null if the request fails. */
  async usedRatio(name: string): Promise<number | null> {
    const {path, body} = shareRequest(name);
    const asked = await this.#ask(path, body);
    if (!asked.ok) return null;
    const entries = entriesIn(asked.body);
    return entries === null ? 1 : usedRatio(entries);
  }

  /** Lets etcd forget all old values, and use their space again. Throws if that fails. */
  async compact(): Promise<void> {
    const status = await this.#must('/v3/maintenance/status', {});
    const revision = textIn(field(status, 'header'), 'revision');
    await this.#must('/v3/kv/compaction', {revision, physical: true}, 'has been compacted');
  }

  /** True if etcd refuses writes, because its database has reached the quota. */
  async isFull(): Promise<boolean> {
    const {path, body} = trialWrite('');
    const asked = await this.#ask(path, body);
    return !asked.ok && isFull(asked.detail);
  }

  /** Returns how many keys a cluster has. Null if the request fails. */
  async keyCount(name: string): Promise<number | null> {
    const asked = await this.#ask('/v3/kv/range', {...rangeOf(name), count_only: true});
    return asked.ok ? (numberIn(asked.body, 'count') ?? 0) : null;
  }

  /**
   * Gives the space of deleted keys back. An etcd that was full takes no writes until it is
   * compacted and defragmented, and its alarm is disarmed. Returns null, or the error message.
   */
  async reclaim(): Promise<string | null> {
    try {
      await this.compact();
      await this.#must('/v3/maintenance/defragment', {});
      const alarms = field(await this.#must('/v3/maintenance/alarm', {action: 'GET'}), 'alarms');
      for (const one of Array.isArray(alarms) ? (alarms as readonly unknown[]) : []) {
        if (textIn(one, 'alarm') !== 'NOSPACE') continue;
        const alarm = {memberID: textIn(one, 'memberID'), alarm: 'NOSPACE'};
        await this.#must('/v3/maintenance/alarm', {...alarm, action: 'DEACTIVATE'});
      }
    } catch (error) {
      return messageOf(error);
    }
    const way = '"ha witness" shows which cluster fills it';
    return (await this.isFull()) ? `the witness is still full: ${way}` : null;
  }

  /** Creates the user `root` and enables authentication, so that every request needs a password. */
  async #secure(password: string): Promise<void> {
    await this.#must('/v3/auth/user/add', {name: manager, password}, there);
    await this.#must('/v3/auth/role/add', {name: manager}, there);
    await this.#must('/v3/auth/user/grant', {user: manager, role: manager});
    await this.#must('/v3/auth/enable', {});
  }

  async #admit({name, password}: Member): Promise<void> {
    await this.#must('/v3/auth/role/add', {name}, there);
    const perm = {permType: 'READWRITE', ...rangeOf(name)};
    await this.#must('/v3/auth/role/grant', {name, perm});
    await this.#must('/v3/auth/user/add', {name, password}, there);
    await this.#must('/v3/auth/user/changepw', {name, password});
    await this.#must('/v3/auth/user/grant', {user: name, role: name});
  }

  /**
   * Removes a cluster from etcd. The cluster's user is deleted last, so that after an interruption
   * the next `settle` still finds the user and repeats the removal.
   */
  async #drop(name: string): Promise<void> {
    await this.#must('/v3/auth/role/delete', {role: name}, gone);
    await this.#must('/v3/kv/deleterange', rangeOf(name));
    await this.#must('/v3/auth/user/delete', {name});
  }

  async #ask(path: string, body: object): Promise<Asked> {
    const isSlow = /compaction|defragment/.test(path);
    return this.#session.ask(this.endpoint, {path, body}, isSlow ? reclaimMs : questionMs);
  }

  /**
   * Sends a request to etcd and returns the response. Throws on an error, unless the error message
   * contains the text passed as `harmless`, such as "already exists".
   */
  async #must(path: string, body: object, harmless?: string): Promise<unknown> {
    const asked = await this.#ask(path, body);
    if (asked.ok) return asked.body;
    if (harmless !== undefined && asked.detail.includes(harmless)) return null;
    throw new Error(asked.detail);
  }
}
