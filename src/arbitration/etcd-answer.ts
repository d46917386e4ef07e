/**
 * Interprets a response from etcd's JSON gateway. The result is the requested data, or a fault with
 * etcd's error message. If that message does not say what to do, a remedy is added. The messages of
 * etcd 3.4 to 3.6 are recognized.
 */

import {parseJson} from '../base/common/fields.ts';
import type {WitnessFault} from './witness.ts';
import {field, numberIn, textIn} from './etcd-wire.ts';

export interface HttpAnswer {
  readonly status: number;
  readonly text: string;
}

export type Judged =
  | {readonly ok: true; readonly body: unknown}
  | {
      readonly ok: false;
      readonly fault: WitnessFault;
      readonly detail: string;
      /**
       * What the session should do next. `log-in`: log in again, because the token is missing or
       * invalid. `no-users`: continue without a token, because authentication is disabled in etcd.
       */
      readonly cause: 'log-in' | 'no-users' | 'other';
    };

type Refusal = Judged & {readonly ok: false};

/** The gRPC status codes in error responses from etcd's JSON gateway. */
const codes = {denied: 7, unavailable: 14, unauthenticated: 16} as const;
/** The HTTP codes for a rejected client. A proxy between this node and etcd may also send them. */
const refusals: readonly number[] = [401, 403];

/**
 * Matches etcd's error messages for an outdated token. A JWT token becomes outdated whenever any
 * etcd user is changed. The second wording comes from etcd 3.4.16 to 3.5.4.
 */
const oldRevision = /revision of auth store is old|revision in header is old/;
const noToken = /invalid auth token|user name is empty/;
const commonName = /^CommonName of client/;

export function judgeAnswer(path: string, {status, text}: HttpAnswer): Judged {
  const body = parsed(text);
  if (body === null) return judgeText(status, text);
  // In a streamed response, such as a keep-alive, etcd nests the error in the field `error`. Other
  // responses have the error's fields at the top level.
  const nested = field(body, 'error');
  const error = typeof nested === 'object' && nested !== null ? nested : body;
  if (status === 200 && error === body) return {ok: true, body};
  const detail = textIn(error, 'message') ?? textIn(error, 'error') ?? `HTTP ${status}`;
  // "Already exists" counts as success: an earlier attempt created the lease, and its response was
  // lost.
  if (path === '/v3/lease/grant' && detail.includes('already exists')) return {ok: true, body: {}};
  // The lease to revoke has already expired. This counts as success.
  if (path === '/v3/lease/revoke' && detail.includes('not found')) return {ok: true, body: {}};
  return judgeError(detail, status, numberIn(error, 'code') ?? numberIn(error, 'grpc_code'));
}

/** How a witness refuses a kind of request that it does not pass on to etcd. */
export const unlistedRequest = 'the witness does not permit this request';

/** True if etcd has said that its database is full. It then still reads, and renews leases. */
export const isFull = (detail: string): boolean => detail.includes('database space exceeded');

function judgeError(detail: string, status: number, code: number | null): Refusal {
  if (detail.includes('authentication is not enabled')) {
    return refused('credentials', detail, 'no-users');
  }
  // A change to any etcd user has invalidated our token. A new login fixes this, so report
  // `unreachable` rather than `credentials`, which would ask an operator to act.
  if (oldRevision.test(detail)) return refused('unreachable', detail, 'log-in');
  if (code === codes.unauthenticated || noToken.test(detail)) {
    return refused('credentials', detail, 'log-in');
  }
  // This error means that etcd's JSON gateway could not connect to etcd's gRPC API. The gateway is
  // a proxy inside etcd that forwards HTTP requests to that API.
  //
  // The error can occur although etcd is healthy. The gateway presents etcd's server certificate as
  // its client certificate, so the connection fails if that certificate is not valid for client
  // authentication.
  if (code === codes.unavailable && !detail.startsWith('etcdserver:')) {
    const remedy =
      'if etcd runs with --client-cert-auth, ' +
      'its server certificate must also be valid for client authentication';
    return refused(
      'unreachable',
      `etcd's JSON gateway cannot reach etcd itself; ${remedy} (${detail})`,
    );
  }
  const isRefused =
    code === codes.denied || refusals.includes(status) || detail.includes('authentication failed');
  return refused(isRefused ? 'credentials' : 'unreachable', detail);
}

/**
 * Interprets a plain-text response. It may come from a proxy in front of the gateway, or from a
 * server that is not etcd.
 */
function judgeText(status: number, text: string): Refusal {
  const said = text.trim().split('\n', 1)[0]!.trimEnd().slice(0, 200);
  if (commonName.test(said)) {
    const remedy =
      'if user authentication is enabled in etcd, ' +
      'the certificate in cert_file must have no common name';
    return refused('credentials', `${remedy} (etcd: ${said})`);
  }
  if (status === 404) {
    const remedy =
      'use etcd 3.4 or newer. If etcd has a configuration file, ' +
      'it must contain "enable-grpc-gateway: true"';
    return refused('unreachable', `no JSON gateway at /v3 (HTTP 404): ${remedy}`);
  }
  const what = said === '' ? 'the response is empty' : `the response is not JSON: ${said}`;
  const fault = refusals.includes(status) ? 'credentials' : 'unreachable';
  return refused(fault, `${what} (HTTP ${status})`);
}

function refused(fault: WitnessFault, detail: string, cause: Refusal['cause'] = 'other'): Refusal {
  return {ok: false, fault, detail, cause};
}

/**
 * Parses the response as JSON, or returns null. A stream has one line of JSON per message. Only its
 * last line is returned, because that line says whether the request succeeded.
 */
function parsed(text: string): unknown {
  const last = text.trim().split('\n').at(-1)!;
  for (const candidate of [text, last]) {
    const value = parseJson(candidate);
    if (typeof value === 'object' && value !== null) return value;
  }
  return null;
}
