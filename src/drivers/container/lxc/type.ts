/** `[container#N]` with `type = lxc`: an LXC container. */

import type {KeyTable} from '../../../config/read/key-spec.ts';
import type {ResourceBase} from '../../../config/resources/base.ts';
import {defineKind} from '../../../config/resources/kind.ts';

export interface LxcResource extends ResourceBase {
  readonly type: 'container.lxc';
  readonly name: string;
  /** The folder that contains the folders of all containers. Null: LXC uses its default folder. */
  readonly folder: string | null;
  /**
   * The configuration file of the container. Null: LXC uses the file `config` in the folder of the
   * container.
   */
  readonly configFile: string | null;
  /** An address or name that must answer a ping after a start. Null if no ping is needed. */
  readonly ping: string | null;
}

export const lxcKeys = {
  type: {type: 'choice', choices: ['lxc'], fallback: '-'},
  name: {type: 'name', fallback: 'the name of the service', scoped: true},
  container_data_dir: {type: 'path', fallback: "LXC's default", scoped: true},
  cf: {type: 'path', fallback: '`config` in the folder of the container', scoped: true},
  ping: {type: 'name', fallback: '-', scoped: true},
} as const satisfies KeyTable;

const programs = ['lxc-info', 'lxc-start', 'lxc-stop', 'lxc-attach'];

export const lxcKind = defineKind<LxcResource, typeof lxcKeys>({
  type: 'container.lxc',
  sections: [{section: 'container', types: ['lxc']}],
  holdsData: false,
  keys: lxcKeys,
  read(values, base, {service}) {
    if (values.has('name') && values.get('name') === null) return null;
    const resource: LxcResource = {
      ...base,
      type: 'container.lxc',
      name: values.get('name') ?? service,
      folder: values.get('container_data_dir'),
      configFile: values.get('cf'),
      ping: values.get('ping'),
    };
    return {resource, startOrder: null, stopOrder: null};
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
  digest: ({name}) => [name],
});
