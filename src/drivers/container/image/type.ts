/** `[container#N]` with `type = docker` or `podman`: a container that is created from an image. */

import {resourceId, type ResourceId} from '../../../base/common/ids.ts';
import {quote, type Report} from '../../../config/findings/findings.ts';
import {ownOnly, type KeyTable} from '../../../config/read/key-spec.ts';
import {splitVariables} from '../../../config/language/variables.ts';
import {splitWords} from '../../../config/read/words.ts';
import type {commonKeys, Requirement, ResourceBase} from '../../../config/resources/base.ts';
import {defineKind, type ReadOptions, type ResourceDraft} from '../../../config/resources/kind.ts';
import {reportMissing} from '../../../config/resources/missing-key.ts';
import {readStored, storedKeys, type WithStored} from '../../../config/resources/stored.ts';
import type {Values} from '../../../config/resources/values.ts';

export interface ImageContainer extends ResourceBase, WithStored {
  readonly type: 'container.image';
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
   * If false, a start waits until the container has ended. The exit code of the container is then
   * the result of the start.
   */
  readonly detach: boolean;
  /** True if the container is removed when it stops. */
  readonly remove: boolean;
  /**
   * True if this container uses the network namespace of another container. In that case, this
   * container starts only after the `[ip#N]` resources that add addresses to containers.
   */
  readonly joins?: true;
}

const word = {type: 'word', fallback: '-', scoped: true} as const;
const text = {type: 'text', fallback: '-', scoped: true} as const;
const no = {type: 'boolean', fallback: 'no', scoped: true} as const;

/** The keys for running a container. Both `[container#N]` and container tasks accept them. */
export const runKeys = {
  type: {type: 'choice', choices: ['docker', 'podman', 'oci'], fallback: '`oci`'},
  image: word,
  name: {type: 'name', fallback: '`SERVICE.container.N`', scoped: true},
  command: text,
  entrypoint: text,
  run_args: text,
  environment: text,
  ...storedKeys,
  volume_mounts: text,
  devices: text,
  hostname: {type: 'name', fallback: '-', scoped: true},
  netns: {type: 'word', fallback: '`none`', scoped: true},
  pidns: word,
  ipcns: word,
  utsns: {type: 'choice', choices: ['host'], fallback: '-', scoped: true},
  userns: {type: 'choice', choices: ['host'], fallback: '-', scoped: true},
  // A container does not inherit these keys from [DEFAULT], because `user` and `cwd` there are
  // meant for `[app#N]`. Also, ha 0.1 did not support these keys for containers, so inheriting them
  // would change the containers of existing files.
  ...ownOnly({
    user: word,
    cwd: {type: 'path', fallback: 'the working directory of the image', scoped: true},
    sysctl: text,
    read_only: no,
    init: no,
  }),
  privileged: no,
  interactive: no,
  tty: no,
  image_pull_policy: {
    type: 'choice',
    choices: ['once', 'always'],
    fallback: '`once`',
    scoped: true,
  },
} as const satisfies KeyTable;

export const imageKeys = {
  ...runKeys,
  detach: {type: 'boolean', fallback: 'yes', scoped: true},
  rm: no,
} as const satisfies KeyTable;

type ImageValues = Values<typeof imageKeys & typeof commonKeys>;
type RunValues = Values<typeof runKeys & typeof commonKeys>;

export const imageKind = defineKind<ImageContainer, typeof imageKeys>({
  type: 'container.image',
  sections: [{section: 'container', types: ['docker', 'podman', 'oci', '']}],
  holdsData: false,
  keys: imageKeys,
  read: readImage,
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

function readImage(
  values: ImageValues,
  base: ResourceBase,
  options: ReadOptions,
): ResourceDraft<ImageContainer> | null {
  const container = containerOf(values, base, options);
  if (container === null) return null;
  const resource: ImageContainer = {
    ...container,
    detach: values.get('detach') ?? true,
    remove: values.get('rm') ?? false,
    neutral: values.get('detach') === false,
  };
  return {resource, startOrder: null, stopOrder: null};
}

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
  const listed = keysOf(lists).map((key) => {
    const words = wordsOf(values, key, options.report);
    return words?.map((one) => `${lists[key]}=${one}`) ?? null;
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
      ...keysOf(single).flatMap((key) => {
        const value = values.get(key);
        return value === null ? [] : [`${single[key]}=${value}`];
      }),
      ...keysOf(flags).flatMap((key) => (values.get(key) === true ? [flags[key]] : [])),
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
  for (const key of keysOf(namespaces)) {
    const value = values.get(key);
    if (value?.startsWith('container#') === true) shared.set(namespaces[key], resourceId(value));
    else if (value !== null) own.push(`${namespaces[key]}=${value}`);
  }
  const hasNetwork =
    values.has('netns') || runArgs.some((one) => /^--net(?:work)?(?:=|$)/.test(one));
  return {shared, own: hasNetwork ? own : ['--network=none', ...own]};
}

/** Splits the value of a key into words. Returns null if an error was reported. */
function wordsOf(
  values: RunValues,
  key: 'run_args' | 'command' | keyof typeof lists,
  report: Report,
): readonly string[] | null {
  const written = values.get(key);
  if (written === null) return values.has(key) ? null : [];
  const words = splitWords(written);
  if (words.ok) return key === 'environment' ? plainOf(words.value) : words.value;
  const message = `${key} can not be split into words: ${quote(written)}`;
  report(
    'HA_CONF_BAD_VALUE',
    values.placeOf(key),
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
