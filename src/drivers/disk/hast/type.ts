/** `[disk#N]` with `type = hast`: disks that FreeBSD's HAST replicates to the other node. */

import {quote} from '../../../config/findings/findings.ts';
import type {KeyTable} from '../../../config/read/key-spec.ts';
import type {commonKeys, ResourceBase} from '../../../config/resources/base.ts';
import {defineKind, type ReadOptions, type ResourceDraft} from '../../../config/resources/kind.ts';
import type {Values} from '../../../config/resources/values.ts';
import {limits} from '../../../base/common/limit-table.ts';

export interface HastDisk extends ResourceBase {
  readonly type: 'disk.hast';
  /**
   * The names of the HAST resources, as defined in hast.conf, in the order of the key `name`. All
   * of them become primary or secondary together.
   */
  readonly names: readonly string[];
  /** Path of hast.conf. */
  readonly conf: string;
  /** How long a start waits for hastd's secondary processes to exit, ms. */
  readonly workerMs: number;
}

/** The default path of hast.conf on FreeBSD. */
const hastConfPath = '/etc/hast.conf';
/**
 * The default of `worker_timeout`, ms. It must exceed the time that a HAST secondary needs to
 * notice that its primary is gone: two keepalive intervals of 10 s.
 */
const workerMsDefault = 25_000;
const workerMsMax = 600_000;
const namesMax = limits.service.hastResources.most;
/**
 * The `startOrder` of a HAST disk. Disks that have a `startOrder` start before disks that have
 * none. HAST must start first, because those other disks may be built on a HAST device.
 */
const beforeOthers = 0;

const hastKeys = {
  type: {type: 'choice', choices: ['hast'], fallback: '-'},
  name: {type: 'text', fallback: '-', ownOnly: true},
  conf: {type: 'path', fallback: `\`${hastConfPath}\``, scoped: true},
  worker_timeout: {type: 'duration', fallback: '25s', minMs: 1_000, maxMs: workerMsMax},
} as const satisfies KeyTable;

export const hastKind = defineKind<HastDisk, typeof hastKeys>({
  type: 'disk.hast',
  sections: [{section: 'disk', types: ['hast']}],
  holdsData: true,
  keys: hastKeys,
  read: readHast,
  needs: ({conf}) => ({
    programs: ['hastctl', 'pgrep'],
    texts: [conf],
    // hast.conf can name a program that hastd runs, so other users must not be able to change this
    // file.
    foreignConfigs: [conf],
  }),
  digest: ({names}) => [...names],
});

function readHast(
  values: Values<typeof hastKeys & typeof commonKeys>,
  base: ResourceBase,
  {report}: ReadOptions,
): ResourceDraft<HastDisk> | null {
  const written = values.get('name');
  if (written === null) {
    if (!values.has('name')) {
      const message = `[${values.name}] lacks the key "name"`;
      report('HA_CONF_MISSING_KEY', values.place, message, 'Write name = disk1 disk2.');
    }
    return null;
  }
  const names = written.split(/\s+/).filter((name) => name !== '');
  const wrong = names.find((name) => !/^[A-Za-z0-9._:[\]-]{1,64}$/.test(name));
  if (wrong !== undefined) {
    const message = `${quote(wrong)} is not a valid name for a HAST resource`;
    report('HA_CONF_BAD_VALUE', values.placeOf('name'), message);
    return null;
  }
  const unique = [...new Set(names)];
  if (unique.length > namesMax) {
    const message = `the key "name" lists ${unique.length} resources, but the limit is ${namesMax}`;
    report('HA_CONF_TOO_MANY', values.placeOf('name'), message);
    return null;
  }
  const resource: HastDisk = {
    ...base,
    type: 'disk.hast',
    names: unique,
    conf: values.get('conf') ?? hastConfPath,
    workerMs: values.get('worker_timeout') ?? workerMsDefault,
  };
  return {resource, startOrder: beforeOthers, stopOrder: null};
}
