/**
 * The session of OpenSVC's guide to remote copy of HP 3PAR, with its commands and its lines: a
 * service is relocated between two sites and back, goes on at the second one when the first is
 * gone, and is relocated from a DMZ, where a proxy says what may be sent.
 */

import {describe, expect} from 'vitest';
import {naming} from '../naming.ts';
import type {CommandResult} from '../cluster/harness/command.ts';
import {waitFor} from '../cluster/harness/wait-for.ts';
import {logLines} from '../cluster/kit/log-lines.ts';
import {pairTest, type Pair} from '../cluster/kit/pair.ts';
import {arrays, service, Sites, uuidOf} from '../cluster/kit/sites.ts';

const options = {disk: 'none', links: 1} as const;

/** Commands that changed something at an array, in order. */
const sent = (sites: Sites): readonly string[] =>
  sites.bench.read().log.filter((line) => !line.includes(': show'));

/** Without the moment of the last update. */
const undated = (result: CommandResult): string =>
  logLines(result).replaceAll(/after \d{4}-.*? ago\)/g, 'after DATE');

async function relocation(pair: Pair): Promise<void> {
  const sites = await Sites.build(pair);
  await sites.openBySsh();
  await pair.start();
  await sites.untilState('node1', 'STARTED');

  const stopped = await sites.run('node1', 'stop');
  expect([stopped.code, logLines(stopped)]).toMatchInlineSnapshot(`
    [
      0,
      "INFO    SVC1.OPENSVC.COM.APP#1   spawn: /etc/ha/svc1.opensvc.com.d/svc1 stop
    INFO    SVC1.OPENSVC.COM.APP#1   stop done in TIME - ret 0
    INFO    SVC1.OPENSVC.COM.FS#1    umount /srv/svc1.opensvc.com
    INFO    SVC1.OPENSVC.COM.VG#1    vgchange -a n vg_svc1
    INFO    SVC1.OPENSVC.COM.VG#1    output: 0 logical volume(s) in volume group "vg_svc1" now active
    INFO    SVC1.OPENSVC.COM.VG#1    vgchange --deltag @node1 vg_svc1
    INFO    SVC1.OPENSVC.COM.VG#1    output: Volume group "vg_svc1" successfully changed
    ",
    ]
  `);
  const updated = await sites.run('node1', 'sync', 'update');
  expect([updated.code, ...updated.stderr.split('\n')]).toEqual([
    0,
    naming('svc1.opensvc.com', 'offered', 'node2'),
    naming('sync#1: updating', 'MYRCG'),
    'sync#1: syncrcopy -w MYRCG',
    naming('Completed', 'MYRCG'),
    '',
  ]);
  const started = await sites.run('node2', 'start');
  expect([started.code, ...logLines(started).split('\n')]).toEqual([
    0,
    naming('INFO    SVC1.OPENSVC.COM.SYNC#1', 'updating', 'MYRCG.r12345'),
    'INFO    SVC1.OPENSVC.COM.SYNC#1  syncrcopy -w MYRCG (on hp3par1.opensvc.com)',
    naming('INFO    SVC1.OPENSVC.COM.SYNC#1', 'Completed', 'MYRCG'),
    naming(
      'INFO    SVC1.OPENSVC.COM.SYNC#1',
      'hp3par2.opensvc.com',
      'hp3par1.opensvc.com',
      'reverse',
    ),
    'INFO    SVC1.OPENSVC.COM.SYNC#1  stoprcopygroup -f MYRCG (on hp3par1.opensvc.com)',
    'INFO    SVC1.OPENSVC.COM.SYNC#1  MYRCG.r12345 is Stopped',
    'INFO    SVC1.OPENSVC.COM.SYNC#1  setrcopygroup reverse -f -waittask MYRCG.r12345',
    naming('INFO    SVC1.OPENSVC.COM.SYNC#1', 'reverse started', 2572),
    naming('INFO    SVC1.OPENSVC.COM.SYNC#1', 'Waiting'),
    'INFO    SVC1.OPENSVC.COM.SYNC#1  Task 2572 done',
    'INFO    SVC1.OPENSVC.COM.VG#1    vgchange --addtag @node2 vg_svc1',
    'INFO    SVC1.OPENSVC.COM.VG#1    output: Volume group "vg_svc1" successfully changed',
    'INFO    SVC1.OPENSVC.COM.VG#1    vgchange -a y vg_svc1',
    naming('INFO    SVC1.OPENSVC.COM.VG#1', 'output: 1', '"vg_svc1" now active'),
    naming('INFO    SVC1.OPENSVC.COM.FS#1', 'mountpoint', '/srv/svc1.opensvc.com'),
    'INFO    SVC1.OPENSVC.COM.FS#1    e2fsck -p /dev/mapper/vg_svc1-rootdisk',
    'INFO    SVC1.OPENSVC.COM.FS#1    output: /dev/mapper/vg_svc1-rootdisk: clean, ...',
    'INFO    SVC1.OPENSVC.COM.FS#1    ' +
      'mount -t ext4 /dev/mapper/vg_svc1-rootdisk /srv/svc1.opensvc.com',
    'INFO    SVC1.OPENSVC.COM.APP#1   spawn: /etc/ha/svc1.opensvc.com.d/svc1 start',
    naming('INFO    SVC1.OPENSVC.COM.APP#1', 'start done', 'ret 0'),
    '',
  ]);
  expect(await sites.started('node2')).toBe('node1 node2');
  // Replication is not restarted: what is tested there does no harm here.
  await waitFor('the status says so', async () => (await sites.tree('node2')).includes('Stopped'));
  const resumed = await sites.run('node2', 'sync', 'resume');
  expect([resumed.code, resumed.stderr]).toMatchInlineSnapshot(`
    [
      0,
      "sync#1: MYRCG.r12345 is Primary
    sync#1: startrcopygroup MYRCG.r12345
    ",
    ]
  `);
  for (const name of ['node2', 'node1']) {
    await waitFor(`${name} shows it in step`, async () =>
      / sync#1 +\S{4} up /.test(await sites.tree(name)),
    );
  }
  expect((await sites.tree('node2')).split('\n')).toEqual([
    'svc1.opensvc.com',
    'overall                   up',
    '|- avail                  up',
    '|  |- vg#1           .... up       vg_svc1',
    '|  |- fs#1           .... up       /dev/mapper/vg_svc1-rootdisk@/srv/svc1.opensvc.com',
    "|  '- app#1          .... up       /etc/ha/svc1.opensvc.com.d/svc1",
    '|- sync                   up',
    naming('|  |- sync#i0        .... up       rsync', 'drpnodes, nodes'),
    "|  '- sync#1         .... up       hp3par async MYRCG.r12345",
    "'- hb                     up",
    "   '- hb#1           .... up       eth0:239.192.71.1:10000",
  ]);
  expect((await sites.tree('node1')).split('\n')).toEqual([
    'svc1.opensvc.com',
    'overall                   down',
    '|- avail                  down',
    '|  |- vg#1           .... down     vg_svc1',
    '|  |- fs#1           .... down     /dev/mapper/vg_svc1-rootdisk@/srv/svc1.opensvc.com',
    "|  '- app#1          .... n/a      /etc/ha/svc1.opensvc.com.d/svc1",
    '|- sync                   up',
    naming('|  |- sync#i0        .... up       rsync', 'drpnodes, nodes'),
    "|  '- sync#1         .... up       hp3par async MYRCG",
    "'- hb                     up",
    "   '- hb#1           .... up       eth0:239.192.71.1:10000",
  ]);

  // Back by the same commands.
  for (const [node, ...words] of [
    ['node2', 'stop'],
    ['node2', 'sync', 'update'],
    ['node1', 'start'],
    ['node1', 'sync', 'resume'],
  ] as const) {
    expect(await sites.run(node, ...words), `${node} ${words.join(' ')}`).toMatchObject({code: 0});
  }
  expect(await sites.started('node1')).toBe('node1 node2 node1');
}

