/** Files that are valid here and in OpenSVC, but mean something else. */

import {expect, it} from 'vitest';
import {meaningFindings} from '../../../src/config/check/opensvc-meanings.ts';
import {readOpensvc} from '../../../src/tools/import/io/read-opensvc.ts';
import {textOfBundle} from '../../../src/tools/import/plan.ts';
import {folderOf} from '../../import/kit.ts';
import {accept, filesOf, twoLinks} from '../support.ts';

const app = '[app#1]\nstart = /bin/true\nstop = /bin/true\n';
const pair = '[DEFAULT]\nnodes = node1 node2\n';
const manual = `${pair}orchestrate = no\n`;
const sites = '[DEFAULT]\nnodes = node1\ndrpnodes = node2\norchestrate = no\n';
const container = (type: string, keys = 'image = a/b\n'): string =>
  `${manual}[container#1]\ntype = ${type}\n${keys}`;
const address = '[ip#1]\ntype = netns\nnetns = container#1\nipname = 192.0.2.7\nipdev = br0\n';

/** `LINE CODE` of each finding, without `HA_CONF_`. */
function said(text: string, name = 'web.conf', oldFiles: readonly string[] = []): string {
  const texts = {'cluster.conf': twoLinks, [name]: text};
  const found = meaningFindings(filesOf(texts), accept(texts).services, oldFiles);
  return found.map(({line, code}) => `${line} ${code.replace('HA_CONF_', '')}`).join(', ');
}

it.each([
  `${pair}id = 1\n${app}`,
  `${pair}status_schedule = @10\n${app}`,
  `[DEFAULT]\nnodes = {clusternodes}\n${app}`,
  `${pair}${app}[env]\nport = 80\n`,
  `${pair}${app}shared = true\n`,
  `${pair}[disk#1]\ntype = vg\nvgname = a\n`,
  `${pair}[fs#1]\ndev = /dev/a\nmnt = /srv/{svcname}\n`,
  `${pair}[fs#1]\ndev = /dev/a\nmnt = /srv/a\nsize = 1g\n`,
])('a file of OpenSVC does not become automatic without a word: %j', (text) => {
  expect(said(text)).toBe('1 VALUE_REPLACED');
});

it("knows a file without any sign by its twin in OpenSVC's folder", () => {
  const text = `${pair}placement = spread\n[ocf#1]\ntype = heartbeat:Dummy\nsize = 1\n`;
  expect([said(text), said(text, 'web.conf', ['web.conf'])]).toEqual(['', '1 VALUE_REPLACED']);
});

const automatic = `${pair}orchestrate = ha\nplacement = nodes order\n`;

it.each([
  [`${pair}orchestrate = ha\nid = 1\n${app}`, '3 NOT_USED'],
  [`${pair}orchestrate = start\nid = 1\n${app}`, '3 NOT_USED'],
  [`${automatic}autostart_node = node2\n${app}`, '5 VALUE_REPLACED'],
  [`${automatic}autostart_node = node1\n${app}`, ''],
  [`${automatic}disable = true\n${app}`, '5 VALUE_REPLACED'],
  [`${automatic}disable = false\n${app}`, ''],
  [`${manual}disable = true\n${app}`, ''],
  [`${manual}scale = 0\n${app}`, '4 VALUE_REPLACED'],
  [`${sites}${app}always_on = drpnodes\n[fs#1]\ntype = flag\n`, '8 VALUE_REPLACED'],
  [`${sites}${app}always_on = nodes\n[fs#1]\ntype = flag\n`, '8 VALUE_REPLACED'],
  [`${sites}${app}always_on = nodes drpnodes\n[fs#1]\ntype = flag\n`, ''],
])('says where it runs in another way: %j', (text, expected) => {
  expect(said(text)).toBe(expected);
});

