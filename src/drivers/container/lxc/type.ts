/** `[container#N]` with `type = lxc`: an LXC container. */

import {defineType, type Resource, type ResourceKind} from '../../../config/declare/kind.ts';
import {key} from '../../../config/read/key.ts';

const keys = {
  name: key.name('The name of the container, as passed to `lxc-start`.', {
    otherwise: 'the name of the service',
    scoped: true,
    agree: true,
  }),
  container_data_dir: key.path('The directory that holds the containers (`lxc-start -P`).', {
    otherwise: "LXC's default",
    scoped: true,
    field: 'folder',
  }),
  cf: key.path("The container's configuration file.", {
    otherwise: "`config` in the container's directory",
    scoped: true,
    field: 'configFile',
  }),
  ping: key.name(
    'An address or host name that must answer a ping before the start is considered ' +
      'successful.',
    {scoped: true},
  ),
};

export interface LxcResource extends Resource<'container.lxc', typeof keys> {
  readonly name: string;
}

const programs = ['lxc-info', 'lxc-start', 'lxc-stop', 'lxc-attach'];

export const lxcKind: ResourceKind<LxcResource> = defineType({
  type: 'container.lxc',
  holdsData: false,
  inClone: () => true,
  keys,
  read({name, ...others}, {values, service}) {
    return name === null && values.has('name') ? null : {name: name ?? service, ...others};
  },
  needs: ({ping, configFile}) => ({
    programs: [...programs, ...(ping === null ? [] : ['ping'])],
    // Makes ha check that other users can not change the configuration file, because it can name
    // commands that LXC runs on the host.
    //
    // Only a file set with `cf` is checked. The default file could fail the check: LXC makes the
    // container's root user the owner of its folder, and on the host that user is not always root.
    foreignConfigs: configFile === null ? [] : [configFile],
  }),
});
