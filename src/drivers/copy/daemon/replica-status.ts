/**
 * Tracks each replica's age, the progress of a running transfer and the last error. The status of a
 * sync resource is derived from these.
 *
 * The keys have three forms:
 * - `SERVICE/RID@NODE`: this node sends the data to NODE.
 * - `SERVICE/RID`: this node receives the data.
 * - `SERVICE/RID@NODE/held`, `SERVICE/RID/held`: what that node, or this one, held as the sender.
 *   After a change of roles its replica is at least as new.
 */

import {join} from 'node:path';
import type {DataCopyResource} from '../../types.ts';
import {mainNodes} from '../../../config/times/sites.ts';
import {copyReceivers} from '../../../base/common/copy-receivers.ts';
import type {DatasetTime} from '../copier.ts';
import {RunHistory} from '../../../failover/io/run-history.ts';
import type {CopyLag, CopyRefusal, CopyView} from '../../../base/common/copy-view.ts';
import {
  lagHoursMax,
  withCopy,
  type LagHour,
  type LagTrace,
} from '../../../base/common/lag-trace.ts';
import {SavedMap} from '../../../base/host/saved-map.ts';
import {moveRecords, type NewNames} from '../../../base/common/new-names.ts';
import {copyTargets, type DataCopy} from './copy-targets.ts';
import {isLate, lagText} from '../../../daemon/sync/late-copies.ts';
import type {SyncPorts} from '../../../daemon/sync/ports.ts';

const historyName = 'copied.json';
/** Maximum number of replicas whose lag is recorded, one per resource and receiver. */
const lagsMax = 512;
/** The lags are only displayed. So they are saved rarely, and a crash may lose so many ms. */
const lagsRestMs = 600_000;

const needsUpdate = (lag: CopyLag): boolean => isLate(lag) || lag.refusal !== undefined;

export class ReplicaStatus {
  readonly #ports: SyncPorts;
  /** The last successful transfers. */
  readonly #history: RunHistory;
  /** The replication lag of the last few days. */
  readonly #lags: SavedMap<readonly LagHour[]>;
  #lagsTimer: NodeJS.Timeout | null = null;
  /** Why the last transfer to each node failed. A successful transfer removes the entry. */
  readonly #faults = new Map<string, Pick<CopyLag, 'fault' | 'refusal'>>();
  /** For each replica, the timestamps of its datasets after the last transfer from this node. */
  readonly #datasets = new Map<string, readonly DatasetTime[]>();
  /** Progress of each running transfer. */
  readonly #progress = new Map<string, string>();

  constructor(ports: SyncPorts) {
    this.#ports = ports;
    this.#history = new RunHistory(ports.state, historyName);
    this.#lags = lagHistory(ports.state);
  }

  async load(): Promise<void> {
    await this.#history.load();
    await this.#lags.load();
  }

