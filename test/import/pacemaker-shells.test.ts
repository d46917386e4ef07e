/** What `crm configure show` and `pcs config` print in their own words, or as XML. */

import {describe, expect, it} from 'vitest';
import {readPacemaker} from '../../src/tools/import/io/read-pacemaker.ts';
import type {Imported} from '../../src/tools/import/types.ts';
import {accepted, imported, notesOf, textsOf} from './kit.ts';

const read = (text: string): Promise<Imported> => imported(readPacemaker, {'cib.xml': text});

describe('what the shells print beside the resources', () => {
  const crm = `node 1: node1 \\
\tattributes standby=on
node 2: node2
primitive a Dummy \\
\tutilization cpu=2
primitive b Dummy
tag both: a b
location l both resource-discovery=never -inf: node1
order o Mandatory: a b symmetrical=false
alert tell "/srv/alert.sh" \\
\tattributes trap_version=2c \\
\tmeta timeout=15s \\
\tto "ops"
rsc_defaults options: \\
\tmigration-threshold=5
op_defaults options: \\
\ttimeout=90
wobble x y
`;
  const pcs = `Corosync Nodes:
 node1 node2
Resources:
  Resource: a (class=ocf provider=heartbeat type=Dummy)
    Utilization: a-utilization
      cpu=2
  Resource: b (class=ocf provider=heartbeat type=Dummy)
Location Constraints:
  resource 'both' avoids node 'node1' with score INFINITY
Alerts:
 Alert: tell (path=/srv/alert.sh)
  Options: tell-instance_attributes
    trap_version=2c
  Meta options: tell-meta_attributes
    timeout=15s
  Recipients:
   Recipient: tell-recipient (value=ops)
Resources Defaults:
  Meta Attrs: options
    migration-threshold=5
Operations Defaults:
  Meta Attrs: options
    timeout=90
Tags:
  both
    a
    b
Wobble:
  x y
`;

  it.each([
    ['crm', crm, ['4: <utilization>', '1: node1 standby=on', '9: symmetrical="false"', '18: <wob']],
    ['pcs', pcs, ['5: <utilization>: ha ignores node capacity', '29: <line id="x y">']],
  ])('is read from %s, or named with its line', async (_, text, named) => {
    const result = await read(text);
    expect(result.cluster).toContain(`[alert#1]
command = /usr/bin/env trap_version=2c /srv/alert.sh
recipient = ops
timeout = 15s
`);
    for (const name of ['a.conf', 'b.conf']) {
      const service = textsOf(result)[name]!;
      expect(service).toContain('nodes = node2\n');
      expect(service).toContain('start_timeout = 1m30s\n');
      expect(service).toContain('restart = 4\n');
    }
    for (const one of named) expect(notesOf(result, 'missing')).toContain(`cib.xml:${one}`);
    accepted(result);
  });
});

describe('a resource that crm prints as XML', () => {
  /** The systemd units in the new file of each service. */
  const unitsIn = async (text: string): Promise<unknown> => {
    const result = await read(text);
    const texts = Object.entries(textsOf(result)).filter(([name]) => name !== 'cluster.conf');
    accepted(result);
    return Object.fromEntries(texts.map(([name, one]) => [name, one.match(/(?<=^unit = ).+/gm)]));
  };
  const xmlOf = (id: string): string =>
    `xml <primitive id="${id}" class="systemd" type="${id}"> \\
  <operations/> \\
</primitive>
`;
  const nodes = 'node 1: node1\nnode 2: node2\n';

  it('stays in its group, at its place', async () => {
    const text = `${nodes}${xmlOf('db')}primitive fs systemd:fs
primitive web systemd:web
${xmlOf('alone')}group site fs db web
`;
    expect(await unitsIn(text)).toEqual({
      'site.conf': ['fs', 'db', 'web'],
      'alone.conf': ['alone'],
    });
  });

  it('is read once if its group or clone is also printed as XML', async () => {
    const rule = `<meta_attributes id="m"> \\
    <rule id="r" score="INFINITY"> \\
      <rsc_expression id="e" class="ocf"/> \\
    </rule> \\
  </meta_attributes>`;
    const text = `${nodes}primitive agent systemd:agent
primitive db systemd:db
primitive web systemd:web
${xmlOf('fs')}xml <group id="site"> \\
  ${rule} \\
  <primitive id="fs" class="systemd" type="fs"> \\
    <operations/> \\
  </primitive> \\
  <primitive id="db" class="systemd" type="db"/> \\
  <primitive id="web" class="systemd" type="web"/> \\
</group>
group agents agent
xml <clone id="all"> \\
  ${rule} \\
  <group id="agents"> \\
    <primitive id="agent" class="systemd" type="agent"/> \\
  </group> \\
</clone>
`;
    expect(await unitsIn(text)).toEqual({'site.conf': ['fs', 'db', 'web'], 'all.conf': ['agent']});
  });
});

it.each(['a loss-policy=stop ticket=north (id:t)', "resource 'a' depends on ticket 'north'"])(
  'does not start a resource with the ticket of pcs: %s',
  async (line) => {
    const resource = 'Resources:\n Resource: a (class=systemd type=a)';
    const result = await read(
      `Corosync Nodes:\n node1 node2\n${resource}\nTicket Constraints:\n ${line}\n`,
    );
    expect(accepted(result).services).toMatchObject([{orchestrate: 'no'}]);
    expect(notesOf(result, 'changed')).toMatch(/^a: .* north/m);
  },
);

it.each(['string ', 'number ', ''])('reads a rule of pcs with the type "%s"', async (type) => {
  const text = `Corosync Nodes:
 node1 node2
Resources:
  Resource: a (class=ocf provider=heartbeat type=Dummy)
Location Constraints:
  Resource: a
    Constraint: l
      Rule: score=-INFINITY (id:r)
        Expression: #uname eq ${type}node1 (id:e)
`;
  expect(textsOf(await read(text))['a.conf']).toContain('nodes = node2\n');
});
