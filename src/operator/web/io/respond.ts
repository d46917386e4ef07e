/** Sends answers and files to browsers, with the HTTP headers that protect the page. */

import type {IncomingMessage, ServerResponse} from 'node:http';
import type {Answer} from '../messages.ts';
import type {PageFile} from './page-files.ts';

/**
 * Security headers. They let the page connect only to this server, forbid inline scripts, and keep
 * other pages from embedding it in a frame.
 */
export const safeHeaders = {
  'content-security-policy':
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; " +
    "font-src 'self'; connect-src 'self'; manifest-src 'self'; base-uri 'none'; " +
    "form-action 'none'; frame-ancestors 'none'",
  'x-content-type-options': 'nosniff',
  'referrer-policy': 'no-referrer',
  'cross-origin-resource-policy': 'same-origin',
} as const;

/**
 * A client that reads nothing for this many ms is disconnected. Otherwise it would keep occupying
 * one of the few connection slots.
 */
export const stuckMs = 60_000;

export function send(response: ServerResponse, {status, type, body}: Answer): void {
  response.writeHead(status, {
    ...safeHeaders,
    'content-type': type === 'text/plain' ? 'text/plain; charset=utf-8' : type,
    'content-length': Buffer.byteLength(body),
    'cache-control': 'no-store',
    ...(status === 401 ? {'www-authenticate': 'Bearer'} : {}),
  });
  response.setTimeout(stuckMs);
  response.end(body);
}

export function sendFile(file: PageFile, request: IncomingMessage, response: ServerResponse): void {
  const same = request.headers['if-none-match'] === file.tag;
  const zips = /\bgzip\b/.test(request.headers['accept-encoding'] ?? '');
  const bytes = zips ? file.zipped : file.bytes;
  response.writeHead(same ? 304 : 200, {
    ...safeHeaders,
    'etag': file.tag,
    'cache-control': 'no-cache',
    'vary': 'accept-encoding',
    'content-type': file.type,
    ...(same ? {} : {'content-length': bytes.length}),
    ...(zips && !same ? {'content-encoding': 'gzip'} : {}),
  });
  response.setTimeout(stuckMs);
  response.end(same ? undefined : bytes);
}
