import {describe, expect, it} from 'vitest';
import {addService} from '../../src/config/edit/openha.ts';
import {namedPaths} from '../../src/config/parse.ts';
import {
  accept,
  filesOf,
  openhaFiles,
  parse,
  render,
  twoLinks,
  webService,
  withDisk,
} from './support.ts';

const lines = (count: number): string =>
  Array.from({length: count}, (_, n) => `s${n} /opt/s${n} node1 node2 /bin/true\n`).join('');

describe('the limits', () => {
  it('allow 1,024 services and refuse one more', () => {
    expect(accept({...openhaFiles, services: lines(1_024)}).services).toHaveLength(1_024);
    const {findings} = parse({...openhaFiles, services: lines(1_025)});
    expect(render(findings)).toMatchSnapshot();
    const web = {name: 'x', script: '/x', primary: 'node1', secondary: 'node2', check: '/bin/true'};
    expect(addService(lines(1_024), web)).toMatchObject({error: {code: 'HA_CONF_TOO_MANY'}});
  });

  it('count the lines of a file as an editor does', () => {
    const {findings} = parse({...openhaFiles, services: '#\n'.repeat(10_001)});
    expect(render(findings)).toContain('too many lines: 10001 (limit: 10000)\n');
  });

  it('refuse a folder with more than 128 launchers', () => {
    const launchers = Array.from({length: 129}, (_, n) => [`web.d/C${n}x`, '']);
    const {findings} = parse({
      'cluster.conf': withDisk,
      'web.conf': '[DEFAULT]\nnodes = node1 node2\n',
      'web.d/': '',
      ...(Object.fromEntries(launchers) as Record<string, string>),
    });
    expect(render(findings)).toMatchSnapshot();
  });

  it('keep a finding about many services short', () => {
    const {findings} = parse({
      'cluster.conf': `${twoLinks}[hb#3]\ntype = multicast\n`,
      'services': lines(5),
    });
    expect(render(findings)).toMatchSnapshot();
  });
});

describe('what is known and not used', () => {
  it("is named: OpenHA's logfacility, and values for nodes of a disaster site", () => {
    const {config, findings} = parse({
      ...openhaFiles,
      'logfacility': 'local0\n',
      'web.conf': `${webService}disable@drpnodes = yes\n`,
    });
    expect(config).not.toBeNull();
    expect(render(findings)).toMatchSnapshot();
  });
});

describe('the paths that the host is asked about', () => {
  const nobodyInParticular = {
    user: null,
    group: null,
    umask: null,
    cwd: null,
    environment: new Map(),
    limits: new Map(),
  };

  it("are this node's devices, scripts, commands and launchers, and no stand-in for none", () => {
    const texts = {
      ...openhaFiles,
      'cluster.conf': '[hb#1]\ntype = disk\ndevice@node1 = /dev/a\ndevice@node2 = /dev/b\n',
      'web.conf': `${webService}[app#2]\nstart = /opt/two --on\ndisable@node2 = yes\n`,
      'old.env': '[DEFAULT]\nnodes = node1 node2\n',
      'old.d/': '',
      'old.d/S1a': '',
      'old.d/readme': '',
    };
    const ownFiles = [
      '/etc/ha',
      ...Object.keys(texts)
        .filter((name) => !name.includes('/'))
        .map((name) => `/etc/ha/${name}`),
      '/etc/ha/secret.key',
    ];
    expect(namedPaths(filesOf(texts, {nodeName: 'node2'}))).toEqual({
      deciding: [
        ...ownFiles,
        '/etc/opensvc/p26.opensvc.com.cluster',
        '/etc/ha/old.d',
        '/etc/ha/old.d/S1a',
        '/opt/web/ctl',
      ],
      things: [],
      devices: ['/dev/b', '/dev/mapper/14f504e46494c45526967724d32682d553243692d4f336a4c'],
      scripts: [
        '/etc/opensvc/p26.opensvc.com.cluster',
        '/etc/ha/old.d',
        '/etc/ha/old.d/S1a',
        '/opt/web/ctl',
      ],
      programs: [],
      commands: [{program: '/opt/web/ctl', runAs: nobodyInParticular}],
      agents: [],
      units: [],
      stored: [],
      texts: [],
      hasHolds: false,
      addressed: [],
      watchdog: null,
      fencePrograms: [],
      passwordFiles: [],
      credentials: [],
      databases: [],
      drbd: [],
    });
    expect(namedPaths(filesOf(texts, {nodeName: 'node3'}))).toEqual({
      deciding: ownFiles,
      things: [],
      devices: [],
      scripts: [],
      programs: [],
      commands: [],
      agents: [],
      units: [],
      stored: [],
      texts: [],
      hasHolds: false,
      addressed: [],
      watchdog: null,
      fencePrograms: [],
      passwordFiles: [],
      credentials: [],
      databases: [],
      drbd: [],
    });
  });
});
