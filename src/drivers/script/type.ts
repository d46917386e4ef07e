/**
 * The script of an OpenHA service: `SCRIPT start|stop`. Before a start, `CHECK_SCRIPT start` must
 * succeed.
 */

import type {ResourceBase} from '../../config/declare/base.ts';
import {defineType, type ResourceKind} from '../../config/declare/kind.ts';
import {isPath} from '../../config/read/value.ts';

export interface ScriptResource extends ResourceBase {
  readonly type: 'script';
  readonly script: string;
  /**
   * The check script. Before each start of the service it is called with `start`, and must succeed.
   * Empty if there is none.
   */
  readonly checkScript: string;
  /**
   * How the state is probed. With `status`, the script is called with the argument `status`: exit
   * code 0 means up, and 1 or 3 means down. With `none`, the state is not checked.
   */
  readonly probe: 'none' | 'status';
}

/** Resources of type `script` only come from lines of OpenHA's file `services`. */
export const scriptKind: ResourceKind<ScriptResource> = defineType({
  type: 'script',
  sections: [],
  holdsData: false,
  keys: {},
  read: () => null,
  needs({script, checkScript, readyCommand = []}) {
    const asked = readyCommand.slice(0, 1).filter((program) => program !== script);
    return {
      scripts: [script, checkScript, ...asked.filter(isPath)].filter((path) => path !== ''),
      programs: asked.filter((program) => !isPath(program)),
    };
  },
});
