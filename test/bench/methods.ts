/** The parts whose figures the manual has, and how each measures, as it says beside them. */

import {runCommand} from '../cluster/harness/command.ts';
import {agesMs} from './address/clients-bench.ts';
import {everyMs} from './hiccups/clients.ts';
import {gapMsMin} from './hiccups/verdict.ts';

const packages = ['keepalived', 'pacemaker', 'corosync', 'patroni'];

/** As `keepalived 2.2.7`. */
async function versions(): Promise<string> {
  const {stdout} = await runCommand(['dpkg-query', '--show', ...packages]);
  const found = stdout.matchAll(/^(\w+)\t(?:\d+:)?([\d.]+)/gm);
  return [...found].map(([, name, version]) => `${name} ${version}`).join(', ');
}

/** Null: the part is not published. `idleMs`: for how long it has watched idle daemons. */
export async function methodOf(part: string, idleMs: number): Promise<string | null> {
  switch (part) {
    case 'hiccups':
      return (
        `Debian's ${await versions()}. For crash, panic and switch the client asks every ` +
        `${everyMs.server} ms, that of PostgreSQL every ${everyMs.database} ms. In an event they ` +
        `ask every ${everyMs.event} ms, and gaps count from ${gapMsMin} ms. ` +
        `Idle: ${idleMs / 1_000} s without a client, soon after the start.`
      );
    case 'clients':
      return (
        `At the crash one connection is ${agesMs.one / 1_000} s old, and many are ` +
        `${agesMs.many / 1_000} s old. Each server listens on both nodes. ` +
        'The mount is one of NFS 4.2, in an emulated machine, and its server has no grace period.'
      );
    default:
      return null;
  }
}
