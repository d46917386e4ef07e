/** `[disk#N]` with `type = drbd` (`[drbd#N]` in older files): a disk that DRBD replicates. */

import {quote} from '../../../config/findings/findings.ts';
import type {Fault} from '../../../config/read/key-spec.ts';
import {defineType, type Resource, type ResourceKind} from '../../../config/declare/kind.ts';
import {key} from '../../../config/read/key.ts';
import {checkHost} from './config/check-host.ts';

/**
 * OpenSVC uses these keys to create the DRBD resource. ha ignores them: the resource must already
 * exist.
 */
const note = {type: 'text', fate: 'unused', scoped: true, ownOnly: true} as const;

const keys = {
  res: key.word('The name of a resource in `drbd.conf`. All of its volumes are included.', {
    required: 'r0',
    scoped: true,
    ownOnly: true,
    agree: true,
    field: 'name',
    check: nameFault,
  }),
  // DRBD needs 10 s to notice that its peer has lost power, and connects only every 10 s.
  connect_timeout: key.duration(
    'How long a start waits for the replicas to connect and become up to date.',
    {range: [0, '10m'], default: '30s', field: 'connectMs'},
  ),
  disk: key.word(
    'The local backing disk, such as `/dev/vg1/web`. Naming it here allows the resource that ' +
      'provides this disk to be a `standby` resource.',
    {scoped: true, ownOnly: true},
  ),
  auto_takeover: key.boolean(
    'If `yes`, the service fails over automatically even without the ' +
      '[fence handler](reference/hooks.md#drbd-fencing). The last writes may then be lost.',
    {default: false, ownOnly: true},
  ),
  addr: note,
  port: note,
  network: note,
  max_peers: note,
  template: note,
};

export interface DrbdDisk extends Resource<
  'disk.drbd',
  Omit<typeof keys, 'disk' | 'auto_takeover'>
> {
  /** The key `disk`, if it is written. */
  readonly below?: string;
  /** Set if a takeover without the fence handler needs no operator. */
  readonly autoTakeover?: true;
}

export const drbdKind: ResourceKind<DrbdDisk> = defineType({
  type: 'disk.drbd',
  olderSections: ['drbd'],
  holdsData: true,
  keys,
  read({disk, autoTakeover, ...settings}, {base, values, report}) {
    if (base.standby) {
      const name = values.has('standby') ? 'standby' : 'always_on';
      const why = 'the passive replica is always kept up to date';
      report('HA_CONF_NOT_USED', values.placeOf(name), `${name} has no effect for DRBD: ${why}`);
    }
    const below = disk !== null && {below: disk};
    return {...settings, standby: false, ...below, ...(autoTakeover && {autoTakeover})};
  },
  needs: ({name}) => ({programs: ['drbdadm', 'drbdsetup'], drbd: [name]}),
  checkHost,
});

/** Refuses what drbdadm would take for an option, and `all`, which means every resource to it. */
function nameFault(name: string): Fault | null {
  if (/^[A-Za-z0-9_][A-Za-z0-9_.+-]{0,126}$/.test(name) && name !== 'all') return null;
  return {message: `the key "res" must be the name of a DRBD resource, but is ${quote(name)}`};
}
