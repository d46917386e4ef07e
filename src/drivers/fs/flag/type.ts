/** `[fs#N]` with `type = flag`: a file that exists only while the service runs on this node. */

import type {KeyTable} from '../../../config/read/key-spec.ts';
import {deviceName} from '../../../config/language/exposed.ts';
import type {ResourceBase} from '../../../config/resources/base.ts';
import {defineKind} from '../../../config/resources/kind.ts';

export interface FlagResource extends ResourceBase {
  readonly type: 'fs.flag';
  /** The name of the flag file, without its directory. */
  readonly name: string;
}

const flagKeys = {
  type: {type: 'choice', choices: ['flag'], fallback: '-'},
} as const satisfies KeyTable;

export const flagKind = defineKind<FlagResource, typeof flagKeys>({
  type: 'fs.flag',
  sections: [{section: 'fs', types: ['flag']}],
  holdsData: false,
  keys: flagKeys,
  read: (values, base, {service}) => ({
    resource: {...base, type: 'fs.flag', name: deviceName(service, values.name)},
    startOrder: null,
    stopOrder: null,
  }),
  needs: () => ({}),
});
