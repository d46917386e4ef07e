import {mkdtempSync, readFileSync, rmSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {afterEach, beforeEach, describe, expect, onTestFinished, test} from 'vitest';
import {noSuchName} from '../../../src/base/host/find-addresses.ts';
import {searched} from '../../../src/base/host/resolver-files.ts';
import {Names} from '../../../src/drivers/ip/resolve.ts';
import {parseAddress, type IpAddress} from '../../../src/base/common/ip-address.ts';
import {NameServer, type NameRow} from '../../emulators/name-server.ts';
import {Deadline} from '../../../src/base/os/deadline.ts';

const patience = {deadline: Deadline.in(3_600_000), signal: new AbortController().signal};
const text = (found: IpAddress | string): string =>
  typeof found === 'string' ? found : found.text;
const none = 'could not resolve www.example.org to an ip address';

describe('the address of a name', () => {
  let server: NameServer;
  let directory: string;
  let unheard: unknown[];
  const note = (error: unknown): void => void unheard.push(error);
  beforeEach(async () => {
    server = await NameServer.open();
    directory = mkdtempSync(join(tmpdir(), 'ha-names-'));
    unheard = [];
    process.on('unhandledRejection', note);
  });
  afterEach(async () => {
    process.off('unhandledRejection', note);
    await server.close();
    rmSync(directory, {recursive: true});
  });
  const names = (): Names =>
    new Names({file: join(directory, 'addresses'), servers: [server.address]});
  /** It writes no file, of which nobody would know when it is written. */
  const forgetful = (): Names => new Names({servers: [server.address]});

  const rows: readonly (readonly [string, NameRow | null, string])[] = [
    ['IPv4 alone', {a: ['192.0.2.7']}, '192.0.2.7'],
    ['IPv6 alone', {aaaa: ['2001:db8::7']}, '2001:db8::7'],
    ['both: IPv4 goes first', {a: ['192.0.2.7'], aaaa: ['2001:db8::7']}, '192.0.2.7'],
    ['several: the lowest', {a: ['192.0.2.70', '192.0.2.9', '192.0.2.10']}, '192.0.2.9'],
    ['several of IPv6: the lowest', {aaaa: ['2001:db8::10', '2001:db8::9']}, '2001:db8::9'],
    ['IPv4 before a lower IPv6 address', {a: ['192.0.2.7'], aaaa: ['64:ff9b::7']}, '192.0.2.7'],
    [
      'no IPv4, where nobody can tell whether it has IPv6',
      {aaaa: 'SERVFAIL'},
      `${none}: the name servers fail with ESERVFAIL`,
    ],
    ['IPv4, and no answer for IPv6', {a: ['192.0.2.7'], aaaa: 'SERVFAIL'}, '192.0.2.7'],
    ['no such name', null, `${none}: the name servers do not know it`],
    ['a name without an address', {}, `${none}: the name servers do not know it`],
    [
      'a server that fails',
      {a: 'SERVFAIL', aaaa: 'SERVFAIL'},
      `${none}: the name servers fail with ESERVFAIL`,
    ],
    [
      'a server that refuses',
      {a: 'REFUSED', aaaa: 'REFUSED'},
      `${none}: the name servers fail with EREFUSED`,
    ],
    [
      'IPv6, where nobody can tell whether it has IPv4',
      {a: 'SERVFAIL', aaaa: ['2001:db8::7']},
      `${none}: the name servers fail with ESERVFAIL`,
    ],
  ];
  test.each(rows)('%s', async (_, row, expected) => {
    if (row !== null) server.table.set('www.example.org', row);
    expect(text(await forgetful().resolve('www.example.org', patience))).toBe(expected);
    // A rejection that nobody waits for is told a turn later.
    await new Promise(setImmediate);
    expect(unheard).toEqual([]);
  });

  test('a server that keeps silent is given up at the deadline, and at a cancel', async () => {
    server.table.set('www.example.org', {a: 'silence', aaaa: 'silence'});
    // What is left of a deadline is no whole number.
    const short = {...patience, deadline: Deadline.in(300.5)};
    const late = `${none}: no name server answers`;
    expect(await forgetful().resolve('www.example.org', short)).toBe(late);
    const ending = new AbortController();
    const asked = forgetful().resolve('www.example.org', {...patience, signal: ending.signal});
    ending.abort();
    expect(await asked).toBe(late);
  });

  test('a node whose first server is silent chooses the same address as the others', async () => {
    const second = await NameServer.open();
    onTestFinished(() => second.close());
    server.table.set('www.example.org', {a: 'silence', aaaa: ['2001:db8::7']});
    second.table.set('www.example.org', {a: ['192.0.2.8', '192.0.2.7'], aaaa: ['2001:db8::7']});
    const both = new Names({servers: [server.address, second.address]});
    expect(text(await both.resolve('www.example.org', patience))).toBe('192.0.2.7');
  });

  test('what was found last counts while the servers are away', async () => {
    server.table.set('www.example.org', {a: ['192.0.2.7']});
    await names().resolve('www.example.org', patience);
    await expect
      .poll(() => readFileSync(join(directory, 'addresses'), 'utf8'))
      .toBe('www.example.org 192.0.2.7 known\n');
    server.table.set('www.example.org', {a: 'SERVFAIL'});
    expect(text(await names().resolve('www.example.org', patience))).toBe('192.0.2.7');
    server.table.delete('www.example.org');
    expect(await names().resolve('www.example.org', patience)).toBe(`${none}: ${noSuchName}`);
  });

  test('what was taken stands for the name until it is given back', async () => {
    const first = names();
    await first.take('www.example.org', parseAddress('192.0.2.7')!);
    server.table.set('www.example.org', {a: ['192.0.2.8']});
    for (const one of [first, names()]) {
      expect(text(await one.resolve('www.example.org', patience))).toBe('192.0.2.7');
    }
    expect(server.asked).toEqual([]);
    expect([first.release('www.example.org'), first.release('www.example.org')]).toEqual([
      true,
      false,
    ]);
    expect(text(await first.resolve('www.example.org', patience))).toBe('192.0.2.8');
    await expect
      .poll(() => readFileSync(join(directory, 'addresses'), 'utf8'))
      .toBe('www.example.org 192.0.2.8 known\n');
  });

  test.each([
    ['www.example.org', '', ['www.example.org']],
    ['www', 'domain example.org', ['www.example.org', 'www']],
    ['www.lan', 'search a.org b.org', ['www.lan', 'www.lan.a.org', 'www.lan.b.org']],
    ['www.lan', 'search a.org\noptions edns0 ndots:2', ['www.lan.a.org', 'www.lan']],
    ['www.lan.', 'search a.org', ['www.lan.']],
  ])('%s with "%s" is searched as %j', (name, conf, expected) => {
    expect(searched(name, conf)).toEqual(expected);
  });
});
