/** `ha simulate` with faults: the operator's own configuration, in memory. */

import {randomBytes} from 'node:crypto';
import {mkdirSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {describe, expect, test} from 'vitest';
import {Place} from './cli.ts';

const files = {
  'cluster.conf': `[cluster]
name = blue
nodes = node1 node2
[hb#1]
type = multicast
iface = lo
[hb#2]
type = multicast
iface = lo
`,
  'web.conf': `[DEFAULT]
nodes = node1 node2
class = address
[app#1]
script = /bin/true
start = yes
stop = yes
check = yes
`,
  'secret.key': `1 ${randomBytes(32).toString('hex')}\n`,
};

function configured(change: Readonly<Record<string, string>> = {}): Place {
  const place = new Place();
  const conf = place.env['HA_CONF']!;
  mkdirSync(conf);
  for (const [name, text] of Object.entries({...files, ...change})) {
    writeFileSync(join(conf, name), text, {mode: 0o600});
  }
  return place;
}

const outcomeOf = (stdout: string): string =>
  stdout.slice(stdout.indexOf('\nsimulated state after '));

describe('a fault played on a configuration', () => {
  test('says step by step what the nodes do, and what becomes of the service', async () => {
    const {exit, stdout, stderr} = await configured().ha(['simulate', '--power-off', 'node1']);
    expect({exit, stderr}).toEqual({exit: 0, stderr: ''});
    await expect(stdout).toMatchFileSnapshot('simulated/power-off.txt');
  });

  test('moves a service with a task as one without', async () => {
    const task = '[task#1]\ncommand = /bin/true\n';
    const place = configured({'web.conf': `${files['web.conf']}${task}`});
    const {exit, stdout} = await place.ha(['simulate', '--power-off', 'node1']);
    expect(outcomeOf(stdout)).toContain('web: node1 -> node2, down for');
    expect(exit).toBe(0);
  });

  test('is the same again, to the byte', async () => {
    const place = configured();
    const line = ['simulate', '--cut', 'all=20s@5s', '--pause', 'node2=3s'];
    expect(await place.ha(line)).toEqual(await place.ha(line));
  });

  test('that leaves a service down, or has it twice, ends with 1', async () => {
    const place = configured({'web.conf': files['web.conf'].replace('address', 'exclusive')});
    const down = await place.ha(['simulate', '--power-off', 'node1', '--during', '1m']);
    expect(down.exit).toBe(1);
    await expect(outcomeOf(down.stdout)).toMatchFileSnapshot('simulated/down.txt');
    const twice = await configured().ha(['simulate', '--cut', 'all=30s', '--during', '2m']);
    expect(twice.exit).toBe(1);
    expect(outcomeOf(twice.stdout)).toMatchSnapshot();
  });

  test('in the power switch, or in what node2 pings, prevents a fencing', async () => {
    const fence = '[fence#node1]\nagent = fence_ipmilan\nip = 192.0.2.1\n';
    const ping = '[ping]\ntargets = 192.0.2.2\n';
    const place = configured({
      'cluster.conf': `${files['cluster.conf']}${fence}${ping}`,
      'web.conf': files['web.conf'].replace('address', 'exclusive'),
    });
    const play = async (...words: readonly string[]): Promise<string> =>
      outcomeOf((await place.ha(['simulate', '--power-off', 'node1@10s', ...words])).stdout);
    expect(await play()).toContain('web: node1 -> node2');
    expect(await play('--fence-fail', 'node1')).toContain('web: node1 -> nowhere');
    // A node that reaches no target switches nobody off, but it may read that node1 is off.
    expect(await play('--ping-fail', 'node2')).toContain('web: node1 -> node2');
    const paused = ['simulate', '--pause', 'node1=10m@10s', '--during', '2m'];
    expect(outcomeOf((await place.ha(paused)).stdout)).toContain('web: node1 -> node2');
    const blind = await place.ha([...paused, '--ping-fail', 'node2']);
    expect(outcomeOf(blind.stdout)).toContain('web: stays on node1');
  });

  test('that one node alone notices moves nothing', async () => {
    const {stdout} = await configured().ha(['simulate', '--deafen', 'node2=30s']);
    expect(outcomeOf(stdout)).toContain('web: stays on node1');
    expect(stdout).toContain('degraded');
  });

  test('is data for programs with --json', async () => {
    const {exit, stdout} = await configured().ha(['simulate', '--kill', 'node1=1s', '--json']);
    expect(JSON.parse(stdout)).toMatchObject({
      exit,
      runMs: 181_000,
      services: [{service: 'web', before: ['node1'], after: ['node1'], downMs: 0, twiceMs: 0}],
      broken: [],
    });
  });

  test.each([
    [
      ['--kill', 'nod1'],
      '--kill needs a node of this configuration, not "nod1". Did you mean "node1"?',
    ],
    [
      ['--cut', 'hb#7'],
      '--cut needs a link of this configuration, not "hb#7". Did you mean "hb#1"?',
    ],
    [
      ['--cut', 'hb#1/noode2'],
      '--cut needs a node of this configuration, not "noode2". Did you mean "node2"?',
    ],
    [
      ['--stop-fail', 'wev'],
      '--stop-fail needs a service of this configuration, not "wev". Did you mean "web"?',
    ],
    [['--disk-fail', '/dev/sdb'], '--disk-fail needs a disk, but none is configured'],
    [['--fence-fail', 'node1'], '--fence-fail needs a node with a fence, but none is configured'],
    [['--pause', 'node2=soon'], '--pause needs a duration such as =30s, not "=soon"'],
    [['--pause', 'node2@late'], '--pause needs a time such as @30s, not "@late"'],
    [['--kill', 'node1', '--during', 'x'], '--during must be a duration such as 5m, but is "x"'],
    [
      ['--kill', 'node1', '--during', '25h'],
      '--during must be a duration of at most 1d, such as 5m, but is "25h"',
    ],
    [['night.txt', '--kill', 'node1'], 'a scenario FILE cannot be combined with fault options'],
  ])('%j is refused with what was meant', async (words, text) => {
    const {exit, stdout, stderr} = await configured().ha(['simulate', ...words]);
    expect({exit, stdout, first: stderr.split('\n')[0]}).toEqual({
      exit: 2,
      stdout: '',
      first: `ha simulate: ${text}`,
    });
  });

  test('needs a configuration that is sound', async () => {
    const place = configured({'cluster.conf': '[cluster]\nnodes = node1\nbeat = often\n'});
    const {exit, stderr} = await place.ha(['simulate', '--kill', 'node1']);
    expect(exit).toBe(78);
    expect(stderr).toContain('beat');
  });
});
