/**
 * `[sync#N]` or `[disk#N]` with `type = hp3par`: a remote copy group that replicates between two
 * 3PAR arrays.
 */

import {arrayActions} from '../../../config/section/action-keys.ts';
import {groupNamePattern} from '../../../base/common/group-name.ts';
import {quote} from '../../../config/findings/findings.ts';
import {
  defineType,
  type ReadOptions,
  type Fields,
  type Reading,
  type Resource,
  type ResourceKind,
} from '../../../config/declare/kind.ts';
import type {Values} from '../../../config/declare/values.ts';
import {key} from '../../../config/read/key.ts';
import type {Settings} from '../../../config/read/settings.ts';
import type {commonKeys} from '../../../config/section/common-keys.ts';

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

export interface Hp3parResource extends Resource<
  'sync.hp3par',
  Omit<typeof keys, 'array' | 'rcg'>
> {
  readonly here: CopyEnd;
  /** The arrays of the other nodes, each listed once. */
  readonly others: readonly CopyEnd[];
  readonly mode: 'sync' | 'async';
}

const keys = {
  array: key.word("The name of the `[array#NAME]` section for this node's array.", {
    scoped: true,
    ownOnly: true,
    otherwise: 'required',
  }),
  rcg: key.word('The name of the remote copy group on that array.', {
    scoped: true,
    ownOnly: true,
    otherwise: 'required',
  }),
  mode: key.choice(
    'The replication mode that the group is expected to have. Any other mode results in the ' +
      'status `warn`.',
    {choices: ['async', 'sync'], ownOnly: true, otherwise: 'required; `sync` in a `[disk#N]`'},
  ),
  sync_max_delay: key.duration(
    'The maximum age of the replica. A number without a unit means minutes.',
    {range: ['1m', '365d'], bare: 'm', default: '1d3h', field: 'delayMs'},
  ),
  force_sync: key.boolean(
    'If `yes`, the replica is updated before the replication is reversed, so that no data is ' +
      'lost.',
    {default: true, ownOnly: true},
  ),
  auto_takeover: key.boolean(
    'If `yes`, the replica is promoted automatically when the arrays cannot reach each other. ' +
      'The last writes are then lost.',
    {default: false, ownOnly: true},
  ),
  schedule: key.schedule(
    'When the daemon updates the replica. Do not set this for a group that has its own period ' +
      'on the array.',
    {default: {entries: []}, otherwise: 'never', scoped: true},
  ),
};

export const hp3parKind: ResourceKind<Hp3parResource> = defineType({
  type: 'sync.hp3par',
  sections: [
    {section: 'sync', types: ['hp3par']},
    {section: 'disk', types: ['hp3par']},
  ],
  holdsData: true,
  keys,
  actions: arrayActions,
  read: readHp3par,
  digest: ({mode, here, others, forceSync, autoTakeover}) => [
    mode,
    ...[here, ...others].map(({array, group}) => `${array}:${group}`).sort(),
    forceSync,
    autoTakeover,
  ],
});

type Hp3parValues = Values<typeof keys & typeof commonKeys>;

function readHp3par(
  {delayMs, forceSync, autoTakeover, schedule}: Settings<typeof keys>,
  {values, ...options}: Reading<typeof keys>,
): Fields<Hp3parResource> | null {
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
  const own = {here, others, mode, delayMs, forceSync, autoTakeover, schedule};
  return {neutral: true, starts: true, ...own};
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
  keyName: 'array' | 'rcg' | 'mode',
  example: string,
  {node, report}: ReadOptions,
): void {
  const message = `[${values.name}] lacks the key "${keyName}" for ${node}`;
  const scope = keyName === 'mode' ? '' : `@${node}`;
  report('HA_CONF_MISSING_KEY', values.place, message, `Write ${keyName}${scope} = ${example}.`);
}
