/**
 * Decodes a heartbeat. The fastest checks come first: sizes and names, then the signature, then the
 * content. This never throws an error, and checks every length before it reads.
 */

import {isZero} from '../base/common/bytes.ts';
import {hex32} from '../base/common/hash.ts';
import {frameBytesMax, nodesMax, servicesMax} from '../base/common/limits.ts';
import {err, ok, type Result} from '../base/common/result.ts';
import type {NodeLoad} from '../base/common/node-load.ts';
import {reachWords, type Reach} from '../base/common/reach.ts';
import {readinessReportOf} from '../base/common/readiness.ts';
import {serviceStates} from '../base/common/words.ts';
import * as layout from './layout.ts';
import {
  proposalSteps,
  type Authenticator,
  type DropReason,
  type Frame,
  type FrameFlags,
  type Heard,
  type ProbeNumber,
  type ServiceReport,
} from './types.ts';
import {readOff} from './off-reports.ts';
import {readDirectives} from './directives-report.ts';
import {readBids} from './bids.ts';
import {readHeld} from './held-report.ts';
import {readReceipts} from './receipts.ts';
import {readReplicaReports} from './replica-reports.ts';
import {readPositions} from './position-reports.ts';
import {readForecasts} from './forecasts.ts';
import {readStarts} from './start-times.ts';

/**
 * The fields that can be read without a key. They can not be trusted until the signature was
 * verified.
 */
export interface FrameHeader {
  readonly view: DataView;
  readonly headerBytes: number;
  /**
   * The length of the whole heartbeat with its signature. On disk, zeros follow up to the end of
   * the record.
   */
  readonly frameBytes: number;
  readonly clusterHigh: number;
  readonly clusterLow: number;
  readonly keyId: number;
  readonly sender: number;
  readonly medium: number;
  readonly nonce: number;
  readonly incarnation: number;
  readonly sequence: number;
}

/**
 * Reads the header of a heartbeat, and checks the sizes, the magic number and the version. Set
 * `padded` for a record from a disk, where zeros may follow the heartbeat. In a network packet, any
 * byte after the heartbeat makes the packet invalid.
 */
export function peekHeader(bytes: Uint8Array, padded = false): FrameHeader | DropReason {
  if (bytes.length < layout.frameBytesMin) return 'truncated';
  if (bytes.length > frameBytesMax) return 'oversized';
  const {at} = layout;
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  if (view.getUint32(at.magic) !== layout.frameMagic) return 'bad-magic';
  if (view.getUint8(at.version) !== layout.frameVersion) return 'bad-version';
  const headerBytes = view.getUint8(at.headerBytes);
  const frameBytes = view.getUint16(at.frameBytes);
  if (frameBytes > bytes.length) return 'truncated';
  if (headerBytes < layout.headerBytes || frameBytes < headerBytes + layout.tagBytes) {
    return 'malformed';
  }
  if (frameBytes < bytes.length && !(padded && isZero(bytes.subarray(frameBytes))))
    return 'malformed';
  const header: FrameHeader = {
    view,
    headerBytes,
    frameBytes,
    clusterHigh: view.getUint32(at.cluster),
    clusterLow: view.getUint32(at.cluster + 4),
    keyId: view.getUint16(at.keyId),
    sender: view.getUint32(at.sender),
    medium: view.getUint32(at.medium),
    nonce: view.getUint32(at.nonce),
    incarnation: read48(view, at.incarnation),
    sequence: read48(view, at.sequence),
  };
  return header.incarnation === 0 || header.sequence === 0 ? 'malformed' : header;
}

/**
 * Returns the sender of a heartbeat that has another format version. Null if the heartbeat is too
 * short, or belongs to another cluster.
 */
export function senderOfOtherVersion(bytes: Uint8Array, auth: Authenticator): number | null {
  if (bytes.length < layout.commonBytes) return null;
  const {at} = layout;
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const isOurs =
    view.getUint32(at.cluster) === auth.cluster[0] &&
    view.getUint32(at.cluster + 4) === auth.cluster[1];
  return isOurs ? view.getUint32(at.sender) : null;
}

/**
 * Decodes a heartbeat with all checks that do not depend on earlier heartbeats. `Receiver` does the
 * other checks.
 */
export function decodeFrame(
  bytes: Uint8Array,
  auth: Authenticator,
  options: {readonly padded?: boolean} = {},
): Result<Frame, DropReason> {
  const header = peekHeader(bytes, options.padded);
  if (typeof header === 'string') return err(header);
  if (!isOurCluster(header, auth)) return err('other-cluster');
  const verified = verifyTag(bytes, header, auth);
  if (verified !== 'ok') return err(verified);
  const frame = parseFrame(header);
  return typeof frame === 'string' ? err(frame) : ok(frame);
}

