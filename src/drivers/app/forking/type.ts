/**
 * `[app#N]`: an application, given either as commands for start, stop and check, or as a folder of
 * scripts called launchers. The first letter of a launcher's name says when it runs: `S10web` for a
 * start, `K90web` for a stop, and `C10web` for a check.
 */

import {asDaemon, type RunAs} from '../../../base/common/run-as.ts';
import {resourceId} from '../../../base/common/ids.ts';
import {launcherNameFault} from '../../../base/common/launcher-name.ts';
import type {Verb} from '../../../config/read/key-spec.ts';
import type {ConfigFiles} from '../../../config/config-files.ts';
import {quote, type Report} from '../../../config/findings/findings.ts';
import {baseDefaults, type ResourceBase} from '../../../config/declare/base.ts';
import type {commonKeys} from '../../../config/section/common-keys.ts';
import {
  readRunAs,
  runAsKeys,
  triedWith,
  launchesOf,
  programsOf,
  type Commands,
} from '../../../config/declare/run-as.ts';
import {
  defineType,
  type ReadOptions,
  type ResourceDraft,
  type Fields,
  type ResourceKind,
} from '../../../config/declare/kind.ts';
import {leftoverKeys, readLeftovers} from '../../../config/declare/leftovers.ts';
import {
  readStored,
  readStoredLists,
  storedKeys,
  type WithStored,
} from '../../../config/declare/stored.ts';
import type {Values} from '../../../config/declare/values.ts';
import {isPath} from '../../../config/read/value.ts';
import {readyCommandOf, readyKeys} from '../../../config/declare/ready-keys.ts';
import {key} from '../../../config/read/key.ts';

export interface AppResource extends ResourceBase, WithStored {
  readonly type: 'app';
  /**
   * Commands with their arguments. If `start` or `stop` is null, the action does nothing. If
   * `check` is null, there is no probe.
   */
  readonly start: readonly string[] | null;
  readonly stop: readonly string[] | null;
  readonly check: readonly string[] | null;
  /**
   * The folder `SERVICE.d` with S/K/C launchers. Null if the section configures commands instead.
   */
  readonly launchers: string | null;
  readonly runAs: RunAs;
  /**
   * The state for each exit code of `check`. If this is null, the exit codes have the meaning that
   * the Linux Standard Base gives them.
   */
  readonly retcodes: ReadonlyMap<number, 'up' | 'down' | 'unknown'> | null;
  /** Present if its commands keep a copy of the data on each node. */
  readonly keepsCopy?: true;
}

/** Defaults for a resource that uses a folder of launchers. */
export const launcherDefaults = {
  start: null,
  stop: null,
  check: null,
  runAs: asDaemon,
  retcodes: null,
} as const;

type AppDraft = ResourceDraft<AppResource>;
type AppValues = Values<typeof keys & typeof commonKeys>;

export const retcodesKey = key.text(
  'The state that each exit code of `check` stands for, as a list of `CODE:STATE`.',
  {
    otherwise: '`0:up 1:down 3:down`',
    scoped: true,
  },
);

const keys = {
  script: key.file(
    'The script that is called with the argument `start`, `stop` or `status`. A name without ' +
      'a slash is looked up in the directory `SERVICE.d`.',
    {otherwise: 'the launchers in `SERVICE.d`', scoped: true},
  ),
  start: key.verb(
    'How to start the application. `yes` calls the script with `start`. A number does the ' +
      'same and also sets the start order. Any other value except `no` is a command to run.',
    {otherwise: 'no', scoped: true},
  ),
  stop: key.verb(
    'How to stop the application. The values are those of `start`, and the script is called ' +
      'with `stop`.',
    {otherwise: 'no', scoped: true},
  ),
  check: key.verb(
    'How to check the application. The values are those of `start`, and the script is called ' +
      'with `status`. Its exit code 0 means up, 1 or 3 means down, and any other code means ' +
      'unknown.',
    {otherwise: 'no', scoped: true},
  ),
  ...readyKeys,
  copy: key.boolean(
    'Set this to `yes` if the commands [maintain a replica of the ' +
      'data](#replication-that-a-script-manages) on each node.',
    {default: false},
  ),
  retcodes: retcodesKey,
  ...runAsKeys,
  ...storedKeys,
  ...leftoverKeys,
};

