/**
 * Parses the output and the exit codes of sg_persist (sg3-utils) and mpathpersist
 * (multipath-tools). Output in an unexpected form is rejected, because an incomplete list of keys
 * could make a disk look free.
 */

import {parseKey} from '../../../base/common/reservation-key.ts';

/**
 * The reservation of a disk. `type` is the number of the reservation type in SPC-4, table 119, or
 * null if the tool prints an unknown type.
 */
export interface Holder {
  readonly key: string;
  readonly type: number | null;
}

/**
 * Write Exclusive, Registrants Only: every node can read the disk, but only registered ones can
 * write.
 */
export const registrantsOnly = 5;

const types: Readonly<Record<string, number>> = {
  'write exclusive': 1,
  'exclusive access': 3,
  'write exclusive, registrants only': registrantsOnly,
  'exclusive access, registrants only': 6,
  'write exclusive, all registrants': 7,
  'exclusive access, all registrants': 8,
};

/**
 * The registered keys, one per path, in the order in which the disk lists them. Null if the text
 * has no such list.
 */
export function parseKeys(text: string): readonly string[] | null {
  const head = /PR generation=0x[0-9a-f]+,\s+(.*)/i.exec(text);
  if (head === null) return null;
  const said = head[1]!;
  if (/^there are NO registered/i.test(said)) return [];
  const count = /^(\d+) registered reservation keys?(?: follows?:|\.)/i.exec(said)?.[1];
  if (count === undefined) return null;
  const rest = text.slice(head.index + head[0].length);
  const keys = [...rest.matchAll(/^[ \t]*(0x[0-9a-f]+)[ \t]*$/gim)].map(([, key]) =>
    parseKey(key!),
  );
  const known = keys.filter((key) => key !== null);
  return known.length === Number(count) ? known : null;
}

/** Returns the holder of the reservation, or `none`. Null if the text can not be parsed. */
export function parseReservation(text: string): Holder | 'none' | null {
  if (!/PR generation=0x[0-9a-f]+,/i.test(text)) return null;
  if (/there is NO reservation held/i.test(text)) return 'none';
  const key = /^[ \t]*Key\s*=\s*(0x[0-9a-f]+)/im.exec(text)?.[1];
  const type = /type\s*[:=]\s*(\S.*)/i.exec(text)?.[1]?.trimEnd();
  if (key === undefined || type === undefined) return null;
  // A reservation of the type "all registrants" has no single holder, so its key is 0.
  return {key: parseKey(key) ?? '0x0', type: types[type.toLowerCase()] ?? null};
}

export type ToolName = 'sg_persist' | 'mpathpersist';
export type Ending = 'ok' | 'attention' | 'conflict' | 'unsupported' | 'failed';

/** The exit codes of sg_persist (sg3_utils(8), EXIT STATUS) and mpathpersist (mpath_persist.h). */
const codes: Readonly<Record<ToolName, Readonly<Record<number, Ending>>>> = {
  sg_persist: {
    0: 'ok',
    5: 'unsupported',
    6: 'attention',
    9: 'unsupported',
    21: 'ok',
    24: 'conflict',
  },
  mpathpersist: {0: 'ok', 5: 'unsupported', 6: 'attention', 7: 'unsupported', 11: 'conflict'},
};

/**
 * Classifies the disk's response, from the exit code and the output of the tool. Old versions of
 * the tools show some answers only in their output.
 */
export function endingOf(
  tool: ToolName,
  result: {readonly code: number | null; readonly text: string},
): Ending {
  const ending = codes[tool][result.code ?? -1] ?? 'failed';
  if (ending !== 'failed') return ending;
  if (/unit attention/i.test(result.text)) return 'attention';
  if (/reservation conflict/i.test(result.text)) return 'conflict';
  if (/unsupported service action|invalid opcode/i.test(result.text)) return 'unsupported';
  return 'failed';
}
