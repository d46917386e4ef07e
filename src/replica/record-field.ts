/**
 * Reads a replication record or a confirmed position from the saved state, the witness or a
 * heartbeat.
 */

import type {ConfirmedPosition} from './position.ts';
import type {ReplicationRecord} from './record.ts';
import {
  choice,
  count,
  list,
  node,
  object,
  only,
  optional,
  type Field,
} from '../base/common/fields.ts';
import {nodesMax} from '../base/common/limits.ts';

const number = count(0, 0xffff_ffff);

export const replicationRecordField: Field<ReplicationRecord> = only(
  object({
    epoch: number,
    version: number,
    writer: node,
    copies: list(node, nodesMax),
    acks: count(),
    isBlank: optional(choice([true])),
  }),
  'a record of copies',
  ({writer, copies, acks}) =>
    acks <= copies.length &&
    acks >= Math.min(1, copies.length) &&
    new Set([writer, ...copies]).size === copies.length + 1,
);

export const confirmedPositionField: Field<ConfirmedPosition> = object({
  epoch: number,
  database: number,
  era: number,
  offset: count(),
});
