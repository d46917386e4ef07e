/** The built-in check of TCP and HTTP: what a file says, and what that means. */

import {ipv4Bytes, parseAddress} from './ip-address.ts';
import {err, ok, type Result} from './result.ts';

/** The keys `check_url`, `check_send` and `check_expect`, as they are written. */
export interface UrlCheck {
  readonly checkUrl?: string;
  readonly checkSend?: string;
  readonly checkExpect?: string;
}

export interface Target {
  readonly scheme: 'tcp' | 'http' | 'https';
  /** A name, or an address without brackets. */
  readonly host: string;
  readonly port: number;
  /** Host and port as they are written. */
  readonly authority: string;
  /** With its query. */
  readonly path: string;
  /** `USER:PASSWORD`, still with the escapes of a URL. */
  readonly login: string | null;
  /** For messages: without the login and the query, which may be secret. */
  readonly shown: string;
}

const urlForm = /^(\w+):\/\/(?:([^/@?#]*)@)?((\[[^\]]*\]|[^/:?#@[]*)(?::([^/?#]*))?)([/?#].*)?$/;
const nameForm = /^\w[\w-]{0,62}(?:\.\w[\w-]{0,62})*\.?$/;
const usualPorts = {tcp: '', http: '80', https: '443'};

/** An error quotes no part of the text, because a password may be anywhere in a wrong URL. */
export function parseCheckUrl(text: string): Result<Target, string> {
  if (/[^!-~]/.test(text)) return err('it has a blank, or a character that is not ASCII');
  const [, word = '', login = null, authority = '', name = '', written, rest = ''] =
    urlForm.exec(text) ?? [];
  const scheme = word.toLowerCase();
  if (scheme !== 'tcp' && scheme !== 'http' && scheme !== 'https') {
    return err('it is not tcp://HOST:PORT, http://HOST/PATH or https://HOST/PATH');
  }
  const host = name.replace(/^\[(.*)\]$/, '$1');
  if (!isHost(host, name !== host)) {
    return err('its host is no name, no IPv4 address, and no IPv6 address in brackets');
  }
  const digits = written ?? usualPorts[scheme];
  const port = /^\d{1,5}$/.test(digits) ? Number(digits) : 0;
  if (port < 1 || port > 65_535) return err('it needs a port from 1 to 65535');
  if (scheme === 'tcp' && (login !== null || rest.length > 1)) {
    return err('tcp:// takes only a host and a port');
  }
  if (login?.includes(':') === false) return err('its login is not USER:PASSWORD');
  if (/%(?![\da-f]{2})/i.test(`${login} ${rest}`) || rest.includes('#')) {
    return err('a "%" must be written as %25, and a "#" as %23');
  }
  const path = rest.startsWith('/') ? rest : `/${rest}`;
  const shown = `${scheme}://${authority}${rest.replace(/\?.*/, '')}`;
  return ok({scheme, host, port, authority, path, login, shown});
}

function isHost(host: string, hasBrackets: boolean): boolean {
  if (hasBrackets) return host.includes(':') && parseAddress(host) !== null;
  return /^[\d.]*$/.test(host) ? ipv4Bytes(host) !== null : nameForm.test(host);
}

const escapes: Readonly<Record<string, string>> = {'r': '\r', 'n': '\n', 't': '\t', '\\': '\\'};
const escapeForm = /\\(?:([rnt\\])|x([\da-fA-F]{2}))/g;

/** The bytes of `check_send` or `check_expect`, one character each. Null after a wrong escape. */
export function bytesOf(text: string): string | null {
  if (/\\|[^ -~]/.test(text.replaceAll(escapeForm, ''))) return null;
  return text.replaceAll(escapeForm, (_, letter?: string, hex: string = '') =>
    letter === undefined ? String.fromCharCode(Number.parseInt(hex, 16)) : escapes[letter]!,
  );
}

/** For HTTP, `check_send` has lines `NAME: VALUE`. Null if it has others. */
export function headersOf(bytes: string): Readonly<Record<string, string>> | null {
  const lines = bytes.split(/\r?\n/).filter((line) => line !== '');
  const pairs = lines.map((line) => /^([\w-]+): *([!-~][ -~]*)$/.exec(line));
  if (pairs.includes(null)) return null;
  return Object.fromEntries(pairs.map((pair) => [pair![1]!.toLowerCase(), pair![2]!]));
}
