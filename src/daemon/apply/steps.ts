/** Carries out one step of a change on one node, which may be this one. */

import {err, messageOf, ok, type Result} from '../../base/common/result.ts';
import type {ApplyStep, ServiceChange} from '../../operator/control/apply-types.ts';
import {unreachable} from '../../base/common/assert.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {NodeName} from '../../base/common/ids.ts';
import type {Parts} from './catch-up.ts';
import {inForceMs, type Claim} from './member.ts';
import type {StageRefusal} from './stage-offer.ts';
import {ownState, type NodeFiles} from '../files/node-state.ts';
import {refusal, type Refusal} from '../files/ports.ts';
import {fetchOffer} from './source.ts';
import {askPeer} from '../peers/ask-peer.ts';
import {upgradeStep} from '../../base/common/too-old.ts';
import {Deadline} from '../../base/os/deadline.ts';

export interface StepValues {
  readonly lock: NodeFiles;
  readonly stage: {
    /** The checksum of the settings that must be the same on all nodes. */
    readonly digest: string;
    readonly warnings: readonly string[];
    readonly losses?: readonly string[];
    readonly nearMisses: readonly string[];
    readonly failing?: readonly ServiceChange[];
    /** What the databases that run there do with their new files. */
    readonly reloads?: readonly ServiceChange[];
    /** What would run there with its old settings. */
    readonly older: readonly string[];
    readonly isDone: boolean;
    readonly gone: readonly ServiceChange[];
  };
  readonly install: null;
  readonly await: null;
  readonly release: null;
}

export type StepResult<Step extends ApplyStep> = Result<StepValues[Step], StageRefusal>;

/** How long another node may take for each step, ms. A check waits for devices that hang. */
const deadlinesMs: Readonly<Record<ApplyStep, number>> = {
  lock: 15_000,
  stage: 60_000,
  install: 20_000,
  await: inForceMs + 30_000,
  release: 5_000,
};

const resultOf = (refused: Refusal | null): Result<null, Refusal> =>
  refused === null ? ok(null) : err(refused);

async function stepHere(
  parts: Parts,
  claim: Claim,
  step: ApplyStep,
): Promise<StepResult<ApplyStep>> {
  const {ports, files, member} = parts;
  const {change, node} = claim;
  if (step === 'await') return resultOf(await member.awaitInForce(change));
  return member.inTurn(async (): Promise<StepResult<ApplyStep>> => {
    switch (step) {
      case 'lock': {
        const busy = await member.lock(claim);
        return busy === null ? ok(ownState(ports, files, change)) : err(busy);
      }
      case 'stage': {
        const offer = await fetchOffer(ports, claim, files.history).catch(messageOf);
        if (typeof offer === 'string') return err(refusal('HA_APPLY_SILENT', offer));
        const staged = await member.stage(change, offer, node);
        if (!staged.ok) return staged;
        const {config, warnings, losses, isDone, gone, failing, reloads, older} = staged.value;
        const {digest} = config;
        return ok({
          nearMisses: staged.value.nearMisses,
          digest,
          warnings,
          losses,
          isDone,
          gone,
          failing,
          reloads,
          older,
        });
      }
      case 'install':
        return resultOf(await member.install(change));
      case 'release':
        await member.release(change);
        return ok(null);
      default:
        return unreachable(step);
    }
  });
}

/** Never rejects. */
export function ownStep(
  parts: Parts,
  claim: Claim,
  step: ApplyStep,
): Promise<StepResult<ApplyStep>> {
  const failed = (error: unknown) => err(refusal('HA_APPLY_STORAGE', messageOf(error)));
  return stepHere(parts, claim, step).catch(failed);
}

/** Never rejects. The step `stage` is only for other nodes. */
export async function stepOn<Step extends ApplyStep>(
  parts: Parts,
  node: NodeName,
  claim: Claim,
  step: Step,
): Promise<StepResult<Step>> {
  const {ports} = parts;
  if (node === ports.node) return (await ownStep(parts, claim, step)) as StepResult<Step>;
  const {change, author} = claim;
  const question = {op: 'files-step', change, author, step} as const;
  const {exit, text, data} = await askPeer(ports, node, question, {
    deadline: Deadline.in(deadlinesMs[step]),
  });
  if (exit === exitCodes.usage) return err(oldNode(node));
  if (exit !== exitCodes.done) return err(silentNode(node, text));
  const staged = step === 'stage' ? (data as StepResult<'stage'>) : null;
  // Release 0.6 was the first to report `nearMisses`.
  if (staged?.ok === true && !Object.hasOwn(staged.value, 'nearMisses')) return err(oldNode(node));
  return data as StepResult<Step>;
}

export function silentNode(node: string, why: string): Refusal {
  return refusal(
    'HA_APPLY_SILENT',
    why,
    `Repair the connection. If ${node} is powered off, run: ` +
      `ha confirm-dead ${node} --i-have-checked`,
  );
}

function oldNode(node: string): Refusal {
  return refusal(
    'HA_APPLY_OLD_NODE',
    'it runs a release of ha that is too old for this one',
    upgradeStep(node),
  );
}
