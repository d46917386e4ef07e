/** `[fs#N]` with `type = flag`: a file that exists only while the service runs on this node. */

import {deviceName} from '../../../config/language/exposed.ts';
import type {ResourceBase} from '../../../config/declare/base.ts';
import {defineType, type ResourceKind} from '../../../config/declare/kind.ts';

export interface FlagResource extends ResourceBase {
  readonly type: 'fs.flag';
  /** The name of the flag file, without its directory. */
  readonly name: string;
}

export const flagKind: ResourceKind<FlagResource> = defineType({
  type: 'fs.flag',
  holdsData: false,
  inClone: () => true,
  keys: {},
  read: (_, {service, values}) => ({name: deviceName(service, values.name)}),
});
