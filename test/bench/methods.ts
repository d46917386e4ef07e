/** The parts whose figures the manual has, and how each measures, as it says beside them. */

import {runCommand} from '../cluster/harness/command.ts';
import {agesMs} from './address/clients-bench.ts';
import {partitionMs} from './comparison/names.ts';
import {everyMs} from './sites/clients.ts';
import {gapMsMin} from './sites/silence.ts';

const packages = ['keepalived', 'pacemaker', 'corosync', 'patroni'];

/** As `keepalived 2.2.7`. */
async function versions(): Promise<string> {
  const {stdout} = await runCommand(['dpkg-query', '--show', ...packages]);
  const found = stdout.matchAll(/^(\w+)\t(?:\d+:)?([\d.]+)/gm);
  return [...found].map(([, name, version]) => `${name} ${version}`).join(', ');
}

export async function comparisonMethod(): Promise<string> {
  return (
    `The other products are Debian's ${await versions()}. The client sends a request every ` +
    `${everyMs.server} ms, or every ${everyMs.database} ms for PostgreSQL. The partition lasts ` +
    `${partitionMs / 1_000} s.`
  );
}

/** Null: the part is not published. `idleMs`: for how long it has watched idle daemons. */
export async function methodOf(part: string, idleMs: number): Promise<string | null> {
  switch (part) {
    case 'hiccups':
      return (
        `The other products are Debian's ${await versions()}. The client sends a request every ` +
        `${everyMs.event} ms, and only gaps of at least ${gapMsMin} ms count. The idle cost is ` +
        `measured for ${idleMs / 1_000} s without a client, soon after the start.`
      );
    case 'clients':
      return (
        `At the time of the crash, the single connection is ${agesMs.one / 1_000} s old, and ` +
        `the many connections are ${agesMs.many / 1_000} s old. Each server listens on both ` +
        'nodes. The mount uses NFS 4.2 in an emulated machine, and its server has no grace period.'
      );
    default:
      return null;
  }
}
