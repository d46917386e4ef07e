/** `[app#N]` with `type = simple`: a program in the foreground that the daemon supervises. */

import {clientInCommand} from '../../../base/common/clients.ts';
import type {RunAs} from '../../../base/common/run-as.ts';
import {
  namesOf,
  readCommands,
  readRetcodes,
  retcodesKey,
  type AppResource,
} from '../forking/type.ts';
import {defineType, type Resource, type ResourceKind} from '../../../config/declare/kind.ts';
import {readRunAs, runAsKeys, triedWith, launchesOf} from '../../../config/declare/run-as.ts';
import {readStored, storedKeys, type WithStored} from '../../../config/declare/stored.ts';
import {readyKeys} from '../../../config/declare/ready-keys.ts';
import {key} from '../../../config/read/key.ts';

export interface SimpleAppResource
  extends Resource<'app.simple', Pick<typeof keys, 'kill'>>, WithStored {
  /** The program and its arguments. */
  readonly start: readonly string[];
  /** The command that ends the program. Null if the program gets a signal instead. */
  readonly stop: readonly string[] | null;
  /** An additional check command. Null if only the process is checked. */
  readonly check: readonly string[] | null;
  readonly retcodes: AppResource['retcodes'];
  readonly runAs: RunAs;
}

const keys = {
  script: key.file('A script, as for the type [`app`](reference/types/app.md).', {scoped: true}),
  start: key.verb('The program to run, with its arguments.', {
    scoped: true,
    otherwise: 'required',
  }),
  stop: key.verb(
    'A command that stops the program. Any remaining processes receive SIGTERM, and SIGKILL ' +
      'after three quarters of `stop_timeout`.',
    {otherwise: 'a signal', scoped: true},
  ),
  check: key.verb('An additional health check, for example for a program that can hang.', {
    otherwise: 'only the processes are checked',
    scoped: true,
  }),
  ...readyKeys,
  retcodes: retcodesKey,
  kill: key.choice(
    'Which processes receive SIGTERM: only the main process (`parent`), or all of them ' +
      '(`tree`).',
    {choices: ['parent', 'tree'], default: 'parent', scoped: true},
  ),
  ...runAsKeys,
  ...storedKeys,
};

export const simpleAppKind: ResourceKind<SimpleAppResource> = defineType({
  type: 'app.simple',
  holdsData: false,
  keys,
  read({kill}, options) {
    const {values} = options;
    const commands = readCommands(values, options);
    const runAs = readRunAs(values, options.report);
    const retcodes = readRetcodes(values, options.report);
    const stored = readStored(values, 'program', options);
    if (commands === null || runAs === null || stored === null || retcodes === undefined)
      return null;
    const {start, ...others} = commands;
    if (start === null) {
      const isRefused = values.has('start') && values.get('start') === null;
      const message = `[${values.name}] needs start = /path/program, because it has type = simple`;
      if (!isRefused) options.report('HA_CONF_NO_START', values.place, message);
      return null;
    }
    const client = clientInCommand(start);
    if (client !== null && (others.stop === null || others.check === null)) {
      const message =
        `[${values.name}] starts "${client.name}", which is only a client: if it dies or ` +
        'must be killed, ha cannot tell whether the workload has stopped';
      options.report('HA_CONF_CLIENT', values.placeOf('start'), message);
    }
    return {start, ...others, retcodes, kill, runAs, ...stored};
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
