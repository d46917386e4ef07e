/**
 * The messages between the two processes of `ha web`, one JSON object per line. The HTTP process is
 * exposed to the network. So the privileged process (the "gate") does not trust it, and validates
 * every message.
 */

import {z} from 'zod';
import {isName} from '../../base/common/ids.ts';
import {limits} from '../../base/common/limit-table.ts';
import {order} from './orders.ts';

const name = z.string().refine(isName, 'expected a name');

/** Maximum length of a token. Real tokens are shorter. */
const token = z.string().min(1).max(200);

const question = z.discriminatedUnion('kind', [
  z.strictObject({kind: z.literal('service'), service: name, standby: z.boolean()}),
  z.strictObject({kind: z.literal('node')}),
  z.strictObject({kind: z.literal('metrics')}),
  z.strictObject({kind: z.literal('status')}),
  /** Asks for the replication lag of the last few days. */
  z.strictObject({kind: z.literal('copies')}),
  z.strictObject({kind: z.literal('explain'), service: name}),
  z.strictObject({
    kind: z.literal('events'),
    service: name.nullable(),
    /** The node whose journal is read. Null for this node. */
    node: name.nullable(),
    /** Only records with a sequence number higher than `since` are returned. */
    since: z.int().min(0),
    limit: z.int().min(1).max(limits.running.events.most),
  }),
  /** Asks whether the owner of this token may read the status. */
  z.strictObject({kind: z.literal('look'), token}),
  z.strictObject({kind: z.literal('order'), token, from: z.string().max(64), order}),
]);

const message = z.union([
  z.strictObject({id: z.int().min(1), question}),
  /**
   * Turns event forwarding on when the first client subscribes, and off when the last one
   * disconnects.
   */
  z.strictObject({follow: z.boolean()}),
  /** The addresses of the ports, sent when they are open. */
  z.strictObject({open: z.array(z.string().max(100)).max(limits.cluster.webAddresses.most)}),
  /** A line for the log. */
  z.strictObject({log: z.string().max(500)}),
]);

export type Question = z.infer<typeof question>;
export type FrontMessage = z.infer<typeof message>;

/** True for the questions of load balancers. They share no limit with the others. */
export function isCheck({kind}: Question): boolean {
  return kind === 'service' || kind === 'node';
}

/** Returns the message. Null if the line is not a valid message. */
export function readFrontMessage(line: string): FrontMessage | null {
  try {
    return message.parse(JSON.parse(line));
  } catch {
    return null;
  }
}

/** The answer to a request: an HTTP status and a body. */
export interface Answer {
  readonly status: number;
  readonly type: 'application/json' | 'text/plain';
  readonly body: string;
}

/** A certificate with its chain, and its private key, as PEM. */
export interface TlsTexts {
  readonly cert: string;
  readonly key: string;
}

export type GateMessage =
  | {readonly begin: FrontSettings}
  /** The certificate was renewed. */
  | {readonly tls: TlsTexts}
  | {readonly id: number; readonly answer: Answer}
  | {readonly record: unknown}
  /**
   * The gate has lost the event stream from the daemon. Clients that follow events must reconnect.
   */
  | {readonly lost: string};

export interface FrontSettings {
  readonly listen: readonly {readonly host: string | null; readonly port: number}[];
  /**
   * The unprivileged user that the HTTP process switches to after startup. Null if the process was
   * not started by root.
   */
  readonly user: string | null;
  /** The run directory of the daemon that has started the port. Null if it was started by hand. */
  readonly run: string | null;
  /** The certificate of the port. Null if TLS is not used. */
  readonly tls: TlsTexts | null;
  readonly look: 'everyone' | 'token';
  readonly orders: boolean;
  /** Names that browsers may use for this node, in lower case. */
  readonly names: readonly string[];
}