async function disaster(pair: Pair): Promise<void> {
  const sites = await Sites.build(pair);
  await sites.openBySsh();
  await pair.start();
  await sites.untilState('node1', 'STARTED');
  expect(await sites.run('node1', 'sync', 'update')).toMatchObject({code: 0});
  // Written after the last update: it is lost, and nothing else.
  const log = `/srv/${service}/log`;
  await pair.node('node1').must(['sh', '-c', `echo late >>${log} && sync -f ${log}`]);
  await sites.loseFirst();

  await waitFor('node1 is silent', async () => {
    return (await pair.status('node2')).nodes['node1']?.state === 'silent';
  });
  const unproved = await sites.run('node2', 'start');
  expect(await pair.must('node2', 'explain', service)).toContain(
    'ha confirm-dead node1 --i-have-checked',
  );
  expect([unproved.code, unproved.stderr]).toEqual([
    106,
    naming('node1', 'silent', 'class data', 'P3', 'P1', `ha explain ${service}`),
  ]);
  await pair.must('node2', 'confirm-dead', 'node1', '--i-have-checked');
  await sites.untilState('node2', 'START_FAILED');
  const unordered = await sites.run('node2', 'start');
  expect([unordered.code, ...undated(unordered).split('\n')]).toEqual([
    1,
    naming(
      'ERROR   SVC1.OPENSVC.COM',
      'sync#1',
      'hp3par2.opensvc.com',
      'hp3par1.opensvc.com',
      'DATE',
      'ha start svc1.opensvc.com --force',
      '(no-order)',
    ),
    naming('INFO    SVC1.OPENSVC.COM', 'skip rollback'),
    naming(
      'START_FAILED on node2',
      'sync#1',
      'DATE',
      'ha start svc1.opensvc.com --force',
      '(no-order)',
    ),
    '',
  ]);
  const forced = await sites.run('node2', 'start', '--force', '--yes');
  expect([forced.code, ...undated(forced).split('\n')]).toEqual([
    0,
    naming(
      'setrcopygroup failover -f -waittask MYRCG.r12345',
      'hp3par2.opensvc.com',
      'hp3par1.opensvc.com',
      'DATE',
    ),
    naming('INFO    SVC1.OPENSVC.COM.SYNC#1', 'hp3par2.opensvc.com', 'hp3par1.opensvc.com', 'DATE'),
    'INFO    SVC1.OPENSVC.COM.SYNC#1  setrcopygroup failover -f -waittask MYRCG.r12345',
    naming('INFO    SVC1.OPENSVC.COM.SYNC#1', 'failover started', 2572),
    naming('INFO    SVC1.OPENSVC.COM.SYNC#1', 'Waiting'),
    'INFO    SVC1.OPENSVC.COM.SYNC#1  Task 2572 done',
    'INFO    SVC1.OPENSVC.COM.VG#1    vgchange --deltag @node1 vg_svc1',
    'INFO    SVC1.OPENSVC.COM.VG#1    output: Volume group "vg_svc1" successfully changed',
    'INFO    SVC1.OPENSVC.COM.VG#1    vgchange --addtag @node2 vg_svc1',
    'INFO    SVC1.OPENSVC.COM.VG#1    output: Volume group "vg_svc1" successfully changed',
    'INFO    SVC1.OPENSVC.COM.VG#1    vgchange -a y vg_svc1',
    naming('INFO    SVC1.OPENSVC.COM.VG#1', 'output: 1', '"vg_svc1" now active'),
    naming('INFO    SVC1.OPENSVC.COM.FS#1', 'mountpoint', '/srv/svc1.opensvc.com'),
    'INFO    SVC1.OPENSVC.COM.FS#1    e2fsck -p /dev/mapper/vg_svc1-rootdisk',
    'INFO    SVC1.OPENSVC.COM.FS#1    output: /dev/mapper/vg_svc1-rootdisk: recovering journal',
    'INFO    SVC1.OPENSVC.COM.FS#1    output: /dev/mapper/vg_svc1-rootdisk: clean, ...',
    'INFO    SVC1.OPENSVC.COM.FS#1    ' +
      'mount -t ext4 /dev/mapper/vg_svc1-rootdisk /srv/svc1.opensvc.com',
    'INFO    SVC1.OPENSVC.COM.APP#1   spawn: /etc/ha/svc1.opensvc.com.d/svc1 start',
    naming('INFO    SVC1.OPENSVC.COM.APP#1', 'start done', 'ret 0'),
    '',
  ]);
  expect(await sites.started('node2')).toBe('node1 node2');

  // The first site is back with what it had, and does not go on with it.
  await sites.bringFirstBack();
  await pair.start('node1');
  await sites.untilState('node1', 'STOPPED');
  const asked = await pair.ha('node1', 'sync', 'verify', service);
  expect([asked.code, asked.stdout, asked.stderr]).toEqual([
    1,
    '',
    naming(
      'sync#1: failed',
      /MYRCG .*hp3par1.* Primary,/,
      /MYRCG.r12345 .*hp3par2.* Primary-Rev/,
      `ha start ${service} --node node2`,
      `ha start ${service} --force`,
      '(promoted-elsewhere)',
    ),
  ]);
  await wayBack(sites);
}

