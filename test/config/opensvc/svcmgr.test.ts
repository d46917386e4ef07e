/** The reference `{svcmgr}`, from the text of a service to the real `ha`. */

import {spawnSync} from 'node:child_process';
import {dirname, join} from 'node:path';
import {describe, expect, it} from 'vitest';
import type {AppResource} from '../../../src/drivers/app/forking/type.ts';
import {accepted, readService} from './read.ts';

const service = (start: string, defaults = ''): string =>
  `[DEFAULT]\nnodes = node1 node2\n${defaults}[app#1]\ncheck = /bin/true\nstart = ${start}\n`;
const startOf = (text: string): readonly string[] =>
  (accepted(text).resources[0] as AppResource).start!;

describe('{svcmgr}', () => {
  it('calls ha under that name, and needs no link', () => {
    const [program, ...words] = startOf(service('{svcmgr} -s {svcpath} oci exec'));
    const env = {PATH: `${join(import.meta.dirname, '../../../bin')}:${dirname(process.execPath)}`};
    const {status, stderr} = spawnSync(program!, words, {env, encoding: 'utf8', timeout: 20_000});
    expect(stderr).toMatchSnapshot();
    expect(status).toBe(2);
  });

  it('gets a warning where it stands, unless the command never runs', () => {
    const more = 'post_provision = {svcmgr} -s a compliance fix\n[env]\nb = {svcmgr} -s b\n';
    const {findings} = readService(`${service('{env.b} start')}${more}`);
    const warnings = findings.filter(({severity}) => severity === 'warning');
    expect(warnings).toMatchObject([{line: 8, code: 'HA_CONF_VALUE_REPLACED'}]);
  });

  it('is the key of that name if the file has one, as in version 0.1', () => {
    const text = service('{svcmgr} start', 'svcmgr = /opt/own\n');
    expect(startOf(text)).toEqual(['/opt/own', 'start']);
    expect(readService(text).codes.join()).not.toContain('HA_CONF_VALUE_REPLACED');
  });
});
