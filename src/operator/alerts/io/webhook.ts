/** Posts an alert to an HTTP address. */

import {readFile} from 'node:fs/promises';
import type {AlertConfig, WebhookWay} from '../../../config/options/alert.ts';
import {readSecret} from '../../../base/host/secret-file.ts';
import type {Answer} from '../answer.ts';
import {bodyOf, filled} from '../forms.ts';
import {refusalOf} from '../http-refusal.ts';
import type {Message} from '../message.ts';
import {connectionFault} from './authorities.ts';
import {post, type Route} from './post.ts';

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
