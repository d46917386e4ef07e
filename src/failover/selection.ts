/**
 * Selects a part of a service by `--rid`, `--tags`, `--subset`, `--upto` and `--downto`. A value
 * that matches no resource is an error, so that a misspelt name never looks like a success.
 */

import type {ResourceConfig} from '../config/types.ts';
import {familyOf, type ResourceTypeName} from '../base/common/families.ts';
import {err, ok, type HaError, type Result} from '../base/common/result.ts';
import type {Selection} from '../base/common/selection.ts';
import {traitsOf} from '../drivers/traits.ts';

/**
 * Returns the resources that match all given options. `ordered` is in start or stop order, and the
 * result keeps that order.
 */
export function selectResources(
  ordered: readonly ResourceConfig[],
  kind: 'start' | 'stop',
  selection: Selection,
): Result<readonly ResourceConfig[]> {
  const misplaced = misplacedBarrier(kind, selection);
  if (misplaced !== null) return err(misplaced);
  const barrier = kind === 'start' ? selection.upto : selection.downto;
  let left = ordered;
  for (const read of [byRid(selection.rid), byTags(selection.tags), bySubset(selection.subset)]) {
    for (const {word, takes} of read) {
      if (!ordered.some(takes)) return err(nothing(word, ordered));
    }
    if (read.length > 0) left = left.filter((one) => read.some(({takes}) => takes(one)));
  }
  if (barrier !== null) {
    const last = ordered.findLastIndex((one) => isNamed(one, barrier));
    if (last < 0) return err(nothing(barrier, ordered));
    left = left.filter((one) => ordered.indexOf(one) <= last);
  }
  if (left.length === 0) return err(nothing('the combination of these options', ordered));
  return ok(kind === 'start' ? withReservations(left, ordered) : left);
}

/**
 * Adds the SCSI reservations of the selected disks, because a disk must be reserved before it is
 * started.
 */
function withReservations(
  part: readonly ResourceConfig[],
  ordered: readonly ResourceConfig[],
): readonly ResourceConfig[] {
  const implied = new Set(part.map(({rid}) => `${rid}pr`));
  const isMeant = (one: ResourceConfig): boolean =>
    traitsOf(one).reserves === true && implied.has(one.rid);
  return ordered.filter((one) => part.includes(one) || isMeant(one));
}

/** The id and the type of a resource. Each word of `--rid` is compared with them. */
export interface Named {
  readonly rid: string;
  readonly type: ResourceTypeName;
}

/** Returns true if `--rid` selects the resource. Without `--rid`, every resource is selected. */
export function isSelected(one: Named, rid: string | null): boolean {
  return rid === null || wordsOf(rid).some((word) => isNamed(one, word));
}

/** Returns the first word of `--rid` that selects none of the resources in `known`. */
export function unknownWord(known: readonly Named[], rid: string | null): string | null {
  if (rid === null) return null;
  const isUnknown = (word: string): boolean =>
    word !== '' && !known.some((one) => isNamed(one, word));
  return wordsOf(rid).find(isUnknown) ?? null;
}

interface Selector {
  readonly word: string;
  readonly takes: (resource: ResourceConfig) => boolean;
}

function wordsOf(text: string | null): readonly string[] {
  return (text ?? '').split(',').map((word) => word.trim().toLowerCase());
}

function selectors(
  text: string | null,
  takes: (resource: ResourceConfig, word: string) => boolean,
): readonly Selector[] {
  if (text === null) return [];
  return wordsOf(text).map((word) => ({word, takes: (one) => takes(one, word)}));
}

const byRid = (text: string | null): readonly Selector[] => selectors(text, isNamed);

const byTags = (text: string | null): readonly Selector[] =>
  selectors(text, ({tags}, word) => word.split('+').every((tag) => tags.includes(tag)));

const bySubset = (text: string | null): readonly Selector[] =>
  selectors(text, ({subset, type}, word) => {
    const name = subset?.toLowerCase();
    return name !== undefined && (word === name || word === `${familyOf(type)}:${name}`);
  });

/**
 * True if `word` names this resource: by its id (`vg#1`), the part of the id before `#` (`vg`), its
 * family (`disk`) or its type (`disk.vg`).
 */
function isNamed({rid, type}: Named, word: string): boolean {
  const name = word.toLowerCase();
  return [rid.toLowerCase(), rid.split('#')[0], familyOf(type), type].includes(name);
}

function misplacedBarrier(kind: 'start' | 'stop', selection: Selection): HaError | null {
  if (kind === 'start' && selection.downto !== null) {
    return fault('--downto works only with a stop', 'For a start, use --upto.');
  }
  if (kind === 'stop' && selection.upto !== null) {
    return fault('--upto works only with a start', 'For a stop, use --downto.');
  }
  return null;
}

function nothing(word: string, ordered: readonly ResourceConfig[]): HaError {
  const known = ordered.map(({rid}) => rid).join(' ');
  return fault(`no resource of the service matches ${word}`, `Its resources are: ${known}.`);
}

function fault(message: string, hint: string): HaError {
  return {code: 'HA_PLAN_SELECTION', message, hint};
}
