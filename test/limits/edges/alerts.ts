/** Limits of the alerts. */

import {observe} from '../../../src/operator/alerts/book.ts';
import {linesOf} from '../../../src/operator/alerts/notes.ts';
import type {limits} from '../../../src/base/common/limit-table.ts';
import {causeOf} from '../../alerts/support.ts';
import {repeat, type Edge} from '../edge.ts';

type Name = Extract<keyof typeof limits.running, `alert${string}`>;

const numbers = (count: number): readonly number[] =>
  Array.from({length: count}, (_, index) => index);

export const alertEdges: Readonly<Record<Name, Edge>> = {
  alertFaults(count) {
    const causes = numbers(count).map((n) => causeOf({key: `DOWN s${n}`}));
    const book = observe([], {causes, nowMs: 0, newId: () => 'id'});
    return repeat(count - book.length, () => 'not noted');
  },
  alertNotes(count) {
    const note = {key: 'DOWN web', alert: 'alert#1', said: 'problem', ageMs: 0} as const;
    const lines = linesOf(numbers(count).map((n) => ({...note, id: `id-${n}`})));
    return repeat(count - lines.length, () => 'not passed on');
  },
};
