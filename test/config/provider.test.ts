/** The keys by which an address is claimed, and what `ha check` says about other ways to do it. */

import {existsSync} from 'node:fs';
import {expect, test} from 'vitest';
import {pacemakerCallsIn} from '../../src/drivers/app/ocf/config/pacemaker-calls.ts';
import {providers} from '../../src/drivers/ip/address/config/providers.ts';
import {accept, parse, withDisk, type Texts} from './support.ts';

/** `lines` begin at line 7. */
const files = (lines: string, defaults = 'class = address'): Texts => ({
  'cluster.conf': withDisk,
  'web.conf':
    `[DEFAULT]\nnodes = node1 node2\n${defaults}\n` +
    `[ip#1]\nipname = 192.0.2.1\nipdev = eth0\n${lines}\n`,
});

const found = (...asked: Parameters<typeof files>): readonly string[] =>
  parse(files(...asked))
    .findings.filter(({file}) => file === 'web.conf')
    .map(({code, line}) => `${line} ${code}`);

test('the machine is the node unless it is named', () => {
  const [address] = accept(files('provider = hetzner web-ip')).services[0]!.resources;
  const by = {provider: 'hetzner', words: ['web-ip']};
  expect(address).toMatchObject({claim: {by, machine: 'node1', environment: new Map()}});
  const named = files('provider = aws\nmachine@node1 = eni-1\nmachine@node2 = eni-2');
  expect(accept(named).services[0]!.resources[0]).toMatchObject({claim: {machine: 'eni-1'}});
});

test.each([
  ['provider = hetzer web-ip', 7],
  ['provider = hetzner', 7],
  ['provider = hetzner --token', 7],
  ['provider = hetzner web-ip more', 7],
  ['provider = aws', 7],
  ['provider = hetzner web-ip\nclaim = /bin/true', 8],
  ['claim = /bin/true', 7],
  ['holder = /bin/true', 7],
  ['provider = hetzner web-ip\nstandby = yes', 7],
  ['provider = hetzner web-ip\nsecrets_environment = hunter2', 8],
])('%j is refused at its line', (lines, line) => {
  expect(found(lines)).toContain(`${line} HA_CONF_BAD_VALUE`);
  expect(JSON.stringify(parse(files(lines)).findings)).not.toContain('hunter2');
});

test('a key for the commands is useless without them', () => {
  expect(found('machine = 4711')).toEqual(['7 HA_CONF_NOT_USED']);
});

test('each provider has its command', () => {
  const isMissing = (name: string): boolean =>
    !existsSync(new URL(`../../conf/providers/${name}`, import.meta.url));
  expect([...providers.keys()].filter(isMissing)).toEqual([]);
});

test.each([
  ['post_start = /bin/true', 'class = address', true],
  ['blocking_post_start = /bin/true', 'class = none', true],
  ['pre_start = /bin/true', 'class = address', false],
  ['provider = hetzner web-ip\npost_start = /bin/true', 'class = address', false],
  ['post_start = /bin/true', 'class = exclusive', false],
  ['post_start = /bin/true', 'class = address\norchestrate = no', false],
])('with %j and %j, the note about a post_start is %s', (lines, defaults, isNoted) => {
  expect(found(lines, defaults).some((one) => one.endsWith('HA_CONF_NOT_REPEATED'))).toBe(isNoted);
});

test('the calls of Pacemaker are found in the code of an agent, and only there', () => {
  const agent = `#!/bin/sh
  # crm_mon shows it
cat <<END
<resource-agent name="a"><longdesc>Read it with cibadmin</longdesc></resource-agent>
END
ports=$(\${HA_SBIN_DIR}/attrd_updater --query -N $(crm_node -n))
subprocess.run(["crm_attribute", "-G"])
crm_master=1; echo $crm_master $OCF_RESKEY_crm_ticket my_crm_mon crm_mon.xml`;
  expect(pacemakerCallsIn(agent)).toEqual(['attrd_updater', 'crm_attribute']);
});

test.each([
  [15, '', false],
  [16, '', true],
  [4, 'ready_interval = 6s', true],
])("%i floating IPs with %j endanger Hetzner's rate limit: %s", (count, defaults, isWarned) => {
  const more = Array.from(
    {length: count - 1},
    (_, at) => `[ip#${at + 2}]\nipname = 192.0.2.${at + 2}\nipdev = eth0\nprovider = hetzner b\n`,
  );
  const all = found(`provider = hetzner a\n${more.join('')}`, defaults);
  expect(all.some((one) => one.endsWith('HA_CONF_PROVIDER_LIMIT'))).toBe(isWarned);
});
