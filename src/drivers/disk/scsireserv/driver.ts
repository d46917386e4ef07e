/**
 * `disk.scsireserv`: SCSI-3 persistent reservations on the disks of a service. This node registers
 * a key over all paths and reserves each disk. When it removes the key of another node, the disk
 * refuses all further writes of that node.
 *
 * After each command, the keys and the reservation are read again. Other nodes' keys are removed
 * only if no such key has a later epoch than ours. Keys of another cluster are never removed.
 */

import type {ScsiReservation} from './type.ts';
import {derivedKey, keyOf} from '../../../base/common/reservation-key.ts';
import {plural} from '../../../base/common/plural.ts';
import {allOf, answer, defineDriver, done, isFault, notReady, pathReady, ready} from '../../kit.ts';
import {refusal, refused, unlessProvided, unsure, withTools} from '../../kit.ts';
import type {Act, ActContext, DefinedDriver, DriverHost, ProbeOutcome} from '../../kit.ts';
import type {Readiness, Untimed} from '../../kit.ts';
import {findDisks, nameOf} from './disks.ts';
import {findLun, hostTree, type HostTree} from './paths.ts';
import {acquireLun, Broken, keysOfUs, registerLun} from './act.ts';
import {judgeLun, obstacle, type LunVerdict, type Self} from './rule.ts';
import {give, readLun, wordsOf, type Budget, type Lun, type Order} from './tool.ts';

export function createScsiReservationDriver(
  host: DriverHost,
  tree: HostTree = hostTree,
): DefinedDriver<ScsiReservation> {
  /** Caches, for each resource, the disks that make up its volume group, array or pool. */
  const found = new WeakMap<ScsiReservation, readonly string[]>();
  const disksOf = async (
    resource: ScsiReservation,
    context: ActContext,
    fresh: boolean,
  ): Promise<readonly string[]> => {
    const known = resource.below.length === 0 ? resource.devices : found.get(resource);
    if (known !== undefined && !(fresh && resource.below.length > 0)) return known;
    const disks = await findDisks(resource.below, {host, tree, rid: resource.rid, context});
    if (typeof disks === 'string') {
      throw new Broken(refused(disks));
    }
    found.set(resource, disks);
    if (disks.join() !== known?.join()) host.relabelled?.();
    return disks;
  };
  const workOf = ({resource, context}: Act<ScsiReservation>, fresh = false): Work => ({
    resource,
    tree,
    disks: () => disksOf(resource, context, fresh),
    self: selfOf(host, resource, context.epoch),
    budget: context,
  });
  return defineDriver(host, {
    type: 'disk.scsireserv',
    label: (resource) => label(resource, found.get(resource)),
    describe: (resource, action) =>
      describe(
        {...resource, devices: found.get(resource) ?? namedOf(resource)},
        action,
        resource.scheme.fixed.get(host.node) ?? 'KEY',
      ),
    foresee: async ({resource, context}, action) => {
      const devices = await disksOf(resource, context, false).catch(() => namedOf(resource));
      return describe(
        {...resource, devices},
        action,
        keyOf(resource.scheme, host.node, context.epoch),
      );
    },
    probe: (act) => probe(workOf(act)),
    ready: (act) => disksReady(act, workOf(act), act.context.isElsewhere),
    start: (act) => unbroken(() => start(workOf(act, true))),
    stop: (act) => unbroken(() => stop(workOf(act))),
  });
}

interface Work {
  readonly resource: ScsiReservation;
  readonly tree: HostTree;
  /** Paths of the disks. May reject with the error `Broken`. */
  readonly disks: () => Promise<readonly string[]>;
  readonly self: Self;
  readonly budget: Budget;
}

function selfOf(host: DriverHost, resource: ScsiReservation, epoch: number): Self {
  return {scheme: resource.scheme, node: host.node, epoch};
}

const labelCharsMax = 248;

function label(resource: ScsiReservation, found: readonly string[] | undefined): string {
  return (found ?? namedOf(resource)).join(', ').slice(0, labelCharsMax);
}

/**
 * Returns the configured disks. If a volume group, array or pool is configured instead, returns
 * `disks of NAME`.
 */
