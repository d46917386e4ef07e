/** The HTTP port with TLS, and a certificate that each node makes. */

import {execFileSync, execSync, spawnSync} from 'node:child_process';
import {randomBytes, X509Certificate} from 'node:crypto';
import {existsSync, mkdtempSync, rmSync, writeFileSync} from 'node:fs';
import {get} from 'node:https';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {fileURLToPath} from 'node:url';
import {afterAll, beforeAll, describe, expect, test, vi} from 'vitest';
import {issue, type Certified} from '../../src/base/host/certificates.ts';
import {
  derivedAuthority,
  extended,
  newAuthority,
  ownIdentity,
} from '../../src/operator/web/io/own-certificate.ts';
import {tlsTexts} from '../../src/operator/web/io/tls-source.ts';
import {watchTls} from '../../src/operator/web/io/tls-watch.ts';
import type {TlsTexts} from '../../src/operator/web/messages.ts';
import {Site} from '../daemon/harness.ts';
import {eventually} from '../eventually.ts';
import {TestWeb, webHookMs, webSection} from './harness.ts';

const program = fileURLToPath(new URL('../../dist/cli/main.js', import.meta.url));
const secret = new Uint8Array(32).fill(7);
const nodes = ['node1', 'node2'];
const folder = mkdtempSync(join(tmpdir(), 'ha-tls-'));
afterAll(() => rmSync(folder, {recursive: true}));

/** Asks OpenSSL, and NSS, the library of Firefox, whether they accept a server. */
function accepted(authority: Certified, {cert}: Certified): readonly boolean[] {
  const cwd = mkdtempSync(join(folder, 'trust-'));
  writeFileSync(join(cwd, 'ca.pem'), authority.cert);
  writeFileSync(join(cwd, 'own.pem'), cert);
  execSync('certutil -N --empty-password -d . && certutil -A -n ca -t C,, -i ca.pem -d .', {cwd});
  return [
    'openssl verify -x509_strict -purpose sslserver -CAfile ca.pem own.pem',
    'vfychain -d . -u 1 -a own.pem',
  ].map((line) => spawnSync(line, {cwd, shell: true}).status === 0);
}

const byBoth = [true, true];
const byNone = [false, false];

describe.skipIf(!existsSync('/usr/bin/certutil'))('an authority', () => {
  test('that is derived vouches for nodes with the same key, and for no others', () => {
    const trusted = derivedAuthority(secret, 'blue', nodes);
    const made = (key: Uint8Array): Certified =>
      ownIdentity(derivedAuthority(key, 'blue', ['node2']), ['node2', '::1'], Date.now());
    expect(accepted(trusted, made(secret))).toEqual(byBoth);
    expect(accepted(trusted, made(new Uint8Array(32).fill(8)))).toEqual(byNone);
  });

  test('vouches for a node that joins, and for its name once it is extended', () => {
    const first = newAuthority('blue', nodes);
    const hosts = ['node3', '10.0.0.3', 'fd00::3', '192.0.2.1', 'fe80::3'];
    const before = ownIdentity(first, hosts, Date.now());
    expect(new X509Certificate(before.cert).subjectAltName).toBe(
      'DNS:localhost, IP Address:10.0.0.3, IP Address:FD00:0:0:0:0:0:0:3',
    );
    expect(accepted(first, before)).toEqual(byBoth);
    const second = extended(first, ['node3']);
    expect(accepted(second, before)).toEqual(byBoth);
    const after = ownIdentity(second, hosts, Date.now());
    expect(new X509Certificate(after.cert).checkHost('node3')).toBe('node3');
    expect(accepted(extended(first, ['node3']), after)).toEqual(byBoth);
    expect(accepted(first, ownIdentity(second, ['node1'], Date.now()))).toEqual(byBoth);
  });

  test.each([
    ['app', byBoth],
    ['www.example.com', byBoth],
    ['bank.app', byNone],
    ['example.org', byNone],
    ['192.0.2.1', byNone],
  ])('whose key was stolen signs %s: %j', (host, answers) => {
    const authority = newAuthority('blue', ['app', 'example.com', 'www.example.com']);
    const validMs = [Date.now() - 60_000, Date.now() + 600_000] as const;
    expect(accepted(authority, issue(authority, {name: 'app', validMs}, [host]))).toEqual(answers);
  });
});

test.each([400, -400])('a clock that is set by %i days gets another certificate', async (days) => {
  const conf = mkdtempSync(join(tmpdir(), 'ha-tls-'));
  writeFileSync(join(conf, 'secret.key'), `1 ${randomBytes(32).toString('hex')}\n`, {mode: 0o600});
  const place = {conf, cluster: 'blue', web: {tls: 'own', ownNames: ['node1']}} as const;
  vi.useFakeTimers({toFake: ['Date', 'setInterval', 'clearInterval']});
  const renewed: TlsTexts[] = [];
  const first = await tlsTexts(place);
  if (!first.ok) throw new Error(first.error);
  const ports = {renew: (tls: TlsTexts) => renewed.push(tls), say: () => undefined};
  const timer = watchTls(place, first.value!, {...ports, make: () => tlsTexts(place)});
  const untilRenewed = (count: number): Promise<void> =>
    eventually(() => {
      vi.advanceTimersToNextTimer();
      expect(renewed.length).toBeGreaterThanOrEqual(count);
    });
  try {
    await untilRenewed(1);
    vi.setSystemTime(Date.now() + days * 86_400_000);
    await untilRenewed(2);
    const {validFrom, validTo} = new X509Certificate(renewed[1]!.cert);
    expect(Date.parse(validFrom)).toBeLessThan(Date.now());
    expect(Date.parse(validTo)).toBeGreaterThan(Date.now());
  } finally {
    clearInterval(timer);
    vi.useRealTimers();
    rmSync(conf, {recursive: true});
  }
});

let site: Site;
let web: TestWeb;
beforeAll(async () => {
  site = await Site.create();
  site.writeCluster(`${webSection}tls = yes\n`);
  web = await TestWeb.of(await site.daemon('node1').up());
}, webHookMs);
afterAll(() => site.remove());

function statusBy(ca: string | undefined): Promise<number | string> {
  return new Promise((resolve) => {
    const options = {host: '127.0.0.1', port: web.port, path: '/node', ...(ca ? {ca} : {})};
    get(options, (response) => {
      response.resume();
      resolve(response.statusCode!);
    }).on('error', (error: NodeJS.ErrnoException) => resolve(error.code!));
  });
}

const asked = {timeout: 180_000};
test('a program that trusts what "ha web certificate" prints is answered', asked, async () => {
  const env = {...process.env, HA_PROGRAM: 'ha'};
  const line = [program, 'web', 'certificate', '--conf', site.conf, '--nodename', 'node2'];
  const ca = execFileSync(process.execPath, line, {env, encoding: 'utf8'});
  await eventually(async () => expect(await statusBy(ca)).toBe(200));
  expect(await statusBy(undefined)).toBe('UNABLE_TO_VERIFY_LEAF_SIGNATURE');
  await expect(web.get('/node')).rejects.toThrow();
});
