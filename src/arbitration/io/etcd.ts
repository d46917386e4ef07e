/**
 * Reads and writes the keys of one cluster in etcd, through its JSON gateway. Within the deadline
 * of a request, it tries the etcd members in turn until one responds.
 */

import type {WitnessConfig, WitnessFiles} from '../../config/types.ts';
import {StoreFault} from '../../heartbeat/store/object-port.ts';
import {isFull} from '../etcd-answer.ts';
import {field, numberIn, textIn} from '../etcd-wire.ts';
import type {WitnessHealth, WitnessWarnings} from '../witness.ts';
import {EtcdSession, warningsIn, type Asked, type Request} from './etcd-session.ts';

export interface EtcdOptions {
  readonly witness: Pick<WitnessConfig, 'endpoints' | 'prefix' | 'ioMs'>;
  readonly files: WitnessFiles;
  readonly cluster: string;
  readonly nowMs: () => number;
}

/** The current value of one key. */
export interface Entry {
  readonly text: string;
  /** The revision of etcd at which the key was last written, and at which it was created. */
  readonly revision: number;
  readonly createdRevision: number;
  /** How often the key has been written. */
  readonly writeCount: number;
}

/** All entries of the cluster, by their names below `PREFIX/CLUSTER/`. */
export type Entries = ReadonlyMap<string, Entry>;

export interface Change {
  /** The revisions that entries must still have. Revision 0 means that the entry must not exist. */
  readonly unchanged: Readonly<Record<string, number>>;
  /** The new text of each entry. Null deletes the entry. */
  readonly write: Readonly<Record<string, string | null>>;
}

type Fault = Asked & {readonly ok: false};

/** A read returns 64 entries at a time, which is all that the port of a witness permits. */
const pageEntries = '64';
const pagesMax = 8;

const notFromEtcd =
  'the response does not match the request, so it may not come from etcd: ' +
  'remove any cache or proxy between this node and etcd that answers by itself';

const toBase64 = (text: string): string => Buffer.from(text).toString('base64');
const fromBase64 = (text: string | null): string => Buffer.from(text ?? '', 'base64').toString();

/** Each method throws a `StoreFault` if it fails. */
export class Etcd {
  /** The common prefix of this cluster's keys, with its trailing slash. */
  readonly root: string;
  /** The result of the last successful read. */
  entries: Entries = new Map();
  /** The ID of the etcd cluster that has answered that read. */
  identity: string | undefined;
  readonly #options: EtcdOptions;
  readonly #session: EtcdSession;
  /** The index of the member that answered last. It is tried first. */
  #favourite = 0;
  #nextRead: Promise<Entries> | null = null;
  #revision = 0;
  #warnings: WitnessWarnings = {};
  #isRefused = false;

  constructor(options: EtcdOptions) {
    this.root = `${options.witness.prefix}/${options.cluster}/`;
    this.#options = options;
    this.#session = new EtcdSession(options.files, options.nowMs);
  }

