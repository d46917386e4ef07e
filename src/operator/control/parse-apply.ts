/** Parses and validates the requests of `ha apply`. */

import {unreachable} from '../../base/common/assert.ts';
import {applySteps, pieceCharsMax, sumsMax, whatCharsMax} from './apply-types.ts';
import type {ApplyRequest} from './apply-types.ts';
import type {FieldReader} from './field-reader.ts';

export const applyOps = [
  'apply',
  'apply-edits',
  'config-history',
  'config-diff',
  'files-state',
  'files-history',
  'files-contents',
  'files-step',
] as const satisfies readonly ApplyRequest['op'][];

export const isApplyOp = (op: string): op is ApplyRequest['op'] =>
  (applyOps as readonly string[]).includes(op);

/** The number of hexadecimal digits in a checksum or an id. */
const charsMax = 64;

export function readApply(op: ApplyRequest['op'], fields: FieldReader): ApplyRequest {
  const number = (key: string): number | null => fields.countOrNull(key, Number.MAX_SAFE_INTEGER);
  switch (op) {
    case 'apply':
      return {
        op,
        change: fields.text('change', charsMax),
        pieces: fields.count('pieces', 0, Number.MAX_SAFE_INTEGER),
        what: fields.textOrNull('what', whatCharsMax),
        back: number('back'),
        dryRun: fields.flag('dryRun'),
        force: fields.flag('force'),
        agreed: fields.textOrNull('agreed', charsMax),
      };
    case 'apply-edits':
      return {
        op,
        change: fields.text('change', charsMax),
        piece: fields.text('piece', pieceCharsMax),
      };
    case 'config-history':
      return {op};
    case 'config-diff':
      return {op, from: number('from'), to: number('to')};
    case 'files-state':
      return {
        op,
        seen: fields.text('seen', charsMax),
        known: fields.texts('known', {max: 4, charsMax}),
        isFresh: fields.flag('isFresh'),
      };
    case 'files-history':
      return {
        op,
        change: fields.textOrNull('change', charsMax),
        after: fields.textOrNull('after', charsMax),
      };
    case 'files-contents':
      return {op, sums: fields.texts('sums', {max: sumsMax, charsMax})};
    case 'files-step':
      return {
        op,
        change: fields.text('change', charsMax),
        author: fields.text('author', 400),
        step: fields.choice('step', applySteps),
      };
    default:
      return unreachable(op);
  }
}
