/** `ha check` where a pool lies on disks that two hosts see. */

import {writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {expect, test} from 'vitest';
import {healthy} from '../../status/views.ts';
import {Place, serve} from '../cli.ts';
import {naming} from '../../naming.ts';

const service = '[DEFAULT]\nnodes = node1 node2\n[disk#1]\ntype = zpool\nname = tank\n';

test('says that the host ids of two nodes are equal, and what to type', async () => {
  const place = new Place();
  await place.ha(['init', '--nodes', 'node1,node2']);
  writeFileSync(join(place.env['HA_CONF']!, 'web.conf'), service);
  const text = 'this host and node2 have the same host id, 7: ZFS would import tank';
  const alarm = {code: 'HOST_ID', severity: 'critical', text, remedies: [], ageMs: 0} as const;
  await serve(place, {...healthy(), alarms: [alarm]});
  const {stdout} = await place.ha(['check']);
  expect(stdout.split('\n').filter((line) => line.includes('host id'))).toMatchSnapshot();
  expect(stdout).toContain(text);
  expect(stdout).toEqual(naming('rm -f /etc/hostid; zgenhostid'));
  const json = JSON.parse((await place.ha(['check', '--json'])).stdout) as {hostIds: unknown};
  expect(json.hostIds).toEqual([text]);
});