function namedOf({devices, below}: ScsiReservation): readonly string[] {
  return below.length === 0 ? devices : below.map((source) => `disks of ${nameOf(source)}`);
}

function describe(
  resource: ScsiReservation,
  action: 'start' | 'stop',
  key: string,
): readonly string[] {
  const shown = (order: Order, device: string): string =>
    ['sg_persist', ...wordsOf('sg_persist', order, device)].join(' ');
  return resource.devices.flatMap((device) =>
    action === 'start'
      ? [
          shown({verb: 'register', key, lasting: true}, device),
          shown({verb: 'reserve', key}, device),
        ]
      : [shown({verb: 'unregister'}, device)],
  );
}

/** Runs `work`. If it throws `Broken`, returns the outcome that this error contains. */
async function unbroken(work: () => Promise<Untimed>): Promise<Untimed> {
  try {
    return await work();
  } catch (error) {
    if (!(error instanceof Broken)) throw error;
    return error.outcome;
  }
}

/**
 * Returns the disks in the same order on every node. Otherwise two nodes that start at the same
 * time could each reserve half of them.
 */
async function lunsOf({disks, tree}: Work): Promise<readonly Lun[]> {
  const luns: Lun[] = [];
  for (const device of await disks()) {
    const found = await findLun(device, tree);
    if (typeof found === 'string') throw new Broken(refused(found));
    luns.push(found);
  }
  return luns;
}

/** The keys on the disks are read only after a start that was refused. */
async function disksReady(asking: Act, work: Work, isElsewhere: boolean): Promise<Readiness> {
  const lunReady = (lun: Lun): Promise<Readiness> =>
    withTools(asking, [lun.program], async () => {
      const there = await pathReady(asking, lun.device, 'SCSI device');
      if (isElsewhere || isFault(there)) return there;
      const read = await readLun(lun, work.budget);
      const why = read.ok ? obstacle(read.seen, work.self) : read.says;
      return why === null
        ? ready(`${lun.device} can be reserved`)
        : notReady(`${lun.device}: ${why}`);
    });
  try {
    return await allOf(...(await lunsOf(work)).map(lunReady));
  } catch (error) {
    if (!(error instanceof Broken)) throw error;
    return unlessProvided(asking, refusal(error.outcome.detail), {isDevice: true});
  }
}

async function start(work: Work): Promise<Untimed> {
  const {self, budget, resource} = work;
  const luns = await lunsOf(work);
  // All disks are checked before the first one is changed, because the service can not work with
  // only some of them.
  for (const lun of luns) {
    const read = await readLun(lun, budget);
    const why = read.ok ? obstacle(read.seen, self) : read.says;
    if (why === null) continue;
    if (read.ok || !read.unsupported) throw new Broken(refused(`${lun.device}: ${why}`));
    const detail = `${lun.device}: it does not support persistent reservations: ${why}`;
    throw new Broken(refused(detail, 'unsupported'));
  }
  const notes: string[] = [];
  for (const lun of luns) notes.push(...(await registerLun(lun, self, budget)));
  for (const lun of luns) {
    notes.push(...(await acquireLun({lun, self, budget, abort: resource.preemptAbort})));
  }
  const key = keyOf(self.scheme, self.node, self.epoch);
  const reserved = `${plural(luns.length, 'disk')} reserved with the key ${key}`;
  return done([reserved, ...notes].join('; '));
}

async function stop(work: Work): Promise<Untimed> {
  const luns = await lunsOf(work);
  const said: string[] = [];
  const faults: string[] = [];
  let lingering = false;
  for (const lun of luns) {
    try {
      await leaveLun(lun, work);
      said.push(lun.device);
    } catch (error) {
      if (!(error instanceof Broken)) throw error;
      lingering ||= error.outcome.lingering === true;
      faults.push(error.outcome.detail);
    }
  }
  const fault = {detail: faults.join('; '), ...(lingering ? {lingering} : {})};
  if (faults.length > 0) return {kind: 'unknown', ...fault};
  return done(`this node is no longer registered on ${said.join(', ')}`);
}

/**
 * Unregisters this node's keys, path by path. Removing the last key also releases this node's
 * reservation.
 */