export const readyInsideFault =
  'the key "ready" is for nodes on which the container does not run. Remove the key';

function appType(overrides: Partial<ResourceBase>): ResourceKind<AppResource> {
  return defineType({
    type: 'app',
    sections: [{section: 'app', types: ['', 'forking']}],
    holdsData: false,
    keys,
    read: (_, reading) => readApp(reading.values, {...reading.base, ...overrides}, reading),
    mayStandBy: () => true,
    faultInside({launchers, runAs, readyCommand}) {
      if (readyCommand !== undefined) return readyInsideFault;
      if (launchers !== null)
        return (
          'the scripts in SERVICE.d can only run on the host. Use the keys "script", "start", ' +
          '"stop" and "check" instead'
        );
      const isHalf = runAs.user !== null && runAs.group === null;
      return isHalf
        ? 'ha cannot look up the group of the user inside the container. Set the key "group" too'
        : null;
    },
    needs: (resource, files) => ({
      scripts: scriptsOf(resource, files),
      programs: namesOf(resource),
      commands: triedWith(resource.runAs, launchesOf(resource)),
    }),
  });
}

export const appKind = appType({});

/**
 * An application that has only a `check` command. ha can not stop it, so its state is shown but
 * does not affect the service's state.
 */
export const checkOnlyKind = appType({neutral: true});

function readApp(
  values: AppValues,
  shared: ResourceBase,
  options: ReadOptions,
): Fields<AppResource> | null {
  const base = {...shared, ...readLeftovers(values)};
  const written = (['script', 'start', 'stop', 'check'] as const).some((keyName) =>
    values.has(keyName),
  );
  const keepsCopy = values.get('copy');
  if (keepsCopy && (values.get('check')?.kind ?? 'no') === 'no') {
    const message = `[${values.name}] has copy = yes, but no "check" that could report the copies`;
    options.report('HA_CONF_MISSING_KEY', values.place, message, 'Write check = COMMAND.');
    return null;
  }
  if (!written && (readStoredLists(values, 'program', options) ?? []).length > 0) {
    const message =
      `[${values.name}] needs commands of its own to use secrets_environment or ` +
      'configs_environment: the scripts in SERVICE.d do not receive these variables';
    const hint = 'Write commands into the keys "start", "stop" and "check".';
    options.report('HA_CONF_NOT_SUPPORTED', values.place, message, hint);
    return null;
  }
  if (!written) return readLaunchers(values, base, options);
  const stored = readStored(values, 'program', options);
  const commands = readCommands(values, options);
  const runAs = readRunAs(values, options.report);
  const retcodes = readRetcodes(values, options.report);
  if (commands === null || runAs === null || stored === null || retcodes === undefined) return null;
  const {startOrder, stopOrder, ...verbs} = commands;
  const own = {launchers: null, runAs, retcodes, ...stored, ...(keepsCopy && {keepsCopy})};
  const resource: AppResource = {...base, type: 'app', ...verbs, ...own};
  if (!isUseful(values, resource, options)) return null;
  return {...resource, startOrder, stopOrder};
}

/** Keys that every `[app#N]` has, with and without `type = simple`. The defaults differ. */
type CommandKeys = Record<'script', {type: 'file'}> &
  Record<'start' | 'stop' | 'check' | 'ready', {type: 'verb'}>;

