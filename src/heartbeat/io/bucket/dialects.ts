/** The HTTP headers in which each kind of store expects a precondition, and their signature. */

import {createHash, createHmac} from 'node:crypto';
import type {OutgoingHttpHeaders} from 'node:http';
import aws4 from 'aws4';
import type {Precondition} from '../../store/object-port.ts';
import type {Credentials} from './credential-formats.ts';

export interface Unsigned {
  readonly region: string;
  readonly method: string;
  readonly host: string;
  readonly path: string;
  readonly body: string;
  readonly headers: Readonly<Record<string, string>>;
}

const generationMatch = 'x-goog-if-generation-match';

export function headersOf({dialect, replaces}: Precondition): Record<string, string> {
  if (dialect === 'generation') return {[generationMatch]: replaces?.generation ?? '0'};
  if (replaces === null) return {'If-None-Match': '*'};
  return {'If-Match': dialect === 'bare' ? replaces.tag.replaceAll('"', '') : replaces.tag};
}

/** True if this status means that the store does not implement the precondition. */
export function isUnknown({dialect}: Precondition, status: number): boolean {
  // A gateway may pass Google's generation numbers on, and yet refuse Google's kind of signature.
  return status === 501 || (dialect === 'generation' && [400, 401, 403].includes(status));
}

/** Returns the headers of the request together with its signature. */
export function signedHeaders(request: Unsigned, credentials: Credentials): OutgoingHttpHeaders {
  if (generationMatch in request.headers) return signedForGoogle(request, credentials, new Date());
  return aws4.sign({...request, service: 's3'}, credentials).headers ?? {};
}

/**
 * Google Cloud Storage ignores If-Match in a PUT, and it refuses a request that has both x-goog
 * and x-amz headers. So its precondition needs its own variant of the V4 signature, which takes the
 * same HMAC key (cloud.google.com/storage/docs/authentication/signatures).
 */
export function signedForGoogle(
  {region, method, host, path, body, headers: given}: Unsigned,
  {accessKeyId, secretAccessKey}: Credentials,
  now: Date,
): Record<string, string> {
  const algorithm = 'GOOG4-HMAC-SHA256';
  const time = now.toISOString().replaceAll(/[-:]|\.\d+/g, '');
  const payload = sha256(body);
  const headers = {...given, host, 'x-goog-content-sha256': payload, 'x-goog-date': time};
  const values = new Map(
    Object.entries(headers).map(([name, value]) => [name.toLowerCase(), value]),
  );
  const names = [...values.keys()].toSorted();
  const lines = names.map((name) => `${name}:${values.get(name)}`);
  const canonical = [method, path, '', ...lines, '', names.join(';'), payload].join('\n');
  const scope = [time.slice(0, 8), region, 'storage', 'goog4_request'];
  let signature = Buffer.from(`GOOG4${secretAccessKey}`);
  for (const part of [...scope, [algorithm, time, scope.join('/'), sha256(canonical)].join('\n')])
    signature = createHmac('sha256', signature).update(part).digest();
  const authorization =
    `${algorithm} Credential=${accessKeyId}/${scope.join('/')}, ` +
    `SignedHeaders=${names.join(';')}, Signature=${signature.toString('hex')}`;
  return {...headers, authorization};
}

function sha256(text: string): string {
  return createHash('sha256').update(text).digest('hex');
}
