/** `ha dr`: the ages of copies from the view, and orders for copies that are tried out. */

import {spawnSync} from 'node:child_process';
import {mkdirSync, readFileSync, writeFileSync} from 'node:fs';
import {describe, expect, test} from 'vitest';
import {makeSecret} from '../cluster/kit/pair.ts';
import {twoLinks} from '../config/support.ts';
import {healthy, own, other, peerNode, node, service} from '../status/views.ts';
import {naming} from '../naming.ts';
import {answerDone, nowMs, Place, serve} from './cli.ts';

const done = {kind: 'end', exit: 0, text: 'sync#1: as of then', data: null} as const;

describe('ha dr test', () => {
  test.each([
    [[], {step: 'begin', at: null}],
    [['--at', '2h'], {step: 'begin', at: '2h'}],
    [['--move', 'daily', '--node', 'node2'], {step: 'move', at: 'daily', node: 'node2'}],
    [['--end', '--dry-run'], {step: 'end', at: null, dryRun: true}],
    [['--no-wait'], {step: 'begin', at: null, wait: false}],
  ])('%j asks the daemon', async (words, expected) => {
    const place = new Place();
    const daemon = await serve(place, healthy(), (_request, exchange) => exchange.reply(done));
    const outcome = await place.ha(['dr', 'test', 'web', ...words]);
    expect(outcome).toEqual({exit: 0, stdout: 'sync#1: as of then\n', stderr: ''});
    const common = {op: 'trial', node: null, actor: 'root@pts/1', service: 'web', dryRun: false};
    expect(daemon.requests).toEqual([{...common, ...expected}]);
  });

  test.each([
    [['test'], 'expected a service'],
    [['test', 'web', '--at', '2h', '--end'], 'give only one of --at, --move and --end'],
    [
      ['tset', 'web'],
      'expected one of status, test, failover, failback, setup-user, check-user, adopt, ' +
        'serve, found "tset"',
    ],
  ])('%j is not understood', async (words, message) => {
    const outcome = await new Place().ha(['dr', ...words]);
    expect(outcome.exit).toBe(2);
    expect(outcome.stderr).toContain(message);
  });
});

