/** `[container#N]` with `type = docker` or `podman`: a container that is created from an image. */

import {resourceId, type ResourceId} from '../../../base/common/ids.ts';
import {quote, type Report} from '../../../config/findings/findings.ts';
import {ownOnly} from '../../../config/read/key-spec.ts';
import {splitVariables} from '../../../config/language/variables.ts';
import {splitWords} from '../../../config/read/words.ts';
import type {Requirement, ResourceBase} from '../../../config/declare/base.ts';
import {
  defineType,
  type ReadOptions,
  type Resource,
  type ResourceKind,
} from '../../../config/declare/kind.ts';
import {reportMissing} from '../../../config/declare/missing-key.ts';
import {readStored, storedKeys, type WithStored} from '../../../config/declare/stored.ts';
import type {Values} from '../../../config/declare/values.ts';
import {key} from '../../../config/read/key.ts';
import type {commonKeys} from '../../../config/section/common-keys.ts';

export interface ImageContainer
  extends Resource<'container.image', Pick<typeof keys, 'detach' | 'rm'>>, WithStored {
  /** `oci` means podman if it is installed, else docker. */
  readonly engine: 'docker' | 'podman' | 'oci';
  readonly name: string;
  readonly image: string;
  /** Additional arguments for the container engine, between `run` and the image. */
  readonly options: readonly string[];
  /**
   * The containers whose namespaces this container shares. The key of the map is the option of the
   * container engine, such as `--network`.
   */
  readonly shared: ReadonlyMap<string, ResourceId>;
  /** The command and its arguments, which follow after the image. */
  readonly command: readonly string[];
  /**
   * True if this container uses the network namespace of another container. In that case, this
   * container starts only after the `[ip#N]` resources that add addresses to containers.
   */
  readonly joins?: true;
}

const scoped = {scoped: true} as const;
const off = {...scoped, default: false} as const;

/** The keys for running a container. Both `[container#N]` and container tasks accept them. */
export const runKeys = {
  type: key.choice(
    'The container engine. `oci` selects podman if it is installed, and docker otherwise.',
    {choices: ['docker', 'podman', 'oci'], otherwise: '`oci`'},
  ),
  image: key.word('The image to run.', {scoped: true, otherwise: 'required'}),
  name: key.name('The name of the container. No other container may use this name.', {
    otherwise: '`SERVICE.container.N`, or `SERVICE.task.N` for a task',
    scoped: true,
  }),
  command: key.text(
    "The command to run in the container. It replaces the image's command.",
    scoped,
  ),
  entrypoint: key.text(
    "The program to which `command` is passed. It replaces the image's entry point.",
    scoped,
  ),
  run_args: key.text('Additional options for `docker run`. `--restart` is not allowed.', scoped),
  environment: key.text(
    'Environment variables for the container, as a list of `NAME=VALUE`.',
    scoped,
  ),
  ...storedKeys,
  volume_mounts: key.text(
    'Mounts, as a list of `/HOST/PATH:/PATH[:ro]`. Put data that must move with the service ' +
      "on one of the service's file systems.",
    scoped,
  ),
  devices: key.text(
    'Devices to pass to the container, as a list of `/dev/HOST:/dev/NAME`.',
    scoped,
  ),
  hostname: key.name("The container's host name.", scoped),
  netns: key.word(
    "The container's network: `host`, `none`, a network of the engine, or `container#N` to " +
      'share the network of another container of this service.',
    {otherwise: '`none`', scoped: true},
  ),
  pidns: key.word('The PID namespace to share: `host` or `container#N`.', scoped),
  ipcns: key.word('The IPC namespace: `host`, `private`, `shareable` or `container#N`.', scoped),
  utsns: key.choice(
    "With `host`, the container shares the host's UTS namespace, and therefore its host name.",
    {choices: ['host'], scoped: true},
  ),
  userns: key.choice("With `host`, the container shares the host's user namespace.", {
    choices: ['host'],
    scoped: true,
  }),
  // A container does not inherit these keys from [DEFAULT], because `user` and `cwd` there are
  // meant for `[app#N]`. Also, ha 0.1 did not support these keys for containers, so inheriting them
  // would change the containers of existing files.
  ...ownOnly({
    user: key.word('The user in the container, as `NAME` or `UID:GID`.', scoped),
    cwd: key.path('The working directory in the container.', {
      otherwise: "the image's working directory",
      scoped: true,
    }),
    sysctl: key.text(
      'Kernel parameters for the container, as a list such as `net.ipv4.ip_forward=1`.',
      scoped,
    ),
    read_only: key.boolean("If `yes`, the container's root file system is read-only.", off),
    init: key.boolean(
      'If `yes`, a small init process in the container cleans up leftover processes. Podman ' +
        'needs the package `catatonit` for this.',
      off,
    ),
  }),
  privileged: key.boolean(
    'If `yes`, the container has all the privileges of root on the host.',
    off,
  ),
  interactive: key.boolean('These correspond to the options `-i` and `-t` of `docker run`.', off),
  tty: key.boolean('These correspond to the options `-i` and `-t` of `docker run`.', off),
  image_pull_policy: key.choice(
    'With `always`, the image is pulled each time the container is created.',
    {choices: ['once', 'always'], default: 'once', scoped: true},
  ),
};

