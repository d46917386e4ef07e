/**
 * `[sync#N]` with `type = symclone`: clones of devices within one EMC Symmetrix storage array. The
 * service works on the clones, not on the source devices.
 */

import type {Schedule} from '../../../base/common/schedule/types.ts';
import {quote} from '../../../config/findings/findings.ts';
import type {KeyTable} from '../../../config/read/key-spec.ts';
import {dayMs, hourMs} from '../../../config/read/spans.ts';
import type {commonKeys, ResourceBase} from '../../../config/resources/base.ts';
import {defineKind, type ReadOptions, type ResourceDraft} from '../../../config/resources/kind.ts';
import type {Values} from '../../../config/resources/values.ts';

/**
 * A source device and its clone in the same array. Each is given by its device number, such as
 * `00B60`.
 */
export interface ClonePair {
  readonly source: string;
  readonly target: string;
}

export interface SymcloneResource extends ResourceBase {
  readonly type: 'sync.symclone';
  /** The array that contains all devices. */
  readonly symid: string;
  /** The pairs of devices. Empty if `group` is used. */
  readonly pairs: readonly ClonePair[];
  /** A device group and its clones. OpenSVC 1.5 uses this instead of `pairs`. */
  readonly group: {readonly name: string; readonly clones: readonly string[]} | null;
  /** If true, all clones are taken at the same point in time. */
  readonly consistent: boolean;
  /** If true, the data is copied before the clones are activated again. */
  readonly precopy: boolean;
  /** The longest time that a start waits for clones that are still being updated, ms. */
  readonly recreateMs: number;
  /** The time limit for copying the clones back to their sources, ms. */
  readonly restoreMs: number;
  /** The maximum allowed age of the clones, ms. */
  readonly delayMs: number;
  /** When the daemon updates the clones. */
  readonly schedule: Schedule;
}

export const symcloneKeys = {
  type: {type: 'choice', choices: ['symclone'], fallback: '-'},
  symid: {type: 'word', fallback: '-', ownOnly: true},
  pairs: {type: 'text', fallback: '-', scoped: true, ownOnly: true},
  symdg: {type: 'word', fallback: '-', ownOnly: true},
  symdevs: {type: 'text', fallback: '-', scoped: true, ownOnly: true},
  consistent: {type: 'boolean', fallback: 'yes', scoped: true, ownOnly: true},
  precopy: {type: 'boolean', fallback: 'yes', scoped: true, ownOnly: true},
  recreate_timeout: {
    type: 'duration',
    minMs: 0,
    maxMs: dayMs,
    fallback: '5m',
    scoped: true,
    ownOnly: true,
  },
  restore_timeout: {
    type: 'duration',
    minMs: 0,
    maxMs: dayMs,
    fallback: '5m',
    scoped: true,
    ownOnly: true,
  },
  sync_max_delay: {type: 'duration', minMs: 0, maxMs: 365 * dayMs, bare: 'm', fallback: '1d3h'},
  schedule: {type: 'schedule', fallback: 'never', scoped: true},
} as const satisfies KeyTable;

const recreateMsDefault = 300_000;
const restoreMsDefault = 300_000;
const delayMsDefault = 27 * hourMs;
/**
 * Patterns for array IDs, group names and device numbers. They are strict, because these values are
 * used in commands.
 */
const symidPattern = /^\d{1,12}$/;
const groupPattern = /^[A-Za-z0-9][A-Za-z0-9_-]{0,31}$/;
const clonePattern = /^(\d{1,12}):([0-9A-Fa-f]{3,5})$/;
const pairPattern = /^([0-9A-Fa-f]{3,5}):([0-9A-Fa-f]{3,5})$/;

export const symcloneKind = defineKind<SymcloneResource, typeof symcloneKeys>({
  type: 'sync.symclone',
  sections: [{section: 'sync', types: ['symclone']}],
  holdsData: true,
  keys: symcloneKeys,
  actions: ['start', 'stop', 'sync', 'sync_update', 'sync_resync', 'sync_break', 'sync_restore'],
  read: readSymclone,
  needs: ({group}) => ({
    programs: [
      '/usr/symcli/bin/symclone',
      `/usr/symcli/bin/${group === null ? 'symdev' : 'symld'}`,
    ],
  }),
  digest: ({symid, pairs, group}) => [
    symid,
    ...pairs.map(({source, target}) => `${source}:${target}`),
    ...(group === null ? [] : [group.name, ...group.clones]),
  ],
});

type SymcloneValues = Values<typeof symcloneKeys & typeof commonKeys>;

