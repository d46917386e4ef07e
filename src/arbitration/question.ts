/**
 * Reads a question that the journal has kept. It rejects another version of the format, and any
 * missing or invalid field.
 */

import {serviceClassNames} from '../base/common/proof.ts';
import {err, ok, type Result} from '../base/common/result.ts';

import type {JudgeInput, LinkEvidence, OwnEvidence, PeerEvidence} from '../judge/types.ts';
import {
  anyText,
  choice,
  flag,
  isObject,
  list,
  number,
  object,
  optional,
  orNull,
  readFields,
  type Field,
  type Table,
} from '../base/common/fields.ts';
import {questionVersion, type KeptQuestion} from './kept-question.ts';
import type {DiskEvidence} from '../lease/evidence.ts';

/** The compiler reports a field of `Value` that the table lacks. */
const fields = <Value>(table: Record<keyof Value, Table[string]>): Field<unknown> => object(table);

/** Real lists of media or nodes are much shorter. */
const listMax = 64;

const link = fields<LinkEvidence>({
  medium: anyText,
  ageMs: orNull(number),
  watchedMs: number,
  deadMs: number,
  proven: flag,
  localFault: orNull(anyText),
  authFailing: flag,
});

const disk = fields<DiskEvidence>({
  medium: anyText,
  isWitness: optional(flag),
  lacksSlot: optional(choice(['unused', 'old-release'])),
  readAgeMs: orNull(number),
  writeAgeMs: orNull(number),
  changeAgeMs: orNull(number),
  watchedMs: number,
  waitMs: number,
  deadMs: number,
  stopMs: number,
  fault: orNull(anyText),
  localFault: optional(anyText),
  isLong: optional(flag),
  isSilent: optional(flag),
  watchdogMs: number,
});

const peer = fields<PeerEvidence>({
  node: anyText,
  links: list(link, listMax),
  disks: list(disk, listMax),
  left: flag,
  keepingMs: orNull(number),
  confirmedDead: orNull(fields<NonNullable<PeerEvidence['confirmedDead']>>({by: anyText})),
  outdated: optional(flag),
  unguarded: optional(choice(['service', 'frozen'])),
  frozen: optional(flag),
  twinMs: optional(number),
  hearsay: optional(
    fields<NonNullable<PeerEvidence['hearsay']>>({node: anyText, ageMs: number, restMs: number}),
  ),
  fence: orNull(choice(['none', 'pending', 'confirmed', 'failed', 'damped'])),
  wentOff: optional(flag),
  short: optional(fields<NonNullable<PeerEvidence['short']>>({onDisks: flag, byMajority: flag})),
  quorum: orNull(
    fields<NonNullable<PeerEvidence['quorum']>>({
      needed: number,
      quietMs: list(number, listMax),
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

const kept: Record<keyof KeptQuestion, Table[string]> = {
  version: number,
  service: anyText,
  serviceClass: choice(serviceClassNames),
  takeover: choice(['proven', 'manual']),
  peer,
  own,
};

/**
 * Validates the recorded inputs of a takeover decision (the "question"), so that the decision can
 * be replayed. Returns the question, or an error message that says why a replay is not possible.
 */
export function parseQuestion(value: unknown): Result<JudgeInput, string> {
  if (value === undefined)
    return err('this decision was recorded by a version that did not save the evidence');
  const version = isObject(value) && value['version'];
  if (typeof version === 'number' && version !== questionVersion) {
    return err(
      `this decision was recorded in format ${version}, but this version reads only ` +
        `format ${questionVersion}`,
    );
  }
  // Release 0.6 has recorded the witness's evidence in a field of its own, with other rules.
  const recorded = isObject(value) && value['peer'];
  if (isObject(recorded) && isObject(recorded['arbiter']))
    return err('this decision rests on the leases of etcd, which this version does not use');
  const read = readFields(kept, value, 'question', 'ignored');
  return read.ok ? ok(value as JudgeInput) : err(`damaged (${read.error})`);
}
