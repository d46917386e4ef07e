/** `[disk#N]` with `type = drbd` (`[drbd#N]` in older files): a disk that DRBD replicates. */

import {quote} from '../../../config/findings/findings.ts';
import type {KeyTable} from '../../../config/read/key-spec.ts';
import {minuteMs} from '../../../config/read/spans.ts';
import type {commonKeys, ResourceBase} from '../../../config/resources/base.ts';
import {defineKind, type ReadOptions, type ResourceDraft} from '../../../config/resources/kind.ts';
import {reportMissing} from '../../../config/resources/missing-key.ts';
import type {Values} from '../../../config/resources/values.ts';

export interface DrbdDisk extends ResourceBase {
  readonly type: 'disk.drbd';
  /** The name of the DRBD resource in drbd.conf. A DRBD resource may have several volumes. */
  readonly name: string;
  /** How long a start waits until the peers are connected and in sync, ms. */
  readonly connectMs: number;
  /** The local disk that DRBD uses, if the section names it. */
  readonly below?: string;
}

/**
 * The default of `connect_timeout`, ms. It leaves room for two delays: DRBD needs 10 s to notice
 * that its peer has lost power, and retries the connection only every 10 s.
 */
const connectMsDefault = 30_000;

/**
 * OpenSVC uses these keys to create the DRBD resource. ha ignores them: the resource must already
 * exist.
 */
const note = {type: 'text', fallback: '-', fate: 'unused', scoped: true, ownOnly: true} as const;

const drbdKeys = {
  type: {type: 'choice', choices: ['drbd'], fallback: '`drbd` in `[drbd#N]`'},
  res: {type: 'word', fallback: '-', scoped: true, ownOnly: true},
  connect_timeout: {type: 'duration', minMs: 0, maxMs: 10 * minuteMs, fallback: '30s'},
  disk: {type: 'word', fallback: '-', scoped: true, ownOnly: true},
  addr: note,
  port: note,
  network: note,
  max_peers: note,
  template: note,
} as const satisfies KeyTable;

export const drbdKind = defineKind<DrbdDisk, typeof drbdKeys>({
  type: 'disk.drbd',
  sections: [
    {section: 'disk', types: ['drbd']},
    {section: 'drbd', types: ['', 'drbd']},
  ],
  holdsData: true,
  keys: drbdKeys,
  read: readDrbd,
  needs: ({name}) => ({programs: ['drbdadm', 'drbdsetup'], drbd: [name]}),
  digest: ({name}) => [name],
});

function readDrbd(
  values: Values<typeof drbdKeys & typeof commonKeys>,
  base: ResourceBase,
  options: ReadOptions,
): ResourceDraft<DrbdDisk> | null {
  const name = values.get('res');
  if (name === null) {
    reportMissing(values, 'res', 'r0', options);
    return null;
  }
  // Refuse a name that drbdadm would take for an option. Also refuse `all`, which to drbdadm means
  // every resource.
  if (!/^[A-Za-z0-9_][A-Za-z0-9_.+-]{0,126}$/.test(name) || name === 'all') {
    const found = `but is ${quote(name)}`;
    const message = `the key "res" must be the name of a DRBD resource, ${found}`;
    options.report('HA_CONF_BAD_VALUE', values.placeOf('res'), message);
    return null;
  }
  if (base.standby) {
    const key = values.has('standby') ? 'standby' : 'always_on';
    const message = `${key} has no effect for DRBD: the passive replica is always kept up to date`;
    options.report('HA_CONF_NOT_USED', values.placeOf(key), message);
  }
  const below = values.get('disk');
  const resource: DrbdDisk = {
    ...base,
    standby: false,
    type: 'disk.drbd',
    name,
    connectMs: values.get('connect_timeout') ?? connectMsDefault,
    ...(below === null ? {} : {below}),
  };
  return {resource, startOrder: null, stopOrder: null};
}
