/** ha.cf and haresources of heartbeat become a cluster and its services. */

import {describe, expect, it} from 'vitest';
import {readHeartbeat} from '../../src/tools/import/io/read-heartbeat.ts';
import {importLines} from '../../src/tools/import/command/import-lines.ts';
import type {Imported} from '../../src/tools/import/types.ts';
import {naming} from '../naming.ts';
import {accepted, imported, notesOf, refusedOr, textsOf, type Files} from './kit.ts';

const main = `# the two machines
keepalive 2
deadtime 30   # seconds
bcast eth1 eth2
mcast eth0 225.0.0.1 694 1 0
auto_failback on
node node1
node\tnode2
ping 192.0.2.254
watchdog /dev/watchdog
serial /dev/ttyS0
crm no
`;
const resources = `node1 192.0.2.10/24/eth0/192.0.2.255 drbddisk::r0 \\
  Filesystem::/dev/drbd0::/srv/www::ext4::noatime httpd
node2 IPaddr::192.0.2.11/26/eth0:0 MailTo::ops@example.net::moved tune::fast::2
`;

const read = (haCf: string, more: Files = {}): Promise<Imported> =>
  imported(readHeartbeat, {'ha.cf': haCf, 'haresources': resources, ...more});

describe('heartbeat', () => {
  it('keeps all ping targets, so that the check says if there are too many', async () => {
    const targets = Array.from({length: 8}, (_, at) => `192.0.2.${at + 101}`).join(' ');
    const result = await read(`${main}ping ${targets}\n`);
    expect(() => accepted(result)).toThrow(/\b9 addresses.*\b8\b/);
  });

  it('gives a service for each line, with its resources', async () => {
    const result = await read(main, {'resource.d/tune': '#!/bin/sh\n'});
    const texts = textsOf(result);
    expect(texts['cluster.conf']).toBe(`
[cluster]
name = ha
nodes = node1 node2
dead = 30s

[hb#1]
type = multicast
iface = eth1

[hb#2]
type = multicast
iface = eth2

[hb#3]
type = multicast
iface = eth0
group = 225.0.0.1

[ping]
targets = 192.0.2.254

[watchdog]
device = /dev/watchdog
`);
    expect(texts['httpd.conf']).toContain(`nodes = node1 node2
placement = nodes order
failback = auto

[ip#1]
ipname = 192.0.2.10
ipdev = eth0
netmask = 24

[disk#1]
type = drbd
res = r0

[fs#1]
type = ext4
dev = /dev/drbd0
mnt = /srv/www
mnt_opt = noatime
`);
    expect(texts['httpd.conf']).toContain('script = /etc/init.d/httpd\nstart = yes\n');
    expect(texts['tune.conf']).toContain('nodes = node2 node1\n');
    expect(texts['tune.conf']).toContain('ipdev = eth0:0\nnetmask = 26\n');
    expect(texts['tune.conf']).toMatch(/start = \/\S+\/resource\.d\/tune fast 2 start\n/);
    accepted(result);
    const said = notesOf(result, 'missing');
    expect(said).toEqual(naming('ha.cf:11: serial: '));
    expect(said).toContain('haresources:3: MailTo: add an [alert#N] section instead');
  });

  it('names unknown words, and resources that Pacemaker had', async () => {
    const result = await read(`${main.replace('crm no', 'crm respawn')}wobble 3\r\n`);
    const said = notesOf(result, 'missing');
    expect(said).toEqual(naming('ha.cf:12: crm: ', 'ha import pacemaker'));
    expect(said).toContain('ha.cf:13: wobble: unknown setting');
  });

  const withLine = (line: string): Promise<Imported> => read(main, {haresources: `#\n${line}\n`});

  it('names a script that started before the storage, and now starts after it', async () => {
    const result = await withLine(
      'node1 mirror::md3 192.0.2.10 Filesystem::/dev/md3::/srv::xfs web',
    );
    expect(notesOf(result, 'missing').match(/^.* before \w+, but ha starts/gm)).toMatchSnapshot();
  });

  it.each([
    ['Filesystem::-Lshop::/srv::xfs', 'dev = LABEL=shop\n'],
    ['Filesystem::-U12-ab::/srv::xfs', 'dev = UUID=12-ab\n'],
    ['IPv6addr::2001:db8::7/64/eth1', 'ipname = 2001:db8::7\nipdev = eth1\nnetmask = 64\n'],
  ])('reads %s', async (resource, keys) => {
    const result = await withLine(`node1 ${resource}`);
    expect(textsOf(result)['node1-service.conf']).toContain(keys);
    accepted(result);
  });

  it('names a broadcast address, but takes no netmask for one', async () => {
    const result = await withLine('node1 192.0.2.10/24/192.0.2.77 192.0.2.11/255.255.255.0');
    expect(notesOf(result, 'missing').match(/^.*? broadcast \S+/gm)).toEqual([
      'haresources:2: broadcast 192.0.2.77:',
    ]);
  });

  it.each(['300ms', 'soon'])('names deadtime %s', async (time) => {
    const result = await read(main.replace('30 ', `${time} `));
    expect(notesOf(result, 'missing')).toEqual(naming(`ha.cf:3: deadtime ${time}: `, '1s'));
  });

  it('says why there is no service if haresources is missing', async () => {
    const result = await imported(readHeartbeat, {'ha.cf': main});
    expect(notesOf(result, 'changed')).toMatchSnapshot();
  });

  it('shows a needless word whose name looks like that of a secret', async () => {
    const result = await read('node node1 node2\nuuidfrom nodename\n');
    const report = {imported: result, written: [], findings: [], conf: '/etc/ha', isDry: false};
    expect(JSON.stringify(importLines(report))).toEqual(
      naming(/uuidfrom \(ha\.cf:2\): [^"]*old heartbeat daemon/),
    );
  });

  it('needs the nodes', async () => {
    const refusal = await refusedOr(readHeartbeat, {'ha.cf': 'bcast eth0\n'});
    expect(refusal).toContain('has no line "node NAME"');
  });
});
