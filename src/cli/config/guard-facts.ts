/** Collects what `ha check` and the forecasts must know about the guards. */

import type {ClusterConfig} from '../../config/types.ts';
import type {DaemonView} from '../../operator/control/daemon-view.ts';
import {caveatsOf, type GuardFacts, type Reported} from '../../operator/forecast/guard-known.ts';
import {longestStops, stopRecordKinds} from '../../operator/forecast/measured-stops.ts';
import {readJournal, tailRecordsMax} from '../../journal/io/read-journal.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {tooOldNodes} from '../../operator/status/skew.ts';
import {printable} from '../../operator/status/text.ts';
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
export async function guardFacts(
  {world}: Invocation,
  node: NodeName,
  view: DaemonView | null,
): Promise<GuardFacts> {
  const own = (await world.machine?.(view?.guard?.pid ?? undefined)) ?? {
    noReset: null,
    noCgroups: null,
  };
  if (view === null) return {node, machine: own};
  const machine = view.guard === undefined ? own : {...own, noReset: view.guard.resetFault};
  return {node, machine, reported: reportedIn(view)};
}

function reportedIn(view: DaemonView): Reported {
  const running = view.services.flatMap(({name: service, instances}) =>
    instances
      .filter(({state}) => state === 'STARTED')
      .map(({node, unguarded, local}) => ({
        service,
        node,
        loose: unguarded === true ? (local?.hold?.loose ?? []) : null,
      })),
  );
  const loose = view.services.flatMap(({name, instances}) => {
    const hold = instances.find(({state, local}) => state === 'STARTED' && local)?.local?.hold;
    return hold === undefined ? [] : [[name, hold.loose] as const];
  });
  const unable = view.nodes.filter(({local, guard}) => !local && guard === 'partial');
  return {
    running,
    loose: new Map(loose),
    unable: unable.map(({name}) => name),
    tooOld: tooOldNodes(view),
  };
}

/** For a command that simulates. */
export function noteCaveats({world}: Invocation, config: ClusterConfig, facts: GuardFacts): void {
  for (const text of caveatsOf(config, facts)) {
    world.stderr.write(`note: ${printable(text)}\n`);
  }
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
