/** `[app#N]` with `type = simple`: a program in the foreground that the daemon supervises. */

import type {RunAs} from '../../../base/common/run-as.ts';
import type {KeyTable} from '../../../config/read/key-spec.ts';
import {namesOf, readCommands, readRetcodes, type AppResource} from '../forking/type.ts';
import type {ResourceBase} from '../../../config/resources/base.ts';
import {defineKind} from '../../../config/resources/kind.ts';
import {readRunAs, runAsKeys, triedWith, launchesOf} from '../../../config/resources/run-as.ts';
import {readStored, storedKeys, type WithStored} from '../../../config/resources/stored.ts';
import {readyKeys} from '../../../config/resources/ready-keys.ts';

export interface SimpleAppResource extends ResourceBase, WithStored {
  readonly type: 'app.simple';
  /** The program and its arguments. */
  readonly start: readonly string[];
  /** The command that ends the program. Null if the program gets a signal instead. */
  readonly stop: readonly string[] | null;
  /** An additional check command. Null if only the process is checked. */
  readonly check: readonly string[] | null;
  readonly retcodes: AppResource['retcodes'];
  /**
   * Which processes get the signal that ends the program. `parent`: only the first process. `tree`:
   * all of them.
   */
  readonly kill: 'parent' | 'tree';
  readonly runAs: RunAs;
}

const simpleKeys = {
  type: {type: 'choice', choices: ['simple'], fallback: '-'},
  script: {type: 'file', fallback: '-', scoped: true},
  start: {type: 'verb', fallback: '-', scoped: true},
  stop: {type: 'verb', fallback: 'a signal', scoped: true},
  check: {type: 'verb', fallback: 'its processes', scoped: true},
  ...readyKeys,
  retcodes: {type: 'text', fallback: '`0:up 1:down 3:down`', scoped: true},
  kill: {type: 'choice', choices: ['parent', 'tree'], fallback: '`parent`', scoped: true},
  ...runAsKeys,
  ...storedKeys,
} as const satisfies KeyTable;

export const simpleAppKind = defineKind<SimpleAppResource, typeof simpleKeys>({
  type: 'app.simple',
  sections: [{section: 'app', types: ['simple']}],
  holdsData: false,
  keys: simpleKeys,
  read(values, base, options) {
    const commands = readCommands(values, options);
    const runAs = readRunAs(values, options.report);
    const retcodes = readRetcodes(values, options.report);
    const stored = readStored(values, 'program', options);
    if (commands === null || runAs === null || stored === null || retcodes === undefined)
      return null;
    const {start, startOrder, stopOrder, ...others} = commands;
    if (start === null) {
      const isRefused = values.has('start') && values.get('start') === null;
      const message = `[${values.name}] needs start = /path/program, because it has type = simple`;
      if (!isRefused) options.report('HA_CONF_NO_START', values.place, message);
      return null;
    }
    const kill = values.get('kill') ?? 'parent';
    const own = {start, ...others, retcodes, kill, runAs, ...stored};
    return {resource: {...base, type: 'app.simple', ...own}, startOrder, stopOrder};
  },
  mayStandBy: () => true,
  faultInside: () =>
    'type = simple does not work inside a container. Remove "type", and use the keys ' +
    '"script", "start", "stop" and "check"',
  needs: (resource) => ({
    scripts: launchesOf(resource).map(({program}) => program),
    programs: namesOf(resource),
    commands: triedWith(resource.runAs, launchesOf(resource)),
  }),
});
