/**
 * `[sync#N]` or `[disk#N]` with `type = hp3par`: a remote copy group that replicates between two
 * 3PAR arrays.
 */

import {groupNamePattern} from '../../../base/common/group-name.ts';
import type {Schedule} from '../../../base/common/schedule/types.ts';
import {quote} from '../../../config/findings/findings.ts';
import type {KeyTable} from '../../../config/read/key-spec.ts';
import {hourMs, minuteMs} from '../../../config/read/spans.ts';
import type {commonKeys, ResourceBase} from '../../../config/resources/base.ts';
import {defineKind, type ReadOptions, type ResourceDraft} from '../../../config/resources/kind.ts';
import type {Values} from '../../../config/resources/values.ts';

/** One side of the replication: an array and its remote copy group. */
export interface CopyEnd {
  readonly array: string;
  readonly group: string;
  /**
   * A node that is connected to this array. For the local array, it is this node. For a remote
   * array, it is the first of the service's nodes that uses the array.
   */
  readonly node: string;
}

export interface Hp3parResource extends ResourceBase {
  readonly type: 'sync.hp3par';
  readonly here: CopyEnd;
  /** The arrays of the other nodes, each listed once. */
  readonly others: readonly CopyEnd[];
  readonly mode: 'sync' | 'async';
  /** The maximum allowed age of the replica, ms. */
  readonly delayMs: number;
  /** If true, the replica is updated before the direction of replication is reversed. */
  readonly forceSync: boolean;
  /**
   * If true, the service may start on the replica automatically while the arrays can not reach each
   * other. Otherwise this needs an operator's command.
   */
  readonly autoTakeover: boolean;
  /** When the daemon updates the replica. */
  readonly schedule: Schedule;
}

export const hp3parKeys = {
  type: {type: 'choice', choices: ['hp3par'], fallback: '-'},
  array: {type: 'word', fallback: '-', scoped: true, ownOnly: true},
  rcg: {type: 'word', fallback: '-', scoped: true, ownOnly: true},
  mode: {type: 'choice', choices: ['async', 'sync'], fallback: '-', ownOnly: true},
  sync_max_delay: {
    type: 'duration',
    minMs: minuteMs,
    maxMs: 365 * 24 * hourMs,
    bare: 'm',
    fallback: '1d3h',
  },
  force_sync: {type: 'boolean', fallback: 'yes', ownOnly: true},
  auto_takeover: {type: 'boolean', fallback: 'no', ownOnly: true},
  schedule: {type: 'schedule', fallback: 'never', scoped: true},
} as const satisfies KeyTable;

const delayMsDefault = 27 * hourMs;

export const hp3parKind = defineKind<Hp3parResource, typeof hp3parKeys>({
  type: 'sync.hp3par',
  sections: [
    {section: 'sync', types: ['hp3par']},
    {section: 'disk', types: ['hp3par']},
  ],
  holdsData: true,
  keys: hp3parKeys,
  actions: ['start', 'stop', 'sync', 'sync_update', 'sync_resync', 'sync_break'],
  read: readHp3par,
  needs: () => ({}),
  digest: ({mode, here, others, forceSync, autoTakeover}) => [
    mode,
    ...[here, ...others].map(({array, group}) => `${array}:${group}`).sort(),
    forceSync,
    autoTakeover,
  ],
});

type Hp3parValues = Values<typeof hp3parKeys & typeof commonKeys>;

function readHp3par(
  values: Hp3parValues,
  base: ResourceBase,
  options: ReadOptions,
): ResourceDraft<Hp3parResource> | null {
  // If `mode` is not set, a `[disk#N]` section (the form that OpenSVC 3 uses) gets `mode = sync`. A
  // `[sync#N]` section has no default, so a missing `mode` is an error.
  const isDisk = values.name.startsWith('disk');
  const mode = values.get('mode') ?? (isDisk && !values.has('mode') ? 'sync' : null);
  const here = endOf(values, options);
  if (mode === null && !values.has('mode')) missing(values, 'mode', 'async', options);
  if (mode === null || here === null) return null;
  const ends = options.nodes
    .map((node) => plainEnd(values.on(node), node))
    .filter((end) => end !== null)
    .filter(({array}) => array !== here.array);
  const others = ends.filter(({array}, at) => ends.findIndex((one) => one.array === array) === at);
  const resource: Hp3parResource = {
    ...base,
    type: 'sync.hp3par',
    neutral: true,
    starts: true,
    here,
    others,
    mode,
    delayMs: values.get('sync_max_delay') ?? delayMsDefault,
    forceSync: values.get('force_sync') ?? true,
    autoTakeover: values.get('auto_takeover') ?? false,
    schedule: values.get('schedule') ?? {entries: []},
  };
  return {resource, startOrder: null, stopOrder: null};
}

function plainEnd(values: Hp3parValues, node: string): CopyEnd | null {
  const [array, group] = [values.get('array'), values.get('rcg')];
  if (array === null || group === null || !groupNamePattern.test(group)) return null;
  return {array, group, node};
}

function endOf(values: Hp3parValues, options: ReadOptions): CopyEnd | null {
  if (!values.has('array')) missing(values, 'array', 'array1', options);
  if (!values.has('rcg')) missing(values, 'rcg', 'MYRCG', options);
  const end = plainEnd(values, options.node);
  const group = values.get('rcg');
  if (end === null && group !== null && !groupNamePattern.test(group)) {
    const message = `"rcg" must be the name of a remote copy group, but is ${quote(group)}`;
    options.report('HA_CONF_BAD_VALUE', values.placeOf('rcg'), message);
  }
  return end;
}

function missing(
  values: Hp3parValues,
  key: 'array' | 'rcg' | 'mode',
  example: string,
  {node, report}: ReadOptions,
): void {
  const message = `[${values.name}] lacks the key "${key}" for ${node}`;
  const scope = key === 'mode' ? '' : `@${node}`;
  report('HA_CONF_MISSING_KEY', values.place, message, `Write ${key}${scope} = ${example}.`);
}
