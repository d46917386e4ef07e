/** Parses the command in a request. Each type of command has its own fields. */

import type {FreezeInfo} from '../../engine/state/saved-state.ts';
import type {Command, On, Scope} from '../../engine/state/types.ts';
import {unreachable} from '../../base/common/assert.ts';
import {nodeName, serviceName} from '../../base/common/ids.ts';
import type {ServiceName} from '../../base/common/ids.ts';
import {durationMsMax} from '../../base/common/duration.ts';
import {limits} from '../../base/common/limit-table.ts';
import {selectorCharsMax, type Selection} from '../../base/common/selection.ts';
import {FieldReader} from './field-reader.ts';

const verbs = [
  'start',
  'stop',
  'restart',
  'switch',
  'takeover',
  'freeze',
  'unfreeze',
  'freeze-stop',
  'freeze-start',
  'clear',
  'declare',
  'drain',
  'undrain',
  'confirm-dead',
  'fence',
  'probe',
  'shutdown',
] as const satisfies readonly Command['verb'][];

const whyCharsMax = limits.running.whyChars.most;
/**
 * The longest maintenance time for `ha daemon stop --keep`, ms. During this time the other nodes do
 * not take over. The limit ensures that a forgotten maintenance does not block takeovers forever.
 */
const keepMsMax = 86_400_000;

export function readCommand(fields: FieldReader): Command {
  const verb = fields.choice('verb', verbs);
  switch (verb) {
    case 'start':
    case 'stop':
    case 'restart':
      return {verb, service: service(fields), ...part(fields), ...force(fields)};
    case 'takeover':
    case 'probe':
      return {verb, service: service(fields)};
    case 'switch': {
      const to = fields.nameOrNull('to');
      return {
        verb,
        service: service(fields),
        to: to === null ? null : nodeName(to),
        ...force(fields),
      };
    }
    case 'freeze':
      return {verb, scope: scope(fields), freeze: freeze(fields), ...on(fields)};
    case 'unfreeze':
      return {verb, scope: scope(fields), ...on(fields)};
    case 'freeze-stop':
      return {
        verb,
        service: service(fields),
        freeze: freeze(fields),
        ...force(fields),
        ...on(fields),
      };
    case 'freeze-start':
      return {verb, service: service(fields), freeze: freeze(fields), ...force(fields)};
    case 'clear':
      return {verb, service: service(fields), confirmStopped: fields.flag('confirmStopped')};
    case 'declare':
      return {verb, service: service(fields), running: fields.flag('running')};
    case 'drain':
      return {verb, freeze: freeze(fields), ...on(fields)};
    case 'undrain':
      return {verb, ...on(fields)};
    case 'confirm-dead':
      return {verb, node: nodeName(fields.name('node')), ...on(fields)};
    case 'fence':
      return {verb, node: nodeName(fields.name('node'))};
    case 'shutdown':
      return {
        verb,
        keep: fields.flag('keep'),
        keepMs: fields.count('keepMs', 0, keepMsMax),
        ...(fields.has('ifReady') && {ifReady: fields.flag('ifReady')}),
      };
    default:
      return unreachable(verb);
  }
}

function service(fields: FieldReader): ServiceName {
  return serviceName(fields.name('service'));
}

/** Reads the optional field `force`. Older clients do not send it. */
function force(fields: FieldReader): {force?: boolean} {
  return fields.has('force') ? {force: fields.flag('force')} : {};
}

function on(fields: FieldReader): {on?: On} {
  if (!fields.has('on')) return {};
  return {
    on:
      fields.text('on', limits.cluster.nameChars.most) === '*' ? '*' : nodeName(fields.name('on')),
  };
}

function part(fields: FieldReader): {select?: Selection} {
  return fields.has('select') ? {select: fields.nested('select', selection)} : {};
}

function selection(fields: FieldReader): Selection {
  const text = (key: keyof Selection): string | null => fields.textOrNull(key, selectorCharsMax);
  return {
    rid: text('rid'),
    tags: text('tags'),
    subset: text('subset'),
    upto: text('upto'),
    downto: text('downto'),
  };
}

function scope(fields: FieldReader): Scope {
  return fields.nested('scope', (inner): Scope => {
    const kind = inner.choice('kind', ['service', 'node', 'cluster']);
    return kind === 'service' ? {kind, service: service(inner)} : {kind};
  });
}

/**
 * Reads the details of a freeze. Despite its name, `untilMs` is still a duration here, because the
 * client does not know the daemon's clock. `date-freeze.ts` later converts it to a point in time,
 * and fills in who ordered the freeze and when.
 */
function freeze(fields: FieldReader): FreezeInfo {
  return fields.nested('freeze', (inner) => ({
    by: inner.text('by', whyCharsMax),
    why: inner.text('why', whyCharsMax),
    since: inner.text('since', 40),
    untilMs: inner.countOrNull('untilMs', durationMsMax),
    until: inner.textOrNull('until', 40),
  }));
}
