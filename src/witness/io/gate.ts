/**
 * Passes the requests of clusters on to etcd, and keeps each cluster to its own keys, its own
 * leases and its share of space. It stores nothing: after a restart it learns all from etcd.
 */

import {field, numberIn, parsed} from '../../arbitration/etcd-wire.ts';
import {HttpClient} from '../../arbitration/io/etcd-request.ts';
import {prefixOf} from '../record.ts';
import {logInPath, requestReader, type Permitted, type RequestReader} from '../requests.ts';
import {entriesIn, share, usedRatio} from '../share.ts';
import {SlotLeases} from '../slot-leases.ts';
import {shareTroubles, warningsOf, type Trouble} from '../troubles.ts';
import {shareRequest, textsIn, type WitnessStore} from './store.ts';

export interface Incoming {
  readonly path: string;
  readonly token: string | null;
  readonly text: string;
}

export interface Reply {
  readonly status: number;
  readonly text: string;
}

interface Tenant {
  readonly name: string;
  readonly read: RequestReader;
  /** Its own connections to etcd, so that it waits behind no other cluster. */
  readonly http: HttpClient;
  /** Its writes take turns, because each is measured against what the last one has left. */
  lastWrite: Promise<unknown>;
  usedRatio: number;
  readonly slotLeases: SlotLeases;
}

interface Call {
  readonly tenant: Tenant;
  readonly token: string | null;
  readonly endMs: number;
}

interface Lease {
  readonly owner: Tenant;
  readonly ttlMs: number;
  /** From then on only the keys of the lease say whose it is. */
  readonly knownUntilMs: number;
}

const callMs = 10_000;
/** etcd keeps each old value until it is compacted. This is done after so many bytes of writes. */
const historyBytesMax = 4_000_000;
const noFiles = {ca: null, cert: null, key: null, user: null, password: null};

/** An error in the form that etcd gives them. */
export const refusal = (status: number, message: string): Reply => ({
  status,
  text: JSON.stringify({message}),
});

const noAnswer = (why: string): Reply =>
  refusal(503, `the witness runs, but its etcd does not answer: ${why}`);
const foreignLease = refusal(403, 'permission denied: this lease belongs to another cluster');

export class Gate {
  readonly #store: WitnessStore;
  readonly #troubles: () => readonly Trouble[];
  readonly #tenants = new Map<string, Tenant>();
  readonly #leases = new Map<string, Lease>();
  #historyBytes = 0;

  constructor(store: WitnessStore, troubles: () => readonly Trouble[]) {
    this.#store = store;
    this.#troubles = troubles;
  }