async function wayBack(sites: Sites): Promise<void> {
  sites.bench.change((state) => {
    state.arrays[arrays[0]]!.groups['MYRCG']!.status = 'Failsafe';
  });
  const blocked = await sites.run('node1', 'sync', 'verify');
  expect(blocked.stderr).toContain(`ha sync recover ${service} --node node2 --force`);
  expect(await sites.run('node2', 'sync', 'recover')).toMatchObject({code: 107});
  for (const [node, ...words] of [
    ['node2', 'sync', 'recover', '--force'],
    ['node2', 'stop'],
    ['node2', 'sync', 'restore'],
    ['node1', 'start'],
  ] as const) {
    expect(await sites.run(node, ...words), `${node} ${words.join(' ')}`).toMatchObject({code: 0});
  }
  expect(await sites.started('node1')).toBe('node1 node2 node1');
}

async function dmz(pair: Pair): Promise<void> {
  const sites = await Sites.build(pair);
  const groups = ['MYRCG', 'MYRCG.r12345'] as const;
  const rules = (verbs: readonly string[]) =>
    ['node1', 'node2'].flatMap((node) =>
      arrays.map((array, at) => ({
        service,
        uuid: uuidOf(node),
        array,
        commands: ['showrcopy links', ...verbs.map((verb) => `${verb} ${groups[at]}`)],
      })),
    );
  const proxy = await sites.openByProxy(rules(['showrcopy groups']));
  await pair.start();
  await sites.untilState('node1', 'STARTED');
  expect(await sites.run('node1', 'stop')).toMatchObject({code: 0});

  const refused = await sites.run('node2', 'start');
  expect([refused.code, ...logLines(refused).split('\n')]).toEqual([
    1,
    naming('INFO    SVC1.OPENSVC.COM.SYNC#1', 'updating', 'MYRCG.r12345'),
    'INFO    SVC1.OPENSVC.COM.SYNC#1  syncrcopy -w MYRCG (on hp3par1.opensvc.com)',
    naming('INFO    SVC1.OPENSVC.COM.SYNC#1', 'not allowed'),
    naming(
      'ERROR   SVC1.OPENSVC.COM',
      'sync#1',
      'syncrcopy -w MYRCG',
      'hp3par1.opensvc.com',
      1,
      'not allowed',
      'probed up',
    ),
    naming('INFO    SVC1.OPENSVC.COM', 'rollback', 'sync#1'),
    naming('START_FAILED on node2', 'syncrcopy -w MYRCG', 'not allowed', 'undone: sync#1'),
    '   -> ha explain svc1.opensvc.com',
    '',
  ]);
  expect(sent(sites)).toEqual([]);
  expect(proxy.log('error')).toEqual([
    {
      array: 'hp3par1.opensvc.com',
      command: 'syncrcopy -w MYRCG',
      from: '10.50.0.2',
      node: '3b2c325d...',
      service,
      status: 200,
      text: naming('not allowed'),
    },
  ]);

  const turning = ['syncrcopy -w', 'stoprcopygroup -f', 'setrcopygroup reverse -f -waittask'];
  proxy.configure(rules(['showrcopy groups', ...turning]));
  proxy.signal('SIGHUP');
  await waitFor('the proxy has read its list', () =>
    proxy.log('error').some(({text}) => text === 'the configuration was reloaded'),
  );
  // It has gone on where its data are.
  await sites.untilState('node1', 'STARTED');
  expect(await sites.run('node1', 'stop')).toMatchObject({code: 0});
  expect(await sites.run('node2', 'start')).toMatchObject({code: 0});
  expect(sent(sites)).toMatchInlineSnapshot(`
    [
      "hp3par1.opensvc.com: syncrcopy -w MYRCG",
      "hp3par1.opensvc.com: stoprcopygroup -f MYRCG",
      "hp3par2.opensvc.com: setrcopygroup reverse -f -waittask MYRCG.r12345",
    ]
  `);
  expect(await sites.started('node2')).toBe('node1 node1 node2');
}

describe('a service of two sites', () => {
  pairTest('is relocated, and back', options, relocation);
  pairTest('goes on at the second site when the first is gone', options, disaster);
  pairTest('is relocated from a DMZ as far as the proxy allows it', options, dmz);
});
