/**
 * Decides this node's next step in a rolling update (`ha patch`). The nodes share a patch record,
 * which names the node whose turn it is and the step that it has reached. When the decision is
 * `write`, the daemon must save the new record BEFORE it asks for another decision.
 *
 * A step advances or starts only if every node has just confirmed that it has the same record and
 * is not running the patch command. Only the daemon process that wrote a step starts its command. A
 * daemon that finds the step after a restart may therefore wait for the outcome, but never runs the
 * command a second time.
 *
 * Each node in turn passes through the steps `wait`, `drain`, `run` (the operator's command),
 * optionally `reboot`, `undrain` and `ready`.
 * `patch.order` holds the options of `ha patch`, and `life` identifies one daemon process. A patch
 * that is "stopped" has halted with an error, and waits for the operator.
 */

import {formatDuration} from '../../base/common/duration.ts';
import type {ServiceName} from '../../base/common/ids.ts';
import {holderOf, recordLine, stateOf, stopLinesMax} from '../../base/common/patch.ts';
import type {Patch, PatchStop} from '../../base/common/patch.ts';
import {
  absenceMessage,
  isUpAndStaying,
  runsTooOldRelease,
  reasonToStopPatch,
} from './patch-obstacles.ts';
import {whyNotBack, whyNotEmpty, whyNotDrainable, whyNotSettled} from './patch-obstacles.ts';
import type {PatchClusterStatus, PatchStopReason} from './patch-obstacles.ts';

/** The state of a step's work, which is the patch command, a drain, an undrain or a reboot. */
export type Job =
  | {readonly state: 'none' | 'running' | 'done'}
  | {readonly state: 'failed'; readonly text: string; readonly lines: readonly string[]};

/** Everything that a decision is based on, apart from the record. `scene` is the cluster status. */
export interface PatchInputs {
  readonly scene: PatchClusterStatus;
  /** Identifies this daemon process. */
  readonly life: string;
  readonly bootId: string;
  /** For how long this daemon has known the current version of the patch record. */
  readonly ageMs: number;
  /** Why the nodes have not all just confirmed the same record, or null if they have. */
  readonly whyNotAgreed: string | null;
  /**
   * The work of the current step. The command of the step `run` survives a restart of the daemon.
   */
  readonly job: Job;
  /** Returns true if the service's readiness has been checked since this node was patched. */
  readonly isChecked: (service: ServiceName) => boolean;
}

/** The decision: wait for the reason `why`, save a new record, or start the step's work. */
export type PatchDecision =
  | {readonly type: 'wait'; readonly why: string}
  | {readonly type: 'write'; readonly patch: Patch}
  /** Starts the work of the current step. */
  | {readonly type: 'begin'};

/**
 * How long a node may be unreachable before the patch stops. The delay is needed because a node
 * that has just returned does not reach all peers at the same moment.
 */
const absentMsMin = 10_000;
/**
 * The time that the command's supervising process gets to kill it after its timeout and to report
 * that.
 */
const killGraceMs = 60_000;

/** Returns what this node should do next: wait, save a new record, or start the step's work. */
export function nextPatchDecision(patch: Patch, inputs: PatchInputs): PatchDecision {
  if (stateOf(patch) !== 'running') return wait('');
  // A daemon that is shutting down has no reliable view, so the next daemon or another node
  // decides.
  if (inputs.scene.nodes.some((node) => node.local && !isUpAndStaying(node))) return wait('');
  // `holderOf` returns the node whose turn it is.
  if (holderOf(patch) !== inputs.scene.node) return watchPatchingNode(patch, inputs);
  const decision = decideOwnTurn(patch, inputs);
  // Stop the patch if this node has been waiting for longer than the step may take.
  const limitMs =
    patch.step === 'run' && inputs.job.state !== 'none' ? runMs(patch) : readyMs(patch);
  if (decision.type !== 'wait' || inputs.ageMs <= limitMs) return decision;
  const text = `${decision.why || 'the step has not finished'} (after ${formatDuration(limitMs)})`;
  return haltPatch(patch, {reason: 'late', text});
}

/** Returns the time limit of any step other than the running command. */
const readyMs = ({order}: Patch): number => order.readyMs;
/** Returns the time limit of the step `run` once its command has started. */
const runMs = ({order}: Patch): number => order.commandMs + killGraceMs + order.readyMs;

