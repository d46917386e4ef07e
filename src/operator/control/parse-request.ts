/** Parses and validates requests. Each line becomes a valid request or an error message. */

import {unreachable} from '../../base/common/assert.ts';
import {diskCharsMax, hostCharsMax} from '../../base/common/copy-fate.ts';
import {drillFaults, drillMsMax, type DrillOrder} from '../../base/common/drill.ts';
import {hintCharsMax, hintSources, hintWordsMax, type Hint} from '../../base/common/hint.ts';
import {nodeName, resourceId, serviceName} from '../../base/common/ids.ts';
import {limits} from '../../base/common/limit-table.ts';
import {nodesMax, servicesMax} from '../../base/common/limits.ts';
import type {ResourceId, ServiceName} from '../../base/common/ids.ts';
import {err, ok} from '../../base/common/result.ts';
import type {HaError, Result} from '../../base/common/result.ts';
import type {JobRun} from '../../base/common/schedule/types.ts';
import {FieldReader, show} from './field-reader.ts';
import {applyOps, isApplyOp, readApply} from './parse-apply.ts';
import {checkedServicesMax} from './parse-checks.ts';
import {readPatchRequest} from './parse-patch.ts';
import {readSync} from './parse-sync.ts';
import {readCommand} from './parse-command.ts';
import {aboutCharsMax, noteCharsMax, protocolVersion, runDetailCharsMax} from './types.ts';
import type {Request} from './types.ts';

const operations = [
  'view',
  'plan',
  'command',
  'events',
  'run-task',
  'task-ran',
  'sync',
  'trial',
  'sync-offer',
  'copy-ready',
  'copy-folder',
  'copy-done',
  'copy-lags',
  'config-sums',
  'config-files',
  'config-entries',
  'log-part',
  'ready-checks',
  'ssh-keys',
  'fence-copy',
  'outdate-copy',
  'hint',
  'drill',
  'alert-notes',
  ...applyOps,
  'patch',
  'patch-record',
  'reload',
  'processes',
  'storage-ids',
  'connections',
  'hardware',
  'still-asked',
  'forget',
  'hello',
] as const;
/** The longest time that a request may wait for a new log line, ms. */
const logWaitMsMax = 10_000;
/** Maximum number of records that one `events` request may ask for. */
const eventsMax = limits.running.events.most;

export function parseRequest(line: string): Result<Request> {
  let value: unknown;
  try {
    value = JSON.parse(line);
  } catch {
    return err(
      invalid(`expected one JSON object per line, found ${JSON.stringify(line.slice(0, 40))}`),
    );
  }
  const fields = new FieldReader(value, 'request');
  if (isObject(value) && value['v'] !== protocolVersion) return err(otherVersion(value['v']));
  fields.count('v', protocolVersion, protocolVersion);
  const request = readRequest(fields);
  return fields.error === null ? ok(request) : err(invalid(fields.error));
}

function readRequest(fields: FieldReader): Request {
  const node = fields.nameOrNull('node');
  const base = {
    v: protocolVersion,
    id: fields.count('id', 0, Number.MAX_SAFE_INTEGER),
    node: node === null ? null : nodeName(node),
    actor: fields.text('actor', 200),
  } as const;
  const op = fields.choice('op', operations);
  if (isApplyOp(op)) return {...base, ...readApply(op, fields)};
  if (op === 'patch' || op === 'patch-record') return {...base, ...readPatchRequest(op, fields)};
  switch (op) {
    case 'view':
      return {...base, op, ...readAbout(fields)};
    case 'processes':
    case 'storage-ids':
      return {...base, op, service: serviceName(fields.name('service'))};
    case 'reload':
    case 'ssh-keys':
    case 'connections':
    case 'hardware':
    case 'hello':
      return {...base, op};
    case 'plan':
      return {...base, op, command: fields.nested('command', readCommand), ...readHanded(fields)};
    case 'command':
      return {
        ...base,
        op,
        command: fields.nested('command', readCommand),
        wait: fields.flag('wait'),
      };
    case 'events':
      return {...base, op, ...readEvents(fields)};
    case 'run-task':
      return {...base, op, ...readTask(fields), ...readManner(fields)};
    case 'task-ran':
      return {...base, op, ...readTask(fields), run: fields.nested('run', readRun)};
    case 'sync':
    case 'trial':
    case 'sync-offer':
    case 'copy-ready':
    case 'copy-folder':
    case 'copy-done':
    case 'copy-lags':
    case 'config-sums':
    case 'config-files':
    case 'config-entries':
      return {...base, ...readSync(op, fields)};
    case 'log-part':
      return {...base, op, ...readLogPart(fields)};
    case 'ready-checks':
      return {...base, op, services: readServices(fields, 'services', checkedServicesMax)};
    case 'fence-copy':
      return {...base, op, ...readDisk(fields), ...readPeers(fields)};
    case 'outdate-copy':
      return {...base, op, ...readDisk(fields)};
    case 'hint':
      return {...base, op, hint: fields.nested('hint', readHint)};
    case 'alert-notes':
      return {...base, op, ...readNotes(fields)};
    case 'still-asked':
    case 'forget':
      return {...base, op, request: fields.count('request', 0, Number.MAX_SAFE_INTEGER)};
    case 'drill':
      return {...base, op, ...readDrill(fields)};
    default:
      return unreachable(op);
  }
}

