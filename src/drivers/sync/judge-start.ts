/**
 * Decides whether a start may use the data on its node, although another node may have newer data.
 */

import {proofNeeded, proofRank} from '../../kernel/proof.ts';
import {judgePromotion, type Promotion} from '../../zfs/judge-promotion.ts';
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
  'may miss the last changes, because the service did not stop completely and may still be ' +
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