export function isOurCluster(header: FrameHeader, auth: Authenticator): boolean {
  return header.clusterHigh === auth.cluster[0] && header.clusterLow === auth.cluster[1];
}

/**
 * Verifies the signature at the end of the heartbeat. The key is derived from the sender, the link
 * or disk, and the incarnation.
 */
export function verifyTag(
  bytes: Uint8Array,
  header: FrameHeader,
  auth: Authenticator,
): 'ok' | 'bad-tag' | 'unknown-key' {
  const content = header.frameBytes - layout.tagBytes;
  const outcome = auth.verify(header.keyId, header, bytes, content);
  return outcome === 'bad' ? 'bad-tag' : outcome;
}

/**
 * Decodes the content of a heartbeat whose signature was verified. Even a signed one can be
 * invalid, for example if a newer version sent it.
 */
export function parseFrame(header: FrameHeader): Frame | DropReason {
  const {at} = layout;
  const {view} = header;
  const end = header.frameBytes - layout.tagBytes;
  const reportsTotal = view.getUint16(at.reportsTotal);
  const reportsCount = view.getUint16(at.reportsCount);
  if (reportsTotal > servicesMax || reportsCount > reportsTotal) return 'malformed';
  const heard: Heard[] = [];
  const reportsAt = readHeard(view, header.headerBytes, {end, heard});
  if (reportsAt === null) return 'malformed';
  const extensionsAt = reportsAt + reportsCount * layout.reportBytes;
  if (extensionsAt > end) return 'malformed';
  const extensions = readExtensions(view, {start: extensionsAt, end, reportsCount});
  if (typeof extensions === 'string') return extensions;
  const reports = readReports(view, {start: reportsAt, count: reportsCount}, extensions);
  if (reports === null) return 'malformed';
  if (extensions.bidsAt !== null) readBids(view, extensions.bidsAt, reports);
  if (extensions.copiesAt !== null) readReplicaReports(view, extensions.copiesAt, reports);
  if (extensions.confirmedAt !== null) readPositions(view, extensions.confirmedAt, reports);
  return {
    sender: header.sender,
    medium: header.medium,
    incarnation: header.incarnation,
    nonce: header.nonce,
    sequence: header.sequence,
    flags: readFlags(view.getUint16(at.flags)),
    decisionAgeMs: view.getUint16(at.decisionAge),
    configDigest: readDigest(view),
    reportsDigest: view.getUint32(at.reportsDigest),
    reportsTotal,
    leaseMs: view.getUint32(at.lease),
    watchdogMs: view.getUint32(at.watchdog),
    peerPort: view.getUint16(at.peerPort),
    heard,
    reports,
    ...((view.getUint16(at.flags) & layout.flagBit.receipts) !== 0 && {receipts: []}),
    ...extensions.ofNode,
    ...readGuard(view.getUint16(at.flags)),
    ...readLease(view.getUint16(at.flags)),
    ...((view.getUint16(at.flags) & layout.flagBit.claims) !== 0 && {storesClaims: true}),
    ...((view.getUint16(at.flags) & layout.flagBit.witnessSlots) !== 0 && {usesWitnessSlots: true}),
    ...((view.getUint16(at.flags) & layout.flagBit.directives) !== 0 && {
      directives: readDirectives(view, extensionsAt, end),
    }),
  };
}

/**
 * Reads the part of a heartbeat that lists what its sender has heard from each node, and adds the
 * entries to `into.heard`. Returns the position after the list, or null if a length is invalid.
 */
function readHeard(
  view: DataView,
  start: number,
  into: {readonly end: number; readonly heard: Heard[]},
): number | null {
  const {end, heard} = into;
  const groupCount = view.getUint8(layout.at.heardGroups);
  let position = start;
  for (let group = 0; group < groupCount; group += 1) {
    if (position + layout.heardGroupBytes > end) return null;
    const peer = view.getUint32(position);
    const incarnation = read48(view, position + 4);
    const count = view.getUint8(position + 10);
    position += layout.heardGroupBytes;
    if (count === 0 || heard.length + count > layout.heardMax) return null;
    if (position + count * layout.heardEntryBytes > end) return null;
    for (let index = 0; index < count; index += 1) {
      const medium = view.getUint32(position);
      heard.push({peer, medium, incarnation, sequence: read48(view, position + 4)});
      position += layout.heardEntryBytes;
    }
  }
  return position;
}

/**
 * Where the data of each extension begins in a heartbeat, as byte offsets. An offset
 * is null if that extension is absent. The extension `looks` (probe requests and responses) is a
 * table, and `looksAt` has the offset of each of its rows.
 */