  rename(names: NewNames): void {
    this.#history.rename(names);
    if (moveRecords(this.#lags, names)) this.#saveLagsLater();
    for (const records of [this.#faults, this.#datasets]) moveRecords(records, names);
  }

  async close(): Promise<void> {
    await this.#history.close();
    if (this.#lagsTimer !== null) await this.#saveLags();
  }

  /** Records that the replica is current as of `asOfMs`. */
  note(key: string, {asOfMs, detail}: {readonly asOfMs: number; readonly detail: string}): void {
    this.#renew(key, {asOfMs, detail});
    this.#plot(key, asOfMs);
  }

  /**
   * Records that the sender of a transfer had the data of `asOfMs`. `key` is that of its replica.
   * One that never got a copy stays without an age, because nothing says that it can get one.
   */
  noteHeld(key: string, asOfMs: number): void {
    if (this.#history.lastOf(key) === null) return;
    this.#renew(`${key}/held`, {asOfMs, detail: 'sent'});
    this.#datasets.delete(key);
    this.#plot(key, asOfMs);
  }

  #renew(key: string, {asOfMs, detail}: {readonly asOfMs: number; readonly detail: string}): void {
    this.#history.renew(key, {begunMs: asOfMs, endedMs: this.#ports.wallMs(), ok: true, detail});
  }

  #plot(key: string, asOfMs: number): void {
    this.#lags.put(key, withCopy(this.#lags.get(key) ?? [], {atMs: this.#ports.wallMs(), asOfMs}));
    this.#saveLagsLater();
  }

  noteDatasets(key: string, datasets: readonly DatasetTime[]): void {
    this.#datasets.set(key, datasets);
  }

  /** Records why a transfer failed. Pass null after a successful transfer. */
  noteFault(key: string, why: string | null, refusal?: CopyRefusal): void {
    if (why === null) this.#faults.delete(key);
    else this.#faults.set(key, {fault: why, ...(refusal === undefined ? {} : {refusal})});
  }

  refusalOf(key: string): CopyRefusal | undefined {
    return this.#faults.get(key)?.refusal;
  }

  /** The last complete transfer that this node has received, or has sent to `node`. */
  lastWith(
    key: string,
    node: string,
  ): {readonly isSent: boolean; readonly begunMs: number; readonly endedMs: number} | null {
    const isOwn = node === this.#ports.node;
    const sent = this.#history.lastOf(`${key}@${isOwn ? 'local' : node}`);
    const got = isOwn ? sent : this.#history.lastOf(key);
    const isSent = sent !== null && (got === null || (sent.endedMs ?? 0) > (got.endedMs ?? 0));
    const last = isSent ? sent : got;
    return last === null ? null : {isSent, begunMs: last.begunMs, endedMs: last.endedMs ?? 0};
  }

  /** Records the progress of a transfer. Pass null when the transfer has ended. */
  noteProgress(key: string, text: string | null): void {
    if (text === null) this.#progress.delete(key);
    else this.#progress.set(key, text);
  }

  /** Returns a resource's replication lag over the last few days. */
  traces(copy: DataCopy): readonly LagTrace[] {
    const {service, resource} = copy;
    const {rid, maxDelayMs: maxMs, disabled} = resource;
    return (disabled ? [] : this.#placesOf(copy)).map(({key, node}) => ({
      service: service.name,
      rid,
      node,
      maxMs,
      hours: this.#lags.get(key) ?? [],
    }));
  }

  /**
   * Returns the status of a resource's replicas. On the active node, it depends on how old the data
   * on each receiver is. On a passive node, it depends on how old the local replica is.
   */
  judge(copy: DataCopy): Pick<CopyView, 'state' | 'logs' | 'lags'> {
    const {service, resource} = copy;
    const key = `${service.name}/${resource.rid}`;
    const lags = this.#placesOf(copy).map((place) => this.#lag(place.key, place.node, resource));
    if (!this.#ports.isUp(service.name)) {
      const [lag] = lags;
      if (lag === undefined) return {state: 'n/a', logs: ['paused, service not up']};
      return needsUpdate(lag)
        ? {state: 'warn', logs: [`passive node needs update (${lagText(lag)})`], lags}
        : {state: 'up', logs: [], lags};
    }
    const progress = lags.flatMap(({node: name}) => {
      const far = this.#progress.get(`${key}@${name}`);
      return far === undefined ? [] : [`${name}: ${far}`];
    });
    const late = lags.filter(needsUpdate).map((lag) => `${lag.node} need update (${lagText(lag)})`);
    return {state: late.length === 0 ? 'up' : 'warn', logs: [...progress, ...late], lags};
  }

  /**
   * Returns the nodes whose replicas appear in this node's status, each with its key in `#history`.
   * The active node shows all receivers. A passive node shows only itself, if it is a receiver.
   */
  #placesOf(copy: DataCopy): readonly {readonly key: string; readonly node: string}[] {
    const {service, resource} = copy;
    const {node} = this.#ports;
    const key = `${service.name}/${resource.rid}`;
    if (this.#ports.isUp(service.name)) {
      const names = copyTargets(copy, 'all', node).map((target) => target ?? 'local');
      return names.map((name) => ({key: `${key}@${name}`, node: name}));
    }
    const from =
      this.#ports.ownerOf(service.name) ?? mainNodes(service).find((one) => one !== node);
    const isTarget =
      from !== undefined &&
      copyReceivers(service, {targets: resource.targets, from}).some((one) => one === node);
    return isTarget ? [{key, node}] : [];
  }

  #lag(key: string, node: string, {maxDelayMs: maxMs}: DataCopyResource): CopyLag {
    const [copied, held] = [this.#history.lastOf(key), this.#history.lastOf(`${key}/held`)];
    const last = (held?.endedMs ?? 0) > (copied?.endedMs ?? 0) ? held : copied;
    // If the clock was set back, the age may be negative. Use the absolute value, so that such a
    // replica does not look up to date.
    const since = (asOfMs: number): number => Math.abs(this.#ports.wallMs() - asOfMs);
    const ageMs = last === null ? null : since(last.begunMs);
    const datasets = (this.#datasets.get(key) ?? []).map(({name, asOfMs}) => ({
      name,
      ageMs: asOfMs === null ? null : since(asOfMs),
    }));
    const several = datasets.length === 0 ? {} : {datasets};
    return {node, ageMs, maxMs, fault: null, ...this.#faults.get(key), ...several};
  }

  #saveLagsLater(): void {
    this.#lagsTimer ??= setTimeout(() => void this.#saveLags(), lagsRestMs).unref();
  }

  #saveLags(): Promise<void> {
    clearTimeout(this.#lagsTimer!);
    this.#lagsTimer = null;
    return this.#lags.save();
  }
}

type Row = readonly [hour: number, worstS: number, asOfS: number];

const isRow = (value: unknown): value is Row =>
  Array.isArray(value) && value.length === 3 && value.every(Number.isSafeInteger);

export function lagHistory(state: string): SavedMap<readonly LagHour[]> {
  const toHour = ([hour, worstS, asOfS]: Row): LagHour => ({hour, worstS, asOfS});
  const toRow = ({hour, worstS, asOfS}: LagHour): Row => [hour, worstS, asOfS];
  return new SavedMap<readonly LagHour[]>(join(state, 'lags.json'), {
    most: lagsMax,
    read: (rows) =>
      Array.isArray(rows) ? rows.filter(isRow).slice(-lagHoursMax).map(toHour) : null,
    print(all) {
      const rows = Object.entries(all).map(([key, hours]) => [key, hours.map(toRow)]);
      return JSON.stringify(Object.fromEntries(rows));
    },
  });
}