  get health(): WitnessHealth {
    return {revision: this.#revision, warnings: this.#warnings, isRefused: this.#isRefused};
  }

  close(): void {
    this.#session.close();
  }

  /**
   * Reads all entries. The read is linearizable, and is sent after this call. Calls in the same
   * turn of the event loop share one request.
   */
  read(): Promise<Entries> {
    this.#nextRead ??= Promise.resolve().then(() => {
      this.#nextRead = null;
      return this.#readPages();
    });
    return this.#nextRead;
  }

  /** Makes the change in one transaction. Returns its revision, or null if a condition fails. */
  async change({unchanged, write}: Change): Promise<number | null> {
    const compare = Object.entries(unchanged).map(([name, revision]) => ({
      target: 'MOD',
      key: this.keyOf(name),
      result: 'EQUAL',
      mod_revision: String(revision),
    }));
    const success = Object.entries(write).map(([name, text]) =>
      text === null
        ? {request_delete_range: {key: this.keyOf(name)}}
        : {request_put: {key: this.keyOf(name), value: toBase64(text)}},
    );
    const body = await this.#post({path: '/v3/kv/txn', body: {compare, success}});
    return field(body, 'succeeded') === true ? this.#revision : null;
  }

  /** Makes the next request begin with the member after the one that answered last. */
  turnToNextMember(): void {
    this.#favourite = (this.#favourite + 1) % this.#options.witness.endpoints.length;
  }

  /** Returns the key of an entry as a request names it. */
  keyOf(name: string): string {
    return toBase64(this.root + name);
  }

  /** Sends any request, and returns its fault instead of throwing it. */
  async ask(request: Request): Promise<Asked> {
    const {witness, nowMs} = this.#options;
    const {endpoints} = witness;
    const untilMs = nowMs() + witness.ioMs;
    let worst: Fault | null = null;
    for (let tried = 0; tried < endpoints.length; tried += 1) {
      const index = (this.#favourite + tried) % endpoints.length;
      // Each member gets an equal share of the remaining time.
      const shareMs = Math.ceil((untilMs - nowMs()) / (endpoints.length - tried));
      if (shareMs <= 0) break;
      const asked = await this.#session.ask(endpoints[index]!, request, shareMs);
      if (asked.ok) {
        this.#favourite = index;
        return asked;
      }
      // If all members fail, report the first refusal, because it needs an operator, whereas an
      // unreachable member might recover by itself.
      if (worst === null || !isRefusal(worst)) worst = asked;
    }
    this.turnToNextMember();
    return worst ?? {ok: false, fault: 'unreachable', detail: 'no time was left for the request'};
  }

  async #readPages(): Promise<Entries> {
    const entries = new Map<string, Entry>();
    // "0" follows "/" in ASCII, so the range covers exactly the keys that begin with the root.
    const end = toBase64(`${this.root.slice(0, -1)}0`);
    let from = '';
    for (let page = 0; page < pagesMax; page += 1) {
      const range = {key: this.keyOf(from), range_end: end, limit: pageEntries};
      const body = await this.#post({path: '/v3/kv/range', body: range});
      const found = field(body, 'kvs') ?? [];
      const hasMore = field(body, 'more') === true;
      // A slot that is missing from the response would look as if the witness had lost it.
      if (!Array.isArray(found) || (!hasMore && found.length !== (numberIn(body, 'count') ?? 0)))
        throw this.#reject();
      for (const one of found as readonly unknown[]) {
        const name = fromBase64(textIn(one, 'key')).slice(this.root.length);
        entries.set(name, entryOf(one));
        from = `${name}\0`;
      }
      if (hasMore) continue;
      this.identity = textIn(field(body, 'header'), 'cluster_id') ?? undefined;
      this.entries = entries;
      return entries;
    }
    throw new StoreFault(`${this.root} has too many keys: give each cluster its own prefix`);
  }

  async #post(request: Request): Promise<unknown> {
    const asked = await this.ask(request);
    this.#isRefused = !asked.ok && asked.fault !== 'unreachable';
    if (!asked.ok && isFull(asked.detail))
      throw new StoreFault(`its database is full (${asked.detail})`);
    if (!asked.ok) throw new StoreFault(`${asked.fault}: ${asked.detail}`);
    const header = field(asked.body, 'header');
    const revision = numberIn(header, 'revision');
    if (revision === null || textIn(header, 'cluster_id') === null) throw this.#reject();
    this.#revision = revision;
    this.#warnings = warningsIn(asked.body).warnings ?? {};
    return asked.body;
  }

  /** Returns the fault for a response that etcd cannot have sent, and turns to another member. */
  #reject(): StoreFault {
    const endpoint = this.#options.witness.endpoints[this.#favourite];
    this.turnToNextMember();
    return new StoreFault(`unreachable: ${endpoint}: ${notFromEtcd}`);
  }
}

function entryOf(found: unknown): Entry {
  return {
    text: fromBase64(textIn(found, 'value')),
    revision: numberIn(found, 'mod_revision') ?? 0,
    createdRevision: numberIn(found, 'create_revision') ?? 0,
    writeCount: numberIn(found, 'version') ?? 0,
  };
}

function isRefusal({fault, detail}: Fault): boolean {
  return fault !== 'unreachable' || isFull(detail);
}
