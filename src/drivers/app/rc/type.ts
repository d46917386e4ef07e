/**
 * `[rc#N]`: a service of FreeBSD's rc.d. It is called with commands such as `onestart`, which also
 * work if the service is not enabled.
 */

import type {KeyTable} from '../../../config/read/key-spec.ts';
import type {ResourceBase} from '../../../config/resources/base.ts';
import {defineKind} from '../../../config/resources/kind.ts';
import {leftoverKeys, readLeftovers} from '../../../config/resources/leftovers.ts';

export interface RcResource extends ResourceBase {
  readonly type: 'app.rc';
  /** File name below `rc.d`, such as `nginx`. */
  readonly service: string;
}

export const rcKeys = {
  service: {type: 'name', fallback: '-', scoped: true},
  ...leftoverKeys,
} as const satisfies KeyTable;

export const rcKind = defineKind<RcResource, typeof rcKeys>({
  type: 'app.rc',
  sections: [{section: 'rc', types: ['']}],
  holdsData: false,
  keys: rcKeys,
  read(values, base, {report}) {
    const service = values.get('service');
    if (service === null) {
      if (values.has('service')) return null;
      const message = `[${values.name}] lacks the key "service"`;
      report('HA_CONF_MISSING_KEY', values.place, message, 'Write service = nginx.');
      return null;
    }
    const resource: RcResource = {...base, ...readLeftovers(values), type: 'app.rc', service};
    return {resource, startOrder: null, stopOrder: null};
  },
  mayStandBy: () => true,
  needs: () => ({programs: ['service']}),
  digest: ({service}) => [service],
});