interface Extensions {
  readonly unableAt: number | null;
  readonly unguardedAt: number | null;
  readonly keepsAt: number | null;
  readonly unseenAt: number | null;
  readonly reachAt: number | null;
  readonly readyAt: number | null;
  readonly bidsAt: number | null;
  readonly copiesAt: number | null;
  readonly confirmedAt: number | null;
  readonly looksAt: readonly number[];
}

const noRows: readonly number[] = [];
const noLooks: readonly ProbeNumber[] = [];

function readReports(
  view: DataView,
  {start, count}: {start: number; count: number},
  {unableAt, unguardedAt, keepsAt, unseenAt, reachAt, readyAt, looksAt}: Extensions,
): ServiceReport[] | null {
  const reports: ServiceReport[] = [];
  const checks = (view.getUint16(layout.at.flags) & layout.flagBit.checks) !== 0;
  let position = start;
  for (let index = 0; index < count; index += 1) {
    const state = view.getUint8(position + 4);
    const handTo = view.getUint8(position + 5);
    if (handTo > nodesMax) return null;
    reports.push({
      service: view.getUint32(position),
      // A newer version may send a state that this version does not know. It becomes UNKNOWN, which
      // never counts as stopped.
      state: serviceStates[state & 0x7f] ?? 'UNKNOWN',
      epoch: view.getUint32(position + 6),
      owner: (state & 0x80) !== 0,
      handTo,
      unable: unableAt !== null && hasBit(view, unableAt, index),
      looks: looksAt.length === 0 ? noLooks : readLooks(view, looksAt, index),
      reach: reachAt === null ? 'unknown' : readReach(view, reachAt, index),
      ...(unguardedAt !== null && hasBit(view, unguardedAt, index) && {unguarded: true}),
      ...(keepsAt !== null && hasBit(view, keepsAt, index) && {keeps: true}),
      ...(unseenAt !== null && hasBit(view, unseenAt, index) && {unseen: true}),
      ...(checks && {
        ready: readinessReportOf(readyAt === null ? 0 : view.getUint8(readyAt + index)),
      }),
    });
    position += layout.reportBytes;
  }
  return reports;
}

/**
 * Reads one service's probe requests and responses from the heartbeat extension `looks`. Each row
 * belongs to one node and holds one number per service. The number 0 marks an empty entry, which is
 * skipped.
 */
function readLooks(view: DataView, rows: readonly number[], index: number): readonly ProbeNumber[] {
  return rows.flatMap((rowAt) => {
    const number = view.getUint16(rowAt + layout.lookHeadBytes + index * layout.lookBytes);
    return number === 0 ? [] : [{node: view.getUint32(rowAt), number}];
  });
}

/**
 * True if the bit of service number `index` is set. The bitmap begins at `start` and has one bit
 * for each service. The first service has the highest bit of the first byte.
 */
function hasBit(view: DataView, start: number, index: number): boolean {
  return (view.getUint8(start + (index >> 3)) & (0x80 >> (index & 7))) !== 0;
}

/**
 * Returns the `Reach` of the service at position `index`. Each service takes two bits, and the
 * first service has the highest two bits of the byte at `start`.
 */
function readReach(view: DataView, start: number, index: number): Reach {
  return reachWords[(view.getUint8(start + (index >> 2)) >> (6 - 2 * (index & 3))) & 3]!;
}

type OfNode = {
  -readonly [
    Field in 'proposal' | 'off' | 'forecasts' | 'starts' | 'held' | 'receipts'
  ]?: NonNullable<Frame[Field]>;
} & {
  load: NodeLoad | null;
};

/**
 * Reads the extensions. An unknown extension is skipped if it is marked as optional. Otherwise the
 * whole heartbeat must be ignored.
 */
