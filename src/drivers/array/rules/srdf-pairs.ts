/**
 * Parses what Solutions Enabler reports about an SRDF/S device group: whether the local array is R1
 * or R2, and the state of the device pairs. If the pairs have different states, `state` is `mixed`,
 * and every start or command is refused.
 */

import {err, ok, type Result} from '../../../base/common/result.ts';
import {readXml, textOf, within} from '../../../base/common/xml.ts';
import type {CopyStatus} from './judge-copy.ts';

export interface SrdfSight {
  /**
   * The side of this array: `R1` sends, `R2` receives. Null if ha does not know the type of the
   * device group.
   */
  readonly side: 'R1' | 'R2' | null;
  /** Mode and state as the array names them. */
  readonly mode: string;
  readonly state: string;
  /**
   * True if the host may write to the devices of this array. Null if the devices have different
   * states, or a state that ha does not know.
   */
  readonly writable: boolean | null;
  /** Set if each side has tracks that the other lacks. A side out of reach reports none. */
  readonly isDiverged?: true;
  /**
   * Whether R2 has tracks that R1 lacks, which an `establish` would overwrite. Absent if the array
   * does not report that.
   */
  readonly isSecondWritten?: boolean;
  /** The paths of the group's devices on this host. */
  readonly devices: readonly string[];
}

const sides: Readonly<Record<string, SrdfSight['side']>> = {RDF1: 'R1', RDF2: 'R2'};

const writables: Readonly<Record<string, boolean>> = {'Ready': true, 'Write Disabled': false};

/**
 * Returns the state in lower case and without spaces, because its spelling depends on the version
 * of Solutions Enabler: `Failed Over` or `failedover`.
 */
export function wordOf({state}: Pick<SrdfSight, 'state'>): string {
  return state.toLowerCase().replaceAll(/\s/g, '');
}

/** Parses the output of `symdg list ld` (`group`) and of `symrdf query` (`pairs`). */
export function readSrdf(group: string, pairs: string): Result<SrdfSight, string> {
  const [about, query] = [readXml(group), readXml(pairs)];
  if (!about.ok) return err(`symdg list ld: the output cannot be parsed: ${about.error}`);
  if (!query.ok) return err(`symrdf query: the output cannot be parsed: ${query.error}`);
  const found = within(query.value, 'DG', 'RDF_Pair');
  if (found.length === 0) return err('symrdf query: the group contains no SRDF device pairs');
  const one = (key: string): string => {
    const words = new Set(found.map((pair) => textOf(pair, key)));
    return words.size === 1 ? [...words][0]! : 'mixed';
  };
  // Each pair has a source and a target device, and either of them can be the one on the local
  // array. The local device is recognized by having a logical device name (`ld_name`).
  const own = found.flatMap((pair) =>
    within(pair, 'Source')
      .concat(within(pair, 'Target'))
      .filter((end) => textOf(end, 'ld_name') !== ''),
  );
  const states = new Set(own.map((end) => textOf(end, 'state')));
  const isWhole = own.length === found.length && states.size === 1;
  const owes = (end: string, key: string): boolean =>
    found.some((pair) => Number(textOf(pair, end, key)) > 0);
  const isSecondWritten = owes('Target', 'r1_invalids');
  const isCounted = found.every((pair) => /^\d+$/.test(textOf(pair, 'Target', 'r1_invalids')));
  const isDiverged = owes('Source', 'r2_invalids') && isSecondWritten;
  return ok({
    ...((isCounted || isSecondWritten) && {isSecondWritten}),
    ...(isDiverged && {isDiverged}),
    side: sides[textOf(about.value, 'DG', 'DG_Info', 'type')] ?? null,
    mode: one('mode'),
    state: one('pair_state'),
    writable: isWhole ? (writables[[...states][0]!] ?? null) : null,
    devices: within(about.value, 'DG', 'Device')
      .map((device) => textOf(device, 'Front_End', 'Port', 'pd_name'))
      .filter((path) => path.startsWith('/dev/')),
  });
}

/** Returns `up` only if the pairs are synchronous and synchronized. This is the rule of OpenSVC. */
export function judgeSrdf({mode, state, isDiverged}: SrdfSight): CopyStatus {
  const line = `current state ${mode}/${state}`;
  if (mode === 'Synchronous' && wordOf({state}) === 'synchronized') {
    return {state: 'up', lines: [line]};
  }
  const both = isDiverged === true ? ['both sides were written'] : [];
  return {state: 'warn', lines: [line, 'expecting Synchronous/Synchronized', ...both]};
}
