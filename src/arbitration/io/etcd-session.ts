/**
 * Sends requests to one etcd member. If an etcd user is configured, each request carries a login
 * token. The token becomes invalid when it expires, the member restarts, or an etcd user is
 * changed. The session then logs in again, within the request's deadline.
 */

import type {WitnessFiles} from '../../config/types.ts';
import type {Secret} from '../../base/host/secret-file.ts';
import {witnessTopics, type WitnessFault, type WitnessWarnings} from '../witness.ts';
import {isFull, judgeAnswer, type Judged} from '../etcd-answer.ts';
import {field, textIn, trialWriteBody} from '../etcd-wire.ts';
import {HttpClient} from './etcd-request.ts';

export type Asked =
  | {readonly ok: true; readonly body: unknown}
  | {readonly ok: false; readonly fault: WitnessFault; readonly detail: string};

export interface Request {
  /** The path of the request, such as `/v3/kv/range`. */
  readonly path: string;
  readonly body: object;
  /** Set if etcd may deny the request although this node's credentials are right. */
  readonly mayBeDenied?: true;
}

/** The request that tests whether etcd takes a write below `prefix`. It changes nothing. */
export function trialWrite(prefix: string): Request {
  return {path: '/v3/kv/txn', body: trialWriteBody(Buffer.from(`${prefix}/`).toString('base64'))};
}

const warningCharsMax = 1_000;

/** Returns the warnings that the port of a witness has added to an answer, as plain lines. */
export function warningsIn(body: unknown): {readonly warnings?: WitnessWarnings} {
  const pairs = witnessTopics.flatMap((topic) => {
    const text = textIn(field(body, 'witness_warnings'), topic)?.slice(0, warningCharsMax);
    return text === undefined ? [] : [[topic, text.replaceAll(/[^ -~]/g, ' ')] as const];
  });
  return pairs.length === 0 ? {} : {warnings: Object.fromEntries(pairs)};
}

interface Target {
  readonly endpoint: string;
  /** The request's deadline, as a time on the monotonic clock. */
  readonly endMs: number;
}

/**
 * The maximum number of attempts per request. Two are not enough: each change of an etcd user
 * invalidates the token, and a script may change several users in a row.
 */
const triesMax = 3;
/**
 * After this many failed requests in a row, the token is discarded. An etcd that was restored or
 * emptied does not reject an old token. It waits until its log has reached the position at which
 * that token was issued, so that every request times out.
 */
const failuresMax = 2;
/** The placeholder for the token if etcd has no users. Requests are then sent without a token. */
const noToken = '';

export class EtcdSession {
  readonly #files: WitnessFiles;
  readonly #nowMs: () => number;
  readonly #http: HttpClient;
  readonly #password: Secret | null;
  /** The token of the current log-in. Null if the next request must log in first. */
  #token: string | null = null;
  #failureCount = 0;

  /** `password` takes the place of the file, for a process that may no longer read it. */
  constructor(files: WitnessFiles, nowMs: () => number, password?: string) {
    this.#password = password === undefined ? null : {ok: true, text: password};
    this.#files = files;
    this.#nowMs = nowMs;
    this.#http = new HttpClient(files);
  }

  async ask(endpoint: string, request: Request, timeoutMs: number): Promise<Asked> {
    const asked = await this.#askUntilKnown({endpoint, endMs: this.#nowMs() + timeoutMs}, request);
    const isLost = !asked.ok && asked.fault === 'unreachable' && !isFull(asked.detail);
    this.#failureCount = isLost ? this.#failureCount + 1 : 0;
    if (this.#failureCount >= failuresMax) this.#token = null;
    if (asked.ok) return asked;
    // After an error such as a TLS failure, close the connections. The next request then reads the
    // certificate files again, in case the operator has replaced them.
    // That also ends any other request in progress, so an expected denial must not cause it.
    if (asked.fault !== 'unreachable' && request.mayBeDenied !== true) this.#http.close();
    return {ok: false, fault: asked.fault, detail: `${endpoint}: ${asked.detail}`};
  }

  close(): void {
    this.#http.close();
  }

  async #askUntilKnown(target: Target, request: Request): Promise<Judged> {
    const hasUser = this.#files.user !== null;
    for (let tried = 1; ; tried += 1) {
      if (hasUser && this.#token === null) {
        const entered = await this.#logIn(target);
        if (!entered.ok) return entered;
      }
      const judged = await this.#send(target, request, this.#token);
      if (judged.ok || judged.cause !== 'log-in' || !hasUser) return judged;
      this.#token = null;
      if (tried === triesMax) return judged;
    }
  }

  async #logIn(target: Target): Promise<Judged> {
    const {user} = this.#files;
    const password = this.#password ?? (await this.#http.password());
    if (user === null || password === null || !password.ok) {
      const detail = password?.ok === false ? password.fault : 'no password file is configured';
      return {ok: false, fault: 'credentials', detail, cause: 'other'};
    }
    const body = {name: user, password: password.text};
    const judged = await this.#send(target, {path: '/v3/auth/authenticate', body}, null);
    if (!judged.ok && judged.cause === 'no-users') {
      this.#token = noToken;
      return {ok: true, body: {}};
    }
    if (!judged.ok) return judged;
    this.#token = textIn(judged.body, 'token');
    if (this.#token !== null) return judged;
    return {
      ok: false,
      fault: 'credentials',
      detail: `etcd accepted the login of ${user}, but returned no token`,
      cause: 'other',
    };
  }

  async #send({endpoint, endMs}: Target, request: Request, token: string | null): Promise<Judged> {
    const outcome = await this.#http.ask({
      ...request,
      endpoint,
      token: token === noToken ? null : token,
      timeoutMs: Math.max(1, Math.ceil(endMs - this.#nowMs())),
    });
    return outcome.ok ? judgeAnswer(outcome) : {...outcome, cause: 'other'};
  }
}
