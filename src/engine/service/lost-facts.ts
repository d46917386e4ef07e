/**
 * Rebuilds the services' saved state from the journal if the state files are missing or damaged.
 * The journal still has each service's last state. A service that may still run here must not be
 * reported as stopped, or another node would start it too. All services are frozen, because other
 * saved data may be lost as well.
 *
 * A service's saved state is called its *facts*. Its `epoch` numbers the starts of the service in
 * the cluster, and `owner` is true if the start with that number happened on this node.
 */

import type {FreezeInfo, ServiceFacts} from '../../state/saved-state.ts';
import {serviceName, type ServiceName} from '../../base/common/ids.ts';
import type {JournalRecord} from '../../journal/types.ts';

/** What the journal recorded about a service's last state change. */
interface Trace {
  readonly state: string;
  readonly epoch: number;
  readonly owner: boolean;
  readonly bootId: string;
}

/**
 * Returns the last known state of each service. The records must be in the order of the journal.
 */
export function traceServices(
  records: readonly Pick<JournalRecord, 'kind' | 'service' | 'data'>[],
): ReadonlyMap<ServiceName, Trace> {
  const traces = new Map<ServiceName, Trace>();
  let bootId = '';
  for (const record of records) {
    const {data} = record;
    if (record.kind === 'daemon' && typeof data['bootId'] === 'string') bootId = data['bootId'];
    if (record.kind !== 'transition' || record.service === null) continue;
    const {to, epoch, owner} = data;
    if (typeof to !== 'string' || typeof epoch !== 'number' || to === 'UNKNOWN') continue;
    traces.set(serviceName(record.service), {state: to, epoch, owner: owner === true, bootId});
  }
  return traces;
}

/**
 * The states in which the service might be running. UNKNOWN is not listed, because `traceServices`
 * never returns that state.
 */
const mayRun = new Set(['STARTED', 'STARTING', 'STOPPING', 'STOP_FAILED', 'FROZEN_START']);

/**
 * Rebuilds the saved state of services from the journal after that state was lost, and marks the
 * services as frozen. A service that the journal does not mention is assumed to be running here.
 * That is the safe choice, because no other node then starts it.
 */
export function frozenFacts(
  names: readonly ServiceName[],
  lost: {
    readonly traces: ReadonlyMap<ServiceName, Trace>;
    readonly bootId: string;
    readonly freeze: FreezeInfo;
  },
): ReadonlyMap<ServiceName, ServiceFacts> {
  const facts = new Map<ServiceName, ServiceFacts>();
  for (const name of names) {
    const trace = lost.traces.get(name);
    // A service cannot still be running if the machine has rebooted since its last state change.
    const thisBoot = trace === undefined || trace.bootId === lost.bootId;
    const running = thisBoot && (trace === undefined || mayRun.has(trace.state));
    facts.set(name, {
      epoch: trace?.epoch ?? 0,
      owner: trace?.owner ?? false,
      // The service is frozen as running (FROZEN_START) or as stopped (FROZEN_STOP).
      frozen: running ? 'start' : 'stop',
      freeze: lost.freeze,
      failed: null,
      lastAction: running ? 'started' : 'stopped',
      bootId: thisBoot ? lost.bootId : (trace?.bootId ?? ''),
      peerLatch: null,
      underWay: null,
    });
  }
  return facts;
}