describe('ha dr status', () => {
  const lag = {node: 'dr1', ageMs: 420_000, maxMs: 1_800_000, fault: null};
  const copy = {
    service: 'web',
    rid: 'sync#1',
    label: 'zfs',
    state: 'up',
    logs: [],
    optional: false,
    disabled: false,
    lags: [lag],
  } as const;

  test('says what would be lost, and fails where that is too much', async () => {
    const place = new Place();
    await serve(place, {...healthy(), copies: [copy]});
    const well = await place.ha(['dr', 'status']);
    expect(well.exit).toBe(0);
    expect(well.stdout).toContain('web      sync#1  dr1  7 min       30m      ok');
  });

  test('draws how old the copies of a service were, on the terminal or into a file', async () => {
    const place = new Place();
    const hour = Math.floor(nowMs / 3_600_000);
    const hours = [{hour: hour - 1, worstS: 600, asOfS: hour * 3_600 - 60}];
    const trace = {service: 'web', rid: 'sync#1', node: 'dr1', maxMs: 1_800_000, hours};
    const daemon = await serve(place, {...healthy(), copies: [copy]}, (_request, exchange) =>
      exchange.reply({kind: 'end', exit: 0, text: '', data: [trace]}),
    );
    const env = {LC_ALL: 'C.UTF-8'};
    const drawn = await place.ha(['dr', 'status', 'web'], {env});
    expect(drawn.stdout).toContain('sync#1 of web on dr1: highest age 16 min, limit 30m\n');
    expect(drawn.stdout).toContain('\u2588');
    expect((await place.ha(['dr', 'status', 'web'])).stdout).not.toContain('\u2588');
    const file = `${place.directory}/lag.svg`;
    expect((await place.ha(['dr', 'status', '--svg', file])).exit).toBe(0);
    expect(readFileSync(file, 'utf8')).toMatch(/^<svg [^]*sync#1 of web on dr1/);
    expect(daemon.requests.filter(({op}) => op === 'copy-lags')).toMatchObject([
      {service: 'web'},
      {service: 'web'},
      {service: null},
    ]);
    expect((await place.ha(['dr', 'status', '--svg', `${file}/no`])).exit).toBe(1);
  });

  test('fails where a copy is late, and says why', async () => {
    const place = new Place();
    const datasets = [
      {name: 'tank/web/db', ageMs: null},
      {name: 'tank/web', ageMs: 5_000},
    ];
    const late = {...lag, ageMs: null, fault: 'no way leads to dr1', datasets};
    await serve(place, {...healthy(), copies: [{...copy, lags: [late]}]}, (_request, exchange) =>
      exchange.reply({kind: 'end', exit: 0, text: '', data: []}),
    );
    const outcome = await place.ha(['dr', 'status', 'web']);
    expect(outcome.exit).toBe(1);
    expect(outcome.stdout).toMatch(/all +30m +LATE/);
    expect(outcome.stdout).toMatchSnapshot();
  });
});

describe('ha dr failover', () => {
  const asked = (requests: readonly object[]): readonly object[] =>
    requests.filter((one) => !('op' in one) || one.op !== 'view');

  test('sends the data while the service runs, then moves it', async () => {
    const place = new Place();
    const daemon = await serve(place, healthy(), answerDone);
    const outcome = await place.ha(['dr', 'failover', 'web']);
    expect(outcome.exit).toBe(0);
    expect(outcome.stderr).toMatchSnapshot();
    expect(asked(daemon.requests)).toMatchObject([
      {op: 'sync', verb: 'update', node: 'node1'},
      {op: 'command', node: 'node1', command: {verb: 'switch', to: 'node2'}},
    ]);
  });

  test('of a node that is gone says the loss, and needs a word', async () => {
    const place = new Place();
    const gone = service('web', {
      owner: null,
      instances: [own('STOPPED'), other('UNKNOWN')],
    });
    const view = {...healthy(), nodes: [node(), peerNode({state: 'dead'})], services: [gone]};
    const daemon = await serve(place, view, (request, exchange) => {
      const text = request.op === 'sync' ? 'sync#1: 7 min are lost' : 'done';
      exchange.reply({kind: 'end', exit: 0, text, data: null});
    });
    const refused = await place.ha(['dr', 'failover', 'web']);
    expect(refused.exit).toBe(107);
    expect(refused.stderr).toContain('sync#1: 7 min are lost');
    expect(asked(daemon.requests)).toMatchObject([{op: 'sync', verb: 'verify', node: 'node1'}]);
    expect((await place.ha(['dr', 'failover', 'web', '--yes'])).exit).toBe(0);
    expect(daemon.requests.at(-1)).toMatchObject({command: {verb: 'start', force: true}});
  });
});

describe('ha dr failback', () => {
  test('lists what goes, asks, and makes the others follow', async () => {
    const place = new Place();
    const daemon = await serve(place, healthy(), (_request, exchange) =>
      exchange.reply({kind: 'end', exit: 0, text: 'node2 has @x', data: null}),
    );
    const refused = await place.ha(['dr', 'failback', 'web']);
    expect(refused.exit).toBe(107);
    expect(refused.stderr).toContain('node2 has @x');
    await place.ha(['dr', 'failback', 'web', '--yes']);
    const sync = {op: 'sync', verb: 'resync', node: 'node1'};
    expect(daemon.requests.filter((one) => one.op === 'sync')).toMatchObject([
      {...sync, dryRun: true, force: false},
      {...sync, dryRun: true, force: false},
      {...sync, dryRun: false, force: true},
    ]);
  });
});

describe('ha dr setup-user', () => {
  const copy = (dst: string): string =>
    `[sync#1]\ntype = zfs\nsrc = tank/web\n${dst}\ntarget = nodes\n`;

  /** Node 1 names the copies of both services otherwise than node 2 does. */
  function configure(place: Place): void {
    const conf = place.env['HA_CONF']!;
    mkdirSync(conf, {recursive: true});
    writeFileSync(`${conf}/cluster.conf`, twoLinks);
    writeFileSync(`${conf}/secret.key`, makeSecret(), {mode: 0o600});
    const nodes = '[DEFAULT]\nnodes = node1 node2\n';
    writeFileSync(`${conf}/web.conf`, `${nodes}${copy('dst = dr/the web\ndst@node2 = ssd/web')}`);
    writeFileSync(`${conf}/db.conf`, `${nodes}${copy('dst = dr/db')}`);
  }

  test('prints a script with the keys of the others, and one door for all services', async () => {
    const place = new Place();
    configure(place);
    const keys = {user: ['ssh-ed25519 AAAA'], host: ['ssh-ed25519 BBBB', 'x; reboot']};
    await serve(place, healthy(), (request, exchange) => {
      const data = request.op === 'ssh-keys' && request.node === 'node2' ? keys : null;
      exchange.reply({kind: 'end', exit: 0, text: '', data});
    });
    const {exit, stdout} = await place.ha(['dr', 'setup-user', '--nodename', 'node1']);
    expect(exit).toBe(0);
    const forced = '$ha dr serve dr/db,ssd/web';
    expect(stdout).toContain(`restrict,command="${forced}" ssh-ed25519 AAAA node2\n`);
    expect(stdout).toContain(
      'Match originalhost node2 exec "test x$HA_COPY = xzfs"\n  User ha-copy',
    );
    expect(stdout).toContain('\nnode2 ssh-ed25519 BBBB\nEND\n');
    expect(stdout).not.toContain('reboot');
    const {status, stderr} = spawnSync('sh', ['-n'], {input: stdout, encoding: 'utf8'});
    expect([status, stderr]).toEqual([0, '']);
  });

  test('says whose key is missing, and where there is nothing to set up', async () => {
    const place = new Place();
    configure(place);
    const {stdout} = await place.ha(['dr', 'setup-user', '--nodename', 'node1']);
    // Twice a node, as one that lets in and as one that is let in; what was there of it stays.
    const kept = stdout.match(
      /^grep -s '.*node2.*' (\S+) >>\1\.new \|\| echo 'node2 has no SSH key/gm,
    );
    expect(kept).toHaveLength(2);
    const conf = place.env['HA_CONF']!;
    for (const name of ['web', 'db'])
      writeFileSync(
        `${conf}/${name}.conf`,
        '[DEFAULT]\nnodes = node1 node2\n[app#1]\nstart = /bin/true\n',
      );
    for (const action of ['setup-user', 'check-user']) {
      const nothing = await place.ha(['dr', action, '--nodename', 'node1']);
      expect(nothing).toMatchObject({exit: 5, stdout: ''});
    }
  });
});

describe('ha dr adopt', () => {
  const adopt = async (text: string) => {
    const place = new Place();
    const file = `${place.directory}/saved`;
    writeFileSync(file, text);
    return place.ha(['dr', 'adopt', file]);
  };

  test('makes sections of what targetcli has saved', async () => {
    const saved = {
      storage_objects: [
        // Names are unique per plugin alone.
        {name: 'lun0', plugin: 'fileio', dev: '/srv/lun0.img', wwn: '00000000-0000-0000'},
        {name: 'lun0', plugin: 'block', dev: '/dev/zvol/tank/lun0', wwn: '4cbd1234-0abc-4e61'},
      ],
      targets: [
        {
          fabric: 'iscsi',
          wwn: 'iqn.2026-11.net.example:lun0',
          tpgs: [
            {
              luns: [
                {index: 2, storage_object: '/backstores/block/lun0'},
                {index: 3, storage_object: '/backstores/block/lun0'},
              ],
              portals: [
                {ip_address: '192.0.2.1', port: 3260},
                {ip_address: '[::0]', port: 3260},
              ],
              node_acls: [{node_wwn: 'iqn.1998-01.com.vmware:vh0', chap_userid: 'esx'}],
            },
          ],
        },
      ],
    };
    const {exit, stdout, stderr} = await adopt(JSON.stringify(saved));
    expect(exit).toBe(0);
    expect(stdout).toMatchInlineSnapshot(`
      "[share#1]
      type = iscsi
      server = lio
      dev = /dev/zvol/tank/lun0
      iqn = iqn.2026-11.net.example:lun0
      lun = 2
      clients = iqn.1998-01.com.vmware:vh0
      portals = 192.0.2.1:3260
      naa = 60014054cbd12340abc4e61000000000
      serial = 4cbd1234-0abc-4e61
      vendor = LIO-ORG
      product = lun0
      chap_user = esx
      chap_file = /etc/ha/chap.lun0

      [share#2]
      type = iscsi
      server = lio
      dev = /dev/zvol/tank/lun0
      iqn = iqn.2026-11.net.example:lun0.3
      lun = 3
      clients = iqn.1998-01.com.vmware:vh0
      portals = 192.0.2.1:3260
      naa = 60014054cbd12340abc4e61000000000
      serial = 4cbd1234-0abc-4e61
      vendor = LIO-ORG
      product = lun0
      chap_user = esx
      chap_file = /etc/ha/chap.lun0

      "
    `);
    expect(stderr).toMatchSnapshot();
  });

  test('makes sections of what Solaris has exported', async () => {
    const saved = `<service name='system/iscsitgt' type='service' version='0'>
      <property_group name='param_zstore0_0' type='parameter'>
        <propval name='guid' type='astring' value='0x0100001b21abcdef00002a004912f001'/>
        <propval name='vid' type='astring' value='SUN'/>
        <propval name='backing-store' type='astring' value='/dev/zvol/rdsk/sp1/iscsi/lun0'/>
      </property_group>
      <property_group name='target_zstore0' type='configuration'>
        <propval name='iscsi-name' type='astring' value='iqn.1986-03.com.sun:02:0a1b-zstore0'/>
        <property name='acl-list' type='astring'>
          <astring_list><value_node value='vh0.0'/></astring_list>
        </property>
      </property_group>
      <property_group name='initiator_vh0.0' type='configuration'>
        <propval name='iscsi-name' type='astring' value='iqn.1998-01.com.vmware:vh0'/>
      </property_group>
    </service>`;
    expect((await adopt(saved)).stdout).toMatchInlineSnapshot(`
      "[share#1]
      type = iscsi
      dev = /dev/zvol/rdsk/sp1/iscsi/lun0
      iqn = iqn.1986-03.com.sun:02:0a1b-zstore0
      lun = 0
      clients = iqn.1998-01.com.vmware:vh0
      naa = 0100001b21abcdef00002a004912f001
      vendor = SUN

      "
    `);
  });

  const ctl = `# the disks of the office
auth-group ag0 {
  chap "esx" "correct horse"
  initiator-name "iqn.1998-01.com.vmware:vh0"
}
lun shared { path /dev/zvol/tank/lun1; serial SN0002 }
target iqn.2026-11.net.example:lun0 {
  auth-group ag0
  portal-group san0
  lun 0 {
    path "/dev/zvol/tank/lun0"
    serial "SN0001"
    option naa 0x600144F0C49B910000004CBD12340ABC
  }
}
target iqn.2026-11.net.example:lun1
{
  auth-group no-authentication
  lun 4 shared
}
`;

  test('makes sections of a ctl.conf, and says what its clients will miss', async () => {
    const {exit, stdout, stderr} = await adopt(ctl);
    expect(exit).toBe(0);
    expect(stdout).toMatchInlineSnapshot(`
      "[share#1]
      type = iscsi
      server = ctld
      iqn = iqn.2026-11.net.example:lun0
      dev = /dev/zvol/tank/lun0
      lun = 0
      naa = 600144f0c49b910000004cbd12340abc
      serial = SN0001
      vendor = FREEBSD
      product = CTLDISK
      portals = san0
      clients = iqn.1998-01.com.vmware:vh0
      chap_user = esx
      chap_file = /etc/ha/chap.lun0

      [share#2]
      type = iscsi
      server = ctld
      iqn = iqn.2026-11.net.example:lun1
      dev = /dev/zvol/tank/lun1
      lun = 4
      serial = SN0002
      vendor = FREEBSD
      product = CTLDISK
      clients = ALL

      "
    `);
    expect(stderr).toEqual(naming('/tmp/ha/saved:6', '"option naa"'));
    expect(`${stdout}${stderr}`).not.toContain('horse');
  });

  const printed = `TARGET NAME                          STATE    SESSIONS
iqn.2026-11.net.example:lun0         online   1
        alias:                  -
        auth:                   none (defaults)
        tpg-tags:               san0 = 2
Host Group: esx
        Member: iqn.1998-01.com.vmware:vh0
        Member: iqn.1998-01.com.vmware:vh1
LU Name: 600144F0C49B910000004CBD12340ABC
    Operational Status: Online
    View Entry Count  : 1
    Data File         : /dev/zvol/rdsk/sp1/iscsi/lun0
    Vendor ID         : SUN
    Product ID        : COMSTAR
    Serial Num        : not set
View Entry: 0
    Host group   : esx
    Target group : All
    LUN          : 3
`;

  test('makes sections of what COMSTAR prints', async () => {
    const {exit, stdout} = await adopt(printed);
    expect(exit).toBe(0);
    expect(stdout).toMatchInlineSnapshot(`
      "[share#1]
      type = iscsi
      server = comstar
      dev = /dev/zvol/rdsk/sp1/iscsi/lun0
      iqn = iqn.2026-11.net.example:lun0
      lun = 3
      clients = iqn.1998-01.com.vmware:vh0 iqn.1998-01.com.vmware:vh1
      portals = san0
      naa = 600144f0c49b910000004cbd12340abc
      vendor = SUN
      product = COMSTAR

      "
    `);
  });

  test.each([
    [ctl.replace('"SN0001"', '"SN0001'), 12, 'a string on this line has no closing quote'],
    [ctl.replace('lun 4 shared', 'lun 4 other'), 19, 'the lun "other" is not defined in this file'],
    [ctl.replace('auth-group ag0\n', 'auth-group ag1\n'), 8, 'the auth-group "ag1" is not defined'],
    [ctl.slice(0, -3), 16, 'this block has no closing }'],
    [`${ctl}}\n`, 21, 'this } has no matching {'],
    [
      printed.slice(0, printed.indexOf('View Entry: ')),
      9,
      'add the output of "stmfadm list-view -l 6',
    ],
    [
      printed.replace('Host Group: esx', 'Host Group: all'),
      16,
      'the group esx is missing: add the output of "stmfadm list-hg',
    ],
    [
      printed.slice(printed.indexOf('Host Group')),
      11,
      'this file does not list any target: add the output of "itadm list-target -v"',
    ],
  ])('says in which line of a file it expected something else (%#)', async (text, line, says) => {
    const {exit, stdout, stderr} = await adopt(text);
    expect([exit, stdout]).toEqual([1, '']);
    expect(stderr).toContain(`saved:${line}: ${says}`);
  });

  test('says what it expected of another file', async () => {
    const {exit, stderr} = await adopt('[target]');
    expect(exit).toBe(1);
    expect(stderr).toMatchSnapshot();
  });
});
