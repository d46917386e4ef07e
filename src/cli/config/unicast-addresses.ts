/** OpenSVC's unicast heartbeats use the names of the nodes. Ours need their addresses. */

import {lookup} from 'node:dns/promises';
import {Deadline} from '../../base/os/deadline.ts';
import {findKey} from '../../config/edit/ini.ts';
import {silent} from '../../config/findings/findings.ts';
import {readIni} from '../../config/read/ini.ts';

const lookupMs = 5_000;

/** Assignments for the unicast heartbeats of `cluster.conf` that have no address at all. */
export async function lackedAddresses(text: string): Promise<readonly string[]> {
  const valueOf = (section: string, key: string): string =>
    findKey(text, {section, key, scope: null})?.raw ?? '';
  const bare = readIni('', text, silent).sections.filter(
    ({name, entries}) =>
      valueOf(name, 'type') === 'unicast' && !entries.some(({key}) => key.startsWith('addr')),
  );
  if (bare.length === 0) return [];
  const nodes = valueOf('cluster', 'nodes').match(/\S+/g) ?? [];
  const found = await Promise.all(nodes.map(addressOf));
  return bare.flatMap(({name}) =>
    nodes.flatMap((node, at) => (found[at] === null ? [] : `${name}.address@${node}=${found[at]}`)),
  );
}

/** Debian gives a machine's own name an address of the loopback, which no other node can reach. */
async function addressOf(node: string): Promise<string | null> {
  const asking = lookup(node, {all: true, family: 4}).catch(() => []);
  const all = await Deadline.in(lookupMs).race(asking, []);
  return all.find(({address}) => !address.startsWith('127.'))?.address ?? null;
}
