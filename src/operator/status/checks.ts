/** The readiness checks of each node, for `ha status SVC` and `ha explain`. */

import type {InstanceView, ReadinessView} from '../../state/view-services.ts';
import {lackText} from '../../base/common/copy-readiness.ts';
import {formatAge} from '../../base/common/duration.ts';
import {evidenceWords} from '../../base/common/proof.ts';
import {weakestOf, type AgedCheck, type CopyOrigin} from '../../base/common/readiness.ts';
import {blank, dim, pageWidth, paragraph, type Line, type Piece, type Tone} from './lines.ts';
import {asOfNow, checkText} from './readiness.ts';
import {table} from './table.ts';
import {displayWidth, wrap} from './text.ts';

const tones: Readonly<Record<AgedCheck['word'], Tone>> = {
  'ready': 'good',
  'unknown': 'warn',
  'behind': 'warn',
  'not-ready': 'bad',
  'n/a': 'dim',
};

const wordCell = (word: AgedCheck['word']): Piece => ({text: word, tone: tones[word]});

/** The indent, the word, the age and the gaps between the columns. */
const fixedWidth = 2 + 'not-ready'.length + '120 min ago'.length + 3 * 2;
const foundWidthMin = 30;

/** A table for each node that could be asked to take the service. */
export function checkLines(instances: readonly InstanceView[]): readonly Line[] {
  return instances.flatMap(({node, readiness}): readonly Line[] => {
    if (readiness === undefined) return [];
    const {word, checks} = readiness;
    const title: Line = [`readiness of ${node}: `, wordCell(word)];
    if (checks.length === 0) {
      const untold = `${node} has not reported its checks. Run this command there to see them.`;
      return [blank, title, ...(word === 'ready' ? [] : paragraph(untold, 2, 'dim'))];
    }
    const abouts = ['check', ...checks.map(({about}) => evidenceWords(about))];
    const aboutWidth = Math.max(...abouts.map((text) => displayWidth(text)));
    const width = Math.max(foundWidthMin, pageWidth - fixedWidth - aboutWidth);
    const header = ['check', 'result', 'checked', 'found'].map(dim);
    const rows = checks.flatMap((check) => rowsOf(asOfNow(check), width));
    return [blank, title, ...table([header, ...rows], {indent: 2})];
  });
}

function rowsOf(check: AgedCheck, width: number): readonly (readonly Piece[])[] {
  const {about, word, ageMs, detail, copy} = check;
  const texts = [detail, ...(copy === undefined ? [] : originTexts(copy))];
  const [first = '', ...rest] = texts.flatMap((text) => wrap(text, width));
  return [
    [evidenceWords(about), wordCell(word), `${formatAge(ageMs)} ago`, first],
    ...rest.map((one) => ['', '', '', one]),
  ];
}

function originTexts({writer, isWhole, lacks, isDiverged}: CopyOrigin): readonly string[] {
  const whole = isWhole === null ? 'unknown' : isWhole ? 'yes' : 'no';
  return [
    `last written on: ${writer ?? 'unknown'}; intact: ${whole}${isDiverged ? '; diverged' : ''}`,
    `would be lost: ${lacks === null ? 'unknown' : (lackText(lacks) ?? 'nothing')}`,
  ];
}

const ago = (ageMs: number): string => (ageMs === 0 ? '' : `, ${formatAge(ageMs)} ago`);

/** The word, the checks that have not passed, and the origin of each copy. */
export function readinessTexts(readiness: Pick<ReadinessView, 'word' | 'checks'>): string[] {
  const [word, checks] = [readiness.word, readiness.checks.map(asOfNow)];
  const open = checks.filter((check) => weakestOf([check]) !== null);
  return [
    ...(open.length === 0 ? [word] : []),
    ...open.map((check) => `${check.word}: ${checkText(check)}${ago(check.ageMs)}`),
    ...checks.flatMap(({about, copy}) =>
      copy ? [`${about}: ${originTexts(copy).join('; ')}`] : [],
    ),
  ];
}
