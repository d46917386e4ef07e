/** Reads the requests of `ha patch`, and its record, whether from another node or from the disk. */

import {nodeName} from '../../base/common/ids.ts';
import {nodesMax} from '../../base/common/limits.ts';
import {
  commandCharsMax,
  lineCharsMax,
  patchActions,
  patchMsMax,
  patchSteps,
  stopLinesMax,
  stopReasons,
} from '../../base/common/patch.ts';
import type {Patch, PatchOrder, PatchStop} from '../../base/common/patch.ts';
import {FieldReader} from './field-reader.ts';

const plainActions = ['show', ...patchActions] as const;

export type PatchRequest =
  | {readonly op: 'patch'; readonly action: (typeof plainActions)[number]}
  /** `plan` is the dry run of `start`. */
  | {readonly op: 'patch'; readonly action: 'start' | 'plan'; readonly order: PatchOrder}
  /** Two daemons exchange their records. The answer is a `PatchEcho`. */
  | {readonly op: 'patch-record'; readonly patch: Patch | null; readonly waiting: string};

export interface PatchEcho {
  readonly patch: Patch | null;
  /** True if the command of any patch still runs on the node that answers. */
  readonly isBusy: boolean;
}

const most = Number.MAX_SAFE_INTEGER;

export function readPatchRequest(op: PatchRequest['op'], fields: FieldReader): PatchRequest {
  if (op === 'patch-record') {
    const waiting = fields.text('waiting', lineCharsMax);
    return {op, patch: fields.nestedOrNull('patch', readPatch), waiting};
  }
  const action = fields.choice('action', [...plainActions, 'start', 'plan']);
  if (action !== 'start' && action !== 'plan') return {op, action};
  return {op, action, order: fields.nested('order', readOrder)};
}

/** Null if it is not valid. */
export function parseEcho(value: unknown): PatchEcho | null {
  const fields = new FieldReader(value, 'answer');
  const echo = {patch: fields.nestedOrNull('patch', readPatch), isBusy: fields.flag('isBusy')};
  return fields.error === null ? echo : null;
}

/** Null if it is not valid. */
export function parsePatch(value: unknown): Patch | null {
  const fields = new FieldReader(value, 'patch');
  const patch = readPatch(fields);
  return fields.error === null ? patch : null;
}

function readPatch(fields: FieldReader): Patch {
  const nodes = fields.texts('nodes', {max: nodesMax, charsMax: 64}).map(nodeName);
  if (nodes.length === 0) fields.fail('nodes: expected at least one');
  return {
    id: fields.text('id', 64),
    serial: fields.count('serial', 1, most),
    order: fields.nested('order', readOrder),
    by: fields.text('by', lineCharsMax),
    since: fields.text('since', 64),
    nodes,
    version: fields.count('version', 0, most),
    turn: fields.count('turn', 0, nodes.length),
    step: fields.choice('step', patchSteps),
    attempt: fields.count('attempt', 0, most),
    life: fields.text('life', 64),
    bootId: fields.text('bootId', 64),
    stop: fields.nestedOrNull('stop', readStop),
    isAborted: fields.flag('isAborted'),
  };
}

function readOrder(fields: FieldReader): PatchOrder {
  const command = fields.text('command', commandCharsMax);
  if (command.trim() === '') fields.fail('command: expected a command');
  return {
    command,
    reboot: fields.flag('reboot'),
    commandMs: fields.count('commandMs', 1, patchMsMax),
    readyMs: fields.count('readyMs', 1, patchMsMax),
  };
}

function readStop(fields: FieldReader): PatchStop {
  return {
    reason: fields.choice('reason', stopReasons),
    text: fields.text('text', lineCharsMax),
    lines: fields.texts('lines', {max: stopLinesMax, charsMax: lineCharsMax}),
  };
}
