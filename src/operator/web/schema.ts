/**
 * Schemas for the HTTP responses, from which `conf/openapi.json` is made. That of the status is in
 * `status-schema/`.
 */

import {z} from 'zod';
import type {LagTrace} from '../../base/common/lag-trace.ts';
import {anything, instant, ms, of, texts} from './schema-of.ts';
import {status} from './status-schema/status.ts';

const object = z.strictObject;

/**
 * The history of a replica's lag: its peak age in each hour. Hours without an update of the replica
 * are left out.
 */
export const trace = of<LagTrace>()(
  object({
    service: z.string(),
    rid: z.string(),
    node: z.string(),
    maxMs: ms,
    /**
     * - `hour`: hours since 1970.
     * - `worstS`: the replica's peak age in this hour, in seconds.
     * - `asOfS`: the timestamp of the newest data replicated in this hour, in seconds since 1970.
     */
    hours: z.array(object({hour: z.int(), worstS: z.number(), asOfS: z.number()})),
  }),
).meta({id: 'Trace'});

export const event = object({
  /**
   * The record's sequence number in the journal. Absent for a progress report of a running step.
   */
  seq: z.int().exactOptional(),
  at: instant,
  node: z.string(),
  kind: z.string(),
  service: z.string().nullable(),
  cause: object({reason: z.string(), detail: z.string()}),
  data: anything,
  atMs: ms.exactOptional(),
  incarnation: z.int().exactOptional(),
  hash: z.string().exactOptional(),
}).meta({id: 'Event'});

export const explanation = object({
  service: z.string(),
  verdicts: z.array(anything),
  /** The status from each node that responded, keyed by node name. */
  nodes: z.record(z.string(), status),
}).meta({id: 'Explanation'});

export const outcome = object({
  /** The exit code of the command, see docs/reference/exit-codes.md. */
  exit: z.int(),
  dryRun: z.literal(true).exactOptional(),
  /** What a start by force may lose. */
  loss: texts.exactOptional(),
  steps: z.array(
    object({
      title: z.string(),
      node: z.string().nullable(),
      exit: z.int(),
      text: z.string(),
      data: z.unknown(),
      hints: texts.exactOptional(),
    }),
  ),
}).meta({id: 'Outcome'});

export const problem = object({error: z.string()}).meta({id: 'Problem'});
