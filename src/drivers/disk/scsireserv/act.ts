/**
 * Changes the SCSI keys and the reservation of a disk, one command at a time. After each command
 * the keys and the reservation are read back, and the next step depends on what was read. The
 * number of steps is limited, so that two nodes can not preempt each other forever.
 */

import {keyOf, ownerOf} from '../../../base/common/reservation-key.ts';
import {failed, unsure, type StepOutcome} from '../../kit.ts';
import {nextStep, type LunSeen, type LunStep, type Self} from './rule.ts';
import {give, readLun, type Answer, type Budget, type Lun} from './tool.ts';

/** Thrown to abort a start or stop. `outcome` is then the result of that action. */
export class Broken extends Error {
  readonly outcome: Omit<StepOutcome, 'durationMs'>;

  constructor(outcome: Omit<StepOutcome, 'durationMs'>) {
    super(outcome.detail);
    this.outcome = outcome;
  }
}

/**
 * Maximum number of commands for reserving one disk, as a guard against an endless loop. A normal
 * reservation needs far fewer: about one command for each key of another node that must be removed.
 */
const roundsMax = 64;
/**
 * Maximum number of consecutive RESERVATION CONFLICT responses. A single one only means that the
 * keys have changed since we read them. Several mean that another node is competing for the disk.
 */
const conflictsMax = 5;

export function brokenBy(answer: Answer, what: string): Broken {
  const lingering = answer.lingering ? {lingering: true} : {};
  const kind = answer.kind === 'unknown' ? 'unknown' : 'failed';
  return new Broken({kind, detail: `${what}: ${answer.says}`, ...lingering});
}

async function look(lun: Lun, budget: Budget): Promise<LunSeen> {
  const read = await readLun(lun, budget);
  if (read.ok) return read.seen;
  throw new Broken(unsure(`${lun.device}: the reservation keys cannot be read: ${read.says}`));
}

/** All keys of this node on the disk, including those of earlier starts. */
export async function keysOfUs(lun: Lun, self: Self, budget: Budget): Promise<readonly string[]> {
  const {keys} = await look(lun, budget);
  return [...new Set(keys.filter((key) => ownerOf(self.scheme, key)?.node === self.node))];
}

/**
 * Registers this node's key on every path. Warns if this fails on some paths, because the disk will
 * refuse writes through them. Also asks the disk to keep its keys across a power failure, if it
 * supports that.
 */
export async function registerLun(
  lun: Lun,
  self: Self,
  budget: Budget,
): Promise<readonly string[]> {
  const key = keyOf(self.scheme, self.node, self.epoch);
  const missed: Answer[] = [];
  let fleeting = false;
  for (const target of lun.targets) {
    let gave = await give(lun, {verb: 'register', key, lasting: true}, {...budget, target});
    if (gave.kind === 'unsupported') {
      fleeting = true;
      gave = await give(lun, {verb: 'register', key, lasting: false}, {...budget, target});
    }
    if (gave.kind !== 'ok') missed.push(gave);
    if (gave.lingering) throw brokenBy(gave, `${target}: this node's key could not be registered`);
  }
  if (missed.length === lun.targets.length) {
    throw brokenBy(missed[0]!, `${lun.device}: this node's key was not registered on any path`);
  }
  const notes: string[] = [];
  if (missed.length > 0) {
    const some = `${lun.targets.length - missed.length} of ${lun.targets.length}`;
    notes.push(
      `${lun.device}: this node's key is registered on only ${some} paths. ` +
        `The first error was: ${missed[0]!.says}`,
    );
  }
  if (fleeting)
    notes.push(
      `${lun.device}: this disk does not support APTPL, so it loses its reservations when its ` +
        'power fails',
    );
  return notes;
}

export interface Acquisition {
  readonly lun: Lun;
  readonly self: Self;
  readonly budget: Budget;
  /** True to use PREEMPT AND ABORT, which also aborts the pending I/O of the preempted node. */
  readonly abort: boolean;
}

/**
 * Reserves the disk and removes the keys of all other nodes. Returns warnings. Throws `Broken` if
 * this fails or is not allowed.
 */
export async function acquireLun(what: Acquisition): Promise<readonly string[]> {
  const {lun, self, budget} = what;
  const notes = new Set<string>();
  let conflicts = 0;
  for (let round = 0; round < roundsMax && conflicts < conflictsMax; round += 1) {
    const step = nextStep(await look(lun, budget), self);
    if (step.kind === 'held') return [...notes];
    if (step.kind === 'refuse') {
      throw new Broken(failed(`${lun.device}: ${step.why}`));
    }
    const taken = await take(what, step);
    conflicts = taken.conflict ? conflicts + 1 : 0;
    if (taken.note !== '') notes.add(taken.note);
  }
  const detail = `${lun.device}: another node is trying to reserve the disk at the same time`;
  throw new Broken(failed(detail));
}

interface Taken {
  /**
   * True if the disk refused the step, because its keys or its reservation have changed since they
   * were read.
   */
  readonly conflict: boolean;
  readonly note: string;
}

/** Sends one reserve or preempt command, over the first path that works. */
async function take(what: Acquisition, step: Wanted): Promise<Taken> {
  const {lun, budget} = what;
  const refusals: Answer[] = [];
  for (const target of lun.targets) {
    const {gave, note} = await giveStep(what, step, {...budget, target});
    if (gave.kind === 'ok') return {conflict: false, note};
    if (gave.lingering) throw brokenBy(gave, `${target}: ${step.kind}`);
    refusals.push(gave);
  }
  if (refusals.some(({kind}) => kind === 'conflict')) return {conflict: true, note: ''};
  throw brokenBy(refusals[0]!, `${lun.device}: ${step.kind}`);
}

type Wanted = Exclude<LunStep, {readonly kind: 'held' | 'refuse'}>;

async function giveStep(
  {lun, self, abort}: Acquisition,
  step: Wanted,
  path: Budget & {readonly target: string},
): Promise<{readonly gave: Answer; readonly note: string}> {
  const key = keyOf(self.scheme, self.node, self.epoch);
  if (step.kind === 'reserve')
    return {gave: await give(lun, {verb: 'reserve', key}, path), note: ''};
  const order = {verb: 'preempt', key, victim: step.victim} as const;
  const note = `${lun.device}: ${unaborted}`;
  if (!abort) return {gave: await give(lun, {...order, abort}, path), note};
  const gave = await give(lun, {...order, abort}, path);
  if (gave.kind !== 'unsupported') return {gave, note: ''};
  path.log(
    `${path.target}: the disk does not support PREEMPT AND ABORT (${gave.says}), ` +
      'so ha tries a plain PREEMPT',
  );
  return {gave: await give(lun, {...order, abort: false}, path), note};
}

/** The warning after a PREEMPT without ABORT. */
const unaborted =
  "the other node's key was removed, but its pending writes were not aborted and may still " +
  'reach the disk';