const keys = {
  ...runKeys,
  detach: key.boolean(
    'If `no`, the start waits for the container to exit, and its exit code decides whether ' +
      'the start has succeeded. Do not use `no` for a server.',
    {default: true, scoped: true},
  ),
  rm: key.boolean('If `yes`, the container and its data are removed when it stops.', {
    default: false,
    scoped: true,
    field: 'remove',
  }),
};

type RunValues = Values<typeof runKeys & typeof commonKeys>;

export const imageKind: ResourceKind<ImageContainer> = defineType({
  type: 'container.image',
  sections: [{section: 'container', types: ['docker', 'podman', 'oci', '']}],
  holdsData: false,
  keys,
  read({detach, remove}, reading) {
    const container = containerOf(reading.values, reading.base, reading);
    return container === null ? null : {...container, detach, remove, neutral: !detach};
  },
  needs: ({engine}) =>
    engine === 'oci' ? {anyProgram: ['podman', 'docker']} : {programs: [engine]},
  mayStandBy: () => true,
  digest: ({engine, name, image}) => [engine, name, image],
});

/**
 * Keys whose value is a list. Each key is mapped to the engine's option that passes one item of the
 * list.
 */
const lists = {
  environment: '--env',
  volume_mounts: '--volume',
  devices: '--device',
  sysctl: '--sysctl',
} as const;
const single = {
  entrypoint: '--entrypoint',
  hostname: '--hostname',
  utsns: '--uts',
  userns: '--userns',
  user: '--user',
  cwd: '--workdir',
} as const;
const flags = {
  privileged: '--privileged',
  interactive: '--interactive',
  tty: '--tty',
  read_only: '--read-only',
  init: '--init',
} as const;
const namespaces = {netns: '--network', pidns: '--pid', ipcns: '--ipc'} as const;

/**
 * Reads the keys that service containers and task containers share. Returns null if an error was
 * reported. In the result, `detach` and `remove` are set as a task needs them: wait until the
 * container exits, then remove it. For a service container, the caller overrides both.
 */
export function containerOf(
  values: RunValues,
  base: ResourceBase,
  options: ReadOptions,
): ImageContainer | null {
  const engine = values.has('type') ? values.get('type') : 'oci';
  const image = values.get('image');
  const runArgs = wordsOf(values, 'run_args', options.report);
  const command = wordsOf(values, 'command', options.report);
  const listed = keysOf(lists).map((keyName) => {
    const words = wordsOf(values, keyName, options.report);
    return words?.map((one) => `${lists[keyName]}=${one}`) ?? null;
  });
  const stored = readStored(values, 'engine', options);
  reportMissing(values, 'image', 'docker.io/library/nginx:1.25', options);
  if (engine === 'oci') {
    const message = `${base.rid} uses podman if podman is installed, otherwise docker`;
    options.report('HA_CONF_ENGINE', values.placeOf('type'), message);
  }
  if (engine === null || image === null || runArgs === null || command === null) return null;
  if (listed.includes(null) || !isUsable(values, {image, runArgs}, options.report)) return null;
  if (stored === null) return null;
  const {shared, own} = readNamespaces(values, runArgs);
  return {
    ...base,
    ...stored,
    type: 'container.image',
    engine,
    image,
    name: values.get('name') ?? `${options.service}.${base.rid.replace('#', '.')}`,
    options: [
      ...keysOf(single).flatMap((keyName) => {
        const value = values.get(keyName);
        return value === null ? [] : [`${single[keyName]}=${value}`];
      }),
      ...keysOf(flags).flatMap((keyName) => (values.get(keyName) ? [flags[keyName]] : [])),
      ...own,
      ...(values.get('image_pull_policy') === 'always' ? ['--pull=always'] : []),
      ...listed.flatMap((words) => words ?? []),
      ...runArgs,
    ],
    shared,
    command,
    detach: false,
    remove: true,
    // If the container shares a namespace with another container, that one must be up first.
    requires: [...base.requires, ...[...shared.values()].map((rid) => upFirst(rid, values))],
    ...(shared.has('--network') ? {joins: true} : {}),
  };
}

