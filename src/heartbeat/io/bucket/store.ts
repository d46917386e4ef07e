/** Reads and writes small objects of an S3 store. A fault names its cause and its remedy. */

import * as http from 'node:http';
import * as https from 'node:https';
import {createSecureContext} from 'node:tls';
import {messageOf} from '../../../base/common/result.ts';
import {authorities} from '../../../base/host/authorities.ts';
import {RemoteHost} from '../../../base/host/remote-host.ts';
import type {BucketAccess} from '../../../config/types.ts';
import {StoreFault, BusyFault} from '../../store/object-port.ts';
import type {Stored, Writing, Written} from '../../store/object-port.ts';
import {CredentialSource} from './credentials.ts';
import {headersOf, isUnknown, signedHeaders} from './dialects.ts';

interface Question {
  readonly method: 'GET' | 'PUT';
  readonly name: string;
  readonly withinMs: number;
  readonly body?: string;
  readonly headers?: Readonly<Record<string, string>>;
  /** Called just before the request leaves. It may throw. */
  readonly beforeSending?: (() => void) | undefined;
}

interface Answer extends Stored {
  readonly status: number;
  /** The name of the error, such as `NoSuchKey`. */
  readonly code: string;
  readonly region: string | undefined;
  /** True if the store has created a version of the object, and so keeps the former ones. */
  readonly isVersioned: boolean;
}

/** A slot has 44,000 characters at most. */
const bytesMax = 100_000;
/** While the store's certificate is refused, the authorities are read again this often, ms. */
const rereadMs = 5_000;

export class Store {
  readonly #url: URL;
  readonly #access: BucketAccess;
  readonly #credentials: CredentialSource;
  readonly #host: RemoteHost;
  #agent: Promise<http.Agent> | undefined;
  /** When the agent first refused a certificate. */
  #distrustedMs: number | undefined;
  /** True if the answer to the last write showed that the bucket keeps old versions. */
  keepsVersions = false;

  /** The objects lie below `url`. */
  constructor(url: string, access: BucketAccess) {
    this.#url = new URL(url);
    this.#host = new RemoteHost(url);
    this.#access = access;
    this.#credentials = new CredentialSource(access);
  }