/** Returns the commands for start, stop and check, or null if a fault was reported. */
export function readCommands(
  values: Values<CommandKeys>,
  options: ReadOptions,
):
  | (Pick<AppResource, 'start' | 'stop' | 'check' | 'readyCommand'> &
      Pick<AppDraft, 'stopOrder'> & {readonly startOrder: number | null})
  | null {
  const verbs = {
    start: values.get('start') ?? {kind: 'no' as const},
    stop: values.get('stop') ?? {kind: 'no' as const},
    check: values.get('check') ?? {kind: 'no' as const},
    ready: values.get('ready') ?? {kind: 'no' as const},
  };
  const script = scriptPath(values, options, Object.values(verbs));
  if (script === null) return null;
  return {
    start: commandOf(verbs.start, script, 'start'),
    stop: commandOf(verbs.stop, script, 'stop'),
    check: commandOf(verbs.check, script, 'status'),
    ...readyCommandOf(verbs.ready, script),
    startOrder: orderOf(verbs.start),
    stopOrder: orderOf(verbs.stop),
  };
}

/**
 * Creates the implicit resource that runs the launchers in `SERVICE.d`. It is used if the service
 * file has no `[app#N]`, or only ones with `type = simple`. OpenSVC 1.5 also treats such a folder
 * as an `app` resource.
 */
export function impliedLaunchers(file: string, options: ReadOptions): AppDraft {
  const resource: AppResource = {
    ...baseDefaults,
    rid: resourceId('app'),
    type: 'app',
    ...options.deadlines,
    place: {file, line: 0},
    ...launcherDefaults,
    launchers: options.folderPath,
  };
  noteUnchecked(resource, options);
  return {resource, startOrder: null, stopOrder: null};
}

function readLaunchers(
  values: AppValues,
  base: ResourceBase,
  options: ReadOptions,
): AppResource | null {
  if (options.folder === null) {
    const name = `[${values.name}]`;
    const folder = `or the directory ${options.folderPath}`;
    const message = `${name} needs the key "script" or "start", ${folder}`;
    options.report('HA_CONF_NO_START', values.place, message);
    return null;
  }
  const launchers = options.folder.path;
  const verb = values.get('ready');
  if (verb !== null && scriptPath(values, options, [verb]) === null) return null;
  const own = {...launcherDefaults, launchers, ...readyCommandOf(verb, '')};
  const resource: AppResource = {...base, type: 'app', ...own};
  noteUnchecked(resource, options);
  return resource;
}

/**
 * Returns the path of the script. The path is empty if no action needs a script. Returns null if an
 * action needs a script, but no valid one is configured.
 */
function scriptPath(
  values: Values<CommandKeys>,
  options: ReadOptions,
  verbs: readonly Verb[],
): string | null {
  const script = values.get('script');
  if (script !== null) return script.startsWith('/') ? script : `${options.folderPath}/${script}`;
  if (!verbs.some((verb) => verb.kind === 'script')) return '';
  if (!values.has('script')) {
    const message = `[${values.name}] lacks the key "script"`;
    options.report('HA_CONF_MISSING_KEY', values.place, message, 'Write script = /path.');
  }
  return null;
}

function commandOf(verb: Verb, script: string, word: string): readonly string[] | null {
  if (verb.kind === 'no') return null;
  return verb.kind === 'script' ? [script, word] : verb.words;
}

/**
 * Reads the key `retcodes`, which gives a state for each exit code of the check: `0:up 1:down`. Any
 * state other than `up` and `down` counts as unknown. Returns undefined if a fault was reported.
 */
export function readRetcodes(
  values: Values<{readonly retcodes: typeof retcodesKey}>,
  report: Report,
): AppResource['retcodes'] | undefined {
  const text = values.get('retcodes');
  if (text === null) return values.has('retcodes') ? undefined : null;
  const pairs = text
    .split(/\s+/)
    .filter((pair) => pair !== '')
    .map((pair) => /^(\d{1,3}):(up|down|warn|n\/a|stdby)$/.exec(pair));
  if (pairs.length > 0 && pairs.every((pair) => pair !== null && Number(pair[1]) <= 255)) {
    return new Map(
      pairs.map((pair) => {
        const word = pair?.[2];
        const state = word === 'up' || word === 'down' ? word : ('unknown' as const);
        return [Number(pair?.[1]), state] as const;
      }),
    );
  }
  const message = `"retcodes" must be a list of CODE:STATE pairs, but is ${quote(text)}`;
  report(
    'HA_CONF_BAD_VALUE',
    values.placeOf('retcodes'),
    message,
    'For example, write retcodes = 0:up 1:down.',
  );
  return undefined;
}

