import {readFileSync} from 'node:fs';
import {describe, expect, it} from 'vitest';
import {initialClusterConf} from '../../src/config/edit/initial.ts';
import {parse, render, withDisk} from './support.ts';

const conf = new URL('../../conf/', import.meta.url);
const read = (name: string): string => readFileSync(new URL(name, conf), 'utf8');

const two = {nodes: ['node1', 'node2']};

describe('the configuration that ha init writes', () => {
  it('is accepted as it is, and asks for a second heartbeat', () => {
    const {config, findings} = parse({'cluster.conf': initialClusterConf(two)});
    expect(config?.nodes).toEqual(['node1', 'node2']);
    expect(findings.map(({code}) => code)).toEqual(['HA_CONF_SINGLE_LINK']);
  });

  it('is complete where its comments are taken for lines', () => {
    const text = initialClusterConf({nodes: ['node1', 'node2', 'node3']});
    const open = text.replaceAll(/^# (?=\[|\w+(?:@\w+)? = )/gm, '');
    const {config, findings} = parse({'cluster.conf': open});
    expect(render(findings)).toBe('');
    expect(config?.links.map(({id, kind}) => `${id} ${kind}`)).toEqual([
      'hb#1 multicast',
      'hb#2 unicast',
    ]);
    expect([...config!.disks[0]!.slotBlock.values()]).toEqual([0, 64, 128]);
    expect(config!.fences.map(({node}) => node)).toEqual(config!.nodes);
    expect(config!.witness?.endpoints).toHaveLength(3);
    expect(config!.watchdogs.size).toBe(3);
    expect(config!.pings.size).toBe(3);
  });

  it('has a heartbeat for each interface, and the disk', () => {
    const choice = {...two, interfaces: ['eth0', 'eth1'], disk: '/dev/disk/by-id/wwn-0x1'};
    const {config, findings} = parse({'cluster.conf': initialClusterConf(choice)});
    expect(render(findings)).toBe('');
    const links = config!.links.map(({id, ends}) => `${id} ${[...ends.values()][1]!.iface}`);
    expect(links).toEqual(['hb#1 eth0', 'hb#2 eth1']);
    expect([...config!.disks[0]!.device.values()]).toEqual([choice.disk, choice.disk]);
  });

  it("names neither nodes nor heartbeats beside OpenHA's files", () => {
    const openha = {nodes: read('openha/nodes'), monitor: read('openha/monitor')};
    const alone = parse(openha);
    const text = initialClusterConf({...two, openha: ['nodes', 'monitor']});
    const {config, findings} = parse({...openha, 'cluster.conf': text});
    expect(render(findings)).toBe('');
    expect(config!.nodes).toEqual(alone.config!.nodes);
    expect(config!.links).toEqual(alone.config!.links);
  });

  it('is the example that is shipped', () => {
    expect(read('cluster.conf.example')).toBe(initialClusterConf(two));
  });
});

describe('the examples that are shipped', () => {
  it('hold a service file without a finding of its own', () => {
    const {config, findings} = parse({
      'cluster.conf': withDisk,
      'web.conf': read('SERVICE.conf.example'),
    });
    expect(config?.services[0]?.resources.length).toBeGreaterThan(1);
    expect(render(findings.filter(({file}) => file === 'web.conf'))).toBe('');
  });

  it("hold OpenHA's three files without a finding", () => {
    const names = ['nodes', 'monitor', 'services'];
    const texts = Object.fromEntries(names.map((name) => [name, read(`openha/${name}`)]));
    const {config, findings} = parse(texts);
    expect(render(findings)).toBe('');
    expect(config?.services).toHaveLength(1);
  });
});
