/** Reads the requests of `ha patch`, and its record, whether from another node or from the disk. */

import type {NodeName} from '../../base/common/ids.ts';
import {nodesMax} from '../../base/common/limits.ts';
import {
  commandCharsMax,
  lineCharsMax,
  patchMsMax,
  patchSteps,
  stopLinesMax,
  stopReasons,
} from '../../base/common/patch.ts';
import type {Patch} from '../../base/common/patch.ts';
import {
  cases,
  choice,
  count,
  flag,
  object,
  only,
  orNull,
  readFields,
} from '../../base/common/fields.ts';
import {optional, text, texts, type Field, type OneOf} from '../../base/common/fields.ts';

const line = text(lineCharsMax);
const order = object({
  command: only(text(commandCharsMax), 'a command', (command) => command.trim() !== ''),
  reboot: flag,
  commandMs: count(1, patchMsMax),
  readyMs: count(1, patchMsMax),
  acceptsLoss: optional(flag),
});
const nodes = texts(nodesMax, 64) as Field<readonly NodeName[]>;
const turn: Field<number> = (value, place) =>
  count(0, (place.before['nodes'] as Patch['nodes']).length)(value, place);

const record = {
  id: text(64),
  serial: count(1),
  order,
  by: line,
  since: text(64),
  nodes: only(nodes, 'at least one', ({length}) => length > 0),
  version: count(),
  turn,
  step: choice(patchSteps),
  attempt: count(),
  life: text(64),
  bootId: text(64),
  stop: orNull(
    object({reason: choice(stopReasons), text: line, lines: texts(stopLinesMax, lineCharsMax)}),
  ),
  isAborted: flag,
};
const patch = orNull<Patch>(object(record));

export const patchOperations = {
  /** `plan` is the dry run of `start`. */
  'patch': {
    action: cases({show: {}, continue: {}, skip: {}, abort: {}, start: {order}, plan: {order}}),
  },
  /** Two daemons exchange their records. The answer is a `PatchEcho`. */
  'patch-record': {waiting: line, patch},
};

export type PatchRequest = OneOf<'op', typeof patchOperations>;

export interface PatchEcho {
  readonly patch: Patch | null;
  /** True if the command of any patch still runs on the node that answers. */
  readonly isBusy: boolean;
}

/** Null if it is not valid. */
export function parseEcho(value: unknown): PatchEcho | null {
  const read = readFields({patch, isBusy: flag}, value, 'answer');
  return read.ok ? read.value : null;
}

/** Null if it is not valid. */
export function parsePatch(value: unknown): Patch | null {
  const read = readFields(record, value, 'patch');
  return read.ok ? read.value : null;
}
