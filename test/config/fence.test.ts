import {describe, expect, it} from 'vitest';
import {namedPaths} from '../../src/config/parse.ts';
import {inequalities} from '../../src/config/times/rules.ts';
import {allMeans, gradeOf, takeoverOf} from '../../src/config/times/takeover.ts';
import {accept, filesOf, parse, render, twoLinks, webService} from './support.ts';

const fenced = (text: string): string => `${twoLinks}${text}`;
const agents = fenced(`[fence#node1]
agent = fence_ipmilan
ip = 10.9.0.1
lanplus = 1
password_file = /etc/ha/bmc1
[fence#node2.2]
command = /opt/pdu "outlet 2" off
status = /opt/pdu status
timeout = 5s
retries = 0
[fence#node2]
agent = /opt/agents/fence_site
passwd = "hid # den"
action = reboot
`);

describe('the sections of fencing', () => {
  it('are read by node and level, with what the agent is given', () => {
    const {fences} = accept({'cluster.conf': agents});
    expect(fences.map(({node, level}) => `${node} ${level}`)).toEqual([
      'node1 1',
      'node2 1',
      'node2 2',
    ]);
    expect(fences[0]).toMatchObject({
      method: {kind: 'agent', agent: 'fence_ipmilan', passwordFile: '/etc/ha/bmc1'},
      action: 'off',
      timeoutMs: 30_000,
      retries: 1,
    });
    const [first, second, third] = fences.map(({method}) => method);
    expect(first!.kind === 'agent' && [...first!.parameters]).toEqual([
      ['ip', '10.9.0.1'],
      ['lanplus', '1'],
    ]);
    expect(second!.kind === 'agent' && second!.parameters.get('passwd')).toBe('hid # den');
    expect(third).toEqual({
      kind: 'command',
      off: ['/opt/pdu', 'outlet 2', 'off'],
      status: ['/opt/pdu', 'status'],
    });
  });

  it('of a node whose name ends like a level are its first level', () => {
    const text = agents.replaceAll('node2', 'node.2').replaceAll('node.2.2', 'node.2.9');
    const {fences} = accept({'cluster.conf': text});
    expect(fences.map(({node, level}) => `${node} ${level}`)).toEqual([
      'node1 1',
      'node.2 1',
      'node.2 9',
    ]);
  });

  it('name what this host must be able to run and read: for the other nodes alone', () => {
    expect(namedPaths(filesOf({'cluster.conf': agents}))).toMatchObject({
      fencePrograms: ['/opt/agents/fence_site', '/opt/pdu'],
      passwordFiles: [],
    });
  });

  it('change the digest, and a password does not', () => {
    const digest = (text: string): string => accept({'cluster.conf': text}).digest;
    expect(digest(agents)).not.toBe(digest(twoLinks));
    expect(digest(agents.replace('10.9.0.1', '10.9.0.2'))).not.toBe(digest(agents));
    expect(digest(agents.replace('hid # den', 'other'))).toBe(digest(agents));
    expect(digest(agents.replace('/opt/agents/', '/usr/sbin/'))).toBe(digest(agents));
  });

  it.each([
    ['[fence#node3]\nagent = fence_ipmilan\n', 'HA_CONF_UNKNOWN_NODE'],
    ['[fence#node2.10]\nagent = fence_ipmilan\n', 'HA_CONF_OUT_OF_RANGE'],
    ['[fence#node2]\nagent = ipmi lan\n', 'HA_CONF_BAD_VALUE'],
    ['[fence#node2]\nagent = ../fence_x\n', 'HA_CONF_BAD_VALUE'],
    ['[fence#node2]\nagent = fence_x\ncommand = /a\n', 'HA_CONF_FENCE_METHOD'],
    ['[fence#node2]\nagent = fence_x\nstatus = /a\n', 'HA_CONF_FENCE_METHOD'],
    ['[fence#node2]\nagent = fence_x\noption = off\n', 'HA_CONF_FENCE_METHOD'],
    ['[fence#node2]\ncommand = /a\nverify = exit\nstatus = /b\n', 'HA_CONF_FENCE_METHOD'],
    ['[fence#node2]\ncommand = /a\nstatus = /b\naction = reboot\n', 'HA_CONF_FENCE_METHOD'],
    ['[fence#node2]\ncommand = poweroff\nstatus = /b\n', 'HA_CONF_RELATIVE_PATH'],
    ['[fence#node2]\ncommand = yes\nstatus = /b\n', 'HA_CONF_BAD_VALUE'],
    ['[fence#node2]\ncommand = /a | b\nstatus = /b\n', 'HA_CONF_SHELL'],
    [
      '[fence#node2]\nagent = fence_x\n[fence#node2.1]\nagent = fence_x\n',
      'HA_CONF_DUPLICATE_SECTION',
    ],
  ])('%j is refused', (text, code) => {
    const {config, findings} = parse({'cluster.conf': fenced(text)});
    expect(config).toBeNull();
    expect(findings.map((finding) => finding.code)).toContain(code);
  });

  it('show no password in any finding', () => {
    const text = agents.replace('passwd =', 'passwd@node1 =').replace('action', 'option');
    const {findings} = parse({'cluster.conf': text}, {clusterFileMode: 0o644});
    expect(findings).not.toEqual([]);
    expect(render(findings)).not.toContain('hid # den');
  });
});