/**
 * Watches the node whose turn it is, and stops the patch if that node disappears or makes no
 * progress. A failed node cannot report that itself.
 */
function watchPatchingNode(patch: Patch, {scene, ageMs}: PatchInputs): PatchDecision {
  const name = holderOf(patch);
  const patchingNode = scene.nodes.find((node) => node.name === name);
  // Only the node whose turn it is raises the record's version, so a watching node keeps it.
  const stopWithoutNewVersion = (found: PatchStopReason): PatchDecision => ({
    type: 'write',
    patch: {...patch, stop: stopOf(found)},
  });
  if (patchingNode === undefined || runsTooOldRelease(patchingNode)) {
    return stopWithoutNewVersion(reasonToStopPatch(scene, patch.nodes)!);
  }
  const limit = formatDuration(readyMs(patch));
  if (!isUpAndStaying(patchingNode)) {
    // The node may be away during the command and the reboot, but only for a limited time.
    const goneMs = patch.step === 'run' ? Math.min(ageMs, patchingNode.stateAgeMs) : ageMs;
    if (goneMs > readyMs(patch)) {
      return stopWithoutNewVersion({
        reason: 'late',
        text: `${name} has not come back within ${limit}`,
      });
    }
    const isExpected = ['run', 'reboot'].includes(patch.step) || patchingNode.state === 'joining';
    if (!isExpected && ageMs > absentMsMin)
      return stopWithoutNewVersion({reason: 'node', text: absenceMessage(patchingNode)});
  }
  const ownMs = patch.step === 'run' ? runMs(patch) : readyMs(patch);
  // Allow more time than the node allows itself, so that it can report its own timeout first.
  if (ageMs <= ownMs + killGraceMs) return wait('');
  return stopWithoutNewVersion({reason: 'late', text: `${name} does not report its progress`});
}

/** Returns the next decision of the node whose turn it is. */
function decideOwnTurn(patch: Patch, inputs: PatchInputs): PatchDecision {
  const {scene, job, ageMs} = inputs;
  const {step} = patch;
  if (job.state === 'failed') {
    const reason = step === 'run' ? 'command' : step === 'reboot' ? 'reboot' : 'drain';
    return haltPatch(patch, {reason, text: job.text}, job.lines);
  }
  // The command and the reboot may be begun only by the daemon process that wrote the step.
  const isRebooted = step === 'reboot' && inputs.bootId !== patch.bootId;
  const hasNotBegun = (step === 'run' || step === 'reboot') && job.state === 'none' && !isRebooted;
  if (hasNotBegun && inputs.life !== patch.life) return haltPatch(patch, interruptedReasons[step]);
  if (job.state === 'running') return wait('');
  if (step === 'reboot' && job.state === 'done') return wait('the node has not gone down');
  // Stop for a condition that waiting would not resolve, such as a freeze.
  const obstacle = reasonToStopPatch(scene, patch.nodes);
  if (obstacle !== null) return haltPatch(patch, obstacle);
  const absent = scene.nodes.find((node) => !isUpAndStaying(node));
  if (absent !== undefined) {
    // After its own restart, this node may simply not be receiving heartbeats yet.
    const mayBeOwnRestart = isRebooted || (step === 'run' && job.state === 'done');
    const isGone = !mayBeOwnRestart && absent.state !== 'joining' && ageMs > absentMsMin;
    return isGone
      ? haltPatch(patch, {reason: 'node', text: absenceMessage(absent)})
      : wait(absenceMessage(absent));
  }
  if (inputs.whyNotAgreed !== null) return wait(inputs.whyNotAgreed);
  return isRebooted ? advance(patch, {step: 'undrain'}) : decideOnceAgreed(patch, inputs);
}

/**
 * The reasons to halt when a restart of the daemon has interrupted a step that must not be
 * repeated.
 */
const interruptedReasons = {
  run: {
    reason: 'command',
    text: 'the daemon was restarted, and it is unknown whether the command has run',
  },
  reboot: {reason: 'reboot', text: 'the daemon was restarted, but the node has not rebooted'},
} as const;