function orderOf(verb: Verb): number | null {
  return verb.kind === 'script' ? verb.order : null;
}

/**
 * True if the application has a start or a stop command, or is a valid check-only application.
 * Otherwise reports an error and returns false. The error is left out if `start` or `stop` has an
 * invalid value, which was already reported.
 */
function isUseful(values: AppValues, resource: AppResource, options: ReadOptions): boolean {
  if (resource.start === null && resource.stop === null) {
    const refused = (['start', 'stop'] as const).some(
      (keyName) => values.has(keyName) && values.get(keyName) === null,
    );
    if (resource.neutral && resource.check !== null) return mayOnlyCheck(values, resource, options);
    if (!refused) {
      const message = `[${values.name}] has neither a start nor a stop command`;
      options.report('HA_CONF_NO_START', values.place, message, 'Write start = yes, stop = yes.');
    }
    return false;
  }
  noteUnchecked(resource, options);
  return true;
}

/**
 * Returns true if this application, which has only a `check` command, is allowed. With `monitor =
 * yes` it is not, and an error is reported, because ha could not stop the application after a
 * failed check. Without `monitor = yes` it is allowed, and a finding tells the user that a failed
 * check has no effect.
 */
function mayOnlyCheck(values: AppValues, resource: AppResource, {report}: ReadOptions): boolean {
  const what = `[${values.name}] has only "check"`;
  const add = 'Add start = COMMAND and stop = COMMAND';
  if (resource.monitor) {
    const message =
      `${what}, so monitor = yes is not allowed: ` +
      'ha would be unable to stop the program after a failed check';
    const hint = `${add}, or move the check to the resource that starts the program.`;
    report('HA_CONF_NO_START', values.place, message, hint);
    return false;
  }
  const message = `${what}: ha shows its state, but takes no action if the check fails`;
  report('HA_CONF_IDLE_SECTION', values.place, message, `${add} if you want ha to run a program.`);
  return true;
}

function noteUnchecked(resource: AppResource, options: ReadOptions): void {
  if (resource.disabled) return;
  const names = options.folder?.names ?? null;
  for (const name of (resource.launchers === null ? null : names) ?? []) {
    const fault = launcherNameFault(name);
    if (fault === null) continue;
    const found = `${quote(name)} ${fault}`;
    const message = `a file in ${options.folderPath} is ignored: ${found}`;
    options.report('HA_CONF_LAUNCHER_NAME', resource.place, message);
  }
  const checked =
    resource.launchers === null
      ? resource.check !== null
      : names === null || names.some((name) => name.startsWith('C'));
  if (checked || resource.checkUrl !== undefined) return;
  const message = `${resource.rid} has no "check", so ha sees only whether its processes are still there`;
  options.report('HA_CONF_NO_CHECK', resource.place, message);
}

/**
 * Returns the programs that are configured without a path. The daemon searches for them in its own
 * fixed PATH.
 */
export function namesOf(verbs: Commands): readonly string[] {
  return programsOf(verbs).filter((program) => !isPath(program));
}

/**
 * Returns the absolute paths of the programs in the start, stop and check commands. If the resource
 * uses launchers (the scripts in `SERVICE.d`) instead, returns the paths of that folder and of each
 * launcher.
 */
function scriptsOf(resource: AppResource, files: ConfigFiles): readonly string[] {
  const own = programsOf(resource).filter((one) => isPath(one));
  if (resource.launchers === null) return own;
  const prefix = `${resource.launchers.slice(files.directory.length + 1)}/`;
  const names = [...files.texts.keys()]
    .filter((path) => path.startsWith(prefix))
    .map((path) => path.slice(prefix.length))
    .filter((name) => launcherNameFault(name) === null);
  const launchers = names.sort().map((name) => `${resource.launchers}/${name}`);
  return [resource.launchers, ...launchers, ...own];
}
