/** What a release handed out still opens the door: tokens, certificates, codes of a witness. */

import {X509Certificate} from 'node:crypto';
import {existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync} from 'node:fs';
import {rmSync, writeFileSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {fileURLToPath} from 'node:url';
import {describe, expect, onTestFinished, test} from 'vitest';
import {parseKeyFile} from '../../src/base/host/key-file.ts';
import type {Result} from '../../src/base/common/result.ts';
import {derivedAuthority, ownIdentity} from '../../src/operator/web/io/own-certificate.ts';
import {readAuthority} from '../../src/operator/web/io/tls-source.ts';
import {authorityFile} from '../../src/operator/web/io/tls-watch.ts';
import {sumOf} from '../../src/operator/web/io/token-list.ts';
import {readRevocations, revocationOf} from '../../src/operator/web/revocations.ts';
import {hasExpired, readTokens} from '../../src/operator/web/tokens.ts';
import {accessText, readCode} from '../../src/witness/code.ts';
import {portIdentity} from '../../src/witness/io/certificates.ts';
import {readRecord} from '../../src/witness/record.ts';

const stored = fileURLToPath(new URL('stored', import.meta.url));
const releasesWith = (path: string): readonly string[] =>
  readdirSync(stored).filter((name) => existsSync(join(stored, name, path)));

function must<Value>(result: Result<Value, unknown>): Value {
  if (!result.ok) throw new Error(JSON.stringify(result.error));
  return result.value;
}

function isIssued(certificate: string, by: string): boolean {
  const [own, authority] = [new X509Certificate(certificate), new X509Certificate(by)];
  return own.checkIssued(authority) && own.verify(authority.publicKey);
}

describe.each(releasesWith('handed'))('of what %s handed out', (release) => {
  const text = (path: string): string => readFileSync(join(stored, release, path), 'utf8');

  test('a token has its holder and its role', () => {
    const lasting = must(readTokens(text('conf/web-tokens'))).filter(
      (one) => !('expiresMs' in one),
    );
    expect(lasting).toMatchObject([
      {name: 'deploy', role: 'operate', sum: sumOf(text('handed/token.txt').trim())},
    ]);
  });

  test('the authority of the HTTP port vouches for the certificate that a node makes now', () => {
    const [key] = must(parseKeyFile(text('conf/secret.key'), 'secret.key'));
    const authority = derivedAuthority(key!.secret, 'test', ['node1', 'node2']);
    const {cert} = ownIdentity(authority, ['node1'], Date.now());
    expect(isIssued(cert, text('handed/authority.pem'))).toBe(true);
  });

  test('the code of a witness gives a node the same file', () => {
    const grant = must(readCode(text('handed/witness-code.txt')));
    expect(grant).toMatchObject({name: 'blue', address: '10.50.0.90'});
    expect(accessText(grant)).toBe(text('conf/witness.pem'));
  });

  test('that code fits the witness that is restored from its file', () => {
    const grant = must(readCode(text('handed/witness-code.txt')));
    const {address, authority, clusters, ended} = must(readRecord(text('witness.json')));
    expect(clusters).toMatchObject([{name: 'blue', password: grant.password}]);
    expect(ended).toHaveLength(1);
    expect(isIssued(grant.identity.cert, authority.cert)).toBe(true);
    expect(isIssued(portIdentity(authority, address, Date.now()).cert, grant.authority)).toBe(true);
  });
});

describe.each(releasesWith('handed/expiring-token.txt'))('of the tokens of %s', (release) => {
  const text = (path: string): string => readFileSync(join(stored, release, path), 'utf8');
  const recordedMs = Date.parse(text('at.txt').trim());
  const dayMs = 86_400_000;

  test('one that was created for 90 days expires after them', () => {
    const sum = sumOf(text('handed/expiring-token.txt').trim());
    const holder = must(readTokens(text('conf/web-tokens'))).find((one) => one.sum === sum)!;
    expect(holder).toMatchObject({name: 'ci', role: 'look'});
    expect([89, 91].map((days) => hasExpired(holder, recordedMs + days * dayMs))).toEqual([
      false,
      true,
    ]);
  });

  test('one that was removed stays revoked, but its name may be used again', () => {
    const revoked = must(readRevocations(text('conf/web-tokens.revoked')));
    const created = (createdMs: number) => revocationOf({name: 'former', createdMs}, revoked);
    expect(created(recordedMs - dayMs)).toMatchObject({name: 'former', by: 'node1'});
    expect(created(recordedMs)).toBeUndefined();
  });
});

test.each(releasesWith('handed/own-authority.pem'))(
  'the authority that %s stored vouches for the certificate that a node makes now',
  async (release) => {
    const text = (path: string): string => readFileSync(join(stored, release, path), 'utf8');
    const conf = mkdtempSync(join(tmpdir(), 'ha-handed-'));
    onTestFinished(() => rmSync(conf, {recursive: true}));
    mkdirSync(join(conf, 'secrets'));
    writeFileSync(join(conf, authorityFile), text(`conf/${authorityFile}`), {mode: 0o600});
    const authority = must(await readAuthority({conf, cluster: 'test'}, ['node1', 'node2']));
    const {cert} = ownIdentity(authority, ['node1'], Date.now());
    expect(isIssued(cert, text('handed/own-authority.pem'))).toBe(true);
  },
);
