/** The keys of the built-in check. Resource sections and `[track#N]` have them. */

import {bytesOf, headersOf, parseCheckUrl, type UrlCheck} from '../../base/common/check-url.ts';
import type {Report} from '../findings/findings.ts';
import type {Place} from '../findings/place.ts';
import {key} from '../read/key.ts';

const own = {scoped: true, ownOnly: true} as const;

export const urlKeys = {
  check_url: key.text(
    'The URL for a [built-in health check](#tcp-and-http-checks): `tcp://HOST:PORT`, ' +
      '`http://...` or `https://...`.',
    own,
  ),
  check_send: key.text(
    'The text that a TCP check sends, or additional request headers for an HTTP check.',
    own,
  ),
  check_expect: key.text(
    'A text that the response must contain, or the expected HTTP status code.',
    own,
  ),
} as const;

type Key = keyof typeof urlKeys;

interface Source {
  get(key: Key): string | null;
  placeOf(key: Key): Place;
}

/** `obstacle` says why this section can have no such check. No message quotes a value. */
export function readUrlCheck(section: Source, report: Report, obstacle?: string): UrlCheck {
  const refuse = (name: Key, why: string, hint: string): UrlCheck => {
    report('HA_CONF_BAD_VALUE', section.placeOf(name), `${name} cannot be used: ${why}`, hint);
    return {};
  };
  const example = 'For example, write check_url = http://127.0.0.1:8080/health.';
  const [checkUrl, checkSend, checkExpect] = [
    section.get('check_url'),
    section.get('check_send'),
    section.get('check_expect'),
  ];
  for (const name of ['check_send', 'check_expect'] as const) {
    const text = section.get(name);
    if (text === null) continue;
    if (checkUrl === null) return refuse(name, 'the section has no check_url', example);
    if (bytesOf(text) === null) {
      const hint = String.raw`Write ASCII, and \r, \n, \t, \\ or \xHH for other bytes.`;
      return refuse(name, 'it has an unknown escape or character', hint);
    }
  }
  if (checkUrl === null) return {};
  if (obstacle !== undefined) {
    return refuse('check_url', obstacle, 'Move it to the section of the server, or to [track#N].');
  }
  const target = parseCheckUrl(checkUrl);
  if (!target.ok) return refuse('check_url', target.error, example);
  if (target.value.scheme !== 'tcp' && headersOf(bytesOf(checkSend ?? '')!) === null) {
    const hint = 'For example, write check_send = Host: www.example.com.';
    return refuse('check_send', 'for HTTP each of its lines must be NAME: VALUE', hint);
  }
  return {checkUrl, ...(checkSend && {checkSend}), ...(checkExpect && {checkExpect})};
}
