/**
 * Saves and loads the input of a takeover decision, which the code calls a "question". The journal
 * stores this input so that `ha replay` can repeat the decision. Saving adds a format version.
 * Loading rejects another version, and any missing or invalid field.
 */

import {serviceClassNames} from '../base/common/proof.ts';
import {err, ok} from '../base/common/result.ts';
import type {Result} from '../base/common/result.ts';

import type {
  DiskEvidence,
  JudgeQuestion,
  LinkEvidence,
  OwnEvidence,
  PeerEvidence,
} from '../judge/types.ts';

/**
 * Increase this number whenever a field of the question is removed, or changes its meaning. A new
 * field must be optional, so that the decisions of earlier releases can still be replayed.
 */
export const questionVersion = 3;

export interface KeptQuestion extends JudgeQuestion {
  readonly version: number;
}

export function keepQuestion(question: JudgeQuestion): KeptQuestion {
  return {version: questionVersion, ...question};
}

/**
 * Returns null if the value has the right type. Otherwise returns what is wrong, such as `not a
 * number`.
 */
type Check = (value: unknown) => string | null;
/**
 * A table with one validation function for each field of `Value`. The compiler reports a field that
 * has none.
 */
type Shape<Value> = {readonly [Field in keyof Required<Value>]: Check};

const number: Check = (value) => (Number.isFinite(value) ? null : 'not a number');
const text: Check = (value) => (typeof value === 'string' ? null : 'not a string');
const flag: Check = (value) => (typeof value === 'boolean' ? null : 'neither true nor false');
const oneOf =
  (words: readonly string[]): Check =>
  (value) =>
    typeof value === 'string' && words.includes(value) ? null : `not one of ${words.join(', ')}`;
const orNull =
  (check: Check): Check =>
  (value) =>
    value === null ? null : check(value);

const optional =
  (check: Check): Check =>
  (value) =>
    value === undefined ? null : check(value);

function fields<Value>(shape: Shape<Value>): Check {
  return (value) => {
    if (typeof value !== 'object' || value === null || Array.isArray(value)) return 'not an object';
    const given = value as Record<string, unknown>;
    for (const [name, check] of Object.entries<Check>(shape)) {
      const fault = check(given[name]);
      if (fault !== null) return `${name}: ${fault}`;
    }
    return null;
  };
}

/** The maximum length of a list. Real lists of media or nodes are much shorter. */
const listMax = 64;

function listOf(check: Check): Check {
  return (value) => {
    if (!Array.isArray(value) || value.length > listMax) return 'not a list, or too long';
    return value.map(check).find((fault) => fault !== null) ?? null;
  };
}

const link = fields<LinkEvidence>({
  medium: text,
  ageMs: orNull(number),
  watchedMs: number,
  deadMs: number,
  proven: flag,
  localFault: orNull(text),
  authFailing: flag,
});

const disk = fields<DiskEvidence>({
  medium: text,
  readAgeMs: orNull(number),
  writeAgeMs: orNull(number),
  changeAgeMs: orNull(number),
  watchedMs: number,
  waitMs: number,
  deadMs: number,
  stopMs: number,
  fault: orNull(text),
  isLong: optional(flag),
  watchdogMs: number,
});

type Arbiter = NonNullable<PeerEvidence['arbiter']>;

const peer = fields<PeerEvidence>({
  node: text,
  links: listOf(link),
  disks: listOf(disk),
  left: flag,
  keepingMs: orNull(number),
  confirmedDead: orNull(fields<NonNullable<PeerEvidence['confirmedDead']>>({by: text})),
  outdated: optional(flag),
  unguarded: optional(oneOf(['service', 'frozen'])),
  frozen: optional(flag),
  twinMs: optional(number),
  hearsay: optional(
    fields<NonNullable<PeerEvidence['hearsay']>>({node: text, ageMs: number, restMs: number}),
  ),
  fence: orNull(oneOf(['none', 'pending', 'confirmed', 'failed', 'damped'])),
  arbiter: orNull(
    fields<Arbiter>({
      medium: text,
      fault: orNull(text),
      member: orNull(
        fields<NonNullable<Arbiter['member']>>({keeping: flag, extraMs: optional(number)}),
      ),
      present: flag,
      lease: optional(oneOf(['held', 'renewed'])),
      markedMs: orNull(number),
      stopMs: number,
      resetMs: number,
    }),
  ),
  quorum: orNull(
    fields<NonNullable<PeerEvidence['quorum']>>({
      needed: number,
      quietMs: listOf(number),
      waitMs: number,
      stopMs: number,
      stepMs: number,
    }),
  ),
  heardThisLife: flag,
});

const own = fields<OwnEvidence>({
  stalled: flag,
  isolated: flag,
  pingReachable: orNull(flag),
  quorum: orNull(flag),
  carrier: flag,
  configSkew: flag,
  duplicateNode: flag,
});

const kept = fields<KeptQuestion>({
  version: number,
  service: text,
  serviceClass: oneOf(serviceClassNames),
  takeover: oneOf(['proven', 'manual']),
  peer,
  own,
});

/**
 * Validates the recorded inputs of a takeover decision (the "question"), so that the decision can
 * be replayed. Returns the question, or an error message that says why a replay is not possible.
 */
export function parseQuestion(value: unknown): Result<JudgeQuestion, string> {
  if (value === undefined)
    return err('this decision was recorded by a version that did not save the evidence');
  const version =
    typeof value === 'object' && value !== null && 'version' in value && value.version;
  if (typeof version === 'number' && version !== questionVersion) {
    return err(
      `this decision was recorded in format ${version}, but this version reads only ` +
        `format ${questionVersion}`,
    );
  }
  const fault = kept(value);
  return fault === null ? ok(value as JudgeQuestion) : err(`damaged (${fault})`);
}
