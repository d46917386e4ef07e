/** What holds a service back ends by itself, and a service that is down is never OK. */

import {describe, expect, it} from 'vitest';
import {causesOf} from '../../src/operator/alerts/causes.ts';
import type {DaemonView} from '../../src/operator/control/daemon-view.ts';
import {headline} from '../../src/operator/status/headline.ts';
import {Stage} from './stage.ts';

function play(cluster: string, service: string, lines: string): Stage {
  const boots = `boot node1; boot node2${cluster === 'nodes=3' ? '; boot node3' : ''}`;
  const text = `cluster ${cluster}; service web ${service}; ${boots}; run 20s; ${lines}`;
  return new Stage(text.replaceAll('; ', '\n'));
}

const seen = (stage: Stage, node = 'node1'): DaemonView => stage.view(node) as DaemonView;
const states = (stage: Stage): string =>
  seen(stage)
    .services[0]!.instances.map(({state}) => state)
    .join(' ');
const level = (stage: Stage, node = 'node1'): string => headline(seen(stage, node), null).level;
const stops = ({records}: Stage): number =>
  records.filter(({kind, data}) => kind === 'plan' && data['kind'] === 'stop').length;

describe('a failed stop', () => {
  const failing = 'script node1 web stop fail; ha node1 switch web --to node2; run 3s';
  const mended = 'script node1 web stop ok';

  it('that ends late is noticed, and the switch goes on to its target', () => {
    const third = failing.replace('node2', 'node3');
    const stage = play('nodes=3', 'monitor=0ms', `${third}; die node1 web; run 4s`);
    expect([states(stage), stops(stage)]).toEqual(['STOPPED STOPPED STARTED', 1]);
  });

  it('is repeated with growing pauses, in the same state, until it succeeds', () => {
    const stage = play('', '', `${failing}; run 2m`);
    const entered = stage.records.filter(({data}) => data['to'] === 'STOP_FAILED');
    expect([states(stage), stops(stage), entered.length]).toEqual(['STOP_FAILED STOPPED', 4, 1]);
    stage.do(mended);
    stage.run(60_000);
    expect([states(stage), level(stage)]).toEqual(['STOPPED STARTED', 'OK']);
  });

  it('of a restart is followed by the start, whatever orchestrate says', () => {
    const restart = 'script node1 web stop fail; ha node1 restart web; run 3s';
    const started = 'ha node1 start web; run 5s';
    const stage = play('', 'orchestrate=no', `${started}; ${restart}; ${mended}; run 20s`);
    expect(states(stage)).toBe('STARTED STOPPED');
  });

  it.each([
    ['with stop_failed = latch', 'stopfailed=latch', failing],
    ['during a freeze', '', `${failing}; ha node1 freeze web`],
    ['while a process hangs in the kernel', '', `${failing.replace('fail', 'stuck')}; run 20s`],
  ])('is not repeated %s', (_, cluster, lines) => {
    const stage = play(cluster, '', `${lines}; run 10m`);
    expect([states(stage), stops(stage)]).toEqual(['STOP_FAILED STOPPED', 1]);
  });
});

it('the mark of a failed start ends after five minutes', () => {
  const failed = 'script node2 web start fail; ha node1 switch web; run 4m';
  const stage = play('', '', failed);
  expect([states(stage), level(stage)]).toEqual(['STARTED STOPPED', 'NOT READY']);
  stage.run(70_000);
  expect(level(stage)).toBe('OK');
});

it.each(['', 'damping=4m'])('with %j, no takeover after an expired lease is damped', (cluster) => {
  const taken = 'crash node1; run 20s; boot node1; run 20s';
  const back = 'script node2 web start refuse; die node2 web; run 15s; script node2 web start ok';
  const lines = `${taken}; ${back}; run 20s; crash node1; run 30s`;
  const stage = play(cluster, 'restarts=0', lines);
  expect(seen(stage, 'node2').services[0]!.owner).toBe('node2');
});

describe('a service that does not run', () => {
  const started = 'ha node1 start web; run 5s';
  const reboot = 'crash node1; run 5s; boot node1';
  it.each([
    ['before its first start by command', 'no', 'run 1s', 'OK'],
    ['after a reboot, with orchestrate = no', 'no', `${started}; ${reboot}`, 'DOWN'],
    ['after ha stop, with orchestrate = no', 'no', `${started}; ha-all node1 stop web`, 'FROZEN'],
    ['after ha stop', 'ha', 'ha-all node1 stop web', 'FROZEN'],
    ['after a reboot during a freeze', 'ha', `ha-all node1 freeze web; run 5s; ${reboot}`, 'DOWN'],
  ])('%s', (_, orchestrate, lines, expected) => {
    const stage = play('', `orchestrate=${orchestrate}`, `${lines}; run 1m`);
    for (const node of ['node1', 'node2']) {
      const alerts = causesOf(seen(stage, node))!.filter(({kind}) => kind === 'DOWN');
      expect(level(stage, node)).toBe(expected);
      expect(alerts.map(({severity}) => severity)).toEqual(expected === 'DOWN' ? ['critical'] : []);
    }
  });
});
