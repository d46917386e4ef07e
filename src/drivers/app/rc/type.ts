/**
 * `[rc#N]`: a service of FreeBSD's rc.d. It is called with commands such as `onestart`, which also
 * work if the service is not enabled.
 */

import {defineType, type Resource, type ResourceKind} from '../../../config/declare/kind.ts';
import {leftoverKeys, readLeftovers} from '../../../config/declare/leftovers.ts';
import {key} from '../../../config/read/key.ts';

const keys = {
  service: key.name('The name of a FreeBSD rc.d service. It must not be enabled in `rc.conf`.', {
    scoped: true,
    required: 'nginx',
    agree: true,
  }),
  ...leftoverKeys,
};

export type RcResource = Resource<'app.rc', Pick<typeof keys, 'service'>>;

export const rcKind: ResourceKind<RcResource> = defineType({
  type: 'app.rc',
  sections: [{section: 'rc', types: ['']}],
  holdsData: false,
  keys,
  read: ({service}, {values}) => ({...readLeftovers(values), type: 'app.rc', service}),
  mayStandBy: () => true,
  needs: () => ({programs: ['service']}),
});
