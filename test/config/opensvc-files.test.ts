/**
 * Service files of OpenSVC's own guides: a failover pair of 1.9 with comments behind its values, a
 * replicated service with values per node, and a clone resource with every generic key written out.
 * What this version can not run is refused by name; everything else is understood.
 */

import {describe, expect, it} from 'vitest';
import {evaluateService} from '../../src/config/edit/service-values.ts';
import type {ServiceConfig} from '../../src/config/types.ts';
import {accept, filesOf, gettingStarted as pair, parse, render, twoLinks} from './support.ts';

const own = (file: string, text: string): string =>
  render(
    parse({'cluster.conf': twoLinks, [file]: text}).findings.filter((one) => one.file === file),
  );

const replicated = `[DEFAULT]
nodes = node1 node2

[sync#1]
type = hp3par
mode = async
array@node1 = hp3par1.opensvc.com
array@node2 = hp3par2.opensvc.com
rcg@node1 = MYRCG
rcg@node2 = MYRCG.r12345
sync_max_delay = 5
`;

const actions = 'unprovision provision start stop sync_nodes sync_drp sync_resync sync_update';
const clone = [
  '[DEFAULT]',
  'nodes = node1 node2',
  '[app#0]',
  'start = /bin/true',
  'check = /bin/true',
  ...actions
    .split(' ')
    .flatMap((action) => [
      `pre_${action} = /opt/hook`,
      `post_${action} = /opt/hook`,
      `blocking_pre_${action} = /opt/hook`,
      `blocking_post_${action} = /opt/hook`,
    ]),
  ...`${actions} sync_break`.split(' ').map((action) => `${action}_depends =`),
  'restart = 0',
  'tags = foo',
  'subset = foo',
  'monitor = False',
  'disable = False',
  'optional = False',
  'schedule = ["00:00-01:00@61 mon", "02:00-03:00@61 tue-sun"]',
  'sync_max_delay = 1440',
  '',
].join('\n');

/** The service of `svc1.env`, between two arrays of our own. */
function copiesOnly(text: string): ServiceConfig {
  const arrays = ['hp3par1.opensvc.com', 'hp3par2.opensvc.com'].map(
    (name) => `[array#${name}]\ntype = hp3par\nmethod = cli\npwf = /etc/ha/array.pwf\n`,
  );
  const files = {'cluster.conf': `${twoLinks}${arrays.join('')}`, 'svc1.env': text};
  return accept(files).services[0]!;
}

describe('the failover pair of the getting started guide', () => {
  it('is understood, comments and all', () => {
    expect(own('p26.opensvc.com.env', pair)).toMatchSnapshot();
  });

  it('is read on each node as it is meant', () => {
    const files = filesOf({'cluster.conf': twoLinks, 'p26.opensvc.com.env': pair});
    const sections = evaluateService(files, 'p26.opensvc.com', 'node2');
    const values = Object.fromEntries(
      sections.flatMap(({name, keys}) => keys.map(({key, value}) => [`${name}.${key}`, value])),
    );
    expect(values).toMatchObject({
      'DEFAULT.env': 'TST',
      'DEFAULT.nodes': 'node1 node2',
      'ip#0.ipname': 'p26.opensvc.com',
      'ip#0.disable': 'False',
      'vg#0.name': 'vgsvc1',
      'fs#0.type': 'ext3',
      'fs#0.dev': '/dev/mapper/vgsvc1-lvappsvc1',
    });
  });
});

describe('the replicated service', () => {
  it('has another group on each node', () => {
    const files = filesOf({'cluster.conf': twoLinks, 'svc1.env': replicated});
    const of = (node: string): object =>
      Object.fromEntries(
        evaluateService(files, 'svc1', node)[1]!.keys.map(({key, value}) => [key, value]),
      );
    expect(of('node1')).toMatchObject({array: 'hp3par1.opensvc.com', rcg: 'MYRCG'});
    expect(of('node2')).toMatchObject({array: 'hp3par2.opensvc.com', rcg: 'MYRCG.r12345'});
  });

  it('says by a flag where it is, as copies alone are neither up nor down', () => {
    const {name, resources, orchestrate} = copiesOnly(replicated);
    expect([name, orchestrate]).toEqual(['svc1', 'no']);
    expect(resources.map(({rid, type}) => `${rid} ${type}`)).toEqual([
      'sync#1 sync.hp3par',
      'fs#i0 fs.flag',
    ]);
    expect(copiesOnly(replicated.replace('\n\n', '\norchestrate = ha\n')).orchestrate).toBe('ha');
  });
});

