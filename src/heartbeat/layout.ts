/**
 * The binary format of a heartbeat. Only this file defines where each field is. Numbers have a
 * fixed size, with the highest byte first. docs/internals/wire-format.md has the same table, and a
 * test compares the two.
 *
 * fixed header | heard groups | reports | extensions | tag
 */

import {mediaMax, nodesMax} from '../base/common/limits.ts';

/** "HAus", the first four bytes of every frame. */
export const frameMagic = 0x48417573;
/**
 * The version of the format. A receiver ignores heartbeats with any other version.
 * docs/internals/wire-format.md says how a new version is introduced. The first fields of the
 * header, up to and including the sender, are the same in all versions.
 */
export const frameVersion = 1;
/** The size of the signature: HMAC-SHA256 cut to 128 bits. */
export const tagBytes = 16;
/** The size of a record on a shared disk. A disk writes this many bytes atomically. */
export const recordBytes = 512;
/**
 * In the list of heard nodes, the entries for one node form a group. This is the size of a group's
 * header: the node, its incarnation, and the number of entries that follow.
 */
export const heardGroupBytes = 11;
/**
 * The size of an entry in the list of heard nodes: the link or disk, and the number of the last
 * heartbeat that was received there.
 */
export const heardEntryBytes = 10;
/** The size of one service's entry: name hash, state with owner bit, handover target, and epoch. */
export const reportBytes = 10;
/** The size of the type and the length, which come before the value of an extension. */
export const extensionHeadBytes = 4;
/** If this bit of the type is set, a reader that does not know the extension skips it. */
export const extensionOptionalBit = 0x8000;
/**
 * Extension `unable`: the flag `ServiceReport.unable` of each service in the heartbeat, one bit per
 * service. The first service has the highest bit. Older versions skip this extension.
 */
export const extensionUnable = 0x8001;
/** Extension `load`: the load of the sender. It is only sent if a service needs it. */
export const extensionLoad = 0x8002;
/**
 * The size of the value of `load`: the load average in steps of 0.5 (2 bytes), and the score (1
 * byte).
 */
export const loadBytes = 3;
/**
 * Extension `looks`: probe requests and responses. When a freeze ends, a node asks the others to
 * probe the service again, because an operator might have moved it by hand. The request has a
 * number, and a node responds by echoing that number.
 *
 * The extension is a table with one row per requesting node, and one column per service in the
 * heartbeat. The row for the sender holds the sender's requests. The row for any other node holds
 * the sender's responses to that node.
 */
export const extensionLooks = 0x8003;
/** The size of a row header in `looks`. The header is the hash of a node name. */
export const lookHeadBytes = 4;
export const lookBytes = 2;
/**
 * Extension `reach`: for each service in the heartbeat, whether clients can reach the service on
 * the sending node. Each service has two bits, which are an index into `reachWords`. The first
 * service has the highest bits.
 *
 * Older versions neither read nor send this extension. A service that clients can not reach is only
 * moved to a node whose heartbeats contain the extension.
 */
export const extensionReach = 0x8004;
export const reachPerByte = 4;
/** Extension `unguarded`: one bit per service, as in `unable`. */
export const extensionUnguarded = 0x8005;
/** Extension `proposal`: the digest of the sender's next configuration (8 bytes), and its step. */
export const extensionProposal = 0x8006;
export const proposalBytes = 9;

/** Extension `orders`: the digest of the record of directives. It is left out if that is empty. */
export const extensionDirectives = 0x8007;
export const directivesDigestBytes = 4;

/**
 * Extension `parcel`: id and length of a parcel of directives, the place of a piece, and its bytes.
 */
export const extensionParcel = 0x8008;
export const pieceHeadBytes = 12;

/**
 * Extension `ready`: one byte per service (`ReadinessReport`). It is left out if all bytes are 0.
 * It only counts together with the flag `checks`.
 */
export const extensionReady = 0x8009;

/** Extension `bids`: for each report with a `Bid`, its place (1 byte), flags (1) and score (8). */
export const extensionBids = 0x800a;
export const bidBytes = 10;
export const bidBit = {barred: 1, final: 2, standby: 4} as const;

/**
 * Extension `off`: for each `OffReport` the node (4 bytes), its incarnation (6) and the age (4).
 */
export const extensionOff = 0x800b;
export const offReportBytes = 14;
export const offReportsMax = 8;

/**
 * Extension `held`: flags (1 byte), a digest of claims (4), pairs of successor and holder (4 each).
 */
export const extensionHeld = 0x800c;
export const heldBit = {whole: 1, asks: 2} as const;
export const heldHeadBytes = 5;
export const heldReportBytes = 8;
export const heldReportsMax = 12;

/**
 * Extension `copies`: for each report with a `ReplicaReport`, its place, flags, `acks` and the
 * number of copies (1 byte each), then epoch, version, writer and each copy (4 each).
 */
export const extensionCopies = 0x800d;
export const replicaReportBytes = 16;
export const replicaBit = {
  record: 1,
  unsure: 2,
  follows: 4,
  blank: 8,
  reloaded: 16,
  reads: 32,
  stores: 64,
  relies: 128,
} as const;

/** Extension `keeps`: one bit per service, as in `unable`. */
export const extensionKeeps = 0x800e;

/** Extension `unseen`: one bit per service, as in `unable`. */
export const extensionUnseen = 0x800f;

/**
 * Extension `receipts`: for each `Receipt` the medium (4 bytes), flags (1) and the position (6).
 */
export const extensionReceipts = 0x8010;
export const receiptBytes = 11;
export const receiptBit = {test: 1, wantsTest: 2, disqualified: 4, replaced: 8} as const;