function readSymclone(
  values: SymcloneValues,
  base: ResourceBase,
  options: ReadOptions,
): ResourceDraft<SymcloneResource> | null {
  const which = values.has('symdg') ? groupOf(values, options) : namedPairs(values, options);
  if (which === null) return null;
  const resource: SymcloneResource = {
    ...base,
    type: 'sync.symclone',
    neutral: true,
    starts: true,
    ...which,
    consistent: values.get('consistent') ?? true,
    precopy: values.get('precopy') ?? true,
    recreateMs: values.get('recreate_timeout') ?? recreateMsDefault,
    restoreMs: values.get('restore_timeout') ?? restoreMsDefault,
    delayMs: values.get('sync_max_delay') ?? delayMsDefault,
    schedule: values.get('schedule') ?? {entries: []},
  };
  return {resource, startOrder: null, stopOrder: null};
}

type Which = Pick<SymcloneResource, 'symid' | 'pairs' | 'group'>;

function namedPairs(values: SymcloneValues, options: ReadOptions): Which | null {
  const symid = symidOf(values, options);
  const pairs = pairsOf(values, options);
  return symid === null || pairs === null ? null : {symid, pairs, group: null};
}

/**
 * Reads the clones of a device group from `symdevs`. Each entry is `ARRAY:DEVICE`, such as
 * `000190300001:04321`.
 */
function groupOf(values: SymcloneValues, options: ReadOptions): Which | null {
  const example = 'symdevs = 000190300001:04321';
  const name = values.get('symdg');
  const words = (values.get('symdevs') ?? '').split(/\s+/).filter((word) => word !== '');
  if (name === null) return null;
  if (words.length === 0) {
    missing(values, example, options);
    return null;
  }
  const found = words.map((word) => clonePattern.exec(word));
  const [, symid = ''] = found[0] ?? [];
  const odd = words.find((_, at) => found[at]?.[1] !== symid || symid === '');
  if (groupPattern.test(name) && odd === undefined) {
    const clones = found.map((match) => match![2]!.toUpperCase());
    return {symid, pairs: [], group: {name, clones}};
  }
  const [key, message] =
    odd === undefined
      ? (['symdg', `"symdg" must be the name of a device group, but is ${quote(name)}`] as const)
      : ([
          'symdevs',
          `"symdevs" contains ${quote(odd)}, but each entry must have the form SYMID:CLONE, ` +
            'and all entries must have the same SYMID',
        ] as const);
  options.report('HA_CONF_BAD_VALUE', values.placeOf(key), message, `Write ${example}.`);
  return null;
}

function symidOf(values: SymcloneValues, options: ReadOptions): string | null {
  const symid = values.get('symid');
  if (symid === null) {
    if (!values.has('symid')) missing(values, 'symid = 000190300001', options);
    return null;
  }
  if (symidPattern.test(symid)) return symid;
  const message = `"symid" must be the ID of a Symmetrix array, but is ${quote(symid)}`;
  options.report(
    'HA_CONF_BAD_VALUE',
    values.placeOf('symid'),
    message,
    'Type "symcfg list" to see the array IDs.',
  );
  return null;
}

function pairsOf(values: SymcloneValues, options: ReadOptions): readonly ClonePair[] | null {
  const example = 'pairs = 00B60:00B61 00B62:00B63';
  const words = (values.get('pairs') ?? '').split(/\s+/).filter((word) => word !== '');
  if (words.length === 0) {
    missing(values, example, options);
    return null;
  }
  const pairs = words.flatMap((word) => {
    const [, source, target] = pairPattern.exec(word.toUpperCase()) ?? [];
    return source === undefined || target === undefined ? [] : [{source, target}];
  });
  const odd = words.find((word) => !pairPattern.test(word));
  const twice = pairs.find(({target}, at) => pairs.findIndex((one) => one.target === target) < at);
  if (odd === undefined && twice === undefined) return pairs;
  const message =
    odd === undefined
      ? `the key "pairs" lists the clone ${twice!.target} twice`
      : 'each entry of "pairs" must be two device numbers in the form SOURCE:CLONE, but one is ' +
        quote(odd);
  options.report('HA_CONF_BAD_VALUE', values.placeOf('pairs'), message, `Write ${example}.`);
  return null;
}

function missing(values: SymcloneValues, example: string, {report}: ReadOptions): void {
  const [key] = example.split(' ');
  const message = `[${values.name}] lacks the key "${key}"`;
  report('HA_CONF_MISSING_KEY', values.place, message, `Write ${example}.`);
}
