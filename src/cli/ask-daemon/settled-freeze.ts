/**
 * Handles a freeze during a move. A service that is frozen while it moves between two nodes stays
 * down until the freeze ends, so the operator gets a warning. With `--settled`, the freeze waits
 * until the move is complete.
 */

import type {DaemonView} from '../../operator/control/daemon-view.ts';
import type {Scope} from '../../state/commands.ts';
import type {ServiceView} from '../../state/view-services.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {
  isMoving,
  isRestingOnPurpose,
  isSuspended,
  runningNodes,
} from '../../operator/status/model.ts';
import {askView} from './ask.ts';
import type {Invocation} from '../command-line/invocation.ts';
import {needDaemon} from './need-daemon.ts';
import {limitOf, patienceOf} from './wait-options.ts';

/** Interval between two checks for running actions, in ms. */
const lookMs = 250;

/** The services and nodes that will be frozen. */
interface Reach {
  readonly scope: Scope;
  readonly nodes: readonly NodeName[];
}

function concerned(view: DaemonView, {scope, nodes}: Reach): readonly ServiceView[] {
  return view.services.filter((service) => {
    if (scope.kind === 'service') return service.name === scope.service;
    return scope.kind === 'cluster' || service.nodes.some((node) => nodes.includes(node));
  });
}

/**
 * True if the service should run, but runs on no node. A service that is starting or suspended does
 * not count as down, because it goes on in a freeze.
 */
function isDownNow(service: ServiceView): boolean {
  const goesOn = service.instances.some((one) => one.state === 'STARTING' || isSuspended(one));
  return runningNodes(service).length === 0 && !goesOn && !isRestingOnPurpose(service);
}

/**
 * True if a node is starting or stopping the service, or if the service is down and a start is
 * already scheduled.
 */
function isUnderWay(service: ServiceView): boolean {
  if (service.instances.some(isMoving)) return true;
  return (
    isDownNow(service) && service.instances.some(({local}) => (local?.waitMs ?? null) !== null)
  );
}

/**
 * Returns a warning about services that are down now, because the freeze will keep them down. The
 * warning says how to let them start first. Empty if no service is down.
 */
export function downWhileFrozen(view: DaemonView, reach: Reach, target: string): string {
  const names = concerned(view, reach)
    .filter(isDownNow)
    .map(({name}) => name);
  if (names.length === 0) return '';
  const [runs, stays] =
    names.length === 1 ? ['is not running', 'stays'] : ['are not running', 'stay'];
  return (
    `${names.join(', ')} ${runs} on any node, and ${stays} down until the freeze ends. To ` +
    `let starts and takeovers finish first, run: ha unfreeze ${target}; ha freeze ${target} ` +
    '--settled'
  );
}

/** Waits until no service is moving. Returns the status, or the exit code of an error. */
export async function untilSettled(
  invocation: Invocation,
  reach: Reach,
): Promise<DaemonView | number> {
  const patience = patienceOf(invocation);
  if (typeof patience === 'number') return patience;
  const interrupt = new AbortController();
  const release = invocation.world.onInterrupt(() => interrupt.abort());
  const signal = limitOf(patience, interrupt.signal);
  const local = {...invocation, flags: {...invocation.flags, node: undefined}};
  const about = reach.scope.kind === 'service' ? reach.scope.service : null;
  try {
    for (;;) {
      const view = await needDaemon(invocation, () => askView(local, about));
      if (typeof view === 'number') return view;
      const [first] = concerned(view, reach).filter(isUnderWay);
      if (first === undefined) return view;
      if (signal.aborted || !patience.wait) {
        const {stderr} = invocation.world;
        stderr.write(`ha: ${first.name} is still starting or stopping, so nothing was frozen\n`);
        stderr.write(`   -> ha explain ${first.name}\n`);
        return exitCodes.busy;
      }
      await new Promise((resolve) => setTimeout(resolve, lookMs));
    }
  } finally {
    release();
  }
}