function keysOf<Key extends string>(table: Readonly<Record<Key, string>>): readonly Key[] {
  return Object.keys(table) as Key[];
}

function upFirst(rid: ResourceId, {place}: RunValues): Requirement {
  return {rid, states: ['up', 'stdby up'], place};
}

/**
 * Reads the keys for namespaces, such as `netns`. The value `container#1` means the namespace of
 * that container. If neither `netns` nor `run_args` sets a network, the container has no network.
 */
function readNamespaces(
  values: RunValues,
  runArgs: readonly string[],
): {readonly shared: ReadonlyMap<string, ResourceId>; readonly own: readonly string[]} {
  const shared = new Map<string, ResourceId>();
  const own: string[] = [];
  for (const keyName of keysOf(namespaces)) {
    const value = values.get(keyName);
    if (value?.startsWith('container#') === true)
      shared.set(namespaces[keyName], resourceId(value));
    else if (value !== null) own.push(`${namespaces[keyName]}=${value}`);
  }
  const hasNetwork =
    values.has('netns') || runArgs.some((one) => /^--net(?:work)?(?:=|$)/.test(one));
  return {shared, own: hasNetwork ? own : ['--network=none', ...own]};
}

/** Splits the value of a key into words. Returns null if an error was reported. */
function wordsOf(
  values: RunValues,
  keyName: 'run_args' | 'command' | keyof typeof lists,
  report: Report,
): readonly string[] | null {
  const written = values.get(keyName);
  if (written === null) return values.has(keyName) ? null : [];
  const words = splitWords(written);
  if (words.ok) return keyName === 'environment' ? plainOf(words.value) : words.value;
  const message = `${keyName} cannot be split into words: ${quote(written)}`;
  report(
    'HA_CONF_BAD_VALUE',
    values.placeOf(keyName),
    message,
    'Close every open quote. Put single quotes around any text that contains | & ; < > $ or `.',
  );
  return null;
}

/**
 * Returns the words of `environment` that have the plain form `NAME=VALUE`, and leaves out those
 * that refer to values in files. Returns null if a word is malformed. The error is reported by
 * `readStored`, not here.
 */
function plainOf(words: readonly string[]): readonly string[] | null {
  const variables = splitVariables(words);
  return typeof variables === 'number' ? null : variables.plain;
}

/**
 * Checks the image and the arguments. An argument such as `--restart=always` is refused: with it,
 * the container engine could restart the container while the service runs on another node.
 */
function isUsable(
  values: RunValues,
  {image, runArgs}: {readonly image: string; readonly runArgs: readonly string[]},
  report: Report,
): boolean {
  if (!/^[A-Za-z0-9]/.test(image)) {
    const message = `"image" must be the name of an image, but is ${quote(image)}`;
    report('HA_CONF_BAD_VALUE', values.placeOf('image'), message);
    return false;
  }
  const restart = runArgs
    .map((one, index) => (one === '--restart' ? `${one}=${runArgs[index + 1] ?? ''}` : one))
    .find((one) => one.startsWith('--restart=') && one !== '--restart=no');
  if (restart === undefined) return true;
  const message = `"run_args" contains ${quote(restart)}, but only ha may restart the container`;
  report(
    'HA_CONF_BAD_VALUE',
    values.placeOf('run_args'),
    message,
    'Remove this option. To let ha restart the container, write restart = 3 in the section.',
  );
  return false;
}