  close(): void {
    for (const {http} of this.#tenants.values()) http.close();
  }

  /** Returns the nodes whose slots are current, by the name of their cluster. */
  holders(): Readonly<Record<string, readonly string[]>> {
    const nowMs = performance.now();
    const tenants = [...this.#tenants.values()];
    return Object.fromEntries(
      tenants.map(({name, slotLeases}) => [name, slotLeases.holders(nowMs)]),
    );
  }

  /** `name` is the cluster whose certificate the client has shown. */
  async pass(name: string, {path, token, text}: Incoming): Promise<Reply> {
    const tenant = this.#tenantOf(name);
    const read = tenant.read(path, text);
    if (!read.ok) return refusal(403, read.error);
    if (token === null && path !== logInPath) return refusal(403, 'the witness needs a log-in');
    const request = read.value;
    const call = {tenant, token, endMs: performance.now() + callMs};
    for (const id of request.leases) {
      const refused = await this.#claim(call, id, request.ttlMs);
      if (refused !== null) return refused;
    }
    const isWrite = request.writes.length > 0;
    const reply = await (isWrite ? this.#writeInTurn(call, request) : this.#send(call, request));
    return path.startsWith('/v3/kv/') ? this.#withWarnings(tenant, reply) : reply;
  }

  #tenantOf(name: string): Tenant {
    const tenant = this.#tenants.get(name) ?? {
      name,
      read: requestReader(name),
      http: new HttpClient(noFiles),
      lastWrite: Promise.resolve(),
      usedRatio: 0,
      slotLeases: new SlotLeases(),
    };
    this.#tenants.set(name, tenant);
    return tenant;
  }

  /**
   * A lease belongs to the cluster whose keys it has, or else to the first one that names it.
   * Returns null if the caller may use it.
   */
  async #claim(call: Call, id: string, ttlMs: number): Promise<Reply | null> {
    const {tenant} = call;
    if (this.#leases.has(id)) return this.#note(tenant, id, ttlMs);
    const reply = await this.#send(call, {
      path: '/v3/lease/timetolive',
      body: {ID: id, keys: true},
    });
    if (reply.status !== 200) return reply;
    const found = parsed(reply.text);
    const keys = textsIn(found, 'keys').map((key) => Buffer.from(key, 'base64').toString());
    if (!keys.every((key) => key.startsWith(`${prefixOf(tenant.name)}/`))) return foreignLease;
    if (this.#countLeases(tenant) >= share.leases && keys.length === 0) {
      return refusal(429, `the witness permits ${share.leases} leases for a cluster`);
    }
    return this.#note(tenant, id, Math.max(ttlMs, (numberIn(found, 'grantedTTL') ?? 0) * 1_000));
  }

  #note(owner: Tenant, id: string, askedMs: number): Reply | null {
    const known = this.#leases.get(id);
    if (known !== undefined && known.owner !== owner) return foreignLease;
    const ttlMs = Math.max(askedMs, known?.ttlMs ?? 0);
    this.#leases.set(id, {owner, ttlMs, knownUntilMs: performance.now() + callMs + ttlMs});
    return null;
  }

  /** Also forgets the leases that have expired. */
  #countLeases(tenant: Tenant): number {
    const nowMs = performance.now();
    let count = 0;
    for (const [id, {owner, knownUntilMs}] of this.#leases) {
      if (knownUntilMs < nowMs) this.#leases.delete(id);
      else if (owner === tenant) count += 1;
    }
    return count;
  }

  #writeInTurn(call: Call, request: Permitted): Promise<Reply> {
    const reply = call.tenant.lastWrite.then(() => this.#write(call, request));
    const tidy = (): Promise<void> => this.#compactIfDue();
    call.tenant.lastWrite = reply.then(tidy, tidy);
    return reply;
  }

  async #write(call: Call, request: Permitted): Promise<Reply> {
    const {tenant} = call;
    const before = await this.#send(call, shareRequest(tenant.name));
    if (before.status !== 200) return before;
    const entries = entriesIn(parsed(before.text));
    tenant.usedRatio = entries === null ? 1 : usedRatio(entries);
    if (entries === null || usedRatio([...entries, ...request.writes]) > 1) {
      const most = `${share.keys} keys and ${share.bytes / 1_000} KB`;
      // These are the words by which a node knows a full etcd.
      return refusal(507, `database space exceeded: the witness permits a cluster ${most}`);
    }
    const reply = await this.#send(call, request);
    const isStored = reply.status === 200 && field(parsed(reply.text), 'succeeded') === true;
    if (isStored || reply.status !== 200) this.#historyBytes += JSON.stringify(request.body).length;
    if (isStored) for (const put of request.writes) tenant.slotLeases.note(put, performance.now());
    return reply;
  }

  async #compactIfDue(): Promise<void> {
    if (this.#historyBytes < historyBytesMax) return;
    this.#historyBytes = 0;
    // If it fails, the next one does its work. A database that grows is reported as a trouble.
    await this.#store.compact().catch(() => null);
  }

  #withWarnings(tenant: Tenant, reply: Reply): Reply {
    const troubles = [...this.#troubles(), ...shareTroubles(tenant.name, tenant.usedRatio)];
    if (reply.status !== 200 || troubles.length === 0) return reply;
    const body = {...parsed(reply.text), witness_warnings: warningsOf(troubles)};
    return {status: 200, text: JSON.stringify(body)};
  }

  async #send(
    {tenant, token, endMs}: Call,
    {path, body}: Pick<Permitted, 'path' | 'body'>,
  ): Promise<Reply> {
    const timeoutMs = Math.ceil(endMs - performance.now());
    if (timeoutMs <= 0) return noAnswer('earlier requests took all the time');
    const {endpoint} = this.#store;
    const outcome = await tenant.http.ask({endpoint, path, body, token, timeoutMs});
    if (!outcome.ok) return noAnswer(outcome.detail);
    // The answer to a renewal is a stream, which may have several lines.
    const isDoubtful = outcome.status === 200 && path !== '/v3/lease/keepalive';
    return isDoubtful && parsed(outcome.text) === null ? noAnswer('it sent no JSON') : outcome;
  }
}
