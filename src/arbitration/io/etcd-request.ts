/**
 * Sends one request to one etcd member with Node's http and https. Every request has a deadline,
 * and every response has a size limit. Errors are returned, not thrown.
 */

import {randomInt} from 'node:crypto';
import {readFile} from 'node:fs/promises';
import type {Agent, ClientRequest} from 'node:http';
import {createSecureContext} from 'node:tls';
import {messageOf} from '../../base/common/result.ts';
import {authorities} from '../../base/host/authorities.ts';
import {RemoteHost} from '../../base/host/remote-host.ts';
import type {WitnessFiles} from '../../config/types.ts';
import {readForeignSecret, type Secret} from '../../base/host/secret-file.ts';
import type {WitnessFault} from '../witness.ts';
import {textIn} from '../etcd-wire.ts';

export type HttpOutcome =
  | {readonly ok: true; readonly status: number; readonly text: string}
  | {readonly ok: false; readonly fault: WitnessFault; readonly detail: string};

export interface HttpQuestion {
  /** The origin, such as `https://192.0.2.1:2379`. */
  readonly endpoint: string;
  /** The path of the request, such as `/v3/kv/range`. */
  readonly path: string;
  readonly body: object;
  readonly token: string | null;
  readonly timeoutMs: number;
}

/** The maximum size of a response. It is enough for 64 slots of the largest size. */
const answerBytesMax = 4 * 1_024 * 1_024;

/**
 * Matches the Node.js and OpenSSL error codes for a TLS failure: the server's certificate is not
 * trusted, or the server rejects this client.
 */
const tlsPattern = /^(?:ERR_TLS_|ERR_SSL_|CERT_|DEPTH_|SELF_SIGNED|UNABLE_TO|HOSTNAME_|EPROTO)/;

/**
 * Loads http and https only when they are needed. A static import would also load fetch, which
 * costs memory even in a daemon without a witness.
 */
const http = (): typeof import('node:http') => process.getBuiltinModule('node:http');
const https = (): typeof import('node:https') => process.getBuiltinModule('node:https');

/** The way to one endpoint. */
interface Route {
  readonly agent: Agent;
  readonly host: RemoteHost;
}

const pooling = {keepAlive: true, maxSockets: 4, maxFreeSockets: 1};

export class HttpClient {
  readonly #files: WitnessFiles;
  readonly #hosts = new Map<string, RemoteHost>();
  #plain: Agent | null = null;
  #tls: Agent | null = null;

  constructor(files: WitnessFiles) {
    this.#files = files;
  }

  async ask(question: HttpQuestion): Promise<HttpOutcome> {
    const {endpoint} = question;
    const agent = endpoint.startsWith('https:')
      ? await this.#tlsAgent()
      : (this.#plain ??= new (http().Agent)(pooling));
    if (agent === null) {
      const detail = `cannot read ${[this.#files.ca, this.#files.cert, this.#files.key]
        .filter((path) => path !== null)
        .join(', ')}`;
      return {ok: false, fault: 'tls', detail};
    }
    const host = this.#hosts.get(endpoint) ?? new RemoteHost(endpoint);
    this.#hosts.set(endpoint, host);
    const outcome = await exchange(question, {agent, host});
    return outcome.ok || host.lookupFault === null ? outcome : unusable(host.lookupFault);
  }

  /**
   * Reads the password from its file. It is not cached between logins. Null if no password is
   * configured.
   */
  async password(): Promise<Secret | null> {
    const {password} = this.#files;
    return password === null ? null : readForeignSecret(password);
  }

  close(): void {
    this.#plain?.destroy();
    this.#tls?.destroy();
    [this.#plain, this.#tls] = [null, null];
  }

  /**
   * Returns the agent that keeps TLS connections open between requests. The first call, and the
   * first call after `close`, reads the certificate files.
   */
  async #tlsAgent(): Promise<Agent | null> {
    if (this.#tls !== null) return this.#tls;
    const files = this.#files;
    try {
      const [ca, cert, key] = await Promise.all([files.ca, files.cert, files.key].map(contentOf));
      // With the option `ca`, Node.js would parse all certificates again for each connection.
      const secureContext = createSecureContext({ca: ca ?? (await authorities(null)), cert, key});
      return (this.#tls ??= new (https().Agent)({...pooling, secureContext}));
    } catch {
      // A certificate or key cannot be read. The caller reports this, with the names of the files.
      return null;
    }
  }
}

async function contentOf(path: string | null): Promise<Buffer | undefined> {
  return path === null ? undefined : readFile(path);
}

async function exchange(question: HttpQuestion, route: Route): Promise<HttpOutcome> {
  return new Promise((resolve) => {
    const {timeoutMs} = question;
    let request: ClientRequest | null = null;
    const timer = setTimeout(() => {
      end({ok: false, fault: 'unreachable', detail: `there was no answer within ${timeoutMs} ms`});
    }, timeoutMs);
    const end = (outcome: HttpOutcome): void => {
      clearTimeout(timer);
      request?.destroy();
      resolve(outcome);
    };
    try {
      request = open(question, route, end);
    } catch (error) {
      end(faultOf(error));
    }
  });
}

function open(
  {endpoint, path, body, token}: HttpQuestion,
  {agent, host}: Route,
  end: (outcome: HttpOutcome) => void,
): ClientRequest {
  const text = randomSpace() + JSON.stringify(body);
  const isTls = endpoint.startsWith('https:');
  const headers = {
    'content-type': 'application/json',
    'content-length': Buffer.byteLength(text),
    ...(token === null ? {} : {authorization: token}),
  };
  const options = {method: 'POST', headers, agent, lookup: host.lookup};
  const request = (isTls ? https() : http()).request(`${endpoint}${path}`, options);
  host.watch(request);
  request.on('error', (error) => end(faultOf(error)));
  request.on('response', (response) => {
    const parts: Buffer[] = [];
    let bytes = 0;
    response.on('data', (part: Buffer) => {
      bytes += part.length;
      parts.push(part);
      if (bytes > answerBytesMax) end(unusable(`the response exceeds ${answerBytesMax} bytes`));
    });
    response.on('error', (error) => end(faultOf(error)));
    response.on('end', () => {
      const answer = Buffer.concat(parts).toString('utf8');
      end({ok: true, status: response.statusCode ?? 0, text: answer});
    });
  });
  request.end(text);
  return request;
}

/**
 * Returns white space that makes a request's body unique. All reads would otherwise have the same
 * text, which a cache could answer. A witness permits no query and no other field.
 */
function randomSpace(): string {
  return randomInt(2 ** 40)
    .toString(2)
    .replaceAll('0', ' ')
    .replaceAll('1', '\t');
}

function unusable(detail: string): HttpOutcome & {readonly ok: false} {
  return {ok: false, fault: 'unreachable', detail};
}

function faultOf(error: unknown): HttpOutcome & {readonly ok: false} {
  const code = textIn(error, 'code') ?? '';
  const text = messageOf(error);
  const fault = tlsPattern.test(code) ? 'tls' : 'unreachable';
  const remedy =
    code === 'CERT_HAS_EXPIRED' ? '. If it is a witness, run there: ha witness renew' : '';
  return {ok: false, fault, detail: `${text === '' ? code : text}${remedy}`};
}
