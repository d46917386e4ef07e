/** `[share#N]` with `type = iscsi`: an identity that is whole, and the same on all nodes. */

import {describe, expect, test} from 'vitest';
import {namedPaths} from '../../../src/config/parse.ts';
import type {IscsiShare} from '../../../src/drivers/share/iscsi/type.ts';
import {filesOf, parse, render, twoLinks} from '../support.ts';
import {naming} from '../../naming.ts';

const ends = 'dev = /dev/zvol/tank/lun0\niqn = iqn.2026-01.net.example:lun0\nclients = ALL\n';

function read(lines: string, nodeName = 'node1'): {text: string; share: IscsiShare | undefined} {
  const conf = `[DEFAULT]\nnodes = node1 node2\n[share#1]\ntype = iscsi\n${lines}`;
  const {config, findings} = parse({'cluster.conf': twoLinks, 'web.conf': conf}, {nodeName});
  const share = config?.services[0]?.resources.find(
    (one): one is IscsiShare => one.type === 'share.iscsi',
  );
  return {text: render(findings.filter(({severity}) => severity === 'error')), share};
}

describe('[share#N] with iscsi', () => {
  test('is known as the same disk on each node, and as another than its neighbours', () => {
    const [here, there] = [read(ends).share!, read(ends, 'node2').share!];
    expect(here.identity).toEqual(there.identity);
    expect(here.identity.naa).toMatch(/^6001405[0-9a-f]{25}$/);
    const conf = `${ends}[share#2]\ntype = iscsi\n${ends}`;
    const both = parse({
      'cluster.conf': twoLinks,
      'web.conf': `[DEFAULT]\nnodes = node1 node2\n[share#1]\ntype = iscsi\n${conf}`,
    }).config!.services[0]!.resources as readonly IscsiShare[];
    expect(new Set(both.map(({identity}) => identity.naa)).size).toBe(2);
  });

  test('takes the identity that a client prints', () => {
    const {share} = read(`${ends}naa = naa.600144F0C49B910000004CBD12340ABC\nvendor = SUN\n`);
    const naa = '600144f0c49b910000004cbd12340abc';
    expect(share!.identity).toEqual({
      naa,
      serial: '0c49b910000004cbd12340abc',
      vendor: 'SUN',
      product: 'VOLUME',
    });
  });

  test('has other clients and its secret on another node, and knows of them', () => {
    const lines = `${ends}clients@node2 = 192.0.2.9\nchap_file = /etc/ha/chap\nserver = lio\n`;
    expect(read(lines, 'node2').share).toMatchObject({
      clients: ['192.0.2.9'],
      clientsElsewhere: ['ALL'],
      chap: {user: 'web', file: '/etc/ha/chap'},
      server: 'lio',
    });
  });

  test('needs one of the programs that serve disks, whichever', () => {
    const missing = (...programs: readonly string[]): string => {
      const conf = `[DEFAULT]\nnodes = node1 node2\n[share#1]\ntype = iscsi\n${ends}`;
      const faults = programs.map((name) => [name, `${name}: no such program`] as const);
      const found = ['tgtadm', 'modprobe'].map((name) => [name, ''] as const);
      const facts = {platform: 'linux', programs: new Map([...found, ...faults])};
      const texts = {'cluster.conf': twoLinks, 'web.conf': conf};
      expect(namedPaths(filesOf(texts, facts)).programs).toEqual(['tgtadm', 'modprobe']);
      return render(parse(texts, facts).findings);
    };
    expect(missing('tgtadm')).not.toContain('PROGRAM_MISSING');
    expect(missing('tgtadm', 'modprobe')).toEqual(
      naming('share#1', 'tgtadm, modprobe', 'tgtadm: '),
    );
  });

  test.each([
    [`${ends}portals = 192.0.2.1;rm\n`, '"portals" must list up to 16 addresses'],
    [`${ends}naa = 500144f0c49b910000004cbd12340abc\n`, '"naa" must be 32 hexadecimal digits'],
    [`${ends}vendor = SUNSUNSUN\n`, '"vendor" must consist of at most 8 letters and digits'],
    [`${ends}serial = a,vendor_id=b\n`, '"serial" must consist of at most 32 letters and digits'],
    [ends.replace('ALL', '--force'), '"clients" must list 1 to 64 addresses or initiator names'],
    [ends.replace('iqn.2026-01', 'disk'), '"iqn" must be the name of an iSCSI target'],
    ['dev = /dev/sdb\n', '[share#1] lacks the key "iqn"'],
  ])('refuses %j', (lines, message) => {
    expect(read(lines).text).toContain(message);
  });

  test.each(['serial = a,vendor_id=b', 'vendor = SUNSUNSUN', 'product = ,,,'])(
    'suggests a value that it accepts in place of %s',
    (line) => {
      const suggested = /Write (\w+ = \S+)\./.exec(read(`${ends}${line}\n`).text)![1]!;
      expect(read(`${ends}${suggested}\n`).share).toBeDefined();
    },
  );
});