describe('an agent whose "off" does not say that a node has no power', () => {
  const data = {'web.conf': webService.replace('[app#1]', 'class = data\n[app#1]')};
  const both = (agent: string): string =>
    fenced(`[fence#node1]\nagent = ${agent}\n[fence#node2]\nagent = ${agent}\n`);

  it.each([
    ['fence_scsi\ndevices = /dev/sdb'],
    ['/opt/agents/fence_mpath\nkey = 1'],
    ['fence_crosslink'],
    ['fence_azure_arm\nnetwork-fencing = 1'],
    ['fence_virsh\nmissing_as_off = yes'],
  ])('%j is told of, and nothing is promised by it', (agent) => {
    const {config, findings} = parse({...data, 'cluster.conf': both(agent)});
    const codes = findings.map(({code}) => code);
    expect(codes.filter((code) => code === 'HA_CONF_FENCE_UNFIT')).toHaveLength(2);
    expect(codes).toContain('HA_CONF_PROOF_MISSING');
    expect(config!.fences).toEqual([]);
    expect(gradeOf(config!)).toBe('D');
  });

  it('is not missed on a third node that can not run the service', () => {
    const three = both('fence_ipmilan')
      .replace('nodes = node1 node2', 'nodes = node1 node2 node3')
      .replace('10.0.0.2\n', '10.0.0.2\naddress@node3 = 10.0.0.3\n');
    const isMissing = (nodes: string): boolean => {
      const web = data['web.conf'].replace('node1 node2', nodes);
      const {findings} = parse({'cluster.conf': three, 'web.conf': web});
      return findings.some(({code}) => code === 'HA_CONF_PROOF_MISSING');
    };
    expect(['node1 node2', 'node1 node3'].map(isMissing)).toEqual([false, true]);
  });

  it('is found by its own word too, where it was asked', () => {
    const unfit = 'fence_new proves nothing: it leaves it running';
    const facts = {
      nodeName: 'node1',
      fencePrograms: new Map([['fence_new', {fault: '', parameters: [], unfit}]]),
    };
    const {config, findings} = parse({...data, 'cluster.conf': both('fence_new')}, facts);
    expect(render(findings)).toContain(unfit);
    expect(takeoverOf(config!, 'data').possible).toBe(false);
    const unasked = accept({...data, 'cluster.conf': both('fence_new')});
    expect(takeoverOf(unasked, 'data').possible).toBe(true);
    expect(config!.digest).toBe(unasked.digest);
  });

  it('is none with those switches turned off', () => {
    const text = both('fence_virsh\nmissing_as_off = 0');
    expect(accept({'cluster.conf': text}).fences).toHaveLength(2);
  });
});

it('test_interval is no parameter of the agent, and the nodes need not agree on it', () => {
  const read = (line: string) =>
    accept({'cluster.conf': fenced(`[fence#node2]\nagent = fence_x\n${line}\n`)});
  const {fences, digest} = read('test_interval = 1h');
  expect(fences).toMatchObject([{testIntervalMs: 3_600_000, method: {parameters: new Map()}}]);
  expect(digest).toBe(read('').digest);
});

