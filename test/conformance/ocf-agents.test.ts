/**
 * Agents of Debian's package resource-agents (4.12), called as our driver calls them, where nothing
 * of theirs runs: a first look must say 7, "does not run", also where their programs are missing.
 */

import {existsSync} from 'node:fs';
import {describe, expect, it} from 'vitest';
import {ocfCodes} from '../../src/drivers/app/ocf/codes.ts';
import {canMount, inNamespace, type Said} from './in-namespace.ts';

const folder = '/usr/lib/ocf/resource.d/heartbeat';

/** Their state goes to a /run of their own. */
function call(agent: string, action: string, parameters: string): Promise<Said> {
  const run = 'mount -t tmpfs none /run; mkdir -m 1755 /run/resource-agents';
  const common = 'OCF_ROOT=/usr/lib/ocf OCF_RESOURCE_INSTANCE=web.ocf.1 HA_debug=0';
  const meta = `OCF_RESKEY_CRM_meta_interval=0 OCF_RESKEY_CRM_meta_name=${action}`;
  const words = parameters.split(' ').filter((word) => word !== '');
  const own = words.map((word) => `OCF_RESKEY_${word}`).join(' ');
  return inNamespace('/', `${run}; ${common} ${meta} ${own} ${folder}/${agent} ${action}`);
}

describe.skipIf(!canMount || !existsSync(folder))('the agent', {timeout: 60_000}, () => {
  it.each([
    ['IPaddr2', 'ip=10.98.76.54 nic=lo', 'down', false],
    ['Filesystem', 'device=/dev/none directory=/srv/none fstype=ext4', 'down', false],
    ['nginx', 'configfile=/none/nginx.conf', 'down', false],
    ['pgsql', 'pgdata=/none', 'down', true],
    ['mysql', '', 'down', true],
    ['IPaddr2', '', 'unknown', false],
  ])('%s with "%s" is %s, and promotable: %s', async (agent, parameters, state, hasRoles) => {
    const {code} = await call(agent, 'monitor', parameters);
    expect(ocfCodes[code]?.monitor).toBe(state);
    const described = await call(agent, 'meta-data', parameters);
    expect(described.code).toBe(0);
    expect(/<action\s[^>]*\bname\s*=\s*["']promote["']/.test(described.stdout)).toBe(hasRoles);
  });
});
