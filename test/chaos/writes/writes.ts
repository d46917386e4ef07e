/** A client that writes through the service while the cluster is under stress, and what it lost. */

import {chmodSync, readFileSync, writeFileSync} from 'node:fs';
import {join} from 'node:path';
import {fileURLToPath} from 'node:url';
import type {Cluster} from '../../cluster/harness/cluster.ts';
import {startOnStation} from '../../cluster/harness/station-process.ts';
import {waitFor} from '../../cluster/harness/wait-for.ts';
import {turnPath} from '../../cluster/harness/witnessed-service.ts';
import {serviceName} from '../../cluster/kit/pair.ts';
import {readOverlaps, type Overlap} from '../overlaps.ts';
import {faultsOf, parseLog} from './log-format.ts';

const station = {name: 'client', number: 99};
const service = {address: '10.50.0.100', port: '7000'};

/** Resources of the service beside the witnessed one: an address, and the log behind it. */
export const writtenResources = (shared: string): readonly string[] => [
  '[ip#2]',
  `ipname = ${service.address}`,
  'ipdev = eth0',
  'netmask = 24',
  '[app#3]',
  `script = ${join(shared, 'log.sh')}`,
  'start = yes',
  'stop = yes',
  'check = yes',
];

/** Its processes end with a stop alone, as those of a database do. */
function scriptText(shared: string): string {
  const server = fileURLToPath(new URL('./log-server.ts', import.meta.url));
  const files = [`${shared}/log`, turnPath(shared, serviceName)];
  const argv = [process.execPath, server, ...files, service.address, service.port];
  return `#!/bin/sh
pidfile=/run/log-server.pid
running() {
  [ -s "$pidfile" ] && kill -0 "$(cat "$pidfile")" 2>/dev/null
}
case "$1" in
start)
  running && exit 0
  rm -f /run/log-server.out
  setsid ${argv.join(' ')} >/run/log-server.out 2>&1 </dev/null &
  echo $! >"$pidfile"
  until grep -qs up /run/log-server.out; do running || exit 1; sleep 0.02; done
  ;;
stop)
  running || exit 0
  kill "$(cat "$pidfile")"
  while running; do sleep 0.02; done
  ;;
status)
  running || exit 3
  ;;
esac
`;
}

export class Writes {
  readonly #shared: string;

  private constructor(shared: string) {
    this.#shared = shared;
  }

  /** Before the first daemon starts: the service needs its script. */
  static async begin({network, shared}: Cluster): Promise<Writes> {
    writeFileSync(join(shared, 'log.sh'), scriptText(shared));
    chmodSync(join(shared, 'log.sh'), 0o755);
    await network.plug(station.name, station.number);
    const program = new URL('./log-client.ts', import.meta.url);
    const args = [join(shared, 'acknowledged'), service.address, service.port];
    await startOnStation(network.namespaceOf(station.name), program, args);
    return new Writes(shared);
  }

  get acknowledged(): number {
    return Number(readFileSync(join(this.#shared, 'acknowledged'), 'utf8'));
  }

  /** The client is served: a write that it began from now on is acknowledged. */
  async untilServed(): Promise<void> {
    const before = this.acknowledged;
    await waitFor('the client is served', () => this.acknowledged > before + 1);
  }

  faults(): readonly string[] {
    // First what was acknowledged: the log may grow meanwhile.
    const {acknowledged} = this;
    return faultsOf(parseLog(readFileSync(join(this.#shared, 'log'))), acknowledged);
  }

  /** The overlaps of both processes of the service, the log server and pulse.sh. */
  overlaps(): readonly Overlap[] {
    return readOverlaps(`${turnPath(this.#shared, serviceName)}.overlaps`);
  }
}
