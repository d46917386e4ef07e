/** The kinds of copies that are simulated, each as the real reader reads its section. */

import {assert} from '../../../base/common/assert.ts';
import {unknownHost} from '../../../config/unknown-host.ts';
import {parseConfig} from '../../../config/parse.ts';
import type {ResourceConfig} from '../../../config/types.ts';

const sections = {
  postgresql:
    '[app#1]\ntype = postgresql\ndata = /srv/db\nprograms = /opt\npassword_file = /etc/db',
  script: '[app#1]\nstart = /opt/db start\nstop = /opt/db stop\ncheck = /opt/db check\ncopy = yes',
  agent: '[ocf#1]\ntype = ocf:heartbeat:redis\npromotable = yes',
  mirror: '[disk#1]\ntype = drbd\nres = r0',
} as const;

export type CopyKind = keyof typeof sections;
export const copyKinds = Object.keys(sections) as readonly CopyKind[];

type Limits = Pick<ResourceConfig, 'startMs' | 'stopMs' | 'probeMs' | 'settleMs'>;

/** The resources of a service that has such a copy. The last one is up where it is written. */
export function resourcesWith(
  kind: CopyKind,
  nodes: readonly string[],
  {startMs, stopMs, probeMs, settleMs}: Limits,
): readonly ResourceConfig[] {
  const members = `nodes = ${nodes.join(' ')}`;
  const {config, findings} = parseConfig({
    directory: '/etc/ha',
    facts: unknownHost(nodes[0]!),
    texts: new Map([
      ['cluster.conf', `[cluster]\nname = sim\n${members}\n[hb#1]\ntype = multicast\n`],
      ['db.conf', `[DEFAULT]\n${members}\n${sections[kind]}\n`],
    ]),
  });
  assert(config !== null, findings.map(({message}) => message).join('; '));
  const limits = {startMs, stopMs, probeMs, settleMs};
  // The mirror is a volume, so that a lease is enough for it if its class says so.
  return config.services[0]!.resources.map((one) =>
    one.type === 'disk.drbd' ? {...one, ...limits, volumePort: 7789} : {...one, ...limits},
  );
}