function readExtensions(
  view: DataView,
  {start, end, reportsCount}: {start: number; end: number; reportsCount: number},
): (Extensions & {ofNode: OfNode}) | DropReason {
  let position = start;
  let unableAt: number | null = null;
  let unguardedAt: number | null = null;
  let keepsAt: number | null = null;
  let unseenAt: number | null = null;
  let reachAt: number | null = null;
  let readyAt: number | null = null;
  let bidsAt: number | null = null;
  let copiesAt: number | null = null;
  let confirmedAt: number | null = null;
  let looksAt: readonly number[] = noRows;
  const ofNode: OfNode = {load: null};
  let mandatory = false;
  while (position < end) {
    if (position + layout.extensionHeadBytes > end) return 'malformed';
    const type = view.getUint16(position);
    const bytes = view.getUint16(position + 2);
    const valueAt = position + layout.extensionHeadBytes;
    position = valueAt + bytes;
    if (position > end) return 'malformed';
    // An extension may be longer than expected, because a newer version can add data at its end.
    // This data is ignored.
    if (type === layout.extensionUnable && bytes * 8 >= reportsCount) unableAt = valueAt;
    else if (type === layout.extensionUnguarded && bytes * 8 >= reportsCount) unguardedAt = valueAt;
    else if (type === layout.extensionKeeps && bytes * 8 >= reportsCount) keepsAt = valueAt;
    else if (type === layout.extensionUnseen && bytes * 8 >= reportsCount) unseenAt = valueAt;
    else if (type === layout.extensionReady && bytes >= reportsCount) readyAt = valueAt;
    else if (type === layout.extensionBids) bidsAt = valueAt;
    else if (type === layout.extensionCopies) copiesAt = valueAt;
    else if (type === layout.extensionConfirmed) confirmedAt = valueAt;
    else if (type === layout.extensionOff) ofNode.off = readOff(view, valueAt, bytes);
    else if (type === layout.extensionForecasts)
      ofNode.forecasts = readForecasts(view, valueAt, bytes);
    else if (type === layout.extensionStarts) ofNode.starts = readStarts(view, valueAt, bytes);
    else if (type === layout.extensionReceipts)
      ofNode.receipts = readReceipts(view, valueAt, bytes);
    else if (type === layout.extensionHeld && bytes >= layout.heldHeadBytes)
      ofNode.held = readHeld(view, valueAt, bytes);
    else if (type === layout.extensionReach && bytes * layout.reachPerByte >= reportsCount) {
      reachAt = valueAt;
    } else if (type === layout.extensionLooks && reportsCount > 0) {
      looksAt = rowsOf(valueAt, bytes, reportsCount);
    } else if (type === layout.extensionLoad && bytes >= layout.loadBytes) {
      ofNode.load = {steps: view.getUint16(valueAt), score: view.getUint8(valueAt + 2)};
    } else if (type === layout.extensionProposal && bytes >= layout.proposalBytes) {
      const digest = hex32(view.getUint32(valueAt)) + hex32(view.getUint32(valueAt + 4));
      // After a step that this version does not know, the sender may use the configuration.
      ofNode.proposal = {digest, step: proposalSteps[view.getUint8(valueAt + 8) - 1] ?? 'decided'};
    } else if ((type & layout.extensionOptionalBit) === 0) mandatory = true;
  }
  if (mandatory) return 'unknown-mandatory-field';
  const bitmaps = {unableAt, unguardedAt, keepsAt, unseenAt};
  return Object.assign(bitmaps, {reachAt, readyAt, bidsAt, copiesAt, confirmedAt, looksAt, ofNode});
}

/**
 * Returns the byte offset of each row in the heartbeat extension `looks`, which carries probe
 * requests and responses. An incomplete row is ignored.
 */
function rowsOf(start: number, bytes: number, reportsCount: number): readonly number[] {
  const rowBytes = layout.lookHeadBytes + reportsCount * layout.lookBytes;
  const count = Math.min(nodesMax, Math.floor(bytes / rowBytes));
  return Array.from({length: count}, (_, row) => start + row * rowBytes);
}

function readLease(bits: number): Pick<Frame, 'lease'> {
  if ((bits & layout.flagBit.offersShort) === 0) return {};
  return {lease: (bits & layout.flagBit.short) === 0 ? 'long' : 'short'};
}

function readGuard(bits: number): Pick<Frame, 'guard'> {
  if ((bits & layout.flagBit.guard) === 0) return {};
  return {guard: (bits & layout.flagBit.unguarded) === 0 ? 'whole' : 'partial'};
}

function readFlags(bits: number): FrameFlags {
  const {flagBit} = layout;
  return {
    leaving: (bits & flagBit.leaving) !== 0,
    keeping: (bits & flagBit.keeping) !== 0,
    frozen: (bits & flagBit.frozen) !== 0,
    drained: (bits & flagBit.drained) !== 0,
    wantAll: (bits & flagBit.wantAll) !== 0,
    unfit: (bits & flagBit.unfit) !== 0,
    diskless: (bits & flagBit.diskless) !== 0,
  };
}

// Caches the text form of the last configuration checksum. In a healthy cluster, all heartbeats
// have the same checksum.
let digestHigh = -1;
let digestLow = -1;
let digestText = '';

function readDigest(view: DataView): string {
  const high = view.getUint32(layout.at.configDigest);
  const low = view.getUint32(layout.at.configDigest + 4);
  if (high !== digestHigh || low !== digestLow) {
    digestHigh = high;
    digestLow = low;
    digestText = hex32(high) + hex32(low);
  }
  return digestText;
}

function read48(view: DataView, position: number): number {
  return view.getUint16(position) * 0x1_0000_0000 + view.getUint32(position + 2);
}