async function leaveLun(lun: Lun, {self, budget}: Work): Promise<void> {
  const before = await keysOfUs(lun, self, budget);
  if (before.length === 0) return;
  for (const target of lun.targets) {
    const gave = await give(lun, {verb: 'unregister'}, {...budget, target});
    if (gave.kind !== 'ok')
      budget.log(`${target}: this node's key could not be unregistered: ${gave.says}`);
  }
  const left = await keysOfUs(lun, self, budget);
  if (left.length > 0) await sweep(lun, {self, budget}, left);
}

/**
 * Removes this node's leftover keys (`left`). They were registered through paths that no longer
 * exist, so they can not be unregistered in the normal way and must be preempted. A disk accepts
 * PREEMPT only over a registered path, so a temporary key is registered first and removed
 * afterwards.
 */
async function sweep(
  lun: Lun,
  {self, budget}: Pick<Work, 'self' | 'budget'>,
  left: readonly string[],
): Promise<void> {
  const key = temporaryKey(self, left);
  for (const target of lun.targets) {
    const order = {verb: 'register', key, lasting: false} as const;
    const entered = await give(lun, order, {...budget, target});
    if (entered.kind !== 'ok') continue;
    for (const victim of left) {
      await give(lun, {verb: 'preempt', key, victim, abort: false}, {...budget, target});
    }
    await give(lun, {verb: 'unregister'}, {...budget, target});
    break;
  }
  const still = await keysOfUs(lun, self, budget);
  if (still.length === 0) return;
  const detail = `${lun.device}: this node's keys ${still.join(', ')} are still registered`;
  throw new Broken(unsure(detail));
}

/**
 * Returns a temporary key for this node that differs from its leftover keys (`left`). The temporary
 * key encodes an old epoch, so that it blocks no start if it is left behind on the disk. (Every key
 * encodes an epoch, and a node refuses to start if the disk has a key with a later epoch than the
 * node's key.)
 */
function temporaryKey({scheme, node, epoch}: Self, left: readonly string[]): string {
  let earlier = epoch;
  let key: string;
  do {
    earlier -= 1;
    key = derivedKey(scheme.cluster, node, earlier);
  } while (left.includes(key));
  return key;
}

async function probe(work: Work): Promise<ProbeOutcome> {
  const {self, budget} = work;
  const seen: {readonly verdict: LunVerdict | null; isFree: boolean; says: string}[] = [];
  try {
    for (const lun of await lunsOf(work)) {
      const read = await readLun(lun, budget);
      const verdict = read.ok ? judgeLun(read.seen, self, lun.registrations) : null;
      const paths = read.ok ? read.silent : [];
      const verb = paths.length === 1 ? 'does' : 'do';
      const silent = paths.length > 0 ? `, ${paths.join(', ')} ${verb} not answer` : '';
      const says = `${lun.device}: ${verdict?.says ?? (read.ok ? '' : read.says)}${silent}`;
      const isFree = read.ok && read.seen.holder === null && read.seen.keys.length === 0;
      seen.push({verdict, isFree, says});
    }
  } catch (error) {
    if (!(error instanceof Broken)) throw error;
    return answer('unknown', error.outcome.detail);
  }
  const detail = seen.map(({says}) => says).join('; ');
  const verdicts = seen.map(({verdict}) => verdict);
  // If a disk is added to the volume group while the service runs, no node has a key on it yet
  // (`isFree`). Such a disk does not make the resource fail: if this node has reserved all other
  // disks, the resource counts as up, but impaired.
  const isGrown = seen.every(({verdict, isFree}) => isFree || verdict?.state === 'up');
  if (work.resource.below.length > 0 && isGrown && !seen.every(({isFree}) => isFree)) {
    const impaired = seen.some(({isFree}) => isFree) ? ({impaired: true} as const) : {};
    return {...answer('up', detail), ...impaired};
  }
  const lost = verdicts.some((verdict) => verdict?.lost === true);
  const every = (state: string): boolean => verdicts.every((one) => one?.state === state);
  const state = every('up') ? 'up' : every('down') ? 'down' : 'unknown';
  return {...answer(state, detail), ...(lost ? {lost} : {})};
}
