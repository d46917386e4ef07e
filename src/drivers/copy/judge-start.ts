/**
 * Decides whether the service may start with this node's data when another node may have newer
 * data.
 */

import {proofNeeded, proofRank} from '../../base/common/proof.ts';
import {done, type Untimed} from '../kit.ts';
import {judgePromotion, type Promotion} from './zfs/rules/judge-promotion.ts';
import type {PlaceJob} from './place.ts';

interface Facts {
  readonly dataset: string;
  readonly wasOriginal: boolean;
  readonly isUnused: boolean;
  readonly asOfMs: number;
  readonly autoTakeover: boolean;
  readonly maxDelayMs: number;
}

export const unfinishedText =
  'may lack the last changes, because the service did not stop completely and may still be ' +
  'writing';

export function judgeStart({context, host}: PlaceJob, facts: Facts): Promotion {
  const {proof, gone = [], forced, service} = context;
  const isProved = proof !== undefined && proofRank(proof) >= proofRank(proofNeeded.data);
  return judgePromotion({
    ...facts,
    service: service.name,
    node: host.node,
    nowMs: Date.now(),
    forced: forced === true,
    allowed: facts.autoTakeover && isProved && gone.length > 0 && !facts.wasOriginal,
  });
}

export const unsent = (why: string): Untimed => done(`the last changes were not sent: ${why}`);
