/** Posts an alert to an HTTP address. */

import * as http from 'node:http';
import * as https from 'node:https';
import {addAbortSignal} from 'node:stream';
import {setDefaultCACertificates} from 'node:tls';
import {readFile} from 'node:fs/promises';
import type {AlertConfig, WebhookWay} from '../../../config/options/alert.ts';
import {readSecret} from '../../../base/host/secret-file.ts';
import type {Answer} from '../answer.ts';
import {bodyOf, filled} from '../forms.ts';
import {refusalOf} from '../http-refusal.ts';
import type {Message} from '../message.ts';
import {authorities, connectionFault} from '../../../base/host/authorities.ts';

/** A shorter secret would match other words by chance. */
const secretCharsMin = 4;

/** Rejects if one of the section's files can not be used. */
export async function postHook(
  {passwordFile, caFile, timeoutMs}: AlertConfig,
  way: WebhookWay,
  message: Message,
): Promise<Answer> {
  const {webhook, form, template} = way;
  const signal = AbortSignal.timeout(timeoutMs);
  const url = URL.parse(typeof webhook === 'string' ? webhook : await secretIn(webhook.file));
  if (url === null || !['http:', 'https:'].includes(url.protocol)) {
    return {ok: false, text: 'the file named in "webhook_file" contains no http or https URL'};
  }
  const key = passwordFile === null ? null : await secretIn(passwordFile);
  const route = {url, proxyEnv: await proxyOf(way), caFile, signal};
  const via = way.proxy === undefined ? '' : ` via ${new URL(way.proxy).host}`;
  const send = async (body: unknown): Promise<Answer> => {
    const answer = await answerTo(route, body, key);
    return {...answer, text: `${url.host}${via}: ${answer.text}`};
  };
  if (template !== null) return send(filled(await readFile(template, 'utf8'), message, key));
  const answer = await send(bodyOf(form, message, key));
  const isSingle = message.what === 'test' || message.what === 'event';
  if (!answer.ok || form !== 'pagerduty' || !isSingle) return answer;
  // No all-clear will follow, so nothing else would close the incident.
  const end = await send(bodyOf(form, {...message, what: 'clear'}, key));
  return end.ok ? answer : {...end, text: `the incident was opened, but not resolved: ${end.text}`};
}

async function secretIn(path: string): Promise<string> {
  const secret = await readSecret(path);
  if (!secret.ok) throw new Error(secret.fault);
  return secret.text;
}

/**
 * The environment counts only with the switch of Node.js. Many machines have a proxy for their
 * updates there, which does not reach a receiver in the house.
 */
async function proxyOf({proxy, proxyPasswordFile}: WebhookWay): Promise<Route['proxyEnv']> {
  if (proxy === undefined) return process.env['NODE_USE_ENV_PROXY'] === '1' ? process.env : null;
  const url = new URL(proxy);
  if (proxyPasswordFile !== undefined) {
    url.password = encodeURIComponent(await secretIn(proxyPasswordFile));
  }
  return {http_proxy: url.href, https_proxy: url.href};
}

async function answerTo(route: Route, body: unknown, key: string | null): Promise<Answer> {
  try {
    const {status, headers, text} = await post(route, JSON.stringify(body));
    // Error pages like to repeat the request.
    const [said = ''] = [route.url.pathname, route.url.search, key ?? '']
      .filter((secret) => secret.length >= secretCharsMin)
      .reduce((rest, secret) => rest.replaceAll(secret, '***'), text.trim())
      .split(/\r?\n/);
    const line = `status ${status}${said === '' ? '' : `, ${said}`}`;
    if (status >= 200 && status < 300) return {ok: true, text: line};
    return {ok: false, text: line, ...refusalOf(status, headers, Date.now())};
  } catch (error) {
    const why = connectionFault(error as Error);
    const mayNeedProxy = route.proxyEnv === null && /timed ?out|UNREACH|getaddrinfo/i.test(why);
    return {ok: false, text: mayNeedProxy ? `${why}. Behind a proxy, set the key "proxy"` : why};
  }
}

// One POST request with JSON, directly or through a proxy.

interface Route {
  readonly url: URL;
  /** `https_proxy` and its relatives. Null: no proxy. */
  readonly proxyEnv: NodeJS.ProcessEnv | null;
  readonly caFile: string | null;
  readonly signal: AbortSignal;
}

interface Reply {
  readonly status: number;
  readonly headers: http.IncomingHttpHeaders;
  /** The beginning of the body. */
  readonly text: string;
}

const replyCharsMax = 2_000;

/** Redirects are not followed, because the new URL may belong to somebody else. */
async function post({url, proxyEnv, caFile, signal}: Route, body: string): Promise<Reply> {
  const protocol = url.protocol === 'https:' ? https : http;
  const ca = protocol === https || proxyEnv !== null ? await authorities(caFile) : [];
  // Node.js checks the certificate of the proxy itself only against its defaults. It connects
  // before anything else can run, and all other connections name their own authorities.
  if (proxyEnv !== null) setDefaultCACertificates([...ca, ...(await authorities(null))]);
  signal.throwIfAborted();
  const agent = new protocol.Agent({ca, ...(proxyEnv !== null && {proxyEnv})});
  const over = new AbortController();
  closeAt(over.signal, agent);
  const headers = {
    'content-type': 'application/json',
    'content-length': Buffer.byteLength(body),
    'user-agent': 'understudy',
  };
  try {
    return await replyTo(protocol.request(url, {method: 'POST', headers, agent}).end(body), signal);
  } finally {
    over.abort();
  }
}

/** Until a tunnel stands, neither the request nor the agent would close its connection. */
function closeAt(signal: AbortSignal, agent: http.Agent): void {
  const connect = agent.createConnection.bind(agent);
  agent.createConnection = (...given) =>
    addAbortSignal(signal, connect(...given)!).on('error', () => undefined);
}

function replyTo(request: http.ClientRequest, signal: AbortSignal): Promise<Reply> {
  return new Promise((resolve, reject) => {
    let end: (error: Error) => void = reject;
    signal.addEventListener('abort', () => end(new Error('the request timed out')));
    request.on('error', (error) => end(error));
    request.on('response', (response) => {
      let text = '';
      const {statusCode: status = 0, headers} = response;
      const finish = (): void => resolve({status, headers, text});
      // The status decides, even if the body never ends.
      end = finish;
      response.setEncoding('utf8').on('data', (more: string) => {
        text += more;
        if (text.length > replyCharsMax) finish();
      });
      response.on('end', finish).on('error', finish);
    });
  });
}
