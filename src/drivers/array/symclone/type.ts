/**
 * `[sync#N]` with `type = symclone`: clones of devices within one EMC Symmetrix storage array. The
 * service works on the clones, not on the source devices.
 */

import {arrayActions} from '../../../config/section/action-keys.ts';
import {quote} from '../../../config/findings/findings.ts';
import {
  defineType,
  type ReadOptions,
  type Resource,
  type ResourceKind,
} from '../../../config/declare/kind.ts';
import type {Values} from '../../../config/declare/values.ts';
import {key} from '../../../config/read/key.ts';
import {settingsOf} from '../../../config/read/settings.ts';
import {plainWords} from '../../../config/read/words.ts';
import type {commonKeys} from '../../../config/section/common-keys.ts';

/**
 * A source device and its clone in the same array. Each is given by its device number, such as
 * `00B60`.
 */
export interface ClonePair {
  readonly source: string;
  readonly target: string;
}

export interface SymcloneResource extends Resource<'sync.symclone', typeof cloneKeys> {
  /** The array that contains all devices. */
  readonly symid: string;
  /** The pairs of devices. Empty if `group` is used. */
  readonly pairs: readonly ClonePair[];
  /** A device group and its clones. OpenSVC 1.5 uses this instead of `pairs`. */
  readonly group: {readonly name: string; readonly clones: readonly string[]} | null;
}

const cloneKeys = {
  consistent: key.boolean('If `yes`, all clones capture the same point in time (`-consistent`).', {
    default: true,
    scoped: true,
    ownOnly: true,
  }),
  precopy: key.boolean(
    'If `yes`, the data is copied before the clones are activated (`-precopy`).',
    {default: true, scoped: true, ownOnly: true},
  ),
  recreate_timeout: key.duration('How long a start waits for the clones to be recreated.', {
    range: [0, '1d'],
    default: '5m',
    scoped: true,
    ownOnly: true,
    field: 'recreateMs',
  }),
  restore_timeout: key.duration('How long `ha sync restore` waits for the restore to finish.', {
    range: [0, '1d'],
    default: '5m',
    scoped: true,
    ownOnly: true,
    field: 'restoreMs',
  }),
  sync_max_delay: key.duration(
    'The maximum age of the clones. A number without a unit means minutes.',
    {range: [0, '365d'], bare: 'm', default: '1d3h', field: 'delayMs'},
  ),
  schedule: key.schedule(
    'When the clones are recreated. This happens only while the service is stopped on all ' +
      'nodes.',
    {default: {entries: []}, otherwise: 'never', scoped: true},
  ),
};

const keys = {
  symid: key.word('The ID of the array.', {ownOnly: true}),
  pairs: key.text(
    'One `SOURCE:CLONE` pair for each device, for example `00B60:00B61 00B62:00B63`.',
    {scoped: true, ownOnly: true},
  ),
  symdg: key.word(
    'The device group that contains the sources and the clones. It is an alternative to ' +
      '`pairs`.',
    {ownOnly: true},
  ),
  symdevs: key.text(
    'With `symdg`, the clone devices, each preceded by the ID of its array: ' +
      '`000190300001:04321`.',
    {scoped: true, ownOnly: true},
  ),
  ...cloneKeys,
};

/**
 * Patterns for array IDs, group names and device numbers. They are strict, because these values are
 * used in commands.
 */
const symidPattern = /^\d{1,12}$/;
const groupPattern = /^[A-Za-z0-9][A-Za-z0-9_-]{0,31}$/;
const clonePattern = /^(\d{1,12}):([0-9A-Fa-f]{3,5})$/;
const pairPattern = /^([0-9A-Fa-f]{3,5}):([0-9A-Fa-f]{3,5})$/;

export const symcloneKind: ResourceKind<SymcloneResource> = defineType({
  type: 'sync.symclone',
  holdsData: true,
  keys,
  actions: [...arrayActions, 'sync_restore'],
  read(_, {values, ...options}) {
    const which = values.has('symdg') ? groupOf(values, options) : namedPairs(values, options);
    if (which === null) return null;
    return {neutral: true, starts: true, ...which, ...settingsOf(cloneKeys, values)};
  },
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

type SymcloneValues = Values<typeof keys & typeof commonKeys>;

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
  const words = plainWords(values.get('symdevs'));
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
  const [keyName, message] =
    odd === undefined
      ? (['symdg', `"symdg" must be the name of a device group, but is ${quote(name)}`] as const)
      : ([
          'symdevs',
          `"symdevs" contains ${quote(odd)}, but each entry must have the form SYMID:CLONE, ` +
            'and all entries must have the same SYMID',
        ] as const);
  options.report('HA_CONF_BAD_VALUE', values.placeOf(keyName), message, `Write ${example}.`);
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
    'Run "symcfg list" to see the array IDs.',
  );
  return null;
}

function pairsOf(values: SymcloneValues, options: ReadOptions): readonly ClonePair[] | null {
  const example = 'pairs = 00B60:00B61 00B62:00B63';
  const words = plainWords(values.get('pairs'));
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
  const [keyName] = example.split(' ');
  const message = `[${values.name}] lacks the key "${keyName}"`;
  report('HA_CONF_MISSING_KEY', values.place, message, `Write ${example}.`);
}
