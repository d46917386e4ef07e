/**
 * Encodes a node's slot, its area on a shared disk. A slot consists of 512-byte records, because a
 * disk writes that much atomically. The first record is a normal heartbeat. The others ("pages")
 * hold the service states that did not fit into it. All records of one write have the same sequence
 * number, so that a page left over from an older write can be detected.
 */

import {assert} from '../base/common/assert.ts';
import {takePiece} from './arena.ts';
import {encodeFrameInto} from './encode-frame.ts';
import {recordBytes} from './layout.ts';
import type {Authenticator, DropReason, Frame, DirectivesPiece} from './types.ts';
import {requestBytes} from '../base/common/lease-request.ts';

export interface SlotOptions {
  /** The number of records in the slot, at least 1: DiskConfig.slotBlocks. */
  readonly slotBlocks: number;
  readonly auth: Authenticator;
  /** A piece of directives for the records that the services leave free. */
  readonly piece?: DirectivesPiece;
  /** True if the piece gets a part of the last record even if the services need it. */
  readonly isUrgent?: boolean;
}

export interface EncodedSlot {
  /** The whole slot, with zeros in unused records. One write to the disk contains all of it. */
  readonly bytes: Uint8Array;
  /** How many service states fitted into the slot. The next write continues with the rest. */
  readonly reportsWritten: number;
  /**
   * How many service states fitted into the slot's first record, which is the heartbeat itself. The
   * remaining states go into the later records of the slot (the pages).
   */
  readonly reportsAtOnce: number;
  readonly pieceWritten: number;
}

/**
 * Encodes a heartbeat as the content of a slot. The confirmed positions are left out if they would
 * take the room of a service's state or replication record.
 */
export function encodeSlot(frame: Frame, options: SlotOptions): EncodedSlot {
  const slot = encodeRecords(frame, options);
  const {reports} = frame;
  if (slot.reportsWritten === reports.length || !reports.some(({confirmed}) => confirmed))
    return slot;
  const bare = reports.map((report) => ({...report, confirmed: []}));
  return encodeRecords({...frame, reports: bare}, options);
}

/** Returns true for a whole slot, and for all of it but the place of the guard's request. */
export function fitsSlot(
  {slotBlocks}: {readonly slotBlocks: number},
  {length}: Uint8Array,
): boolean {
  return [length, length + requestBytes].includes(slotBlocks * recordBytes);
}

function encodeRecords(frame: Frame, options: SlotOptions): EncodedSlot {
  const {slotBlocks, auth} = options;
  assert(slotBlocks >= 1, 'a slot without a record');
  const bytes = takePiece(slotBlocks * recordBytes);
  const slot = {bytes, reportsWritten: 0, reportsAtOnce: 0, pieceWritten: 0};
  for (let index = 0; index < slotBlocks; index += 1) {
    const isFree = index > 0 && slot.reportsWritten === frame.reports.length;
    const isCarrier = isFree || (options.isUrgent === true && index === slotBlocks - 1);
    const piece = isCarrier ? restOf(options.piece, slot.pieceWritten) : undefined;
    if (isFree && piece === undefined) break;
    const page = index === 0 ? frame : {...frame, heard: []};
    const record =
      piece && frame.directives ? {...page, directives: {...frame.directives, piece}} : page;
    const budget = {budgetBytes: recordBytes, auth, reportsFrom: slot.reportsWritten};
    const written = encodeFrameInto(bytes, index * recordBytes, record, budget);
    slot.reportsWritten += written.reportsWritten;
    slot.pieceWritten += written.pieceWritten;
    if (index === 0) slot.reportsAtOnce = written.reportsWritten;
  }
  return slot;
}

function restOf(piece: DirectivesPiece | undefined, written: number): DirectivesPiece | undefined {
  if (piece === undefined || written >= piece.bytes.length) return undefined;
  return {...piece, from: piece.from + written, bytes: piece.bytes.subarray(written)};
}

const goneBack =
  'went back to an older heartbeat: an older copy of the storage was restored, or two machines ' +
  'write to this slot';

/** The messages about a slot that can not be trusted. */
const faults: Readonly<Record<DropReason, string>> = {
  'truncated': 'is incomplete: the device is too small',
  'oversized': 'is longer than a record',
  'bad-magic': 'contains no heartbeat record: it was erased, or another program overwrote it',
  'bad-version': 'was written by another version of ha',
  'other-cluster': 'belongs to another cluster',
  'unknown-sender': 'was written by another node',
  'own-name': "contains a heartbeat with this node's own name",
  'wrong-medium': 'was written for another disk: are the devices swapped?',
  'unknown-key': 'is signed with a key that is not in secret.key',
  'bad-tag': 'was not written completely, or is signed with another key',
  'older-life': goneBack,
  'replayed': goneBack,
  'malformed': 'contains a malformed heartbeat',
  'unknown-mandatory-field': 'can only be read by a newer version of ha',
};

/** Returns an error message such as `the slot of node2 belongs to another cluster`. */
export function slotFault(node: string, reason: DropReason): string {
  return `the slot of ${node} ${faults[reason]}`;
}
