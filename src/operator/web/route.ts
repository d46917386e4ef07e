/** Maps an HTTP request to its route. */

import {isName} from '../../base/common/ids.ts';
import {limits} from '../../base/common/limit-table.ts';
import {fault, noService, word} from './answers.ts';
import type {Answer, Check, Question} from './messages.ts';
import {verbs, type Order} from './orders.ts';
import {patroniChecks} from './patroni-paths.ts';

export type Route =
  | {readonly kind: 'ask'; readonly question: Question}
  /** A health check, which passes if one of `checks` does. */
  | {readonly kind: 'health'; readonly checks: readonly Check[]}
  /** Server-sent events: first the stored records that `question` selects, then the new ones. */
  | {readonly kind: 'stream'; readonly question: Extract<Question, {readonly kind: 'events'}>}
  | {readonly kind: 'file'; readonly path: string}
  | {readonly kind: 'order'; readonly order: Omit<Order, 'body'>}
  | {readonly kind: 'options'; readonly allow: string}
  | {readonly kind: 'refused'; readonly answer: Answer; readonly allow?: string};

export interface Asked {
  readonly method: string;
  /** Path and query as sent by the client. */
  readonly url: string;
  /** The header `Accept`. */
  readonly accept: string;
  /** The header `Last-Event-ID`. */
  readonly lastEvent: string;
}

export const reading = 'GET, HEAD, OPTIONS';
const eventsDefault = 100;
/** The default for a stream that is resumed. */
const resumedDefault = 1_000;

/** `patroni` is the service for which Patroni's health checks are answered, if any. */
export function routeOf(asked: Asked, patroni?: string): Route {
  const {method} = asked;
  const url = urlIn(asked.url);
  if (url === null) return {kind: 'refused', answer: fault(400, 'the URL is not valid')};
  const order = orderIn(url.pathname);
  const allow = order === null ? reading : 'POST, OPTIONS';
  // HAProxy sends its health checks with the method OPTIONS by default.
  const isReading = ['GET', 'HEAD', 'OPTIONS'].includes(method);
  const health = isReading ? healthRoute(url, asked, patroni) : null;
  if (health !== null) return health;
  if (method === 'OPTIONS') return {kind: 'options', allow};
  if (order !== null && method === 'POST') return {kind: 'order', order};
  if (order !== null || (method !== 'GET' && method !== 'HEAD')) {
    return {
      kind: 'refused',
      answer: fault(405, `method not allowed: this path accepts only ${allow}`),
      allow,
    };
  }
  return routeFor(url, asked);
}

/**
 * Reads the command in a path such as `/v1/services/web/stop`, `/v1/nodes/node1/drain` or
 * `/v1/cluster/freeze`.
 */
function orderIn(path: string): Omit<Order, 'body'> | null {
  const match = /^\/v1\/(?:(services|nodes)\/([^/]+)|cluster)\/([^/]+)$/.exec(path);
  if (match === null) return null;
  const [, named, name = null, verb = ''] = match;
  const scope = (named ?? 'cluster') as Order['scope'];
  const isKnown = Object.hasOwn(verbs[scope], verb) && (name === null || isName(name));
  return isKnown ? {scope, name, verb} : null;
}

function urlIn(text: string): URL | null {
  // Reject a path that begins with two slashes, because `URL` would parse it as a host name.
  if (!text.startsWith('/') || text.startsWith('//')) return null;
  return URL.canParse(text, 'http://node') ? new URL(text, 'http://node') : null;
}

function healthRoute(url: URL, {accept}: Asked, patroni: string | undefined): Route | null {
  const {pathname, searchParams} = url;
  if (pathname === '/node') return {kind: 'health', checks: [{kind: 'node'}]};
  const [, service] = /^\/service\/([^/]+)$/.exec(pathname) ?? [];
  if (service !== undefined) {
    if (!isName(service)) return {kind: 'refused', answer: word(404, noService)};
    const standby = searchParams.has('standby');
    return {kind: 'health', checks: [{kind: 'service', service, standby}]};
  }
  // Patroni's path `/` is also that of our page, which a browser asks for by its type.
  if (patroni === undefined || (pathname === '/' && accept.includes('text/html'))) return null;
  const checks = patroniChecks(url, patroni);
  return checks && {kind: 'health', checks};
}

function routeFor(url: URL, asked: Asked): Route {
  switch (url.pathname) {
    case '/metrics':
      return {kind: 'ask', question: {kind: 'metrics'}};
    case '/v1/status':
      return {kind: 'ask', question: {kind: 'status'}};
    case '/v1/copies':
      return {kind: 'ask', question: {kind: 'copies'}};
    case '/v1/events':
      return eventsRoute(url.searchParams, asked);
    default:
      return explainRoute(url) ?? otherRoute(url.pathname);
  }
}

function explainRoute({pathname}: URL): Route | null {
  const [, service] = /^\/v1\/services\/([^/]+)\/explain$/.exec(pathname) ?? [];
  if (service === undefined) return null;
  if (!isName(service)) return {kind: 'refused', answer: fault(404, 'no such service')};
  return {kind: 'ask', question: {kind: 'explain', service}};
}

function otherRoute(path: string): Route {
  if (!path.startsWith('/v1/')) return {kind: 'file', path};
  return {kind: 'refused', answer: fault(404, 'not found: unknown path')};
}

function eventsRoute(query: URLSearchParams, {accept, lastEvent}: Asked): Route {
  const service = query.get('service');
  if (service !== null && !isName(service)) return bad('"service": expected the name of a service');
  const node = query.get('node');
  if (node !== null && !isName(node)) return bad('"node": expected the name of a node');
  const most = limits.running.events.most;
  const isStream = accept.includes('text/event-stream');
  const isResumed = isStream && (lastEvent !== '' || query.has('since'));
  const limit = numberIn(query.get('limit'), isResumed ? resumedDefault : eventsDefault);
  if (limit === null || limit < 1 || limit > most)
    return bad(`"limit": expected a number from 1 to ${most}`);
  // When a browser connects again, it sends the sequence number of the last event that it received.
  const since = numberIn(/^\d+$/.test(lastEvent) ? lastEvent : query.get('since'), 0);
  if (since === null) return bad('"since" must be the sequence number of an event');
  if (isStream && node !== null) return bad('"node" cannot be combined with text/event-stream');
  const question = {kind: 'events', service, node, since, limit} as const;
  return isStream ? {kind: 'stream', question} : {kind: 'ask', question};
}

function bad(error: string): Route {
  return {kind: 'refused', answer: fault(400, error)};
}

function numberIn(text: string | null, fallback: number): number | null {
  if (text === null || text === '') return fallback;
  const value = Number(text);
  return /^\d+$/.test(text) && Number.isSafeInteger(value) ? value : null;
}
