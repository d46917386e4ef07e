import {describe, expect, it} from 'vitest';
import {takeoverOf} from '../../src/config/times/takeover.ts';
import {serviceClasses} from '../../src/config/types.ts';
import type {ClusterConfig} from '../../src/config/types.ts';
import {forecastService} from '../../src/operator/forecast/play.ts';
import type {FaultForecast} from '../../src/operator/forecast/types.ts';
import {page} from '../docs/pages.ts';
import {accept, twoLinks, webService, withDisk, wrap} from '../config/support.ts';

const withWatchdog = `${withDisk}[watchdog]\nmode = required\n`;

function configured(text: string, serviceClass = 'exclusive'): ClusterConfig {
  const service = webService.replace('[app#1]', `class = ${serviceClass}\n[app#1]`);
  return accept({'cluster.conf': text, 'web.conf': service});
}

function faultsOf(text: string, serviceClass?: string): readonly FaultForecast[] {
  const config = configured(text, serviceClass);
  return forecastService(config, config.services[0]!, new Set()).faults;
}

function faultOf(text: string, fault: string, serviceClass?: string): FaultForecast {
  return faultsOf(text, serviceClass).find((one) => one.fault === fault)!;
}

describe('the forecast of a fault', () => {
  it('says what becomes of each class with links, a disk, and a watchdog', () => {
    const table = [twoLinks, withDisk, withWatchdog].flatMap((text) =>
      serviceClasses.map((serviceClass) =>
        [serviceClass, ...faultsOf(text, serviceClass).map(({outcome}) => outcome)].join(' '),
      ),
    );
    expect([
      faultsOf(twoLinks)
        .map(({fault}) => fault)
        .join(' '),
      ...table,
    ]).toMatchInlineSnapshot(`
      [
        "power-loss panic daemon-crash network-cut disk-loss isolation arbiter-loss pause clients",
        "none moves moves split split absent absent absent split absent",
        "address moves moves split split absent absent absent split absent",
        "exclusive down down stays stays absent absent absent stays absent",
        "data down down stays stays absent absent absent stays absent",
        "none moves moves split stays stays split absent split absent",
        "address moves moves split stays stays split absent split absent",
        "exclusive moves moves moves stays stays moves absent split absent",
        "data down down stays stays stays stays absent stays absent",
        "none moves moves split stays stays split absent split absent",
        "address moves moves split stays stays split absent split absent",
        "exclusive moves moves moves stays stays moves absent split absent",
        "data moves moves moves stays stays moves absent moves absent",
      ]
    `);
  });

  it('counts on the ping targets of the node that is left', () => {
    const {moments} = faultOf(`${twoLinks}[ping]\ntargets = 192.0.2.1\n`, 'power-loss', 'address');
    expect(moments.map(({text}) => text).join('\n')).toContain('ping targets');
  });

  it('plays the shot of each node where they can switch each other off', () => {
    const section = (node: string): string => `[fence#${node}]\ncommand = /o\nstatus = /s\n`;
    const fences = section('node1') + section('node2');
    const table = [twoLinks, withDisk].flatMap((text) =>
      serviceClasses.map((serviceClass) =>
        [serviceClass, ...faultsOf(text + fences, serviceClass).map(({outcome}) => outcome)].join(
          ' ',
        ),
      ),
    );
    expect(table).toMatchInlineSnapshot(`
      [
        "none moves moves split split absent absent absent split absent",
        "address moves moves split split absent absent absent split absent",
        "exclusive moves moves moves stays absent absent absent moves absent",
        "data moves moves moves stays absent absent absent moves absent",
        "none moves moves split stays stays split absent split absent",
        "address moves moves split stays stays split absent split absent",
        "exclusive moves moves moves stays stays moves absent split absent",
        "data moves moves moves stays stays moves absent moves absent",
      ]
    `);
    const cut = faultOf(twoLinks + fences, 'network-cut');
    expect(cut.summary).toBe('It stays on node1, which powers node2 off.');
    const off = faultOf(twoLinks + fences, 'daemon-crash').moments.map(({text}) => text);
    expect(off).toMatchSnapshot();
  });

  it.each([twoLinks, withDisk, withWatchdog])('takes as long as `ha check` says', (text) => {
    for (const serviceClass of serviceClasses) {
      const config = configured(text, serviceClass);
      const {worstMs} = takeoverOf(config, serviceClass);
      const {start} = faultOf(text, 'power-loss', serviceClass);
      const mostMs = worstMs === null ? null : Math.ceil(worstMs * 1.0005);
      expect(start?.untilMs ?? null, serviceClass).toBe(mostMs);
    }
  });

  it('shows a node without links and disk stopping before the other one starts', () => {
    const {moments, summary} = faultOf(withDisk.replace('[hb#1]', 'lease = long\n$&'), 'isolation');
    const lines = moments.map(({fromMs, untilMs, node, text}) =>
      wrap(text, `${fromMs} to ${untilMs} ${node} `).join('\n'),
    );
    expect([...lines, ...wrap(summary, '')]).toMatchSnapshot();
  });

  it('says why a service stays down, and what to type', () => {
    expect(wrap(faultOf(twoLinks, 'power-loss').summary, '')).toMatchSnapshot();
    const manual = faultOf(withDisk.replace('name = blue', 'takeover = manual'), 'power-loss');
    expect(wrap(manual.summary, '')).toMatchSnapshot();
  });

  it('counts a watchdog for less where it may be paused with its machine', () => {
    const config = configured(withWatchdog, 'data');
    const weak = new Set(config.nodes);
    const [death] = forecastService(config, config.services[0]!, weak).faults;
    expect(death).toMatchObject({outcome: 'down', start: null, proof: null});
  });

  it('has nothing to play for a service with one node', () => {
    const service = webService.replace('nodes = node1 node2', 'nodes = node1');
    const config = accept({'cluster.conf': twoLinks, 'web.conf': service});
    expect(forecastService(config, config.services[0]!, new Set())).toMatchObject({
      contender: null,
      faults: [],
    });
  });

  it('is on the page of the commands, fault by fault', () => {
    const [, below = ''] = page('docs/reference/command-details.md').text.split(
      '| fault | what happens |\n',
    );
    const rows = below.slice(0, below.indexOf('\n\n')).split('\n').slice(1);
    const names = rows.map((row) => row.split('|')[1]!.trim());
    expect(names).toEqual(faultsOf(withDisk).map(({fault}) => `\`${fault}\``));
  });
});
