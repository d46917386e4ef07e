/** Collects what `ha check` and `ha timeline` must know about the guard of this machine. */

import type {ClusterConfig} from '../../config/types.ts';
import type {DaemonView} from '../../control/daemon-view.ts';
import type {Machine} from '../../forecast/guard-check.ts';
import {longestStops, stopRecordKinds} from '../../forecast/measured-stops.ts';
import {readJournal, tailRecordsMax} from '../../journal/io/read-journal.ts';
import {askPart, viewOf} from '../ask-daemon/ask.ts';
import type {Invocation} from '../command-line/invocation.ts';

/** How long to wait for the local daemon, ms. The files can also be judged without its answer. */
const askMs = 1_000;

/** Returns what the local daemon knows, or null if no daemon answers. */
export async function daemonView(invocation: Invocation): Promise<DaemonView | null> {
  const answer = await askPart(invocation, {node: null, about: null}, {silenceMs: askMs});
  return answer.ok ? viewOf(answer.value) : null;
}

/** A running daemon knows better than this process, which may belong to another user. */
export async function machineOf({world}: Invocation, view: DaemonView | null): Promise<Machine> {
  const own = (await world.machine?.()) ?? {noReset: null, noCgroups: null};
  return view?.guard === undefined ? own : {...own, noReset: view.guard.resetFault};
}

/** Empty if the journal can not be read. */
export async function measuredStops(
  {paths}: Invocation,
  {services}: ClusterConfig,
): Promise<ReadonlyMap<string, number>> {
  const query = {sinceSeq: 0, service: null, kinds: stopRecordKinds, limit: tailRecordsMax};
  const tail = await readJournal(`${paths.state}/journal`, query);
  return longestStops(services, tail.ok ? tail.value.records : []);
}
