/** `ha witness` where there is no witness: what it says, and that it changes nothing. */

import {existsSync, mkdirSync, readFileSync, writeFileSync} from 'node:fs';
import {createServer} from 'node:https';
import {expect, onTestFinished, test} from 'vitest';
import {alarmOf} from '../../src/base/common/problem-codes.ts';
import type {Certified} from '../../src/base/host/certificates.ts';
import {codeOf} from '../../src/witness/code.ts';
import {clusterIdentity, newAuthority, portIdentity} from '../../src/witness/io/certificates.ts';
import {witnessPort} from '../../src/witness/record.ts';
import {healthy, node, peerNode} from '../status/views.ts';
import {Place, serve} from './cli.ts';

async function pair(): Promise<{place: Place; ha: Place['ha']; conf: string}> {
  const place = new Place();
  await place.ha(['init', '--nodes', 'node1,node2']);
  return {place, ha: (words, how) => place.ha(words, how), conf: place.env['HA_CONF']!};
}

function codeFor(address: string, authority = newAuthority(Date.now())): string {
  const identity = clusterIdentity(authority, 'blue.1', Date.now());
  return codeOf({name: 'blue', address, password: 'x', authority: authority.cert, identity});
}

test('a code of a witness that does not answer changes nothing', async () => {
  const {ha, conf} = await pair();
  const before = readFileSync(`${conf}/cluster.conf`, 'utf8');
  const {exit, stderr} = await ha(['witness', 'use', codeFor('127.0.0.1')]);
  expect(exit).toBe(3);
  expect(stderr).toContain('https://127.0.0.1:7719');
  expect(stderr).toContain('Nothing was written.');
  expect(readFileSync(`${conf}/cluster.conf`, 'utf8')).toBe(before);
  expect(existsSync(`${conf}/witness.pem`)).toBe(false);
});

/** It admits everybody who has a certificate of its authority. */
async function answeringWitness(address: string): Promise<Certified> {
  const authority = newAuthority(Date.now());
  const {cert, key} = portIdentity(authority, address, Date.now());
  const options = {ca: authority.cert, cert, key, requestCert: true, rejectUnauthorized: true};
  const server = createServer(options, (_request, response) => response.end('{"token": "t"}'));
  await new Promise<void>((resolve) => {
    server.listen(witnessPort, address, () => resolve());
  });
  onTestFinished(() => {
    server.closeAllConnections();
    server.close();
  });
  return authority;
}

test('the daemon reads a renewed code, although cluster.conf stays the same', async () => {
  const {place, ha, conf} = await pair();
  const address = '127.0.0.2';
  const authority = await answeringWitness(address);
  // While the other node is away, only this one is changed.
  const {requests} = await serve(place, healthy({nodes: [node(), peerNode({state: 'silent'})]}));
  const texts: string[][] = [];
  for (const count of [1, 2]) {
    const answer = codeFor(address, authority);
    const {exit, stdout, stderr} = await ha(['witness', 'use'], {terminal: true, answer});
    expect([exit, stderr]).toEqual([0, 'Code: ']);
    expect(stdout).toMatchSnapshot();
    expect(requests.filter(({op}) => op === 'reload')).toHaveLength(count);
    texts.push(
      ['cluster.conf', 'witness.pem'].map((name) => readFileSync(`${conf}/${name}`, 'utf8')),
    );
  }
  expect(texts[1]![0]).toBe(texts[0]![0]);
  expect(texts[1]![1]).not.toBe(texts[0]![1]);
});

test('another witness is not replaced', async () => {
  const {ha, conf} = await pair();
  const text = readFileSync(`${conf}/cluster.conf`, 'utf8');
  const section = '[arbitrator#1]\ntype = etcd\nendpoints = https://192.0.2.1:2379\n';
  writeFileSync(`${conf}/cluster.conf`, `${text}${section}`);
  const {exit, stderr} = await ha(['witness', 'use', codeFor('127.0.0.1')]);
  expect([exit, stderr]).toEqual([78, expect.stringContaining('another witness')]);
});

test.each<readonly [string, number, string]>([
  ['witness', 78, 'has no [arbitrator#1]'],
  ['witness list', 78, 'this machine is not a witness'],
  ['witness remove blue --yes', 78, 'this machine is not a witness'],
  ['witness serve', 78, 'ha witness create'],
  ['witness use 1234', 2, 'ha witness add'],
  ['witness add a/b', 2, 'expected a name'],
  ['witness add root', 2, 'the name "root" is reserved'],
  ['witness build', 2, 'found "build"'],
  ['witness restore', 2, 'a backup copy of witness.json'],
])('ha %s: exit code %i', async (line, expected, said) => {
  const {ha} = await pair();
  const {exit, stderr} = await ha(line.split(' '));
  expect([exit, stderr]).toEqual([expected, expect.stringContaining(said)]);
});

test('the code is read from standard input, without a prompt', async () => {
  const {ha, conf} = await pair();
  const answer = codeFor('127.0.0.3', await answeringWitness('127.0.0.3'));
  const {exit, stderr} = await ha(['witness', 'use'], {answer});
  expect([exit, stderr]).toEqual([0, '']);
  expect(existsSync(`${conf}/witness.pem`)).toBe(true);
});

test('the check fails while the daemon distrusts a witness that answers', async () => {
  const {place, ha} = await pair();
  await ha(['witness', 'use', codeFor('127.0.0.4', await answeringWitness('127.0.0.4'))]);
  expect((await ha(['witness', 'check'])).exit).toBe(0);
  const text = 'the witness cannot be used (it was replaced or restored)';
  const alarm = {...alarmOf('ARBITER_FAILED', text, []), severity: 'critical', ageMs: 1} as const;
  await serve(place, healthy({alarms: [alarm]}));
  const {exit, stdout} = await ha(['witness', 'check']);
  expect(stdout).toContain(`\nHowever, the daemon reports that ${text}\n`);
  expect(exit).toBe(3);
});

test('the status on a witness does not advise to create a cluster', async () => {
  const place = new Place();
  mkdirSync(`${place.env['HA_CONF']!}/witness`, {recursive: true});
  const {stderr} = await place.ha(['status']);
  expect(stderr).toContain('This machine is a witness, which has no daemon.\n   -> ha witness\n');
});
