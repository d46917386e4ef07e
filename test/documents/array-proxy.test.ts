/**
 * The proxy of OpenSVC's guide to remote copy of HP 3PAR: its config.py and its two answers as
 * printed, and a service that is relocated from a DMZ as far as the proxy allows it.
 */

import {describe, expect} from 'vitest';
import type {Cluster} from '../cluster/harness/cluster.ts';
import {clusterTest} from '../cluster/harness/cluster-test.ts';
import type {ClusterNode} from '../cluster/harness/node.ts';
import {must} from '../cluster/harness/command.ts';
import {waitFor} from '../cluster/harness/wait-for.ts';
import {logLines} from '../cluster/kit/log-lines.ts';
import {pairTest, type Pair} from '../cluster/kit/pair.ts';
import {arrays, service, Sites, uuidOf} from '../cluster/kit/sites.ts';
import {Bench} from '../emulators/threepar/bench.ts';
import {makeCertificate} from '../emulators/threepar/proxy.ts';
import {naming} from '../naming.ts';
import {groupSection, proxyConfig, proxyRefusal} from './arrays/printed.ts';
import {done, read, screenOf, type, write} from '../cluster/kit/screen.ts';

const options = {disk: 'none', links: 1} as const;
const home = '/srv/svcproxy.opensvc.com';
const address = '10.50.0.2';
const asker = {
  path: 'dmzsvc1.dmz.opensvc.com',
  uuid: '3b2c325d-4321-6789-b32f-b987654cb092874a',
  array: arrays[0],
};

/** The files that config.py names, all of them root's. Returns the certificate. */
async function prepare({shared}: Cluster, host: ClusterNode): Promise<string> {
  const bench = new Bench({names: arrays}, shared);
  bench.change((state) => {
    const {groups} = state.arrays[arrays[0]]!;
    groups['RCG.SVC1'] = groups['MYRCG']!;
  });
  bench.byProgram(arrays[0]);
  await must(['chmod', '-R', 'a+rwX', `${bench.directory}/state`]);
  await must(['chmod', '755', bench.directory]);
  const pair = makeCertificate(shared, 'server', 0, address);
  const lines = [
    'set -e',
    'for path in /opt /srv; do mount -t tmpfs -o mode=755 none $path; done',
    `mkdir -p ${home}/ssl ${home}/log && cp ${pair}.* ${home}/ssl`,
    `install -D ${bench.directory}/cli /opt/3PAR/inform_cli_3.1.2/bin/cli`,
    ...arrays.map((name) => `cp ${bench.directory}/pwf ${home}/${name}.credentials`),
  ];
  await done(host, lines.join('\n'));
  await write(host, `${home}/config.py`, proxyConfig.replaceAll('/path/to', home));
  return `${pair}.crt`;
}

async function printed(cluster: Cluster): Promise<void> {
  const [client, host] = [cluster.node('node1'), cluster.node('node2')];
  const certificate = await prepare(cluster, host);
  await done(host, `ha proxy import ${home}/config.py >/etc/ha/array-proxy.ini`);

  // The proxy does not stay root. The check refuses what the proxy refuses, and says what to type.
  const typed: string[] = [];
  for (const code of [78, 78, 0, 0]) {
    const checked = await type(host, 'ha proxy check');
    expect(checked.code, screenOf(checked)).toBe(code);
    if (code !== 0) expect((await type(host, 'ha proxy')).code).toBe(1);
    typed.push(read(screenOf(checked), /(?:useradd|chown) .*/));
    await done(host, typed.at(-1)!);
  }
  expect(typed).toEqual([
    'useradd --system arrayproxy',
    `chown arrayproxy ${home}/log`,
    ...arrays.map((name) => `chown arrayproxy ${home}/${name}.credentials`),
  ]);
  expect(await done(host, 'ha proxy check')).toEqual(naming('0 errors', '0 warnings'));
  const proxy = await host.start(['ha', 'proxy'], 'proxy');
  await waitFor('the proxy listens', () => proxy.output().includes('443'));

  // As OpenSVC's agent asks.
  const ask = (cmd: string): Promise<string> => {
    const body = `new URLSearchParams(${JSON.stringify({...asker, cmd})})`;
    const answer = `await fetch('https://${address}/api/cmd/', {method: 'POST', body: ${body}})`;
    const code = `process.stdout.write(await (${answer}).text())`;
    return client.must([process.execPath, '-e', code], {env: {NODE_EXTRA_CA_CERTS: certificate}});
  };
  expect(await ask('showrcopy groups RCG.SVC2')).toBe(proxyRefusal);
  expect(await ask('showrcopy groups RCG.SVC1')).toMatch(
    /^\{"err": "", "ret": 0, "out": "RCG\.SVC1,[^,]+,Started,Primary,Periodic,\\"Last-Sync /,
  );

  // The host in the DMZ moves to ha too, and keeps its uuid.
  const way = `type = hp3par\nmethod = proxy\nmanager = ${address}\n`;
  const sections = arrays.map((name) => `[array#${name}]\n${way}`).join('');
  await write(client, '/etc/opensvc/node.conf', `[node]\nuuid = ${asker.uuid}\n${sections}`);
  await write(client, '/etc/opensvc/cluster.conf', '[hb#1]\ntype = multicast\nintf = eth0\n');
  const group = groupSection.replaceAll('MYRCG', 'RCG.SVC1');
  await write(client, `/etc/opensvc/${asker.path}.env`, `[DEFAULT]\nnodes = node1 node2\n${group}`);
  const imported = screenOf(await type(client, 'ha import opensvc'));
  for (const line of [
    `${read(imported, /uuid@NODE/).replace('NODE', 'node2')} = 2a3b4e5d`,
    `${read(imported, /ca_file/)} = ${certificate}`,
  ]) {
    await done(client, `sed -i '/^method = proxy/a ${line}' /etc/ha/cluster.conf`);
  }
  await done(client, 'ha init');
  expect(await done(client, `ha array check ${asker.array}`)).toContain('Primary Started');
  const report = await type(client, 'ha report --platform');
  expect(report.stdout).toMatch(/^as expected +dmzsvc1\S+ sync#1: RCG.SVC1 /m);
}

/** Commands that changed something at an array, in order. */
const sent = (sites: Sites): readonly string[] =>
  sites.bench.read().log.filter((line) => !line.includes(': show'));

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
      'found up',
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

describe('the proxy before a 3PAR', () => {
  clusterTest('is made of the printed config.py, and gives the printed answers', options, printed);
  pairTest('lets a service in a DMZ move as far as its list allows', options, dmz);
});