describe('the service that drives clones', () => {
  const lines = `[DEFAULT]
nodes = node1 node2

[sync#0]
type = symclone
consistent = True
symid = 000190300001
pairs = 00b60:00B61 00B62:00B63
precopy = True
sync_max_delay = 1440
schedule = ["00:00-01:00@61 mon", "02:00-03:00@61 tue-sun"]
`;

  it('is read with its pairs', () => {
    const {resources, serviceClass} = copiesOnly(lines);
    expect(serviceClass).toBe('data');
    expect(resources[0]).toMatchObject({
      type: 'sync.symclone',
      symid: '000190300001',
      pairs: [
        {source: '00B60', target: '00B61'},
        {source: '00B62', target: '00B63'},
      ],
      delayMs: 86_400_000,
    });
  });

  const named = 'symid = 000190300001\npairs = 00b60:00B61 00B62:00B63\n';
  const grouped = lines.replace(
    named,
    'symdg = DGCVI\nsymdevs = 000190300001:0b61 000190300001:0B63\n',
  );

  it('is read with its device group, as OpenSVC 1.5 writes it', () => {
    expect(copiesOnly(grouped).resources[0]).toMatchObject({
      symid: '000190300001',
      pairs: [],
      group: {name: 'DGCVI', clones: ['0B61', '0B63']},
    });
  });

  it.each([
    ['DGCVI', '-f', '"symdg" must be the name of a device group, but is "-f"'],
    [
      '000190300001:0B63',
      '0B63',
      '"symdevs" contains "0B63", but each entry must have the form SYMID:CLONE, ' +
        'and all entries must have the same SYMID',
    ],
    [
      '000190300001:0B63',
      '2:0B63',
      '"symdevs" contains "2:0B63", but each entry must have the form SYMID:CLONE, ' +
        'and all entries must have the same SYMID',
    ],
  ])('is refused with %j as %j in a group', (old, replacement, message) => {
    const said = own('svc1.env', grouped.replace(old, replacement)).replaceAll(/\s+/g, ' ');
    expect(said).toContain(message);
  });

  it.each([
    ['symid = 000190300001\n', '', '[sync#0] lacks the key "symid"'],
    ['000190300001', 'foo', '"symid" must be the ID of a Symmetrix array, but is "foo"'],
    ['pairs = 00b60:00B61 00B62:00B63\n', '', '[sync#0] lacks the key "pairs"'],
    [
      '00B62:00B63',
      '00B62',
      'each entry of "pairs" must be two device numbers in the form SOURCE:CLONE, but one is ' +
        '"00B62"',
    ],
    ['00B62:00B63', '00B62:00B61', 'the key "pairs" lists the clone 00B61 twice'],
  ])('is refused with %j as %j', (old, replacement, message) => {
    const said = own('svc1.env', lines.replace(old, replacement)).replaceAll(/\s+/g, ' ');
    expect(said).toContain(message);
  });
});

describe('the service over SRDF', () => {
  const lines = `[DEFAULT]
nodes = node1 node2

[sync#0]
type = symsrdfs
symid@node1 = 000190300001
symid@node2 = 000190300002
symdg = DG1
rdfg = 5
`;

  it('is read with its device group', () => {
    const {resources, serviceClass} = copiesOnly(lines);
    expect(serviceClass).toBe('data');
    expect(resources[0]).toMatchObject({
      type: 'sync.symsrdfs',
      symid: '000190300001',
      group: 'DG1',
      rdfGroup: 5,
    });
  });

  it.each([
    ['symdg = DG1\n', '', '[sync#0] lacks the key "symdg" for node1'],
    ['DG1', 'DG1;reboot', '"symdg" must be the name of a device group, but is "DG1;reboot"'],
    ['000190300001', 'foo', '"symid" must be the ID of a Symmetrix array, but is "foo"'],
    ['rdfg = 5', 'rdfg = five', '"rdfg" must be'],
  ])('is refused with %j as %j', (old, replacement, message) => {
    const said = own('svc1.env', lines.replace(old, replacement)).replaceAll(/\s+/g, ' ');
    expect(said).toContain(message);
  });
});

describe('a resource with every generic key', () => {
  it('has no key that is not known', () => {
    const {findings} = parse({'cluster.conf': twoLinks, 'svc.conf': clone});
    const said = findings
      .filter(({file, code}) => file === 'svc.conf' && code !== 'HA_CONF_PROOF_MISSING')
      .map(({line, code}) => `${clone.split('\n')[line - 1]!.split(' ')[0]!} ${code}`);
    expect(said.filter((text) => text.endsWith('HA_CONF_NOT_SUPPORTED'))).toHaveLength(0);
    expect(said.filter((text) => text.endsWith('HA_CONF_NOT_USED'))).toHaveLength(26);
    expect(said).toHaveLength(26);
  });
});