describe('the time-out of an agent', () => {
  const one = (lines: string): string => fenced(`[fence#node2]\n${lines}\n`);
  const timeoutOf = (lines: string): number =>
    accept({'cluster.conf': one(lines)}).fences[0]!.timeoutMs;

  it('is what its own time-outs add up to, with those that are written', () => {
    expect(timeoutOf('agent = fence_aws')).toBe(68_000);
    expect(timeoutOf('agent = fence_azure_arm\npower_timeout = 300')).toBe(308_000);
    expect(timeoutOf('agent = fence_ibmz\npower_timeout = 3000')).toBe(600_000);
    expect(timeoutOf('command = /opt/off\nstatus = /opt/status')).toBe(20_000);
  });

  it('is told of where it is shorter, by what this host has installed too', () => {
    const facts = (power: number) => ({
      nodeName: 'node1',
      fencePrograms: new Map([
        ['fence_aws', {fault: '', parameters: [], seconds: {power_timeout: power}}],
      ]),
    });
    const told = (timeout: string, power: number) =>
      parse({'cluster.conf': one(`agent = fence_aws${timeout}`)}, facts(power))
        .findings.filter(({code}) => code === 'HA_CONF_FENCE_TIMEOUT')
        .map(({hint}) => hint);
    expect(told('', 60)).toEqual([]);
    expect(told('\ntimeout = 20s', 60)).toEqual(['Write timeout = 1m8s.']);
    expect(told('', 200)).toEqual(['Write timeout = 3m20s.']);
  });

  it('that nobody wrote leaves the digest as an older version has it', () => {
    const digest = (lines: string): string => accept({'cluster.conf': one(lines)}).digest;
    expect(digest('agent = fence_aws')).toBe(digest('agent = fence_aws\ntimeout = 20s'));
    expect(digest('agent = fence_aws')).not.toBe(digest('agent = fence_aws\ntimeout = 68s'));
  });
});

describe('fencing of every node', () => {
  const every = (delay: string): string =>
    fenced(
      ['node1', 'node2']
        .map((node) => `[fence#${node}]\nagent = fence_x\ntimeout = 10s\n${delay}`)
        .join(''),
    );
  const data = {'web.conf': webService.replace('[app#1]', 'class = data\n[app#1]')};

  it('proves what class data needs, and its worst case has every try', () => {
    const config = accept({...data, 'cluster.conf': every('')});
    const takeover = takeoverOf(config, 'data');
    expect(takeover).toMatchObject({possible: true, proof: 'P4', source: 'fencing'});
    // Silence 5.05 s, delay 10 s + 2.05 s, two tries of 10 s, and the stall bound.
    expect(takeover.worstMs).toBe(5_050 + 12_050 + 20_000 + 1_000);
    expect(gradeOf(config)).toBe('B');
  });

  it.each([
    ['all pass their tests', {}, 'P4'],
    ['the device fails its test', {hasFence: false}, 'P2'],
    ['this node may be the one that is cut off', {isConnected: false}, 'P2'],
    ['this node can not use the disk', {badDiskCount: 1}, 'P1'],
  ])('counts as the judge would count it if %s', (_title, change, proof) => {
    const text = `${every('')}[hb#3]\ntype = disk\ndevice = /dev/shared\n`;
    const means = {...allMeans, ...change};
    const takeover = takeoverOf(accept({...data, 'cluster.conf': text}), 'data', {means});
    expect(takeover).toMatchObject({proof, possible: proof === 'P4'});
  });

  it('is grade A together with a lease and a watchdog', () => {
    const text = `${every('')}[hb#3]\ntype = disk\ndevice = /dev/shared\n[watchdog]\n`;
    expect(gradeOf(accept({...data, 'cluster.conf': text}))).toBe('A');
  });

  it('warns of a delay in which the other node is not off yet', () => {
    const rows = (delay: string) =>
      inequalities({
        ...accept({'cluster.conf': every(delay)}),
        place: {file: 'cluster.conf', line: 0},
      }).filter(({id}) => id === 'I11');
    expect(rows('').map(({status}) => status)).toEqual(['OK', 'OK']);
    expect(rows('delay = 5s\n')[0]).toMatchObject({status: 'WARN', leftMs: 5_000, rightMs: 12_050});
  });

  it('of some nodes is no proof for a service of all', () => {
    const text = every('').replace(/\[fence#node2\][^]*$/, '');
    expect(takeoverOf(accept({'cluster.conf': text}), 'data').possible).toBe(false);
  });
});
