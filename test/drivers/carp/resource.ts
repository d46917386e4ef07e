/** The resource of these tests: 10.0.0.10 as vhid 1 on em0. */

import {baseDefaults} from '../../../src/config/declare/base.ts';
import type {CarpResource} from '../../../src/drivers/ip/carp/type.ts';
import {resourceId} from '../../../src/base/common/ids.ts';

export function carpResource(changes: Partial<CarpResource> = {}): CarpResource {
  return {
    ...baseDefaults,
    rid: resourceId('ip#1'),
    type: 'ip.carp',
    address: {family: 4, text: '10.0.0.10', bytes: [10, 0, 0, 10]},
    device: 'em0',
    vhid: 1,
    advbase: 1,
    advskew: 1,
    prefix: 32,
    passwordFile: null,
    startMs: 10_000,
    stopMs: 10_000,
    probeMs: 10_000,
    place: {file: 'web.conf', line: 1},
    ...changes,
  };
}