it.each([
  [container('podman'), 'web.conf', '4 NO_NETWORK'],
  [container('oci'), 'web.conf', '4 NO_NETWORK'],
  [container('docker'), 'web.env', '4 NO_NETWORK'],
  [container('docker', 'run_image = a/b\n'), 'web.conf', '4 NO_NETWORK'],
  [`${manual}[task#1]\ntype = podman\nimage = a/b\n${app}`, 'web.conf', '4 NO_NETWORK'],
  [container('docker'), 'web.conf', ''],
  [`${container('podman')}netns@node1 = host\n`, 'web.conf', '4 NO_NETWORK'],
  [`${container('podman')}netns@node1 = host\nnetns@node2 = none\n`, 'web.conf', ''],
  [`${container('docker')}netns = none\n`, 'web.env', ''],
  [`${container('podman')}run_args = --net=host\n`, 'web.conf', ''],
  [`${container('podman')}run_args@node1 = --net=host\n`, 'web.conf', '4 NO_NETWORK'],
  [container('podman') + address, 'web.conf', ''],
  [`${container('podman')}${address}tags = dedicated\n`, 'web.conf', '7 VALUE_REPLACED'],
  [`${container('docker')}docker_data_dir = /srv/a\n`, 'web.conf', '7 VALUE_REPLACED'],
  [container('docker').replace('[c', 'docker_data_dir = /a\n[c'), 'web.conf', '4 VALUE_REPLACED'],
])('says what a container loses: %j in %s', (text, name, expected) => {
  expect(said(text, name)).toBe(expected);
});

async function imported(files: Readonly<Record<string, string>>) {
  const path = `${folderOf(files)}/etc/opensvc`;
  const {services, cluster} = await readOpensvc({path, ownNode: 'node1', nodes: null});
  return {text: textOfBundle(services[0]!), cluster};
}

const [conf, env] = ['etc/opensvc/web.conf', 'etc/opensvc/web.env'];
const ha = `${pair}orchestrate = ha\n${app}`;
const managed = `${pair}${app}[hb#0]\ntype = OpenHA\n`;

it.each([
  [{[conf]: pair + app}, 'orchestrate = no'],
  [{[env]: `${pair}autostart_node = node1\n${app}`}, 'orchestrate = no'],
  [{[env]: managed}, 'orchestrate = ha'],
  [{[env]: `${managed}disable = True\n`}, 'orchestrate = no'],
  [{[conf]: `${pair}orchestrate = ha\ndisable = true\n${app}`}, 'orchestrate = no'],
  [{[conf]: `${container('podman')}netns@node1 = host\n`}, 'netns = bridge'],
  [{[env]: managed, 'var/lib/opensvc/FROZEN.web': ''}, 'orchestrate = no'],
  [{[conf]: ha, 'var/lib/opensvc/svc/web/frozen': ''}, 'orchestrate = no'],
  [{[conf]: ha, 'var/lib/opensvc/node/frozen': ''}, 'orchestrate = no'],
  [{[conf]: ha, 'var/lib/opensvc/svc/db/frozen': ''}, 'orchestrate = ha'],
  [{[conf]: container('podman')}, 'netns = bridge'],
  [{[env]: container('docker')}, 'netns = bridge'],
  [{[env]: container('docker'), 'etc/opensvc/node.conf': '[cluster]\n'}, 'netns = none'],
  [{[env]: `${sites}${app}always_on = drpnodes\n`}, 'standby@drpnodes = yes'],
])('the import writes what OpenSVC did: %j', async (files, line) => {
  expect((await imported(files)).text.split('\n')).toContain(line);
});

it('the import finds the cluster of OpenSVC 1.9 in node.conf', async () => {
  const node = '[cluster]\nname = blue\nnodes = node1 node2\n[hb#1]\ntype = disk\ndev = /dev/hb\n';
  const {cluster} = await imported({[conf]: ha, 'etc/opensvc/node.conf': node});
  expect(cluster.split('\n')).toEqual(expect.arrayContaining(['name = blue', 'device = /dev/hb']));
});
