/** `ha report --platform`: it only reads, and shows each answer that it does not understand. */

import {randomBytes} from 'node:crypto';
import {mkdirSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {describe, expect, test} from 'vitest';
import {shareable} from '../../src/tools/selftest/report-platform.ts';
import {system} from '../../src/base/os/system.ts';
import {programTrials} from '../../src/tools/selftest/programs.ts';
import {systemTrials} from '../../src/tools/selftest/system.ts';
import {ask, tryOne, verdict, type Host, type Trial} from '../../src/tools/selftest/trial.ts';
import {Place} from '../cli/cli.ts';
import {acceptsWeakClass} from '../accepted-risk.ts';

/** The beginning of a command, and its answer. The first match counts. */
const answers = Object.entries({
  'zpool list': 'tank\n',
  'zpool status ha-': "cannot open 'x': no such pool\n",
  'zpool status': '  pool: tank\n state: ONLINE\nconfig:\n\n\t  /dev/da0 ONLINE 0 0 0\n',
  'zfs list': 'tank\tfilesystem\t1\t1\t1\t-\toff\t-\t-\toff\t-\n',
  'hastctl list': 'disk1:\n  role: primary\n  status: complete\n  dirty: 0 (0B)\n',
  'ifconfig -a': 'em0: flags=8943<UP>\n\tcarp: MASTER vhid 1 advbase 1 advskew 0\n',
  'showmount': 'Exports list on 127.0.0.1:\n/srv   Everyone\n',
  'mount': '/dev/da0 on / (ufs, NFS exported, local)\n',
  'ctladm devlist': '<ctllunlist>\n</ctllunlist>\n',
  'cat /etc/ctl.conf': 'chap "user" "s3cretword"\n',
  'itadm list-target': 'TARGET NAME STATE SESSIONS\n',
  'vgs --noheadings': '  vg1\n',
  'vgs --report': '{"report":[{"vg":[{"vg_name":"vg1","vg_tags":"","lv_count":"1"}]}]}',
  'mdadm --examine': 'ARRAY /dev/md0 UUID=1:2:3:4\n   devices=/dev/sda\n',
});

function machine(changed = 'nothing', text = '\tcarp: new\n'): Host & {readonly ran: string[]} {
  const ran: string[] = [];
  return {
    ran,
    isRoot: true,
    isInstalled: async () => true,
    exists: () => true,
    async answer({argv}) {
      const line = argv.join(' ');
      ran.push(line);
      const usual = answers.find(([start]) => line.startsWith(start))?.[1] ?? '';
      const stdout = line.startsWith(changed) ? text : usual;
      const code = line.includes(' ha-') ? 1 : 0;
      const rest = {signal: null, stderr: '', durationMs: 0, began: true, ended: true, fault: ''};
      return {kind: 'exited', code, stdout, ...rest};
    },
  };
}

const trials = new Map(Object.values(programTrials).flatMap((all) => all.map((t) => [t.name, t])));
const changes: Record<string, string> = {
  'zpool': 'zpool status',
  'zpool, absent pool': 'zpool status',
  'zfs': 'zfs',
  'vgs': 'vgs --report',
  'mdadm': 'mdadm',
  'hastctl': 'hastctl',
  'ifconfig, CARP': 'ifconfig',
  'showmount': 'mount',
  'ctladm': 'ctladm',
  'itadm, stmfadm': 'itadm',
};

describe('a trial', () => {
  test.each([...trials])('of %s notices a changed answer', async (name, trial) => {
    expect((await tryOne(trial, machine())).result).toBe('as-expected');
    const {result, calls} = shareable(await tryOne(trial, machine(changes[name])));
    expect(result).toBe('differs');
    expect(calls.at(-1)?.answer).toContain('carp: new');
  });

  test.each([
    'zpool import tank',
    'zfs set a=b tank',
    'hastctl role primary disk1',
    'ifconfig em0 down',
    'sysctl a.b=1',
    'mount /dev/da0 /mnt',
    'drbdadm primary r0',
    'sg_persist -n --out --reserve /dev/sda',
    'symrdf -g a -rdfg 1 -noprompt failover',
  ])('does not run %s', async (line) => {
    const host = machine();
    const attempt: Trial['attempt'] = async () => verdict(true, (await ask(line.split(' '))).kind);
    const {result} = await tryOne({name: '', expected: '', attempt}, host);
    expect([result, host.ran]).toEqual(['not-tried', []]);
  });

  test.each([
    ['not-installed', {isInstalled: async () => false}],
    ['not-tried', {exists: () => false}],
  ])('is %s without the program or its kernel module', async (expected, lack) => {
    const host = {...machine(), ...lack};
    expect([(await tryOne(trials.get('zfs')!, host)).result, host.ran]).toEqual([expected, []]);
  });

  test.each(['timed-out', 'signalled'] as const)('differs if a program is %s', async (kind) => {
    const usual = machine();
    const answer: Host['answer'] = async (options) => ({...(await usual.answer!(options)), kind});
    const attempt: Trial['attempt'] = async () => verdict(true, (await ask(['vgs', 'a'])).stdout);
    const {result} = await tryOne({name: '', expected: '', attempt}, {...usual, answer});
    expect(result).toBe('differs');
  });

  test('shows a limited piece of the answer, without secrets and control characters', async () => {
    const text = `${' '.repeat(60)}.\npassword=pa55word\n\u001b[2J\n${'x\n'.repeat(9_000)}`;
    const tried = await tryOne(trials.get('ctladm')!, machine('ctladm', text));
    const [file, list] = shareable(tried).calls.map(({answer}) => answer);
    expect(file).toBe('(left out)');
    expect(list).toContain('password = (left out)\n\\x1b[2J');
    expect(list!.length).toBeLessThanOrEqual(4_000);
  });
});

test('each part of the operating system has a trial', () => {
  const tried = new Set(['name', 'title', 'lacks', ...systemTrials.map(({part}) => part)]);
  expect(Object.keys(system).filter((part) => !tried.has(part))).toEqual([]);
});

test('the command probes configured resources without a daemon, and runs no script', async () => {
  const place = new Place();
  const conf = join(place.directory, 'conf');
  mkdirSync(conf);
  const cluster = '[cluster]\nnodes = node1 node2\n[hb#1]\ntype = multicast\niface = lo\n';
  writeFileSync(join(conf, 'cluster.conf'), cluster, {mode: 0o600});
  writeFileSync(join(conf, 'secret.key'), `1 ${randomBytes(32).toString('hex')}\n`, {mode: 0o600});
  const fs = '[fs#1]\ntype = tmpfs\ndev = none\nmnt = /srv/ha-none\n';
  const app = '[app#1]\nstart = /bin/true\nstop = /bin/true\ncheck = /bin/true\n';
  writeFileSync(
    join(conf, 'web.conf'),
    `[DEFAULT]\nnodes = node1 node2\nclass = none\n${fs}${app}${acceptsWeakClass}`,
  );
  const {exit, stdout} = await place.ha(['report', '--platform', '--json']);
  const found = (JSON.parse(stdout) as {trials: {name: string; result: string}[]}).trials;
  const results = Object.fromEntries(found.map(({name, result}) => [name, result]));
  expect(results).toMatchObject({
    'boot id': 'as-expected',
    'lock': 'as-expected',
    'processes': 'as-expected',
    'mounts': 'as-expected',
    'web fs#1': 'as-expected',
    'web app#1': 'not-tried',
  });
  expect(exit).toBe(Object.values(results).includes('differs') ? 1 : 0);
});
