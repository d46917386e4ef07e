/**
 * `ha array check NAME` tests the access to a storage array, with the same settings that the
 * services use. It shows the array's model, its replication groups and links, and the role of the
 * login account. If cluster.conf does not have the array's host key yet, the command offers to save
 * it. No daemon is needed.
 */

import {createArrayClient} from '../io/array-client.ts';
import {arrayQuestions, type ArrayQuestions} from '../io/array-questions.ts';
import type {CopyGroup} from '../rules/remote-copy.ts';
import type {ArrayConfig} from '../config/array.ts';
import {setKey} from '../../../config/edit/ini.ts';
import {nearest} from '../../../config/read/nearest.ts';
import {fingerprintOf, readHostKey} from '../../../base/host/ssh.ts';
import {exitCodes} from '../../../base/common/exit-codes.ts';
import {printable} from '../../../operator/status/text.ts';
import {replaced} from '../../../cli/config/install-file.ts';
import {confirm} from '../../../cli/ask-daemon/confirm.ts';
import type {Invocation} from '../../../cli/command-line/invocation.ts';
import {loadConfiguration} from '../../../cli/config/load-config.ts';
import {printJson, printLines} from '../../../cli/terminal/print.ts';
import {misuse} from '../../../cli/command-line/usage.ts';
import {usableConfig} from '../../../cli/config/usable-config.ts';
import {clusterFile} from '../../../config/service/service-names.ts';

type Loaded = Awaited<ReturnType<typeof loadConfiguration>>;

export async function array(invocation: Invocation): Promise<number> {
  const {world, operands, command} = invocation;
  const [action = '', name = ''] = operands;
  if (action !== 'check') {
    return misuse(world, command, `expected check, found "${printable(action)}"`);
  }
  const loaded = await usableConfig(invocation);
  if (typeof loaded === 'number') return loaded;
  const found = loaded.config.arrays.find((one) => one.name === name);
  if (found === undefined) return unknownArray(invocation, loaded.config.arrays, name);
  if (found.access.method === 'proxy') {
    const {checkProxied} = await import('./proxied-array.ts');
    return checkProxied(invocation, found, loaded.config.services);
  }
  const pinned = await pinnedOf(invocation, loaded, found);
  return typeof pinned === 'number' ? pinned : describe(invocation, pinned);
}

function unknownArray({world}: Invocation, arrays: readonly ArrayConfig[], name: string): number {
  const names = arrays.map((one) => one.name);
  const near = nearest(name, names);
  const known =
    names.length === 0 ? `Add a section [array#${name}].` : `Known arrays: ${names.join(' ')}`;
  const hint = near === null ? known : `Did you mean "${near}"?`;
  world.stderr.write(`ha: no array "${printable(name)}" in cluster.conf. ${hint}\n`);
  return exitCodes.noSuch;
}

/**
 * Returns the array with its host key. If no key is saved yet, shows the key of the array, and
 * saves it after a confirmation. Returns an exit code if there is no usable key.
 */
async function pinnedOf(
  invocation: Invocation,
  loaded: Loaded,
  config: ArrayConfig,
): Promise<ArrayConfig | number> {
  const {world} = invocation;
  const {access} = config;
  if (access.method !== 'ssh') return config;
  const signal = AbortSignal.timeout(config.questionMs);
  const target = {
    host: access.manager,
    port: access.port,
    username: access.username,
    legacy: access.legacy,
  };
  const shown =
    access.hostKey === null
      ? await readHostKey(target, {deadlineMs: config.questionMs, signal})
      : {line: access.hostKey};
  if ('fault' in shown) {
    world.stderr.write(`ha: ${config.name}: ${printable(shown.fault)}\n`);
    return exitCodes.failed;
  }
  if (access.hostKey !== null) return config;
  const fingerprint = `${shown.line.split(' ')[0]} ${fingerprintOf(shown.line)}`;
  const refusal = await confirm(invocation, {
    flag: 'yes',
    warning:
      `${config.name} presents the SSH host key ${fingerprint}. Compare it with the key ` +
      "shown on the array's own console. If you accept it, ha will trust this key from now on.",
  });
  if (refusal !== null) return refusal;
  if (invocation.flags['dry-run'] === true)
    return {...config, access: {...access, hostKey: shown.line}};
  return pin(invocation, loaded, {config, line: shown.line});
}

