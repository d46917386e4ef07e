import {cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {dirname, join} from 'node:path';
import {expect, onTestFinished, test} from 'vitest';
import type {HostFacts} from '../../../src/config/host-facts.ts';
import {unknownHost} from '../../../src/config/unknown-host.ts';
import {devdRules} from '../../../src/config/io/devd-rules.ts';
import {carpResource} from '../../drivers/carp/resource.ts';
import type {Report} from '../../../src/config/findings/findings.ts';
import {hastKind} from '../../../src/drivers/disk/hast/type.ts';
import {carpKind} from '../../../src/drivers/ip/carp/type.ts';

const shipped = join(import.meta.dirname, '../../../conf/freebsd');

function places(facts: Partial<HostFacts>): readonly string[] {
  const found: string[] = [];
  const host = {...unknownHost('node1'), platform: 'freebsd', ...facts};
  const report: Report = (_code, {file, line}) => void found.push(`${file}:${line}`);
  hastKind.checkHost!([], host, report);
  carpKind.checkHost!([carpResource()], host, report);
  return found;
}

const rule = (match: string, action: string): string =>
  `notify 30 {\n  match ${match};\n  action "${action}";\n};\n`;

test('rules of devd are named if they change roles at an event of CARP', async () => {
  const root = mkdtempSync(join(tmpdir(), 'ha-devd-'));
  onTestFinished(() => rmSync(root, {recursive: true}));
  const [old, present] = ['"subsystem" "carp0"', '"system" "CARP"'];
  const files = {
    '/etc/devd.conf': [
      `/*\n${rule(old, '/bin/switch master')}*/\n`,
      rule(old, '/bin/switch master').replaceAll(/^(?=.)/gm, '# '),
      rule('"system" "ACPI"', '/bin/switch master'),
      rule(old, '/bin/switch master'),
      rule(old, '/usr/local/bin/failover master'),
    ].join(''),
    '/usr/local/etc/devd/own.conf': rule(present, '/bin/sh /bin/switch $type'),
    '/usr/local/etc/devd/own.conf.old': rule(present, '/bin/switch $type'),
    '/bin/switch': '#!/bin/sh\n  hastctl role primary disk1\n',
  };
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(root + path), {recursive: true});
    writeFileSync(root + path, text);
  }
  cpSync(`${shipped}/failover`, `${root}/usr/local/bin/failover`);
  cpSync(`${shipped}/devd.conf`, `${root}/usr/local/etc/devd/ha.conf`);
  expect(places({devdRules: await devdRules(root)})).toEqual([
    '/etc/devd.conf:15',
    '/usr/local/etc/devd/own.conf:1',
  ]);
});

test.each([
  ['a="inet 10.0.0.10 vhid 1 advskew 0"', 1],
  ['a="inet 10.0.0.10 vhid 1 advskew 1"', 1],
  ['a="vhid 1 advskew 100 alias 10.0.0.10/32"', 0],
  ['a="inet 10.0.0.10 vhid 2 advskew 0"', 0],
  ['#a="inet 10.0.0.10 vhid 1 advskew 0"', 0],
  ['a="inet 10.0.0.10 vhid 1 advskew $skew"', 0],
])('the line %s of rc.conf has %d findings', (line, count) => {
  expect(places({texts: new Map([['/etc/rc.conf', line]])})).toHaveLength(count);
});