  /** Fetches the credentials and the CA certificates. The first request reports if that fails. */
  async prepare(): Promise<void> {
    await Promise.allSettled([Promise.resolve(this.#credentials.get()), this.#connections()]);
  }

  /** Null if there is no such object. */
  async get(name: string, withinMs: number): Promise<Stored | null> {
    const headers = {'Cache-Control': 'no-cache'};
    const answer = await this.#ask({method: 'GET', name, withinMs, headers});
    if (answer.status === 200) return answer;
    if (answer.code === 'NoSuchKey') return null;
    throw this.#faultOf(answer);
  }

  async put(name: string, body: string, {precondition, ...how}: Writing): Promise<Written> {
    const headers = precondition && headersOf(precondition);
    const answer = await this.#ask({...how, ...(headers && {headers}), method: 'PUT', name, body});
    const {status, code, tag} = answer;
    if (status === 200) this.keepsVersions = answer.isVersioned;
    if (status === 200 && code === '') return {text: body, tag};
    if (headers !== undefined && (status === 412 || status === 409 || code === 'NoSuchKey'))
      return 'unmet';
    if (
      precondition !== undefined &&
      (isUnknown(precondition, status) || code === 'NotImplemented')
    )
      return 'unknown';
    throw this.#faultOf(answer);
  }

  close(): void {
    this.#agent?.then((agent) => agent.destroy()).catch(() => null);
    this.#agent = undefined;
  }

  async #ask(question: Question, isRepeated = false): Promise<Answer> {
    const {method, name, body, headers, withinMs} = question;
    const {host, pathname, origin, protocol} = this.#url;
    const path = `${pathname.replace(/\/$/, '')}/${name}`;
    const {region} = this.#access;
    const unsigned = {
      region,
      method,
      host,
      path,
      body: body ?? '',
      headers: {'Content-Type': 'text/plain', ...headers},
    };
    const signed = signedHeaders(unsigned, await this.#credentials.get());
    const web = protocol === 'https:' ? https : http;
    const agent = await this.#connections();
    question.beforeSending?.();
    const signal = AbortSignal.timeout(withinMs);
    const options = {method, headers: signed, agent, signal, lookup: this.#host.lookup};
    const request = web.request(origin + path, options);
    this.#host.watch(request);
    try {
      return await answerTo(request.end(body));
    } catch (error) {
      const {code = ''} = error as NodeJS.ErrnoException;
      // The store has closed a kept connection just now. Without a condition a write is not
      // repeated.
      const mayRepeat = !isRepeated && headers !== undefined;
      if (request.reusedSocket && code === 'ECONNRESET' && mayRepeat)
        return this.#ask(question, true);
      const {lookupFault} = this.#host;
      if (lookupFault !== null) throw new StoreFault(lookupFault);
      const isSent = !/^(?:ECONNREFUSED|ENOTFOUND)$/.test(code);
      if (signal.aborted)
        throw new StoreFault('the store does not answer in time: check it, or raise "io"', isSent);
      if (/CERT|SELF_SIGNED|UNABLE_TO_VERIFY/.test(code)) {
        this.#distrustedMs ??= performance.now();
        throw new StoreFault(`its certificate is refused (${code}): check the URL and ca_file`);
      }
      if (code === 'EPROTO') throw new StoreFault('it speaks no TLS there: check the URL');
      const why = code || messageOf(error);
      throw new StoreFault(`the store is not reached (${why}): check the URL and the way`, isSent);
    }
  }

  /** After a refused certificate the authorities are read again, in case one has been added. */
  #connections(): Promise<http.Agent> {
    if (performance.now() > (this.#distrustedMs ?? Infinity) + rereadMs) {
      this.#distrustedMs = undefined;
      this.close();
    }
    return (this.#agent ??= this.#newAgent().catch((error: unknown) => {
      this.#agent = undefined;
      throw new StoreFault(`ca_file cannot be read: ${messageOf(error)}`);
    }));
  }

  async #newAgent(): Promise<http.Agent> {
    if (this.#url.protocol !== 'https:') return new http.Agent({keepAlive: true});
    // With the option `ca`, Node.js would parse all certificates again for each connection.
    const secureContext = createSecureContext({ca: await authorities(this.#access.caFile)});
    return new https.Agent({keepAlive: true, secureContext});
  }

  /** The store's own message may quote the request, with the token in it. */
  #faultOf({status, code, region}: Answer): StoreFault {
    const source = this.#credentials.name;
    const fault = (cause: string, remedy: string): StoreFault =>
      new StoreFault(`${cause} (${code || status}): ${remedy}`, status >= 500 || status === 200);
    if (code === 'RequestTimeTooSkewed')
      return fault('the store refuses the clock of this node', 'set the time, as by NTP');
    if (region !== undefined && region !== this.#access.region)
      return fault(`the bucket is in ${region}`, `write region = ${region}, and its URL there`);
    const isThrottled = status === 429 || /^(?:SlowDown|Throttl|TooMany|RequestLimit)/.test(code);
    if (isThrottled || status === 503) {
      const {message, isOpen} = isThrottled
        ? fault('the store throttles', 'raise "renew", or use a bucket with less traffic')
        : fault('the store fails', 'ask its operator, if that lasts');
      // An error code comes from the store itself. A proxy may have passed the request on.
      return new BusyFault(message, {isOpen: isOpen && code === '', isThrottled});
    }
    if (status === 404 || /^(?:MalformedXML|InvalidBucketName)$/.test(code))
      return fault('there is no such bucket', 'create it, or correct the URL');
    if (status >= 500) return fault('the store fails', 'ask its operator, if that lasts');
    if (status < 400) return fault('this is no answer of a bucket', 'correct the URL');
    this.#credentials.doubt();
    if (/Expired|TokenRefresh/.test(code))
      return fault('the credentials have expired', `renew those of ${source}`);
    if (code === 'AccessDenied')
      return fault('access is denied', 'allow s3:GetObject, s3:PutObject and s3:ListBucket');
    return fault('the store refuses the request', `check ${source}, the URL and the region`);
  }
}

function answerTo(request: http.ClientRequest): Promise<Answer> {
  return new Promise((resolve, reject) => {
    request.on('error', reject).on('response', (response) => {
      let text = '';
      response.on('error', reject).setEncoding('latin1');
      response.on('data', (part: string) => {
        text += part;
        if (text.length > bytesMax) request.destroy(new Error('its answer is too long'));
      });
      response.on('end', () => {
        const {statusCode: status = 0, headers} = response;
        const [, code = ''] = /<Error>.*?<Code>(\w{1,60})</s.exec(text) ?? [];
        const named = headers['x-amz-bucket-region'] ?? /<Region>([^<]+)</.exec(text)?.[1];
        const isAbout = /Redirect|AuthorizationHeaderMalformed|Region/.test(code);
        const region = isAbout ? /^[\w-]{1,40}$/.exec(String(named ?? ''))?.[0] : undefined;
        // While versioning is suspended, each write replaces the version named "null".
        const isVersioned = !['', 'null'].includes(String(headers['x-amz-version-id'] ?? ''));
        const generation = headers['x-goog-generation']?.toString();
        const version = {tag: headers.etag ?? '', ...(generation && {generation})};
        resolve({status, code, text, ...version, region, isVersioned});
      });
    });
  });
}
