/**
 * Interprets a response from etcd's JSON gateway. The result is the requested data, or a fault with
 * etcd's error message. If that message does not say what to do, a remedy is added. The messages of
 * etcd 3.4 to 3.6 are recognized.
 */

import type {WitnessFault} from './witness.ts';
import {numberIn, parsed, textIn} from './etcd-wire.ts';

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

export function judgeAnswer({status, text}: HttpAnswer): Judged {
  const body = parsed(text);
  if (body === null) return judgeText(status, text);
  if (status === 200) return {ok: true, body};
  const detail = textIn(body, 'message') ?? textIn(body, 'error') ?? `HTTP ${status}`;
  return judgeError(detail, status, numberIn(body, 'code'));
}

/** How a witness refuses a kind of request that it does not pass on to etcd. */
export const unlistedRequest = 'the witness does not permit this request';

/** True if etcd has said that its database is full. It then still answers reads. */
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