function readEvents(fields: FieldReader) {
  const service = fields.nameOrNull('service');
  return {
    service: service === null ? null : serviceName(service),
    sinceSeq: fields.count('sinceSeq', 0, Number.MAX_SAFE_INTEGER),
    limit: fields.count('limit', 0, eventsMax),
    follow: fields.flag('follow'),
  };
}

function readAbout(fields: FieldReader) {
  return {
    ...(fields.has('about') ? {about: fields.textOrNull('about', aboutCharsMax)} : {}),
    ...(fields.has('allAlarms') ? {allAlarms: fields.flag('allAlarms')} : {}),
    ...(fields.has('withChecks') ? {withChecks: fields.flag('withChecks')} : {}),
  };
}

function readNotes(fields: FieldReader): {notes?: readonly string[]} {
  if (!fields.has('notes')) return {};
  const {most: max} = limits.running.alertNotes;
  return {notes: fields.texts('notes', {max, charsMax: noteCharsMax})};
}

function readManner(fields: FieldReader): {wait?: boolean; dryRun?: boolean} {
  return {
    ...(fields.has('wait') ? {wait: fields.flag('wait')} : {}),
    ...(fields.has('dryRun') ? {dryRun: fields.flag('dryRun')} : {}),
  };
}

function readHanded(fields: FieldReader): {handed?: readonly ServiceName[]} {
  if (!fields.has('handed')) return {};
  return {handed: readServices(fields, 'handed', servicesMax)};
}

function readServices(fields: FieldReader, key: string, max: number): readonly ServiceName[] {
  return fields.texts(key, {max, charsMax: 64}).map(serviceName);
}

function readLogPart(fields: FieldReader): {
  service: ServiceName;
  after: number | null;
  waitMs: number;
} {
  return {
    service: serviceName(fields.name('service')),
    after: fields.countOrNull('after', Number.MAX_SAFE_INTEGER),
    waitMs: fields.count('waitMs', 0, logWaitMsMax),
  };
}

function readDrill(fields: FieldReader): DrillOrder {
  return {
    fault: fields.choice('fault', drillFaults),
    medium: fields.textOrNull('medium', 64),
    forMs: fields.count('forMs', 0, drillMsMax),
  };
}

function readDisk(fields: FieldReader): {disk: string} {
  return {disk: fields.text('disk', diskCharsMax)};
}

function readPeers(fields: FieldReader): {peers: readonly string[]} {
  return {peers: fields.texts('peers', {max: nodesMax, charsMax: hostCharsMax})};
}

function readHint(fields: FieldReader): Hint {
  const source = fields.choice('source', hintSources);
  return {source, words: fields.texts('words', {max: hintWordsMax, charsMax: hintCharsMax})};
}

function readTask(fields: FieldReader): {service: ServiceName; rid: ResourceId} {
  return {service: serviceName(fields.name('service')), rid: resourceId(fields.text('rid', 64))};
}

function readRun(fields: FieldReader): JobRun {
  return {
    begunMs: fields.count('begunMs', 0, Number.MAX_SAFE_INTEGER),
    endedMs: fields.countOrNull('endedMs', Number.MAX_SAFE_INTEGER),
    ok: fields.flagOrNull('ok'),
    detail: fields.text('detail', runDetailCharsMax),
  };
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

function otherVersion(found: unknown): HaError {
  const shown = found === undefined ? 'none' : show(found);
  return {
    code: 'HA_REQUEST_VERSION',
    message: `unsupported protocol version: ${shown} (the daemon uses ${protocolVersion})`,
    hint: 'Use an ha command of the same version as the daemon.',
  };
}

function invalid(message: string): HaError {
  return {code: 'HA_REQUEST_INVALID', message};
}
