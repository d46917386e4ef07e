/** Parses and validates the requests for replication, and for exchanging files between nodes. */

import {unreachable} from '../../base/common/assert.ts';
import {roundsMax, type FolderStep} from '../../base/common/folder-step.ts';
import {resourceId, serviceName, type ResourceId, type ServiceName} from '../../base/common/ids.ts';
import {selectorCharsMax} from '../../base/common/selection.ts';
import {syncVerbs} from '../../base/common/sync-verbs.ts';
import {trialSteps} from '../../base/common/trial.ts';
import type {FieldReader} from './field-reader.ts';
import type {Request} from './types.ts';

type SyncOp =
  | 'sync'
  | 'trial'
  | 'sync-offer'
  | 'copy-ready'
  | 'copy-folder'
  | 'copy-done'
  | 'copy-lags'
  | 'config-sums'
  | 'config-files'
  | 'config-entries';
type SyncPart = Request extends infer Each
  ? Each extends {readonly op: SyncOp}
    ? Omit<Each, 'v' | 'id' | 'node' | 'actor'>
    : never
  : never;

/** The longest name that ZFS allows. */
const snapshotCharsMax = 255;
/** The number of hexadecimal digits in a checksum. */
const sumCharsMax = 64;
const pathCharsMax = 4_096;

export function readSync(op: SyncOp, fields: FieldReader): SyncPart {
  switch (op) {
    case 'sync':
      return {
        op,
        service: serviceName(fields.name('service')),
        verb: fields.choice('verb', syncVerbs),
        rid: fields.textOrNull('rid', selectorCharsMax),
        force: fields.flag('force'),
        dryRun: fields.flag('dryRun'),
        ...(fields.has('wait') ? {wait: fields.flag('wait')} : {}),
      };
    case 'trial':
      return {
        op,
        service: serviceName(fields.name('service')),
        step: fields.choice('step', trialSteps),
        at: fields.textOrNull('at', snapshotCharsMax),
        dryRun: fields.flag('dryRun'),
        ...(fields.has('wait') ? {wait: fields.flag('wait')} : {}),
      };
    case 'sync-offer':
      return {
        op,
        service: serviceName(fields.name('service')),
        sum: fields.text('sum', sumCharsMax),
        changedMs: fields.count('changedMs', 0, Number.MAX_SAFE_INTEGER),
        base: fields.textOrNull('base', sumCharsMax),
        force: fields.flag('force'),
        dryRun: fields.flag('dryRun'),
      };
    case 'copy-ready':
      return {op, ...readCopy(fields)};
    case 'copy-folder':
      return {op, ...readCopy(fields), step: fields.nested('step', readFolderStep)};
    case 'copy-done': {
      const copy = {op, ...readCopy(fields)};
      if (!fields.has('ageMs')) return copy;
      return {...copy, ageMs: fields.count('ageMs', 0, Number.MAX_SAFE_INTEGER)};
    }
    case 'copy-lags':
      return {op, service: readService(fields)};
    case 'config-sums':
      return {op, seen: fields.text('seen', sumCharsMax)};
    case 'config-files':
      return {op, service: serviceName(fields.name('service'))};
    case 'config-entries':
      return {op, service: readService(fields)};
    default:
      return unreachable(op);
  }
}

function readCopy(fields: FieldReader): {service: ServiceName; rid: ResourceId} {
  return {service: serviceName(fields.name('service')), rid: resourceId(fields.text('rid', 64))};
}

function readFolderStep(fields: FieldReader): FolderStep {
  const kind = fields.choice('kind', ['look', 'open', 'close', 'refused', 'last', 'ran']);
  const epochIn = (key: string): number => fields.count(key, 0, Number.MAX_SAFE_INTEGER);
  if (kind === 'ran') return {kind};
  if (kind === 'last') return {kind, epoch: epochIn('epoch')};
  if (kind === 'refused') return {kind, text: fields.text('text', pathCharsMax)};
  const dst = fields.text('dst', pathCharsMax);
  if (!dst.startsWith('/')) fields.fail('dst: expected an absolute path');
  if (kind === 'look') {
    return {kind, dst, names: fields.texts('names', {max: 1_024, charsMax: pathCharsMax})};
  }
  const round = fields.text('round', sumCharsMax);
  if (kind === 'open') return {kind, dst, round};
  const rounds = fields.texts('rounds', {max: roundsMax, charsMax: sumCharsMax});
  return {kind, dst, round, rounds, whole: epochIn('whole')};
}

function readService(fields: FieldReader): ServiceName | null {
  const service = fields.nameOrNull('service');
  return service === null ? null : serviceName(service);
}