/**
 * Returns the next decision once all nodes agree on the record. The step's work has either not
 * begun or is done.
 */
function decideOnceAgreed(patch: Patch, inputs: PatchInputs): PatchDecision {
  const {scene, job, life} = inputs;
  const isDone = job.state === 'done';
  const toRun = {step: 'run', life, attempt: patch.attempt + 1} as const;
  const advanceUnless = (why: string | null, change: Partial<Patch>): PatchDecision =>
    why === null ? advance(patch, change) : wait(why);
  switch (patch.step) {
    case 'wait':
      return advanceUnless(whyNotDrainable(scene), {step: 'drain'});
    case 'drain':
      if (!isDone) return {type: 'begin'};
      // A drain that is repeated after a restart does not wait for the moves of the first attempt,
      // so wait for them here.
      return requireNoServices(patch, inputs, advanceUnless(whyNotSettled(scene), toRun));
    case 'run':
      if (isDone) return advance(patch, afterCommand(patch, inputs));
      return requireNoServices(patch, inputs, {type: 'begin'});
    case 'reboot':
      return requireNoServices(patch, inputs, {type: 'begin'});
    case 'undrain':
      return isDone ? advance(patch, {step: 'ready'}) : {type: 'begin'};
    case 'ready':
      return advanceUnless(whyNotBack(scene, inputs.isChecked), {
        step: 'wait',
        turn: patch.turn + 1,
      });
  }
}

/**
 * Returns `next` if no service runs on this node, and otherwise stops the patch. It waits while a
 * state is UNKNOWN, because a daemon that the command has restarted must probe its services first.
 */
function requireNoServices(patch: Patch, {scene}: PatchInputs, next: PatchDecision): PatchDecision {
  const why = whyNotEmpty(scene);
  if (why === null) return next;
  const isUnsure = scene.services.some(({instances}) =>
    instances.some(({node, state}) => node === scene.node && state === 'UNKNOWN'),
  );
  return isUnsure ? wait(why) : haltPatch(patch, {reason: 'drain', text: why});
}

type DaemonIdentity = Pick<PatchInputs, 'life' | 'bootId'>;

/** Returns the change of the record that leads to the step after the patch command. */
function afterCommand({order}: Patch, {life, bootId}: DaemonIdentity): Partial<Patch> {
  return order.reboot ? {step: 'reboot', life, bootId} : {step: 'undrain'};
}

/**
 * Returns the patch record after `ha patch continue` or `skip`, or the reason for refusing. Called
 * on the node whose turn it is. The command runs again only if the operator was told that it failed
 * or that its outcome is unknown.
 */
export function resume(
  patch: Patch,
  action: 'continue' | 'skip',
  own: DaemonIdentity & Pick<PatchInputs, 'job'>,
): Patch | string {
  if (stateOf(patch) !== 'stopped') return 'the patch has not stopped';
  const {step, attempt} = patch;
  const next = {...patch, version: patch.version + 1, stop: null};
  if (action === 'skip') {
    if (step !== 'run')
      return 'only the patch command can be skipped, and the patch stopped at a different step';
    if (own.job.state === 'running') return `the command is still running on ${holderOf(patch)}`;
    return {...next, ...afterCommand(patch, own)};
  }
  if (step === 'reboot') return {...next, life: own.life};
  const isAgain = step === 'run' && patch.stop!.reason === 'command';
  return isAgain ? {...next, life: own.life, attempt: attempt + 1} : next;
}

function wait(why: string): PatchDecision {
  return {type: 'wait', why};
}

/** Returns the decision to save the next version of the record, with this change. */
function advance(patch: Patch, change: Partial<Patch>): PatchDecision {
  return {type: 'write', patch: {...patch, ...change, version: patch.version + 1}};
}

/** Returns the decision to halt the patch for this reason, with the command's last output lines. */
function haltPatch(
  patch: Patch,
  found: PatchStopReason,
  lines: readonly string[] = [],
): PatchDecision {
  return advance(patch, {stop: stopOf(found, lines)});
}

function stopOf({reason, text}: PatchStopReason, lines: readonly string[] = []): PatchStop {
  return {reason, text: recordLine(text), lines: lines.slice(-stopLinesMax).map(recordLine)};
}
