/**
 * The lease watcher of a simulated guard. It does what src/daemon/guard/lease-watcher-main.ts does.
 */

import type {ArbiterAnswer, ArbiterQuestion, NodeEntry} from '../../arbitration/arbiter.ts';
import {heldMs, markEveryMs} from '../../config/times/inequalities.ts';
import type {ClusterConfig} from '../../config/types.ts';
import {peekHeader} from '../../heartbeat/decode-frame.ts';
import {recordBytes} from '../../heartbeat/layout.ts';
import {lastStepsMs} from '../../base/common/ending.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {drive, sleep, wait, type Work} from '../../base/common/work.ts';
import type {SimEtcd} from '../arbiter.ts';
import type {SharedDisk} from '../disk.ts';
import type {Life} from '../life.ts';

export interface Watch {
  readonly node: NodeName;
  readonly config: ClusterConfig;
  /** What the daemon has last read from each slot, as `DISK NODE`. */
  readonly slots: ReadonlyMap<string, Uint8Array>;
  /** The incarnations that have said goodbye. */
  readonly left: ReadonlyMap<NodeName, number>;
  readonly entry: NodeEntry;
}

export interface LeaseWatcherPorts {
  readonly life: Life;
  readonly disks: readonly SharedDisk[];
  readonly etcd: SimEtcd | null;
  readonly keep: (untilMs: number) => void;
}

const loadMs = 300;

export function beginLeaseWatcher(watch: Watch, ports: LeaseWatcherPorts): void {
  ports.life.later(loadMs, () => {
    const endsMs = ports.disks.map(() => -Infinity);
    const works = endsMs.map((_, index) => watchDisk(watch, ports, {index, endsMs}));
    for (const work of [...works, watchArbiter(watch, ports)]) drive(ports.life, work, () => {});
  });
}

function* watchDisk(
  watch: Watch,
  {life, disks, keep}: LeaseWatcherPorts,
  {index, endsMs}: {readonly index: number; readonly endsMs: number[]},
): Work<void> {
  const disk = disks[index]!;
  const {leaseMs, renewMs} = watch.config.disks[index]!;
  for (; ; yield* sleep(life, renewMs / 2)) {
    if (disk.mode(watch.node) !== 'ok') continue;
    if (!watch.config.nodes.every((peer) => isStill(watch, disk, peer))) return;
    endsMs[index] = life.nowMs() + leaseMs;
    keep(endsMs.toSorted((one, other) => other - one)[Math.floor(disks.length / 2)]!);
  }
}

function isStill({node, slots, left}: Watch, disk: SharedDisk, peer: NodeName): boolean {
  if (peer === node) return true;
  const heartbeat = disk.slot(peer, node).bytes.subarray(0, recordBytes);
  const known = slots.get(`${disk.config.id} ${peer}`);
  if (heartbeat.every((byte, at) => byte === known?.[at])) return true;
  const header = peekHeader(heartbeat, true);
  return typeof header !== 'string' && header.incarnation === left.get(peer);
}

function* watchArbiter(
  {node, config, entry}: Watch,
  {life, etcd, keep}: LeaseWatcherPorts,
): Work<void> {
  if (config.arbiter === null || etcd === null) return;
  const {ttlMs} = config.arbiter;
  const ask = (question: ArbiterQuestion): Work<ArbiterAnswer> =>
    wait((resume) => {
      const asked = {id: 0, question, issuedMs: life.nowMs()};
      etcd.ask(node, asked, (answer) => life.event(() => resume(answer)));
    });
  let leaseId: string | null = null;
  for (; ; yield* sleep(life, markEveryMs(ttlMs))) {
    const {outcome: read} = yield* ask({kind: 'read'});
    if (!read.ok || read.rows.some((row) => row.node !== node && row.present !== null)) continue;
    const own = read.rows.find((row) => row.node === node);
    if (own?.present?.nonce === entry.nonce) leaseId = own.present.leaseId;
    if (leaseId === null) continue;
    if (own?.present === null && own.mark === null && own.member !== null) {
      const {revision: _, ...member} = own.member;
      const absent = {nodeRevision: 0, markRevision: 0};
      yield* ask({kind: 'acquire', leaseId, ttlMs, entry, member, ...absent});
    }
    const {issuedMs, outcome} = yield* ask({kind: 'renew', leaseId, member: null});
    if (!outcome.ok || !outcome.done) continue;
    keep(issuedMs + heldMs(ttlMs, config.timing.clockErrorRatio) - lastStepsMs);
  }
}
