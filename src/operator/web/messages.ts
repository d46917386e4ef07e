/**
 * The messages between the HTTP process and its gate, one JSON object per line. The HTTP process is
 * exposed to the network. So the gate, which is root, does not trust it, and checks every message.
 */

import type {WebConfig} from '../../config/options/web.ts';
import {isName} from '../../base/common/ids.ts';
import {limits} from '../../base/common/limit-table.ts';
import type {Result} from '../../base/common/result.ts';
import type {Order} from './orders.ts';

const replicaKinds = ['all', 'synchronous', 'asynchronous'] as const;

/** The health check of a load balancer. `replica` passes on a running standby of that kind. */
export type Check =
  | {readonly kind: 'service'; readonly service: string; readonly standby: boolean}
  | {
      readonly kind: 'replica';
      readonly service: string;
      readonly which: (typeof replicaKinds)[number];
      readonly lagBytesMax: number | null;
    }
  | {readonly kind: 'node'}
  /** Passes while the daemon works, whatever the state of the node and its services is. */
  | {readonly kind: 'daemon'};

/** The gate passes the daemon's reply on, and the HTTP process makes the answer of it. */
export type Read =
  | Check
  /** `copies` is the replication lag of the last few days. */
  | {readonly kind: 'metrics' | 'status' | 'copies'}
  | {
      readonly kind: 'events';
      readonly service: string | null;
      /** The node whose journal is read. Null for this node. */
      readonly node: string | null;
      /** Only records with a sequence number higher than `since` are returned. */
      readonly since: number;
      readonly limit: number;
    };

/** The answer is the output of an `ha` command. */
export type Command =
  | {readonly kind: 'explain'; readonly service: string}
  | {readonly kind: 'order'; readonly token: string; readonly from: string; readonly order: Order};

/** `look` asks whether the owner of this token may read the status. */
export type Question = Read | Command | {readonly kind: 'look'; readonly token: string};

export type FrontMessage =
  | {readonly id: number; readonly question: Question}
  /** True when the first client subscribes to events, and false when the last one has left. */
  | {readonly follow: boolean}
  /** The addresses of the ports, sent when they are open. */
  | {readonly open: readonly string[]}
  | {readonly log: string};

export type Reply = Result<{readonly exit: number; readonly text: string; readonly data: unknown}>;

export function isCommand(question: Question): question is Command {
  return question.kind === 'explain' || question.kind === 'order';
}

/** True for the questions of load balancers. They share no limit with the others. */
export function isCheck(question: Question): question is Check {
  return ['service', 'replica', 'node', 'daemon'].includes(question.kind);
}

type Test = (value: unknown) => boolean;
type Shape = Readonly<Record<string, Test>>;

const text =
  (most: number): Test =>
  (value) =>
    typeof value === 'string' && value.length <= most;
const whole =
  (least: number, most = Number.MAX_SAFE_INTEGER): Test =>
  (value) =>
    Number.isInteger(value) && (value as number) >= least && (value as number) <= most;
const flag: Test = (value) => typeof value === 'boolean';
const name: Test = (value) => typeof value === 'string' && isName(value);
const nameOrNull: Test = (value) => value === null || name(value);
/** Real tokens are shorter. */
const token = text(200);

/** True for an object with exactly these fields. */
function fits(value: unknown, shape: Shape): boolean {
  if (typeof value !== 'object' || value === null) return false;
  const fields = Object.entries(value);
  return (
    fields.length === Object.keys(shape).length &&
    fields.every(([key, one]) => Object.hasOwn(shape, key) && shape[key]!(one))
  );
}

const questions: Readonly<Record<Question['kind'], Shape>> = {
  service: {service: name, standby: flag},
  replica: {
    service: name,
    which: (value) => replicaKinds.some((one) => one === value),
    lagBytesMax: (value) => value === null || whole(0)(value),
  },
  node: {},
  daemon: {},
  metrics: {},
  status: {},
  copies: {},
  events: {
    service: nameOrNull,
    node: nameOrNull,
    since: whole(0),
    limit: whole(1, limits.running.events.most),
  },
  explain: {service: name},
  look: {token},
  // The process that runs the order checks its content.
  order: {token, from: text(64), order: (value) => typeof value === 'object'},
};

const question: Test = (value) =>
  Object.entries(questions).some(([kind, shape]) =>
    fits(value, {...shape, kind: (found) => found === kind}),
  );

const addresses: Test = (value) =>
  Array.isArray(value) &&
  value.length <= limits.cluster.webAddresses.most &&
  value.every(text(100));

const messages: readonly Shape[] = [
  {id: whole(1), question},
  {follow: flag},
  {open: addresses},
  {log: text(500)},
];

/** Returns the message. Null if the line is not a valid message. */
export function readFrontMessage(line: string): FrontMessage | null {
  try {
    const value: unknown = JSON.parse(line);
    return messages.some((shape) => fits(value, shape)) ? (value as FrontMessage) : null;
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
  | {readonly id: number; readonly reply: Reply}
  /** A stored record, before the reply. Without one it says that the daemon still searches. */
  | {readonly id: number; readonly stored?: unknown}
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
  readonly user: {readonly name: string; readonly groups: readonly number[]} | null;
  /** The run directory of the daemon that has started the port. Null if it was started by hand. */
  readonly run: string | null;
  /** The certificate of the port. Null if TLS is not used. */
  readonly tls: TlsTexts | null;
  /** Set if the port also answers plain HTTP, for the requests that need no token. */
  readonly alsoPlain?: true;
  readonly look: WebConfig['look'];
  readonly orders: boolean;
  /** The service for which Patroni's health checks are answered. */
  readonly patroni?: string;
  /** Names that browsers may use for this node, in lower case. */
  readonly names: readonly string[];
}