/**
 * Extension `forecasts`: for each `ForecastReport` the subject (4 bytes), the source (1), the proof
 * (1), and the usual time, the longest time and the damping (4 each).
 */
export const extensionForecasts = 0x8012;
export const forecastBytes = 18;
export const forecastsMax = 6;

/** Extension `starts`: for each `StartReport` the service (4 bytes) and the median (4). */
export const extensionStarts = 0x8015;
export const startBytes = 8;
export const startsMax = 4;

/**
 * Extension `confirmed`: for each `PositionReport` the place of its report (1 byte), the instance,
 * the epoch, the database and the era (4 each), and the offset (8).
 */
export const extensionConfirmed = 0x8016;
export const positionBytes = 25;
/** A report has at most this many positions, so that it always fits into a network packet. */
export const positionsMax = 8;

/** Maximum number of entries in the list of heard nodes: every other node on every link or disk. */
export const heardMax = nodesMax * mediaMax;

/** Offsets in the fixed header. */
export const at = {
  magic: 0,
  version: 4,
  headerBytes: 5,
  frameBytes: 6,
  cluster: 8,
  keyId: 16,
  flags: 18,
  sender: 20,
  medium: 24,
  nonce: 28,
  incarnation: 32,
  sequence: 38,
  decisionAge: 44,
  peerPort: 46,
  configDigest: 48,
  reportsDigest: 56,
  lease: 60,
  watchdog: 64,
  reportsTotal: 68,
  reportsCount: 70,
  heardGroups: 72,
  reserved: 73,
} as const;

/** The size of the fixed header in this version. If a header is longer, the rest is skipped. */
export const headerBytes = 74;
/** The size of the part that is the same in all versions. It names the cluster and the sender. */
export const commonBytes = at.medium;
/** The smallest possible size: only a header and a signature. */
export const frameBytesMin = headerBytes + tagBytes;

/** Maximum number of services for which a heartbeat of `budgetBytes` has room. */
export function reportsMax(budgetBytes: number): number {
  return Math.floor((budgetBytes - frameBytesMin) / reportBytes);
}

/** The bits of the flags field. Unknown bits are ignored. */
export const flagBit = {
  leaving: 0x0001,
  keeping: 0x0002,
  frozen: 0x0004,
  drained: 0x0008,
  wantAll: 0x0010,
  unfit: 0x0020,
  diskless: 0x0040,
  guard: 0x0080,
  unguarded: 0x0100,
  directives: 0x0200,
  checks: 0x0400,
  claims: 0x0800,
  offersShort: 0x1000,
  short: 0x2000,
  receipts: 0x4000,
  witnessSlots: 0x8000,
} as const;

/** One row of the table of fields. */
export interface FieldDoc {
  readonly name: keyof typeof at;
  readonly bytes: number;
  readonly meaning: string;
}

/** The fields of the fixed header in order. Their offsets are in `at`. */
export const headerFields: readonly FieldDoc[] = [
  {name: 'magic', bytes: 4, meaning: '`HAus`'},
  {name: 'version', bytes: 1, meaning: '1; any other is dropped'},
  {name: 'headerBytes', bytes: 1, meaning: 'length of the fixed header in bytes, at least 74'},
  {name: 'frameBytes', bytes: 2, meaning: 'length of the frame in bytes, including the signature'},
  {name: 'cluster', bytes: 8, meaning: 'digest of the cluster name'},
  {name: 'keyId', bytes: 2, meaning: 'number of the signing key, 1 to 65,535'},
  {
    name: 'flags',
    bytes: 2,
    meaning:
      'sum of: leaving=1, keeping=2, frozen=4, drained=8, wantAll=16, unfit=32, ' +
      'diskless=64, guard=128, unguarded=256, directives=512, checks=1024, claims=2048, ' +
      'offersShort=4096, short=8192, receipts=16384, witnessSlots=32768',
  },
  {name: 'sender', bytes: 4, meaning: 'FNV-1a hash of the node name'},
  {
    name: 'medium',
    bytes: 4,
    meaning:
      'FNV-1a hash of the id of the link or disk that carries this frame, or of `ID/slots` for the witness',
  },
  {name: 'nonce', bytes: 4, meaning: 'random number of this incarnation'},
  {name: 'incarnation', bytes: 6, meaning: 'at least 1; grows with each start of the daemon'},
  {
    name: 'sequence',
    bytes: 6,
    meaning: 'frame number, starts at 1 in each incarnation; all links and disks share one counter',
  },
  {name: 'decisionAge', bytes: 2, meaning: 'delay of the engine in ms, at most 65,535'},
  {name: 'peerPort', bytes: 2, meaning: 'TCP port of the peer channel; 0: none'},
  {
    name: 'configDigest',
    bytes: 8,
    meaning: 'digest of the settings that must be the same on all nodes',
  },
  {name: 'reportsDigest', bytes: 4, meaning: "digest of all the sender's reports"},
  {
    name: 'lease',
    bytes: 4,
    meaning:
      "the sender's own disk lease, ms; 0: none; while `keeping`: how long the other nodes " +
      'wait for its next daemon',
  },
  {name: 'watchdog', bytes: 4, meaning: "the sender's own watchdog, ms; 0: none"},
  {name: 'reportsTotal', bytes: 2, meaning: 'number of services on the sender, at most 1,024'},
  {name: 'reportsCount', bytes: 2, meaning: 'number of reports in this frame'},
  {name: 'heardGroups', bytes: 1, meaning: 'number of "heard" groups in this frame, at most 64'},
  {name: 'reserved', bytes: 1, meaning: 'written 0, ignored when read'},
];
