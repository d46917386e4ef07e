/** How each part measures, as the manual says it beside its figures. */

import {agesMs} from './address/clients-bench.ts';
import {keepalivedVersion} from './address/site.ts';
import {patroniVersion} from './patroni/patroni-bench.ts';
import {clientPauseMs} from './patroni/products.ts';

const fixed: Readonly<Record<string, string>> = {
  engine: 'Two engines in memory. Each step counts with its shortest time of all runs.',
  codec: 'Single calls in one process, after a warm-up.',
  journal: 'Appends to a journal in the temporary folder, each with its sync.',
  cli: 'The command and `node -e 0` by turns, beside two idle daemons.',
  starts: 'The runner and the drivers, with scripts that do next to nothing.',
  ready: 'Processor time of the drivers and their programs, for `ip`, `fs` and `app`.',
  many: 'Two nodes in namespaces, class `address`, one shell script for each service.',
  proof: 'Two nodes in namespaces, `profile = fast`, one service.',
  guard: 'The first configuration of the README. Added PSS is shared with no other process.',
  arrays: 'Emulated arrays that answer at once.',
  luns: 'A real tgtd serves the disks.',
  replication: 'The plan of one copy, in memory.',
  hast: 'Two nodes in namespaces, with emulated programs of FreeBSD.',
  carp: 'Signed advertisements of 250 groups, in namespaces.',
  hiccups:
    'Each event was played once. The client connects every 100 ms, and gaps count from 300 ms. ' +
    'The goal is no reset and no operator. Without a takeover it is also no more restarts and ' +
    'lost connections than on the lone machine, and at most 1 s more without an answer, or 2 s ' +
    'if network and disk were both away.',
  reload: 'Every file has changed before each reload.',
  soak: 'Default times, two links, a disk, page, alerts, and a check each second.',
  web: 'Each request has a new connection.',
};

/** `idleMs`: for how long the part has watched idle daemons. */
export async function methodOf(part: string, idleMs: number): Promise<string> {
  const idle = `${idleMs / 1_000} s`;
  switch (part) {
    case 'keepalived':
      return (
        `By turns with keepalived ${await keepalivedVersion()}. A client polls every 1 ms. ` +
        `Idle: all processes of the product, for ${idle} soon after their start.`
      );
    case 'patroni':
      return (
        `By turns with Patroni ${await patroniVersion()}, both with PostgreSQL 15. ` +
        `A client commits every ${clientPauseMs} ms.`
      );
    case 'clients':
      return (
        `At the crash one connection is ${agesMs.one / 1_000} s old, and many are ` +
        `${agesMs.many / 1_000} s old. Each server listens on both nodes. ` +
        'The mount is one of NFS 4.2, in an emulated machine, and its server has no grace period.'
      );
    case 'daemon':
      return `Default times, two links and a disk, for ${idle}. With page: a check each second.`;
    default:
      return fixed[part] ?? '';
  }
}