async function pin(
  {world, paths}: Invocation,
  loaded: Loaded,
  {config, line}: {readonly config: ArrayConfig; readonly line: string},
): Promise<ArrayConfig | number> {
  const path = `${paths.conf}/${clusterFile}`;
  const text = loaded.files.texts.get(clusterFile) ?? '';
  const key = {section: `array#${config.name}`, key: 'hostkey', scope: null};
  const edited = setKey(text, key, line);
  if (!edited.ok) {
    world.stderr.write(`ha: ${printable(edited.error.message)}\n`);
    return exitCodes.failed;
  }
  const failure = await replaced({path, text}, edited.value);
  if (failure !== null) {
    world.stderr.write(`${printable(`${path}: ${failure}`)}\n`);
    return exitCodes.failed;
  }
  world.stderr.write(
    `${printable(path)}: the host key is saved; to use it, run: ha daemon reload\n`,
  );
  const {access} = config;
  return access.method === 'ssh' ? {...config, access: {...access, hostKey: line}} : config;
}

interface Facts {
  readonly system: string;
  readonly role: string;
  readonly groups: string;
  readonly links: string;
}

async function describe(invocation: Invocation, config: ArrayConfig): Promise<number> {
  const {world, flags} = invocation;
  const accessor = createArrayClient(config);
  try {
    const questions = arrayQuestions(accessor);
    const system = await questions.system(new AbortController().signal);
    if (!system.ok) {
      world.stderr.write(`ha: ${config.name}: ${printable(system.error)}\n`);
      return exitCodes.failed;
    }
    const {model, serial} = system.value;
    const facts = await factsOf(questions, `${model}, serial number ${serial}`);
    if (flags['json'] === true) printJson(world, {array: config.name, model, serial, ...facts});
    else {
      const rows = Object.entries(facts).map(([name, text]) => [
        `${name.padEnd(8)}${printable(text)}`,
      ]);
      printLines(world, [[`${config.name} answers (${config.access.method})`], ...rows]);
    }
    return exitCodes.done;
  } finally {
    accessor.close();
  }
}

async function factsOf(questions: ArrayQuestions, system: string): Promise<Facts> {
  const {signal} = new AbortController();
  const {access} = questions.accessor.config;
  const groups = await questions.groups(0, signal);
  const links = await questions.links(signal);
  const role = access.method === 'ssh' ? await questions.role(access.username, signal) : null;
  return {
    system,
    role:
      role === null
        ? 'not checked: ha does not know which account the password file is for'
        : roleText(role),
    groups: groups.ok ? [...new Set(groups.value.map(nameOf))].join(' ') : groups.error,
    links: links.ok ? linkText(links.value) : links.error,
  };
}

/**
 * Returns a group's name for the output. If the group is unreadable, the reason is appended. An
 * unreadable group does not make `ha array check` fail, because the array can have groups that none
 * of our services uses.
 */
function nameOf({name, fault}: CopyGroup): string {
  return fault === null ? name : `${name || 'a group'} (not readable: ${fault})`;
}

function roleText(role: Awaited<ReturnType<ArrayQuestions['role']>>): string {
  if (!role.ok) return `not known: ${role.error}`;
  return role.value === 'super'
    ? 'super'
    : `${role.value}: this user can read groups, but not change them`;
}

function linkText(links: readonly {readonly target: string; readonly status: string}[]): string {
  const targets = [...new Set(links.map(({target}) => target))].filter((one) => one !== 'receive');
  return targets
    .map((target) => {
      const own = links.filter((link) => link.target === target);
      if (target === '') return `${own.length} not readable`;
      const up = own.filter(({status}) => status === 'Up').length;
      return `${target} ${up} of ${own.length} up`;
    })
    .join(', ');
}
